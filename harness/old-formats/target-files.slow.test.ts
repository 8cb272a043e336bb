import { test } from 'vitest';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

const fileWith = (field: string, head = '') =>
  sandbox.write(
    'target.ts',
    `${head}export default {
      name: 'api',
      ports: 8080,
      local: { command: 'node api.mjs' },
      operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}' } },
      ${field}
    };`,
  );

test.each([
  ["writtenFor: '0.2.0'", /target.ts:6: writtenFor: .*write writtenFor: '0.6.0'.*nodes: \[1, 5\]/],
  ["writtenFor: '0.3.0'", /target.ts:6: writtenFor: .*ignore: \{ statuses: \[REQUEST.503\] \}/],
  ["writtenFor: '0.4.0'", /target.ts:6: writtenFor: .*promises: \{ nodesReturn: false \}/],
  ["writtenFor: '0.9.0'", /target.ts:6: writtenFor: expected 0.5.0 or 0.6.0/],
  ['openService() {}', /target.ts:6: openService: .*write open\(\{/],
  ['status: (inquiry, node) => ({ role: node })', /target.ts:6: status: .*write status\(\{ node/],
])('%s is refused with the line to write', async (field, message) => {
  expectRefusal(await sandbox.run(`test --target ${fileWith(field)}`), message);
});

test('the former name of the package is refused with the line to write', async () => {
  const file = fileWith('open: exchange', "import { exchange } from 'harness';\n");
  expectRefusal(await sandbox.run(`test --target ${file}`), "write import ... from 'consistency-harness'");
});

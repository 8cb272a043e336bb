/** Tests the error messages for mistakes in target files, and the targets of correct files. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { defaultsFor } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { replayLine } from '../../plan/replay-line.ts';
import { loadTarget } from './load.ts';

let folder = '';
beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-target-')));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function load(file: string, text?: string): Promise<Target> {
  if (text !== undefined) writeFileSync(join(folder, file), text);
  return loadTarget({ file, cwd: folder, harness: () => import('../../index.ts') });
}

/** A correct target file. The tests replace one of its lines, or add more lines at its end. */
const CORRECT = `name: my-store
ports: 8080
local:
  command: node server.js --listen {{address}}
docker:
  image: my-store
environment:
  PEERS: "{{peers}}"
files:
  config/app.json: '{"port": {{port}}}'
lists:
  cluster: { each: "{{node}}=http://{{address}}", of: nodes }
ready:
  http: /health
status:
  http: /status
  role: body.role
  primary: leader
operations:
  read:
    request: GET /kv/{{key}}
    absent: 404
  write:
    request: PUT /kv/{{key}}
    body: "{{value}}"
    fail: [409, 503]
  cas:
    request: POST /kv/{{key}}
    body: { from: "{{from}}", to: "{{to}}" }
    refused: 412
`;

function changed(line: RegExp, by: string): string {
  const text = CORRECT.replace(line, by);
  if (text === CORRECT) throw new Error(`no line matches ${line}`);
  return text;
}

test('loads a correct file, with the workloads that its operations support', async () => {
  const target = await load('right.yaml', CORRECT);
  expect(target).toMatchObject({
    name: 'my-store',
    workloads: ['register', { name: 'rw-register' }],
    minimumNodes: 1,
    bugs: [],
  });
  expect(target.file).toEqual({ path: 'right.yaml', sha256: expect.stringMatching(/^[0-9a-f]{64}$/) });
  const other = await load('right.yml', CORRECT.replace('8080', '8081'));
  expect(other.file?.sha256).not.toBe(target.file?.sha256);
  // JSON is a subset of YAML.
  const { parse } = await import('yaml');
  expect((await load('right.json', JSON.stringify(parse(CORRECT)))).name).toBe('my-store');
});

describe('a YAML file is refused if it has', () => {
  test.each<[string, string, string]>([
    ['no text', '', ': the file contains no target: add fields such as name, ports and operations'],
    ['no fields', 'just words', ': expected fields: name, summary, .*, got "just words"'],
    ['invalid YAML', 'name: a\n  ports: 1', ':1: Nested mappings are not allowed in compact mappings'],
    ['a duplicate field', `${CORRECT}name: again\n`, ':31: Map keys must be unique'],
    [
      'an unknown field',
      changed(/^ports:/m, 'prots:'),
      ':2: unknown field prots \\(did you mean ports\\?\\); available: name, .*',
    ],
    [
      'an unknown field inside another one',
      changed(/ {2}http: \/health/, '  htpp: /health'),
      ':14: unknown field htpp \\(did you mean http\\?\\); available: check, http, status, tcp, answer, port, within, headers',
    ],
    [
      'an unknown field of an operation',
      changed(/absent: 404/, 'missing: 404'),
      ':22: unknown field missing; available: request, headers, body, ok, fail, unknown, port, value, absent',
    ],
    ['no name', changed(/^name: .*\n/m, ''), ': name: expected text, got nothing'],
    [
      'a name with spaces or capital letters',
      changed(/my-store/, 'My Store'),
      ':1: name: expected a name in lower case such as my-store, got "My Store"',
    ],
    [
      'the name of a built-in target',
      changed(/my-store/, 'etcd'),
      ':1: name: etcd is the name of a built-in target: choose another name',
    ],
    ['an invalid port', changed(/8080/, '80800'), ':2: ports: expected a whole number from 1 to 65535, got 80800'],
    [
      'text instead of a port',
      changed(/8080/, 'many'),
      ':2: ports: expected a port such as 8080, or several such as { http: 8080, raft: 9090 }, got "many"',
    ],
    [
      'an invalid port with a name',
      changed(/8080/, '{ http: 0 }'),
      ':2: ports.http: expected a whole number from 1 to 65535, got 0',
    ],
    ['no port', changed(/8080/, '{}'), ':2: ports: expected at least one port, got {}'],
    [
      'a number instead of a command',
      changed(/command: .*/, 'command: 7'),
      ':4: local.command: expected a command, as text or as a list of words, or several such as { web: ..., worker: ... }, got 7',
    ],
    [
      'an unknown placeholder',
      changed(/\{\{address\}\}/, '{{adress}}'),
      ':4: local.command: unknown placeholder {{adress}} \\(did you mean address\\?\\); available: node, .*cluster',
    ],
    [
      'a placeholder for an unknown port',
      changed(/\{\{port\}\}/, '{{port.raft}}'),
      ':10: files.config/app.json: unknown placeholder {{port.raft}}.*',
    ],
    [
      'a list inside a list',
      changed(/\{\{node\}\}=/, '{{peers}}='),
      ':12: lists.cluster.each: unknown placeholder {{peers}}.*',
    ],
    [
      'a list with the name of a built-in placeholder',
      changed(/cluster:/, 'peers:'),
      ':12: lists.peers: {{peers}} is a built-in placeholder: choose another name',
    ],
    [
      'a placeholder of another operation',
      changed(/"\{\{value\}\}"/, '"{{from}}"'),
      ':25: operations.write.body: unknown placeholder {{from}}; available: key, value, node',
    ],
    [
      'a placeholder without its closing braces',
      changed(/\{\{peers\}\}/, '{{peers}'),
      ':8: environment.PEERS: invalid placeholder: write a name between {{ and }}, such as {{port}}',
    ],
    [
      'a placeholder without quotes',
      changed(/"\{\{peers\}\}"/, '{{peers}}'),
      ':8: text that begins with {{ must be in quotes: "{{...}}"',
    ],
    [
      'a local folder in the environment of a container',
      changed(/"\{\{peers\}\}"/, '"{{folder}}"'),
      ':8: environment.PEERS: containers cannot read {{folder}}, which is on this machine: use a path in the image',
    ],
    [
      'a file outside the directory of the node',
      changed(/config\/app.json/, '../app.json'),
      ':10: files...\\/app.json: expected a relative path without .., because the file belongs to the directory of the node',
    ],
    [
      'a request without a path',
      changed(/GET \/kv\/\{\{key\}\}/, 'GET'),
      ':21: operations.read.request: expected a method and a path such as PUT /kv/{{key}}, got "GET"',
    ],
    [
      'an invalid status',
      changed(/404/, '4xy'),
      ':22: operations.read.absent: expected a status such as 204, or a class such as 2xx, got "4xy"',
    ],
    [
      'a status with two meanings',
      changed(/refused: 412/, 'refused: 412\n    fail: [503, 412]'),
      ':31: operations.cas.fail: status 412 is already listed under refused: remove it from one of them',
    ],
    [
      'an unknown workload',
      `workloads: [registr]\n${CORRECT}`,
      ':1: workloads.0: expected one of register, rw-register, .* \\(did you mean register\\?\\), got "registr"',
    ],
    [
      'a workload without one of its operations',
      changed(/ {2}cas:\n(?: {4}.*\n)+/, '').concat('workloads: [rw-register, register]\n'),
      ':27: workloads.1: workload register needs operations.cas: add it, or remove the workload',
    ],
    [
      'a workload that needs another client',
      `${CORRECT}workloads: [lock]\n`,
      ':31: workloads.0: workload lock needs another client: replace operations by wrapper, or by the function open',
    ],
    [
      'no client',
      changed(/operations:\n(?: .*\n)+/, ''),
      ': there is no client: add operations or wrapper \\(HTTP requests\\) or the function open, or for your own API requests',
    ],
    [
      'an unknown port',
      changed(/ {2}http: \/health/, '  http: /health\n  port: raft'),
      ':15: ready.port: unknown port raft; available: main',
    ],
    [
      'the status of an HTTP answer without a path',
      changed(/ {2}http: \/health/, '  status: 200'),
      ':14: ready.status: status works only together with http: add the path to request, such as http: /health',
    ],
  ])('%s', async (_, text, sentence) => {
    const refused = load('my.yaml', text);
    await expect(refused).rejects.toBeInstanceOf(UserError);
    await expect(refused).rejects.toThrow(new RegExp(`^my\\.yaml(?:${sentence})$`));
  });
});

describe('a scenario', () => {
  const withScenario = (name: string, steps: readonly string[]) =>
    load(
      'my.yaml',
      `${CORRECT}nodes: [3, 5]\nscenarios:\n  ${name}:\n${steps.map((step) => `    - ${step}\n`).join('')}`,
    );

  test.each([
    [
      ['kill:n1', 'puase:n2'],
      ':35: scenarios.own.1: unknown step "puase" (did you mean pause?); available: partition,',
    ],
    [['crash:power'], ':34: scenarios.own.0: unknown step "crash"'],
    [['kill:first'], ':34: scenarios.own.0: unknown nemesis "kill:first"'],
    [['kill:n1', 'disk:full+n6'], ':35: scenarios.own.1: there is no node n6: this target can have n1 to n5'],
    [['partition:n0-n1'], ':34: scenarios.own.0: there is no node n0'],
    [
      ['kill:n1', 'heal pause:n1'],
      ':35: scenarios.own.1: "pause:n1" cannot be healed, because no such fault is active',
    ],
    [['kill:n1', 'kill:n1'], ':35: scenarios.own.1: kill:n1 is still active here'],
    [['wait 1', 'kill'], ':34: scenarios.own.0: begin with a fault'],
    [['kill', 'wait soon'], ':35: scenarios.own.1: wait takes seconds from 0.001 to 3600'],
    [['kill', 'wait: 2'], ':35: scenarios.own.1: expected a step as text'],
    [['kill@2'], ':34: scenarios.own.0: write one fault in each step'],
    [['partition:swizzle'], ':34: scenarios.own.0: partition:swizzle has steps of its own'],
    [
      ['disk:corrupt+files=../x'],
      ':34: scenarios.own.0: nemesis "disk:corrupt+files=../x": a pattern names files below',
    ],
    [['kill', ...Array<string>(50).fill('wait 1')], ':84: scenarios.own.50: a scenario has at most 50 steps'],
  ])('is refused with the line of its mistake (%#)', async (steps, sentence) => {
    const refused = withScenario('own', steps);
    await expect(refused).rejects.toBeInstanceOf(UserError);
    await expect(refused).rejects.toThrow(`my.yaml${sentence}`);
  });

  test.each(['kill', 'operator', 'all', 'a:b'])('cannot have the name %s', async (name) => {
    await expect(withScenario(name, ['kill'])).rejects.toThrow(`my.yaml:33: scenarios.${name}: `);
  });

  test.each([
    [{ nodes: 3 }, 'scenario own: nemesis kill:n5: there is no node n5, because a cluster of 3 has n1 to n3'],
    [
      { env: 'docker' },
      'scenario own: nemesis disk:corrupt needs file faults, which environment docker does not support',
    ],
    [{ nemesis: 'own:n1' }, 'unknown nemesis "own:n1": own has no shapes, so write it alone'],
  ])('is refused in a plan with %j', async (options, sentence) => {
    const target = await withScenario('own', ['kill:n5', 'disk:corrupt']);
    expect(() => planOf({ ...defaultsFor(target), target, env: 'local', seed: 1, nemesis: 'own', ...options })).toThrow(
      sentence,
    );
  });
});

describe('a TypeScript file', () => {
  const declared = (body: string) =>
    `import { defineTarget } from 'consistency-harness';\n\nexport default defineTarget({\n${body}\n});\n`;
  const coded = `  name: 'mine',
  workloads: ['register'],
  ports: { http: 8080 },
  local: { command: 'node server.js' },
  open: () => ({ invoke: async () => null, close: () => undefined }),`;

  test('is loaded with any of the supported extensions', async () => {
    for (const ending of ['ts', 'mts', 'js', 'mjs']) {
      expect((await load(`mine.${ending}`, declared(coded))).name).toBe('mine');
    }
  });

  test.each<[string, string, string]>([
    ['throws an error', "const a: number = 1;\n\nthrow new Error('the moon is full');", 'my.ts:3: the moon is full'],
    ['throws a text', "throw 'a stone';", 'my.ts: threw a stone'],
    ['has a syntax error', 'const a = 1;\nconst b = ;', 'my.ts:2: Expression expected'],
    [
      'imports a missing package',
      "\nimport { Pool } from 'no-such-client';\nexport default Pool;",
      "my.ts:2: Cannot find module 'no-such-client'",
    ],
    [
      'exports nothing',
      'export {};',
      'my.ts: the file contains no target: write export default defineTarget\\({ ... }\\)',
    ],
    ['has no default export', 'export const target = { name: 1 };', 'my.ts: the file contains no target: write .*'],
    ['exports a number', 'export default 7;', 'my.ts: expected fields: name, .*, got 7'],
    [
      'has an unknown field',
      declared(coded.replace('ports', 'prots')),
      'my.ts:6: unknown field prots \\(did you mean ports\\?\\).*',
    ],
    [
      'has a field of the wrong type',
      declared(coded.replace('http: 8080', "http: 'x'")),
      'my.ts:6: ports.http: expected a whole number from 1 to 65535, got "x"',
    ],
    [
      'has a number instead of the function open',
      declared(coded.replace(/open: .*/, 'open: 1,')),
      'my.ts:8: open: expected a function, got 1',
    ],
    [
      'has no workloads',
      declared(coded.replace(/ {2}workloads.*\n/, '')),
      "my.ts: add the workloads that your client supports, such as workloads: \\['register'\\]",
    ],
    [
      'has an operator who starts new nodes with an unknown placeholder',
      declared(`${coded}\n  operator: { joining: { environment: { CLUSTER: '{{membrs}}' } } },`),
      'my.ts:9: operator.joining.environment.CLUSTER: unknown placeholder {{membrs}}.*',
    ],
    [
      'has two clients',
      declared(`${coded}\n  operations: { read: { request: 'GET /' }, write: { request: 'PUT /' } },`),
      'my.ts: there are two clients: remove either operations or the function open',
    ],
  ])('is refused if it %s', async (_, text, sentence) => {
    const refused = load('my.ts', text);
    await expect(refused).rejects.toBeInstanceOf(UserError);
    await expect(refused).rejects.toThrow(new RegExp(`^${sentence}$`));
  });
});

test('refuses a missing file and a folder', async () => {
  await expect(load('nowhere.yaml')).rejects.toThrow(/^nowhere\.yaml: no such target file: check the path$/);
  mkdirSync(join(folder, 'sub'));
  await expect(load('./sub')).rejects.toThrow(/^\.\/sub: this is a folder: name the target file in it$/);
});

describe('refuses an environment that the file does not support', () => {
  const plan = { nodes: 3, workload: 'register' };
  test.each([
    ['docker', changed(/docker:\n.*\n/, ''), /^my\.yaml has no docker\.image: choose --env local, or/],
    ['local', changed(/local:\n.*\n/, ''), /^my\.yaml has no local\.command: choose --env docker, or/],
    [
      'local',
      changed(/node server.js/, 'no-such-program'),
      /^my\.yaml:4: local\.command: no-such-program is not on the PATH: install it, or give its path$/,
    ],
    [
      'local',
      changed(/node server.js/, './start.sh'),
      /^my\.yaml:4: local\.command: \/.*\/start\.sh does not exist or is not executable$/,
    ],
  ])('%s', async (env, text, sentence) => {
    const target = await load('my.yaml', text);
    expect(target.refuse({}, { ...plan, env })).toMatch(sentence);
    expect(target.refuse({}, plan)).toBeUndefined();
  });
});

describe('the number of nodes', () => {
  const SERVER = `name: one
ports: 8080
local: { command: "node server.js {{address}}" }
operations: { read: { request: "GET /{{key}}" }, write: { request: "PUT /{{key}}", body: "{{value}}" } }
`;
  test.each([
    ['nodes: 1', 1],
    ['nodes: 1\nenvironment: { PEERS: "{{peers}}" }', 5],
    ['nodes: 1\nfiles: { a.conf: "{{first}}" }', 5],
    ['nodes: [1, 3]', 3],
    ['nodes: 2', 5],
    ['nodes: 7', 7],
    ['nodes: [6, 9]', 6],
    ['', 5],
  ])('with %j is %i by default', async (lines, nodes) => {
    expect(defaultsFor(await load('my.yaml', `${SERVER}${lines}`)).nodes).toBe(nodes);
  });

  test('can be chosen for a single server, and is then in the line that repeats the run', async () => {
    const target = await load('my.yaml', `${SERVER}nodes: 1`);
    const plan = planOf({ ...defaultsFor(target), target, nodes: 5, env: 'local', seed: 1 });
    expect(replayLine(plan)).toContain('--nodes 5');
  });
});

test.each(['my.cjs', 'my.cts'])('%s can give its target as module.exports', async (file) => {
  const text = "module.exports = { name: 'common', workloads: ['register'], start() {}, open() {} };";
  expect((await load(file, text)).name).toBe('common');
});

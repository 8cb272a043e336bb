/** The same reproduction as a file, in a folder and with --bisect, after good and bad repairs. */
import { mkdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import { inGate } from '../testing/rows.ts';

const sandbox = new Sandbox();

/** With `isEarly` the node answers before its sync. `throwsAt` counts its requests. */
const store = ({ isEarly = false, throwsAt = 0 }): string => `
  import { defineTarget } from 'consistency-harness';

  const encode = (message) => new TextEncoder().encode(JSON.stringify(message));
  const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes));

  export default defineTarget({
    name: 'store',
    workloads: ['rw-register'],
    nodes: [1, 1],
    start(runtime) {
      const { network, disk } = runtime;
      const values = new Map(decode(disk.read('values') ?? encode([])));
      let count = 0;
      network.receive((client, bytes) => {
        const { id, f, key, value } = decode(bytes);
        if (id <= (values.get(client) ?? 0)) return;
        if (++count === ${throwsAt}) throw new Error('the queue of waiting answers is full');
        if (f === 'write') disk.write('values', encode([...values.set(key, value).set(client, id)]));
        const answer = encode({ id, value: values.get(key) ?? null });
        if (${isEarly}) network.send(client, answer);
        disk.sync('values', (error) => error || ${isEarly} || network.send(client, answer));
      });
    },
    open({ runtime: { network, timers }, timeoutMs }) {
      let last = 0;
      return {
        invoke: ({ f, value }) =>
          new Promise((resolve, reject) => {
            const id = ++last;
            const timer = timers.after(timeoutMs, () => reject(new Error('no answer')));
            network.receive((_from, bytes) => {
              const answer = decode(bytes);
              if (answer.id !== id) return;
              timer.cancel();
              resolve({ ...value, value: answer.value });
            });
            network.send('n1', encode({ id, f, ...value }));
          }),
      };
    },
  });`;

test.each([
  {
    name: 'a repair that crashes in long runs',
    code: { throwsAt: 15 },
    exits: [0, 1, 0],
    states: ['new', 'repaired'],
    other: 'nodes',
  },
  { name: 'a repair that crashes at once', code: { throwsAt: 1 }, exits: [1, 1, 125], states: ['new', 'not seen'] },
  { name: 'no repair', code: { isEarly: true }, exits: [1, 1, 1], states: ['still failing'] },
  { name: 'a repair', code: {}, exits: [0, 0, 0], states: ['repaired'] },
])('after $name, file, folder and --bisect exit with $exits', inGate(1), async ({ code, exits, states, other }) => {
  const flags = '--seed 1 --nemesis crash@0.3 --op-timeout 0.1 --time-limit 5';
  const faulty = sandbox.write('before.mjs', store({ isEarly: true }));
  const { result } = await sandbox.json(`test --target ${faulty} ${flags}`, { isExplained: true });
  // A module is loaded once, so the changed code gets another name.
  sandbox.write('after.mjs', store(code));
  mkdirSync(sandbox.path('kept'));
  const reproduction = readFileSync(`${result.run}/reproduction.json`, 'utf8').replaceAll('before.mjs', 'after.mjs');
  const path = sandbox.write('kept/lost.json', reproduction);

  const file = await sandbox.json(`replay ${path}`);
  const folder = await sandbox.json<{ bugs: { state: string }[] }>(`replay ${sandbox.path('kept')} --no-shrink`);
  const commit = await sandbox.json(`replay ${path} --bisect`);
  expect([file.code, folder.code, commit.code]).toEqual(exits);
  expect(file.result.nearby?.other?.checker).toBe(other);
  expect([...new Set(folder.result.bugs.map(({ state }) => state))]).toEqual(states);
});

/** The same reproduction as a file, in a folder and with --bisect, after good and bad repairs. */

import { mkdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { storeTarget } from '../testing/cli/store-target.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** With `isEarly` the node answers before its sync. `throwsAt` counts its requests. */
const store = ({ isEarly = false, throwsAt = 0 }): string =>
  storeTarget(`onRequest(_runtime, count) {
    if (count === ${throwsAt}) throw new Error('the queue of waiting answers is full');
    return ${isEarly} && 'answer before the sync';
  }`);

test.each([
  {
    name: 'a repair that crashes in long runs',
    code: { throwsAt: 15 },
    exits: [1, 1, 0],
    states: ['new', 'passed'],
  },
  { name: 'a repair that crashes at once', code: { throwsAt: 1 }, exits: [1, 1, 125], states: ['new', 'not tried'] },
  { name: 'no repair', code: { isEarly: true }, exits: [1, 1, 1], states: ['still failing'] },
  { name: 'a repair', code: {}, exits: [0, 0, 0], states: ['passed'] },
])('after $name, file, folder and --bisect exit with $exits', async ({ code, exits, states }) => {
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
  expect([...new Set(folder.result.bugs.map(({ state }) => state))]).toEqual(states);
});

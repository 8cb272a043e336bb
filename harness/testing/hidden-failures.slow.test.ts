/** Neither a missing call nor the fate of a log file hides a failure, and the correct twins pass. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { canExecute } from '../environments/executables.ts';
import { binariesObstacle } from '../environments/launch/server-command.ts';
import { findDiskObstacle } from '../environments/local/disk/node-disk.ts';
import { Sandbox } from './cli.ts';
import { HIDDEN_FAILURES, REGISTERS } from './hidden-failures.ts';
import { reasonToSkip } from './optional.ts';

const sandbox = new Sandbox();
const obstacle = reasonToSkip(
  'servers',
  binariesObstacle() ?? (canExecute('python3') ? undefined : 'python3 is not on the PATH'),
);

async function run(files: { readonly [name: string]: string }, command: string) {
  for (const [name, text] of Object.entries(files)) sandbox.write(name, text);
  cpSync(join(import.meta.dirname, '../..', REGISTERS), sandbox.path(REGISTERS));
  const { code, out, err } = await sandbox.run(`${command} --target ${sandbox.path('target.json')} --seed 1`);
  return { code, text: (out + err).replaceAll(/\s+/g, ' ') };
}

test.for(HIDDEN_FAILURES)('$name', async ({ files, flags, code, says, needsPython }, { skip }) => {
  skip(needsPython && obstacle !== undefined, obstacle);
  expect(await run(files, `test ${flags} --no-shrink`)).toEqual({ code, text: expect.stringMatching(says) });
});

test.for([
  ['Node.js', '--env sim'],
  ['a binary', '--env sim'],
  ['Node.js', '--env local --fabric proxy'],
])('a link that leads out of a folder of logs is read: %s, %s', async ([kind, env], { skip }) => {
  const { files = {}, needsPython } =
    HIDDEN_FAILURES.find(({ name }) => name === `log of ${kind}, linked, faulty`) ?? {};
  skip(needsPython === true && obstacle !== undefined, obstacle);
  const target = JSON.parse(files['target.json'] ?? '');
  const links = { out: '../sdk.jsonl', in: 'other', absolute: '$DATA/logs/other' };
  const script = Object.entries(links).map(([name, to]) => `ln -s ${to} logs/${name};`);
  if (needsPython)
    target.local.command[2] = `mkdir logs; : >logs/other; ${script.join(' ')} ${target.local.command[2]}`;
  const server = `${files['server.mjs']}
fs.mkdirSync(DATA + '/logs');
fs.writeFileSync(DATA + '/logs/other', '');
for (const [name, to] of Object.entries(${JSON.stringify(links)})) fs.symlinkSync(to.replace('$DATA', DATA), DATA + '/logs/' + name);`;
  const withLogs = (logs: string[]) =>
    run(
      { ...files, 'server.mjs': server, 'target.json': JSON.stringify({ ...target, logs }) },
      `test ${env} --nemesis none --time-limit 2 --rate 30 --no-shrink`,
    );
  const found = { code: 1, text: expect.stringMatching(/false assertion: the books balance(?! \(the first of)/) };
  expect(await withLogs(['logs'])).toEqual(found);
});

test.skipIf(reasonToSkip('disk', await findDiskObstacle()) !== undefined).each([
  ['faulty', 1, /false assertion: the books balance(?! \(the first of)/],
  ['correct', 0, /"it rains", which never held/],
])('a disk with faults keeps a line that a real process truncates at once: %s', async (twin, code, says) => {
  const { files = {} } = HIDDEN_FAILURES.find(({ name }) => name === `log of real processes, kept, ${twin}`) ?? {};
  const target = (files['target.json'] ?? '').replace('"kept"', '"truncated"');
  const command = 'test --env local --fabric proxy --nemesis disk:lose-unsynced@1 --time-limit 3 --rate 30 --no-shrink';
  expect(await run({ ...files, 'target.json': target }, command)).toEqual({ code, text: expect.stringMatching(says) });
});

test.each([
  ['never exists', 'logs/never', 2, /log:logs\/never.*No node has had a file or folder at logs\/never/],
  ['exists only with faults', 'logs/again', 0, /VALID/],
])('a campaign with a log that %s', async (_, entry, code, says) => {
  const { files = {} } = HIDDEN_FAILURES.find(({ name }) => name === 'log of Node.js, kept, correct') ?? {};
  const server = `${files['server.mjs']}\nif (!isFirst) fs.mkdirSync(DATA + '/logs/again', { recursive: true });`;
  const target = JSON.stringify({ ...JSON.parse(files['target.json'] ?? ''), logs: [entry] });
  const command = 'campaign --env sim --nemesis kill --nemesis-interval 0.5 --time-limit 2 --rate 30 --runs 3 --jobs 1';
  expect(await run({ ...files, 'server.mjs': server, 'target.json': target }, command)).toEqual({
    code,
    text: expect.stringMatching(says),
  });
});

test('a campaign names the assertion that held in no run', async () => {
  const { files = {} } = HIDDEN_FAILURES.find(({ name }) => name === 'log of Node.js, kept, correct') ?? {};
  const { text } = await run(files, 'campaign --env sim --nemesis none --time-limit 1 --rate 30 --runs 2 --jobs 1');
  expect(text).toContain('"it rains", which never held');
});

test('a wrong name under worksWithout is refused', async () => {
  const { text } = await run({ 'target.json': JSON.stringify({ name: 'a', worksWithout: ['io_uring'] }) }, 'test');
  expect(text).toMatch(/worksWithout.*expected the name of a system call/);
});

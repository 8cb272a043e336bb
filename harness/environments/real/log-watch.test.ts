/** Each line that a running node writes is stored once, or its entry is reported. A step is too fast for a look. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { filesBelow } from '../../core/files-below.ts';
import { LogCopies } from './log-copies.ts';

async function watched(entry: string, steps: readonly string[]) {
  const root = fs.mkdtempSync(join(tmpdir(), 'log-watch-'));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const [directory, stored, reported] = [join(root, 'node'), join(root, 'stored'), new Set<string>()];
  const at = (name = ''): string => join(directory, name);
  for (const folder of [at('logs'), stored]) fs.mkdirSync(folder, { recursive: true });
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const copies = new LogCopies({
    paths: [entry],
    directory,
    scratch: join(root, 'scratch'),
    stored,
    async copy(path, folder) {
      if (fs.existsSync(at(path))) fs.cpSync(at(path), join(folder, path), { recursive: true });
    },
    log: expect.unreachable,
    onLogPath: (_, state) => reported.add(state),
    onFailure: expect.unreachable,
  });
  let held = -1;
  const commands: { readonly [name: string]: (first: string, second: string) => void } = {
    write(name, line) {
      fs.mkdirSync(dirname(at(name)), { recursive: true });
      fs.appendFileSync(at(name), `${line}\n`);
    },
    hold(name) {
      held = fs.openSync(at(name), 'a');
      onTestFinished(() => fs.closeSync(held));
    },
    late: (line) => fs.writeSync(held, `${line}\n`),
    empty: (name) => fs.writeFileSync(at(name), ''),
    age: (name) => fs.utimesSync(at(name), 1, 1),
    move: (from, to) => fs.renameSync(at(from), at(to)),
    remove: (name) => fs.rmSync(at(name)),
    ready: () => copies.clusterStarted(),
    restart: () => copies.follow(),
    wait() {
      nowMs += 1_100;
    },
  };
  copies.follow();
  for (const step of steps) {
    for (const [name = '', first = '', second = ''] of step.split(', ').map((one) => one.split(' ')))
      (commands[name] ?? expect.unreachable)(first, second);
    for (let turn = 0; turn < 3; turn++) await setImmediate();
  }
  await copies.store();
  const lines = filesBelow(stored).flatMap((name) => fs.readFileSync(join(stored, name), 'utf8').match(/.+/g) ?? []);
  return { lines: lines.sort().join(''), isErased: reported.has('erased') };
}

const onLinux = test.runIf(process.platform === 'linux');

onLinux.each<[string, string, string[]]>([
  ['a deletion', 'log', ['write log a', 'ready', 'write log b, remove log', 'write log c']],
  ['a rotation', 'log', ['write log a', 'ready', 'write log b, move log old, write log c']],
  [
    'rotations of unseen files',
    'log',
    ['ready', 'write log a, move log log.1, write log b, move log log.2, write log c'],
  ],
  [
    'rotations in a folder',
    'logs',
    ['ready', 'write logs/x a, move logs/x logs/y', 'write logs/x b, move logs/x logs/y', 'write logs/x c'],
  ],
  ['a write after a rotation', 'log', ['ready', 'hold log, late a', 'move log log.1, write log c', 'late b']],
  ['a write after a deletion', 'log', ['ready', 'hold log, late a', 'remove log', 'late b', 'write log c']],
  [
    'a new folder',
    'var/log/app',
    ['ready', 'write var/log/app a', 'write var/log/app b, remove var/log/app', 'write var/log/app c'],
  ],
  [
    'a start that empties the log',
    'log',
    ['write log a', 'ready', 'write log b, restart, empty log', 'empty log', 'write log c'],
  ],
  [
    'a script that writes before its program empties the log',
    'log',
    ['write log a', 'empty log', 'ready', 'write log b', 'write log c'],
  ],
  [
    'a slow start that empties the log',
    'log',
    ['write log a, wait', 'ready', 'write log b, restart, wait, wait', 'empty log', 'write log c'],
  ],
  [
    'new data beside the log',
    'app.log',
    ['ready', 'write app.log a, write app.db x', 'write app.log b, write app.log c'],
  ],
])('all lines are kept after %s', async (_, entry, steps) => {
  expect(await watched(entry, steps)).toEqual({ lines: 'abc', isErased: false });
});

onLinux.each<[string, string, string[]]>([
  ['a truncation', 'log', ['write log a', 'ready', 'write log b, empty log']],
  ['a truncation and longer lines', 'log', ['write log a', 'ready', 'write log b, empty log, write log longer']],
  ['a truncation of an empty log', 'log', ['empty log, age log', 'ready', 'write log b, empty log']],
  [
    'a truncation long after a start',
    'log',
    ['ready', 'empty log, restart', 'write log a, wait', 'write log b, empty log'],
  ],
  [
    'a truncation of a quiet log after a start',
    'log',
    ['write log a', 'ready', 'restart, wait', 'write log b, empty log'],
  ],
  ['the deletion of an unseen file', 'logs', ['ready', 'write logs/1 b, remove logs/1, write logs/2 c']],
  ['two rotations to one name', 'log', ['ready', 'write log b, move log log.1, write log c, move log log.1']],
])('a line that escapes is reported after %s', async (_, entry, steps) => {
  expect(await watched(entry, steps)).toEqual({ lines: expect.not.stringContaining('b'), isErased: true });
});

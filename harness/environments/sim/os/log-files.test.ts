/** Each line that is written to a log file of a simulated disk is reported once. */
import { expect, test } from 'vitest';
import { randomOf } from '../../../core/random.ts';
import type { FileChange } from './file-changes.ts';
import { HostFiles } from './file-system.ts';
import { LogFiles } from './log-files.ts';

const [ROOT, LOG, OTHER] = [1, 2, 3];
const write = (position: number, text: string, file = LOG): FileChange => [
  'write',
  file,
  position,
  Buffer.from(text, 'latin1'),
];
const rename = (from: string, to: string): FileChange => ['rename', [ROOT, from], [ROOT, to]];

test.each<[string, (FileChange | 'power')[], string[]]>([
  ['parts of lines and letters', [write(0, 'a\xc3'), write(2, '\xa4\r\nb')], ['aä', 'b']],
  ['a truncation', [write(0, 'a\nb'), ['truncate', LOG, 0], write(0, 'a\n')], ['a', 'b', 'a']],
  ['an overwrite', [write(0, 'is good\n'), write(0, 'is bad\n')], ['is good', 'is bad']],
  ['a rotation', [write(0, 'a\n'), rename('log', 'old'), write(2, 'b\n'), rename('old', 'log')], ['a', 'b']],
  ['a deletion', [write(0, 'a\n'), ['unlink', ROOT, 'log'], write(2, 'b\n')], ['a', 'b']],
  ['a replacement', [write(0, 'a\n'), write(0, 'b\n', OTHER), rename('other', 'log')], ['a', 'b']],
  ['a power failure', [write(0, 'a\nb'), 'power', write(0, 'c\n')], ['a', 'b', 'c']],
  ['mapped pages', [write(0, 'a\nb\0\0\0'), write(0, 'a\nbc\n\0')], ['a', 'bc']],
  ['another file', [write(0, 'a\n', OTHER)], []],
])('%s', (_, changes, expected) => {
  const lines: string[] = [];
  const logs = new LogFiles(['/log'], (line) => lines.push(line));
  const files = new HostFiles('/', undefined, logs);
  files.write('/log', '');
  files.write('/other', '');
  for (const change of changes) {
    if (change === 'power') files.crash('lose', randomOf(1));
    else files.apply(change);
  }
  logs.flush();
  expect(lines).toEqual(expected);
});

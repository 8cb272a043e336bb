/** Text layout: wrapping, alignment, and command lines that a shell can read. */
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { canvas } from '../testing/report.ts';
import { commandLine, labelled, labelledCommand, labelledPath, lengthOf, paragraph, table } from './layout.ts';

describe('a command line', () => {
  const nemesis = 'partition:majorities-ring,clock:strobe';
  const command = `npx --no-install harness test --seed 42 --nemesis ${nemesis} --bug votes-twice --no-config`;

  test.each([40, 50, 60, 80, 200])(
    'has the same meaning to a shell when it is broken for %i columns',
    async (width) => {
      const broken = commandLine(command, width, 4);
      // A value that is longer than the line is not broken; its indent and the backslash are added to it.
      expect(lengthOf(broken)).toBeLessThanOrEqual(Math.max(width, 8 + nemesis.length + 2));
      const { stdout } = await execa('bash', ['-c', `npx() { printf '%s ' npx "$@"; }\n${broken}`]);
      expect(stdout.trim()).toBe(command);
    },
  );

  test.each([20, 30, 40, 80])('has no break inside the call of npx in %i columns', (width) => {
    for (const line of [command, `git bisect run ${command}`])
      expect(commandLine(line, width, 4)).toContain('npx --no-install harness');
  });

  test('stays on one line if it fits', () => {
    expect(commandLine(command, 200)).toBe(command);
    expect(commandLine(command, command.length + 2)).toBe(command);
  });

  test('goes below its label if it does not fit beside it', () => {
    const labelledFor = (width: number) => labelledCommand('Replay', command, canvas(width));
    expect(labelledFor(80)).toMatch(/^Replay {8}npx --no-install harness test --seed 42 \\\n {16}--nemesis \S+ \\\n/);
    expect(labelledFor(50)).toMatch(/^Replay\n {2}npx --no-install harness test --seed 42 /);
  });
});

describe('a table', () => {
  test('aligns its columns, and wraps text in the last one', () => {
    const rows = [
      ['1', 'one'],
      ['1000', 'a long text of many words'],
    ];
    expect(`\n${table(['n', 'text'], rows, { align: ['right'], indent: 2 }, canvas(26))}\n`).toBe(`
     n  text
     1  one
  1000  a long text of
        many words
`);
  });

  test('does not wrap numbers in the last column', () => {
    expect(lengthOf(table(['a', 'b'], [['x', '1234567890']], { align: ['left', 'right'] }, canvas(5)))).toBe(13);
  });
});

describe('a text of any length', () => {
  const texts: readonly (readonly [name: string, part: string])[] = [
    ['one word', 'x'],
    ['many words', 'some words, '],
    ['wide characters', '漢字'],
    ['emoji', '🚀'],
    ['colours', '\x1b[31mred\x1b[39m '],
    ['lines', 'line\n'],
  ];

  test.each(texts)('%s: loses its middle and keeps both ends', (_name, part) => {
    const text = `FIRST ${part.repeat(3_000_000 / part.length)} LAST`;
    // The output has a limited length, so the time to format it is limited too.
    for (const shown of [paragraph(text, 80, 2), table(['n', 'text'], [['1', text]], {}, canvas(80))]) {
      expect(shown).toMatch(/FIRST.*characters\s+left\s+out.*LAST$/s);
      expect(shown.length).toBeLessThan(10_000);
      expect(lengthOf(shown)).toBeLessThanOrEqual(80);
      expect(shown).not.toMatch(/\p{Surrogate}/u);
    }
  });
});

test('a paragraph indents every line, and breaks a word that is too long', () => {
  expect(paragraph('one two three', 22, 15)).toBe(`${' '.repeat(15)}one two three`);
  expect(paragraph('x'.repeat(50), 32, 2)).toBe(`  ${'x'.repeat(30)}\n  ${'x'.repeat(20)}`);
});

test('a labelled text stays in its column', () => {
  expect(labelled('Nemesis', 'a-word '.repeat(5).trim(), canvas(40))).toBe(
    `Nemesis       a-word a-word a-word\n${' '.repeat(14)}a-word a-word`,
  );
});

test('a path is never broken, and is relative if that is shorter', () => {
  const path = `/${'x'.repeat(60)}`;
  expect(labelledPath('Stored', path, canvas(80))).toBe(`Stored        ${path}`);
  expect(labelledPath('Stored', path, canvas(60))).toBe(`Stored\n  ${path}`);
  expect(labelledPath('Stored', `${process.cwd()}/store/run`, canvas(60))).toBe('Stored        store/run');
});

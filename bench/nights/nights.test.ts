import { expect, test } from 'vitest';
import { compiled, ROOT } from '../mutants/mutant.ts';
import { figuresTable, type Row } from './figures.ts';
import { EDITS, MISTAKES, plantedSources } from './plant.ts';
import { rulesOfSecond } from './rows.ts';

test('each mistake and edit fits its source, and each mistake reports its situation', () => {
  const all = [...plantedSources(ROOT)]
    .map(([file, text]) => (file.endsWith('.ts') ? compiled(file, text) : text))
    .join();
  for (const { name, changes } of [...MISTAKES, ...EDITS])
    expect(all.match(new RegExp(`(includes|isOn)\\("${name}"`, 'g')), name).toHaveLength(changes.length);
  for (const { name } of MISTAKES) expect(new RegExp(`reached[?.]*\\("${name}"`, 'i').test(all), name).toBe(true);
});

test('a change that no longer fits is refused', () => {
  const changes = [{ file: 'targets/raft/node.ts', search: '«no such code»', replace: '0' }];
  expect(() => plantedSources(ROOT, [{ name: 'gone', what: '', changes }])).toThrow('gone matches 0 places');
});

test('a run counts for the second mistake only if that one alone fails it in the same way', () => {
  const run = (number: number, checker: string) => ({ number, cause: { checker, shape: 'lost', because: '' } });
  const rules = rulesOfSecond({
    first: [run(1, 'either'), run(3, 'earlier'), run(5, 'later')],
    second: [run(1, 'either'), run(2, 'own'), run(3, 'later'), run(5, 'sooner')],
    both: [run(1, 'either'), run(2, 'own'), run(3, 'earlier'), run(4, 'together'), run(5, 'sooner')],
  });
  expect(rules).toEqual([expect.stringContaining('"own"'), expect.stringContaining('"sooner"')]);
});

test('the table says how many rows each figure has', () => {
  const rows = [1, 2].map((found): Row => ({ figures: { findings: [found, 1], same: [found - 1, 1] }, notes: [] }));
  expect(figuresTable([{ head: 'this', rows }])).toMatch(/0 rows.*\n.*1\.50 in 2 rows.*\n.*1 of 2/);
});

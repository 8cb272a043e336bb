/** Tests the consistency levels of the classic examples. */
import { expect, test } from 'vitest';
import { operationsOf } from '../../histories/operations.ts';
import { classics, litmus } from '../testing/consistency/litmus.ts';
import { byDefinition } from '../testing/consistency/oracle.ts';
import { consistency } from './index.ts';
import { impliedBy, type LevelName, levelNames, levels } from './levels.ts';

const signal = new AbortController().signal;
const cases = Object.entries(classics).map(([name, one]) => ({ name, ...one }));
const holds = (strongest: readonly LevelName[], level: LevelName): boolean =>
  strongest.some((strong) => impliedBy(strong).has(level));

test.each(cases)('$name: $strongest', async ({ history, strongest }) => {
  expect(await consistency().check(litmus(history), signal)).toMatchObject({
    valid: strongest.length > 0,
    evidence: {
      strongest: strongest.length === 0 ? 'none' : strongest.join(' + '),
      levels: Object.fromEntries(levelNames.map((level) => [level, holds(strongest, level)])),
    },
  });
});

test.each(cases)('$name, by the definitions', ({ history, strongest }) => {
  const operations = operationsOf(litmus(history));
  for (const level of levelNames) {
    if (level !== 'linearizable') expect(byDefinition(level, operations), level).toBe(holds(strongest, level));
  }
});

test('for each level there is an example that has it, but not a level that it does not imply', () => {
  const pairs = levelNames.flatMap((strong) =>
    levelNames.filter((weak) => !impliedBy(strong).has(weak)).map((weak) => ({ strong, weak })),
  );
  const missing = pairs.filter(
    ({ strong, weak }) => !cases.some(({ strongest }) => holds(strongest, strong) && !holds(strongest, weak)),
  );
  expect(missing).toEqual([]);
});

test.each(cases)('$name, with each level required', async ({ history, strongest }) => {
  for (const atLeast of levelNames) {
    const verdict = await consistency({ atLeast }).check(litmus(history), signal);
    expect(verdict.valid, atLeast).toBe(holds(strongest, atLeast));
    if (verdict.valid !== false) continue;
    expect(verdict.because).toMatch(`Not ${levels[atLeast].words}: `);
    expect(verdict.witness).toMatchObject({ level: atLeast, minimal: true });
    if (atLeast === 'linearizable') continue;
    // The operations of the witness alone violate the level, too.
    const { operations } = verdict.witness as unknown as { operations: readonly { readonly id: number }[] };
    const shown = operationsOf(litmus(history)).filter(({ id }) => operations.some((one) => one.id === id));
    expect(byDefinition(atLeast, shown), verdict.because).toBe(false);
  }
});

import { expect, test } from 'vitest';
import { MEANS, type Means } from './means.ts';
import { strategyOf } from './strategy.ts';

const standstillsWith = (means: readonly Means[]) =>
  Array.from({ length: 50 }, (_, seed) => strategyOf(seed, means)).filter(({ theme }) => theme === 'standstills');

test('a pure theme has nothing that it does not name, and is not drawn without its means', () => {
  expect(standstillsWith(['twice', 'once', 'client-links'])).toEqual([]);
  const strategies = standstillsWith(MEANS);
  expect(strategies.length).toBeGreaterThan(0);
  for (const one of strategies) expect(one).toMatchObject({ actions: [], answers: 0, pauses: 0, laggards: 1 });
});

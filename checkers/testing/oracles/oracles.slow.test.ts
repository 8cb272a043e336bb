/** Compares each checker with its oracle on a few seeds. `npm run fuzz oracles` takes more. */
import { expect, test } from 'vitest';
import type { Random } from '../../../harness/core/random.ts';
import type { Verdict } from '../../checker.ts';
import { compare, oracles } from './compare.ts';
import { set } from './contents.ts';

const SEEDS = Array.from({ length: 200 }, (_, seed) => seed);

test.each(Object.entries(oracles))('%s agrees with its definition', async (_name, compareOn) => {
  const verdicts = new Set<unknown>();
  for (const seed of SEEDS) {
    const { valid, difference } = await compareOn(seed);
    expect({ seed, difference }).toEqual({ seed, difference: undefined });
    verdicts.add(valid);
  }
  expect([...verdicts]).toEqual(expect.arrayContaining([true, false]));
});

const defects: readonly (readonly [string, (verdict: Verdict) => Verdict, string])[] = [
  ['misses a violation', (it) => (it.valid === false ? { valid: true } : it), 'The oracle says false'],
  [
    'accepts what it has not checked',
    (it) => (it.valid === 'unknown' ? { valid: true } : it),
    'The oracle says unknown',
  ],
  ['gives up', (it) => (it.valid === true ? { valid: 'unknown', because: '' } : it), 'The oracle says true'],
  ['shows the wrong proof', (it) => (it.valid === false ? { ...it, witness: { id: 0 } } : it), 'are no violation'],
];

test.each(defects)('a checker that %s is noticed', async (_name, spoil, difference) => {
  const broken = (random: Random): ReturnType<typeof set> => {
    const subject = set(random);
    const { checker } = subject;
    return {
      ...subject,
      checker: { ...checker, check: async (history, signal) => spoil(await checker.check(history, signal)) },
    };
  };
  const comparisons = await Promise.all(SEEDS.slice(0, 30).map((seed) => compare(broken, seed)));
  expect(comparisons.map((one) => one.difference)).toContainEqual(expect.stringContaining(difference));
});

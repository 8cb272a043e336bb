import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Item } from '../../../checkers/checker.ts';
import { type Checklist, decide } from './decide.ts';
import { type Demands, isComplete } from './parts.ts';

const DEMANDS: Demands = {
  workloads: ['a', 'b', 'c'],
  nemeses: ['kill'],
  needsEffects: 'in each workload',
  needsCompleteRun: 'in this entry',
  hasRealPrograms: false,
};
const ENTRIES = [DEMANDS, { ...DEMANDS, hasRealPrograms: true }];
const PARTS = [
  ['checker', 'seats'],
  ['check', 'seats'],
  ['operation', 'cas'],
  ['promise', 'risingTerms'],
  ['nemesis', 'kill'],
] as const;
const IDLE = 'nothing to judge';

const valid = (lists: readonly Checklist[], entries = ENTRIES) => decide(lists, entries).valid;

/** The runs of one workload. The part `blind` is never judged, and each of the others mostly holds. */
const runsOf = (entry: number, workload: string, minLength = 0) =>
  fc
    .tuple(
      fc.nat(24),
      fc.array(fc.array(fc.noBias(fc.nat(499)), { minLength: 6, maxLength: 6 }), { minLength, maxLength: 12 }),
    )
    .map(([blind, runs]) =>
      runs.map((dice, number): Checklist => {
        const items = PARTS.slice(0, Number(dice[5]) < 100 ? -1 : undefined).map(([kind, name], at): Item => {
          const die = Number(dice[at]);
          const state = die === 0 ? 'broken' : die === 1 ? 'undecided' : die < 40 || at === blind ? IDLE : 'held';
          return { kind, name, state, because: 'No seat was sold.', attempts: 10 };
        });
        return { role: 'drawn', items, drawn: { entry, workload, number } };
      }),
    );
const nights = fc.tuple(runsOf(0, 'a', 1), runsOf(0, 'b'), runsOf(1, 'a')).map((all) => all.flat());

describe('the verdict of random nights', () => {
  // Otherwise the properties would hold for a function that always gives one answer.
  test('is often each of the three', async () => {
    const verdicts = (await fc.sample(nights, { numRuns: 300, seed: 1 })).map((night) => valid(night));
    for (const one of [true, false, 'unknown'])
      expect(verdicts.filter((other) => other === one).length).toBeGreaterThan(20);
  });

  test('does not change with names or wording', async () => {
    const names = fc.shuffledSubarray(['stats', 'nemesis', 'invariants', 'expiry', '__proto__', 'a b', ''], {
      minLength: 7,
    });
    await fc.assert(
      fc.property(nights, names, fc.string(), (night, others, because) => {
        const to = (name = '') => String(others[['a', 'b', 'c', 'seats', 'cas', 'risingTerms', 'kill'].indexOf(name)]);
        const renamed = night.map(({ role, items, drawn }) => ({
          role,
          items: items.map((item) => ({ ...item, name: to(item.name), because })),
          ...(drawn && { drawn: { ...drawn, workload: to(drawn.workload) } }),
        }));
        const entries = ENTRIES.map((one) => ({
          ...one,
          workloads: one.workloads.map(to),
          nemeses: one.nemeses.map(to),
        }));
        expect(valid(renamed, entries)).toBe(valid(night));
      }),
    );
  });

  test('does not change with the order of runs and items', async () => {
    const shuffled = nights.chain((night) =>
      fc.tuple(fc.constant(night), fc.shuffledSubarray(night, { minLength: night.length })),
    );
    await fc.assert(
      fc.property(shuffled, ([night, other]) => {
        const renumbered = other.map(({ role, items, drawn }, number) => ({
          role,
          items: items.toReversed(),
          ...(drawn && { drawn: { ...drawn, number } }),
        }));
        expect(valid(renumbered)).toBe(valid(night));
      }),
    );
  });

  test('never becomes valid through another entry', async () => {
    await fc.assert(
      fc.property(nights, runsOf(2, 'a'), (night, more) => {
        fc.pre(valid(night) !== true);
        expect(valid([...night, ...more], [...ENTRIES, DEMANDS])).not.toBe(true);
      }),
    );
  });

  test('never becomes valid through another workload, unless the first one was hardly drawn', async () => {
    await fc.assert(
      fc.property(runsOf(0, 'a', 1), runsOf(0, 'c'), (night, more) => {
        fc.pre(valid(night) !== true && (night.length >= 5 || night.some(({ items }) => isComplete(items))));
        expect(valid([...night, ...more])).not.toBe(true);
      }),
    );
  });

  test('is invalid with any violation, also beside a crash', async () => {
    await fc.assert(
      fc.property(
        nights,
        fc.constantFrom('requested', 'extra', 'drawn'),
        fc.constantFrom(...PARTS),
        (night, role, [kind, name]) => {
          const items: Item[] = [
            { kind, name, state: 'broken' },
            { kind, name, state: 'undecided', mistakeOf: 'harness' },
          ];
          expect(decide([...night, { role, items }], ENTRIES)).toMatchObject({ valid: false, hasCrashed: false });
        },
      ),
    );
  });
});

const item = (state: Item['state'], more: Partial<Item> = {}): Item => ({
  kind: 'checker',
  name: 'seats',
  state,
  ...more,
});
const PASSED: Checklist = { role: 'requested', items: [item('held')] };

test.each([
  ['requested', [false, 'unknown', 'unknown']],
  ['extra', [false, 'unknown', true]],
  ['drawn', [false, 'unknown', true]],
  ['accepted', [true, true, true]],
  ['accepted races', [true, true, true]],
  ['planted', [true, true, true]],
] as const)('beside a valid run, a broken, undecided or idle item of a run that is %s gives %j', (role, expected) => {
  const beside = (one: Item) => valid([PASSED, { role, items: [one] }], []);
  expect([item('broken'), item('undecided'), item(IDLE)].map(beside)).toEqual(expected);
  expect(beside(item('undecided', { mistakeOf: 'checker' }))).toBe('unknown');
});

test.each<[string, Checklist[]]>([
  ['no run', []],
  ['only an accepted run', [{ role: 'accepted', items: [item('broken'), item('held', { name: 'other' })] }]],
  ['no item', [{ role: 'requested', items: [] }]],
  ['only optional items', [{ role: 'requested', items: [item(IDLE, { isOptional: true })] }]],
  ['only short runs', [{ ...PASSED, role: 'extra' }]],
])('%s is no evidence', (_what, lists) => {
  expect(valid(lists, [])).toBe('unknown');
});

test.each<[Partial<Item>, number, Partial<Demands>, string]>([
  [{}, 4, {}, 'not tried'],
  [{}, 5, {}, 'not judged'],
  [{}, 2, { hasRealPrograms: true }, 'not judged'],
  [{ kind: 'operation', attempts: 3 }, 6, {}, 'not tried'],
  [{ kind: 'operation', attempts: 100 }, 2, {}, 'not judged'],
  [{ kind: 'promise', attempts: 0, isOptional: true }, 20, {}, 'not tried'],
  [{ kind: 'nemesis', name: 'kill' }, 5, {}, 'not judged'],
  [{ kind: 'nemesis', name: 'kill' }, 30, { needsEffects: 'nowhere' }, 'not tried'],
  [{ kind: 'nemesis', name: 'kill' }, 2, { needsEffects: 'in some run', hasRealPrograms: true }, 'not tried'],
  [{ kind: 'nemesis', name: 'kill' }, 5, { needsEffects: 'in some run' }, 'not judged'],
])('a part %j with %i idle runs and %j is %s', (fields, length, demands, state) => {
  const lists = Array.from({ length: length + 1 }, (_, number): Checklist => {
    const because = number === 1 && length > 2 ? 'It is rare.' : `It is frequent, ${number}.`;
    const items = [item('held', { name: 'other' }), ...(number === 0 ? [] : [item(IDLE, { ...fields, because })])];
    return { role: 'drawn', items, drawn: { entry: 0, workload: 'a', number } };
  });
  const decision = decide(lists, [{ ...DEMANDS, ...demands }]);
  expect(decision.valid).toBe(state === 'not tried' || 'unknown');
  expect(decision.parts[0]).toMatchObject({ state, runs: length, because: expect.stringContaining('frequent') });
});

/**
 * Compares the checker with brute force on thousands of small random histories of every model, and with the
 * breadth-first search of witness.ts on larger ones. Seven operations are enough: the smallest known counter-examples
 * for faulty searches of this kind have at most five.
 */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { SEED } from '../../harness/testing/seed.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';
import type { Model } from '../models/model.ts';
import { casRegister } from '../models/registers.ts';
import { modelOfTable, randomTable, randomWalk, type TableOps } from '../testing/linearizable/automata.ts';
import { allDrawnModels, drawRegister } from '../testing/linearizable/draws.ts';
import { isRefused } from '../testing/linearizable/fuzz/examine.ts';
import { bruteForce, type Draw, randomOperations } from '../testing/linearizable/oracle.ts';
import { operationsFrom } from '../testing/operations.ts';
import { ALL_RULES, RULES } from './core.ts';
import { Frontier } from './frontier.ts';
import { checkLinearizable } from './index.ts';
import { Limits } from './limits.ts';
import { StateSpace } from './states.ts';
import { timelineOf } from './timeline.ts';

/** Brute force for each key, because the state of the kv model belongs to one key. */
function legal<V extends Vocabulary, S>(operations: readonly Operation<V>[], model: Model<V, S>): boolean {
  const keys = new Set(operations.map((operation) => model.partition?.(operation)));
  return [...keys].every((key) => {
    return bruteForce(
      operations.filter((operation) => model.partition?.(operation) === key),
      model,
    );
  });
}

function frontierRefutes<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  model: Model<V, S>,
): boolean | undefined {
  const space = new StateSpace(model, Infinity, operations);
  const history = {
    events: timelineOf(operations).events,
    classes: Int32Array.from(operations, (operation) => space.classOf(operation)),
    initial: space.initial,
    step: (state: number, operationClass: number) => space.step(state, operationClass),
  };
  const completed = [...operations.keys()].filter((i) => operations[i]?.outcome === 'ok');
  return new Frontier(history, new Limits({})).refutes(new Set(completed));
}

async function agreesWithBruteForce<V extends Vocabulary, S>(
  model: Model<V, S>,
  draw: Draw<V>,
  cases: number,
): Promise<void> {
  const random = randomOf(20_261).fork(model.name);
  const seen = { valid: 0, invalid: 0 };
  for (let i = 0; i < cases; i++) {
    const operations = randomOperations(model, draw, random, {
      operations: random.between(3, 7),
      span: random.between(2, 20),
      longest: random.between(0, 6),
      open: random.pick([0, 0.15, 0.3]),
      wrongOutputs: random.pick([0, 0.5, 0.9]),
    });
    const expected = legal(operations, model);
    const algorithm = isRefused(operations, model) ? 'jit' : 'auto';
    if (algorithm === 'jit') expect((await checkLinearizable(operations, model)).valid).toBe('unknown');
    const result = await checkLinearizable(operations, model, { algorithm, needsEvidence: false });
    expect(result.valid, JSON.stringify(operations)).toBe(expected);
    seen[expected ? 'valid' : 'invalid']++;
    if (result.valid === false) expectSoundWitness(operations, model, result.witness);
  }
  // Both verdicts must be common, or the test proves little.
  expect(seen.valid).toBeGreaterThan(cases / 5);
  expect(seen.invalid).toBeGreaterThan(cases / 5);
}

function expectSoundWitness<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  model: Model<V, S>,
  witness: {
    readonly blocked: number;
    readonly minimal: boolean;
    readonly operations: readonly { readonly id: number }[];
  },
): void {
  const shown = new Set(witness.operations.map(({ id }) => id));
  expect(witness.minimal).toBe(true);
  expect(shown.has(witness.blocked)).toBe(true);
  const kept = operations.filter(({ id }) => shown.has(id));
  expect(bruteForce(kept, model), `witness ${[...shown]} of ${JSON.stringify(operations)}`).toBe(false);
}

/** Models that use every hint of the search get more cases. */
const CASES: { readonly [model: string]: number } = { 'cas-register': 2_000, kv: 1_000, 'unique-ids': 100 };
const CASES_OTHERWISE = 300;

describe('agrees with brute force', () => {
  test.each(allDrawnModels)('on $model.name', ({ model, draw }) =>
    agreesWithBruteForce(model, draw, CASES[model.name] ?? CASES_OTHERWISE),
  );
});

describe('the lazy search, on models that are random tables', () => {
  // Only the longer histories have so many unknown outcomes that the search leaves out some at first.
  test.each([
    { reference: 'brute force', length: 8, cases: 100_000 },
    { reference: 'jit', length: 30, cases: 20_000 },
  ])('agrees with $reference', async ({ reference, length, cases }) => {
    const random = randomOf(SEED).fork(reference);
    let valid = 0;
    for (let i = 0; i < cases; i++) {
      const table = randomTable(random);
      const [model, operations] = [modelOfTable(table), randomWalk(table, length, random)];
      const by = async (algorithm: string) =>
        (await checkLinearizable(operations, model, { algorithm, explain: false, needsEvidence: false })).valid;
      const expected = reference === 'jit' ? await by(reference) : bruteForce(operations, model);
      expect(await by('lazy'), JSON.stringify({ table, operations })).toBe(expected);
      if (expected === true) valid++;
    }
    expect(Math.min(valid, cases - valid)).toBeGreaterThan(cases / 5);
  });

  test('postpones two operations that look like reads until a third has come', async () => {
    const model = modelOfTable([
      [[0], [2], [], []],
      [[0], [1], [3], []],
      [[1], [], [], []],
      [[], [], [], [3]],
    ]);
    const operations = operationsFrom<TableOps>([
      ['apply', 0, null, 0, 12],
      ['apply', 1, null, 1, 10],
      ['apply', 2, null, 2, 11],
      ['apply', 3, null, 20, 21],
    ]);
    const result = await checkLinearizable(operations, model, { algorithm: 'lazy', needsEvidence: false });
    expect(result).toMatchObject({ valid: true, linearizations: [{ order: [2, 0, 1, 3] }] });
  });
});

test.each([
  ['wgl', ALL_RULES, 3],
  // With the antichain rule, the search stores too few configurations for a collision.
  ['jit', ALL_RULES & ~RULES.antichain, 1],
] as const)(
  'a hash collision does not make a legal history illegal in %s, because a second hash must agree',
  async (algorithm, rules, fingerprintBits) => {
    const random = randomOf(4_711);
    const crowded = { seed: 1, fingerprintBits };
    let misled = 0;
    for (let i = 0; i < 1_000; i++) {
      const shape = { operations: 7, span: 12, longest: 6, open: 0.2, wrongOutputs: 0.05 };
      const operations = randomOperations(casRegister, drawRegister, random, shape);
      const expected = bruteForce(operations, casRegister);
      const alone = await checkLinearizable(operations, casRegister, {
        algorithm,
        rules,
        seeds: [crowded, crowded],
      });
      const confirmed = await checkLinearizable(operations, casRegister, {
        algorithm,
        rules,
        seeds: [crowded, { seed: 2, fingerprintBits: 64 }],
      });
      expect(confirmed.valid).toBe(expected);
      // A refutation with colliding hashes can be wrong, but a legal order never is.
      if (alone.valid !== expected) misled++;
      if (alone.valid) expect(expected).toBe(true);
    }
    expect(misled).toBeGreaterThan(3);
  },
);

test('agrees with the breadth-first search on histories of forty operations', async () => {
  const random = randomOf(SEED + 98);
  const seen = { valid: 0, invalid: 0 };
  for (let i = 0; i < 300; i++) {
    const shape = {
      operations: 40,
      span: 120,
      longest: 10,
      open: random.pick([0, 0.05]),
      wrongOutputs: random.pick([0, 0.3]),
    };
    const operations = randomOperations(casRegister, drawRegister, random, shape);
    const result = await checkLinearizable(operations, casRegister);
    expect(frontierRefutes(operations, casRegister)).toBe(!result.valid);
    seen[result.valid ? 'valid' : 'invalid']++;
  }
  expect(seen.valid).toBeGreaterThan(60);
  expect(seen.invalid).toBeGreaterThan(60);
});

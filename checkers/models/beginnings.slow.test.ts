/** Compares the verdicts for models with an initial state with brute force, which uses only `init` and `step`. */
import { describe, expect, test } from 'vitest';
import { UserError } from '../../harness/core/errors.ts';
import { randomOf } from '../../harness/core/random.ts';
import type { Operation } from '../../histories/op.ts';
import { checkLinearizable } from '../linearizable/index.ts';
import { randomHistory } from '../testing/linearizable/algorithms/agreement.ts';
import { allDrawnModels } from '../testing/linearizable/draws.ts';
import { bruteForce } from '../testing/linearizable/oracle.ts';
import { modelFor, models, startingAt } from './index.ts';

/** States with values that also occur in the random histories, so that they affect the verdicts. */
const states: { readonly [model: string]: readonly string[] } = {
  register: ['0', '1', 'null'],
  'cas-register': ['0', '1', '2'],
  kv: ['a', 'ab', '{"x":"b","y":"b"}'],
  'multi-register': ['{"x":1}', '{"x":2,"y":1}'],
  counter: ['1', '-2'],
  set: ['[1]', '[1,2]'],
  'g-set': ['[1]', '[1,2]', '[0,1]'],
  'mutable-set': ['[1]', '[1,2]'],
  'fifo-queue': ['[1]', '[2,1]', '[1,1]'],
  'unordered-queue': ['[1]', '[2,1]'],
  stack: ['[1]', '[2,1]'],
  'priority-queue': ['[1]', '[2,1]'],
  'append-list': ['[1]', '[2]'],
  mutex: ['a', 'b'],
  'owner-aware-mutex': ['a'],
  'reentrant-mutex': ['a'],
  'fenced-lock': ['["a",1]'],
  'fenced-mutex': ['a'],
  'reentrant-fenced-mutex': ['a'],
  'unique-ids': ['[1]'],
  consensus: ['1', '2'],
};

const CASES = 120;

describe.each(Object.entries(states).flatMap(([model, all]) => all.map((state) => [model, state] as const)))(
  '%s:%s',
  (name, state) => {
    test('algorithms and searches agree with brute force', async () => {
      const model = modelFor(`${name}:${state}`);
      const drawn = allDrawnModels.find((one) => one.model.name === name);
      if (drawn === undefined) throw new Error(`nothing is drawn for ${name}`);
      const random = randomOf(4_711).fork(model.name);
      const seen = { legal: 0, illegal: 0, otherwise: 0 };
      for (let i = 0; i < CASES; i++) {
        // Uses one part of the history, because objects may have different initial states.
        const all: readonly Operation[] = randomHistory(model, drawn.draw, random, [0, 0.3]);
        const part = model.partition?.(all[0] as Operation);
        const operations = all.filter((operation) => model.partition?.(operation) === part);
        const truth = bruteForce(operations, model);
        seen[truth ? 'legal' : 'illegal']++;
        if (truth !== bruteForce(operations, drawn.model)) seen.otherwise++;
        for (const algorithm of ['auto', 'jit', 'wgl']) {
          const { valid } = await checkLinearizable(operations, model, { algorithm });
          if (valid !== truth) expect.fail(`${algorithm} says ${valid}, not ${truth}: ${JSON.stringify(operations)}`);
        }
      }
      expect(seen.legal).toBeGreaterThan(0);
      expect(seen.illegal).toBeGreaterThan(5);
      if (state !== 'null') expect(seen.otherwise, 'the state never mattered').toBeGreaterThan(0);
    });
  },
);

test('refuses names without a valid initial state', () => {
  for (const name of [
    'counter:x',
    'counter:1.5',
    'fifo-queue:1',
    'kv:5',
    'mutex:[1]',
    'semaphore:x',
    'fenced-lock:1',
    'register:',
  ])
    expect(() => modelFor(name), name).toThrow(UserError);
  expect(() => modelFor('counter:x')).toThrow('model counter begins with a whole number, as in counter:5');
});

test('startingAt returns a model with an initial state', async () => {
  const model = startingAt(models.counter, 5);
  expect(model.name).toBe('counter:5');
  expect(model.describeState?.(model.init())).toBe('5');
});

/** Compares the algorithms for repeated values with brute force, and tests them on longer histories. */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../harness/core/random.ts';
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import type { QueueOps, StackOps } from '../../../histories/vocabularies.ts';
import type { Model } from '../../models/model.ts';
import { fifoQueue, stack } from '../../models/queues.ts';
import { agreesWithBruteForce } from '../../testing/linearizable/algorithms/agreement.ts';
import * as containers from '../../testing/linearizable/draws/containers.ts';
import { type Draw, randomOperations } from '../../testing/linearizable/oracle.ts';
import { replay } from '../replay.ts';
import type { Algorithm } from './algorithm.ts';
import { fifoQueueFrontiers } from './queue-frontiers.ts';
import { stackSummaries } from './stack-summaries.ts';

interface Subject<V extends Vocabulary, S> {
  readonly algorithm: Algorithm<V>;
  readonly model: Model<V, S>;
  readonly draw: Draw<V>;
}

function tests<V extends Vocabulary, S>({ algorithm, model, draw }: Subject<V, S>): void {
  test('brute force agrees', () => {
    agreesWithBruteForce({ algorithm, model, draw: () => draw, cases: 1_500, open: [0, 0, 0.15, 0.3] });
  });

  test('decides histories of hundreds of concurrent operations', () => {
    const random = randomOf(9).fork(model.name);
    const decisions = Array.from({ length: 6 }, (_, i) => {
      const shape = { operations: 300, span: 700, longest: 8, open: i % 3 === 2 ? 0.02 : 0, wrongOutputs: 0 };
      const operations = spoilt(randomOperations(model, draw, random, shape), i % 2 === 1);
      const decision = algorithm.decide(operations);
      if (decision.decision === 'legal') replay(operations, decision.order, model);
      return decision.decision;
    });
    expect(decisions).toEqual(['legal', 'illegal', 'legal', 'illegal', 'legal', 'illegal']);
  });
}

/** Changes the last completed take, so that it returns a value that nobody put in. */
function spoilt<V extends Vocabulary>(operations: readonly Operation<V>[], isWanted: boolean): readonly Operation<V>[] {
  if (!isWanted) return operations;
  const isPut = ({ input }: Operation<V>): boolean => Object.hasOwn(input as object, 'value');
  const last = operations.findLastIndex((operation) => operation.outcome === 'ok' && !isPut(operation));
  return operations.map((one, i) => (i === last ? ({ ...one, output: { value: 'never' } } as Operation<V>) : one));
}

describe('queue', () =>
  tests<QueueOps, unknown>({ algorithm: fifoQueueFrontiers, model: fifoQueue as never, draw: containers.drawQueue }));
describe('stack', () =>
  tests<StackOps, unknown>({ algorithm: stackSummaries, model: stack as never, draw: containers.drawStack }));

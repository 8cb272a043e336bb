/**
 * The algorithms for each model, by its name, in the order in which they are tried. Other models are decided by the
 * search only.
 */

import type { Operation, Vocabulary } from '../../../histories/op.ts';
import { isBuiltIn } from '../../models/index.ts';
import { kv } from '../../models/kv.ts';
import type { Model } from '../../models/model.ts';
import { casRegister, register } from '../../models/registers.ts';
import { CheckerScratch } from '../scratch.ts';
import type { Algorithm, Decision } from './algorithm.ts';
import { appendListPrefixes } from './append-list.ts';
import { fencedLockTokens } from './fenced-lock.ts';
import { firstFit } from './first-fit.ts';
import { priorityQueueGaps } from './priority-queue.ts';
import { fifoQueueFrontiers } from './queue-frontiers.ts';
import { fifoQueuePatterns, unorderedQueueGaps } from './queues.ts';
import { withAnswers } from './register-answers.ts';
import { registerSources } from './register-sources.ts';
import { registerZones } from './register-zones.ts';
import { setTurns } from './set-turns.ts';
import { gSetInclusion } from './sets.ts';
import { stackStretches } from './stack.ts';
import { stackSummaries } from './stack-summaries.ts';
import { bankTotals, listAppendDependencies, registersOfAnyValue, unsetRegisters } from './transactions.ts';
import { uniqueIdsDistinct } from './unique-ids.ts';

const ofRegisters = [registerZones, registerSources].map(withAnswers);

export const algorithms = {
  register: [firstFit(register, { backtracks: 0.04 }), ...ofRegisters],
  'cas-register': [firstFit(casRegister, { backtracks: 0.04 }), ...ofRegisters],
  kv: [firstFit(kv, { backtracks: 0.1, mostOperations: 5_000 })],
  set: [setTurns],
  'g-set': [gSetInclusion],
  'fifo-queue': [fifoQueuePatterns, fifoQueueFrontiers],
  'unordered-queue': [unorderedQueueGaps],
  stack: [stackStretches, stackSummaries],
  'priority-queue': [priorityQueueGaps],
  'multi-register': [registersOfAnyValue],
  'rw-register': [unsetRegisters],
  'list-append': [listAppendDependencies],
  bank: [bankTotals],
  'append-list': [appendListPrefixes],
  'fenced-lock': [fencedLockTokens],
  'unique-ids': [uniqueIdsDistinct],
} as const;

/** The algorithms for the model of this name, if there are any. */
function algorithmsFor(model: string): readonly Algorithm<Vocabulary>[] {
  if (!Object.hasOwn(algorithms, model)) return [];
  return algorithms[model as keyof typeof algorithms] as unknown as readonly Algorithm<Vocabulary>[];
}

/**
 * The algorithms for a model. They apply only to built-in models, because a user's model with the name `register` can
 * be anything.
 */
export function algorithmsOf<V extends Vocabulary, S>(model: Model<V, S>): readonly Algorithm<V>[] {
  if (!isBuiltIn(model)) return [];
  const { begins } = model;
  // The map has each algorithm under a model with its vocabulary.
  const known = algorithmsFor((begins?.as ?? model).name) as unknown as readonly Algorithm<V>[];
  return begins === undefined ? known : known.map((algorithm) => withPreamble(algorithm, begins.preamble));
}

/**
 * Adapts an algorithm, which expects an object that begins empty, to a model with an initial state: the preamble is
 * added in front of the history and removed from the result.
 */
function withPreamble<V extends Vocabulary>(
  algorithm: Algorithm<V>,
  preambleOf: (of?: Operation<V>) => readonly Operation<V>[],
): Algorithm<V> {
  return {
    ...algorithm,
    decide(operations, scratch) {
      const [first] = operations;
      const preamble = preambleOf(first);
      const { length } = preamble;
      if (first === undefined || length === 0) return algorithm.decide(operations, scratch);
      const before = preamble.map((operation, i) => {
        const at = first.call - length + i;
        return { ...operation, call: at, return: at } as Operation<V>;
      });
      const whole = [...before, ...operations];
      return withoutPreamble(length, algorithm.decide(whole, new CheckerScratch(whole, scratch?.arrays)));
    },
  };
}

function withoutPreamble(length: number, decision: Decision): Decision {
  if (decision.decision === 'undecided') return decision;
  if (decision.decision === 'legal') {
    return { ...decision, order: decision.order.filter((at) => at >= length).map((at) => at - length) };
  }
  return { ...decision, operations: decision.operations.filter((at) => at >= length).map((at) => at - length) };
}

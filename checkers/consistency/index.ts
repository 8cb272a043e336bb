/**
 * The consistency checker reports the strongest consistency levels of a history of registers, for stores that are not
 * linearizable by design. With a required level, a history that violates it is invalid, and `unknown` if this cannot be
 * decided. Without one, any level is enough. `levels.ts` defines the levels, and `judge.ts` decides them.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Operation } from '../../histories/op.ts';
import { pairOperations } from '../../histories/operations.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { checkLinearizable, type LinearizableOptions } from '../linearizable/index.ts';
import { Limits } from '../linearizable/limits.ts';
import { startingAt } from '../models/index.ts';
import { casRegister, previousOf } from '../models/registers.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import type { Answer } from './findings.ts';
import { judge } from './judge.ts';
import { type Answers, type LevelName, levels, verdictOf } from './levels.ts';

export { type LevelName, levelNames } from './levels.ts';

/** The options of `consistency`. */
export interface ConsistencyOptions extends LinearizableOptions {
  /** The level that a valid history must have. By default, any level is enough. */
  readonly atLeast?: LevelName | undefined;
  /** The value of the registers before their first write: one for all, or an object with that of each key. Default: null. */
  readonly initial?: Json | undefined;
  /** @internal The history has only the order of each session. */
  readonly lacksRealTime?: boolean | undefined;
}

const DEFAULT_TIME_LIMIT_MS = 60_000;

/** Creates the checker that finds the strongest consistency level of registers. */
export function consistency(options: ConsistencyOptions = {}): Checker<RegisterOps> {
  const { atLeast } = options;
  return {
    name: 'consistency',
    summary:
      atLeast === undefined
        ? 'The history has some level of consistency, and the strongest one is named.'
        : levels[atLeast].means,
    check: inEachOrder(async (history, signal) => {
      const operations = pairOperations(history);
      if (typeof operations === 'string') return unknown(`The history cannot be paired: ${operations}.`);
      const other = operations.find(({ f }) => !casRegister.fs.includes(f));
      if (other) return unknown(`Operation ${other.id} (${other.f}) is not an operation of registers.`);
      const answering = operations.find(previousOf);
      // A history of writes alone has every level, so a valid verdict would mean nothing.
      if (!answering && !operations.some(({ f, outcome }) => f !== 'write' && outcome === 'ok'))
        return nothingToJudge('No read completed: there is nothing to judge.');
      const verdict = verdictOf(await answersOf(operations, options, signal), operations.length, atLeast);
      if (verdict.valid !== true || !answering) return verdict;
      const { valid } = await linearizability(operations, options, signal);
      return valid === true
        ? verdict
        : unknown(`Operation ${answering.id} says what it found, and only linearizability judges that answer.`);
    }),
  };
}

async function answersOf(
  operations: readonly Operation<RegisterOps>[],
  options: ConsistencyOptions,
  signal: AbortSignal,
): Promise<Answers> {
  const { timeLimitMs = DEFAULT_TIME_LIMIT_MS, initial } = options;
  const isLinearizable = await linearizability(operations, options, signal);
  // The other levels have a time limit of their own, because the check for linearizability may have used up its time.
  return (await judge(operations, isLinearizable, new Limits({ signal, timeLimitMs }), undefined, initial)).answers;
}

async function linearizability(
  operations: readonly Operation<RegisterOps>[],
  { atLeast: _, initial, lacksRealTime, timeLimitMs = DEFAULT_TIME_LIMIT_MS, ...options }: ConsistencyOptions,
  signal: AbortSignal,
): Promise<Answer> {
  // The weaker levels would follow from a pass, although each key alone does not show the order of a session.
  if (lacksRealTime) return { valid: 'unknown', because: 'the file has no real time' };
  const model = initial === undefined ? casRegister : startingAt(casRegister, initial);
  const result = await checkLinearizable(operations, model, { ...options, timeLimitMs, signal });
  if (result.valid === true) return { valid: true };
  if (result.valid === 'unknown') return result;
  const { because, witness, finding } = result;
  const { operations: shown, minimal } = witness;
  return {
    valid: false,
    reason: { pattern: 'NotLinearizable', because, operations: shown, isPartial: !minimal, found: finding },
  };
}

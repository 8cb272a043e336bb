/**
 * Judges the isolation of transactions: which levels held, and which anomalies prove that the others did not. Works on
 * lists (`append`), registers (`w`) and rows that are read by a condition (`add`).
 *
 * Sources: Adya, Weak Consistency (1999), for levels and cycles; Kingsbury, Alvaro, Elle (PVLDB 14(3), 2020), for the
 * inference from lists; Cerone, Gotsman, Analysing Snapshot Isolation (JACM 2018).
 */
import type { Json } from '../../harness/core/json.ts';
import { ORDERS_DISAGREE, ordersOf } from '../../histories/codecs/event-order.ts';
import type { Op } from '../../histories/op.ts';
import type { Key } from '../../histories/vocabularies.ts';
import { intAt } from '../out-of-range.ts';
import { Analysis } from './analysis.ts';
import { Budget, unlessGivenUp } from './budget.ts';
import type { CycleText } from './explanation.ts';
import { findMissingElements, withFirstElements } from './first-elements.ts';
import { judge } from './judgement.ts';
import {
  type AnomalyName,
  implies,
  LevelFindings,
  type LevelName,
  type Levels,
  levelNames,
  strongestOf,
} from './levels.ts';
import { scheduleStrictly } from './order/schedule.ts';
import { COMMITTED, transactionsOf, Unjudgeable } from './transactions.ts';

/** An anomaly, with one example of it. */
export interface Anomaly {
  /** The name in Elle, such as `G-single-item`. */
  readonly name: AnomalyName;
  /** How many were found. Missing for cycles, of which one is searched. */
  readonly count?: number;
  readonly because: string;
  /** The transactions of the example, as indices of their invocations in the history. */
  readonly transactions: readonly number[];
  /** The keys that the example is about, if they are known. */
  readonly keys?: readonly Key[];
  /** The dependencies of a cycle. Each one leads to the transaction at which the next one begins. */
  readonly cycle?: CycleText['steps'];
}

/** What `checkTransactions` returns: the verdict of each isolation level, and the anomalies. */
export interface IsolationResult {
  readonly levels: Levels;
  /** The levels that held and that no other one that held implies. */
  readonly strongest: readonly LevelName[];
  readonly anomalies: readonly Anomaly[];
  /** The number of transactions that took effect. */
  readonly committed: number;
  /** Why levels are unknown. */
  readonly unknownBecause?: string;
}

/** The options of `checkTransactions`. */
export interface IsolationOptions {
  /**
   * The value of registers before their first write: one for all, or an object with that of each key. For lists, an object
   * with the first elements of each. Default: null.
   */
  readonly first?: Json | undefined;
  /** The level that matters most. The searches for the others are given up sooner. */
  readonly level?: LevelName | undefined;
  /** Levels that are not decided within this time are unknown. */
  readonly timeLimitMs?: number | undefined;
}

const OUT_OF_TIME = 'The time limit was reached before the check was complete. Raise --time-limit.';

/** Judges a history of transactions at each isolation level. Never throws because of the history. */
export function checkTransactions(history: readonly Op[], options: IsolationOptions = {}): IsolationResult {
  const deadlineMs = performance.now() + (options.timeLimitMs ?? Number.POSITIVE_INFINITY);
  const [first, second] = ordersOf(history);
  const result = checkInOrder(first, options, deadlineMs);
  if (lacksRealTime(history)) return withoutRealTime(result, options.level);
  return second === undefined ? result : inCommon(result, checkInOrder(second, options, deadlineMs));
}

/** Whether all events but the last have one time, as those of a decoded file with only completions do. */
function lacksRealTime(history: readonly Op[]): boolean {
  const [first, last] = [history.find(({ type }) => type === 'invoke'), history.at(-1)];
  if (first === undefined || last === undefined || last.time === first.time) return false;
  return history.every((op) => op === last || op.time === first.time) && history.length > 2;
}

function withoutRealTime(result: IsolationResult, level: LevelName = 'strict-serializable'): IsolationResult {
  const open = levelNames.filter((name) => result.levels[name] === true && implies(name, 'strong-read-uncommitted'));
  const levels = { ...result.levels, ...Object.fromEntries(open.map((name) => [name, 'unknown' as const])) };
  const unknownBecause = `No anomaly was found, but the history has no real time, so it cannot show ${level}. Choose a level that held.`;
  return { ...result, levels, strongest: strongestOf(levels), ...(open.includes(level) && { unknownBecause }) };
}

/** What holds for both orders of the events. */
function inCommon(one: IsolationResult, other: IsolationResult): IsolationResult {
  const open = levelNames.filter((name) => one.levels[name] !== other.levels[name]);
  if (open.length === 0) return one;
  const levels = { ...one.levels, ...Object.fromEntries(open.map((name) => [name, 'unknown' as const])) };
  const anomalies = one.anomalies.filter(({ name }) => other.anomalies.some((found) => found.name === name));
  const isKept = anomalies.length > 0 || !Object.values(levels).includes(false);
  return {
    ...one,
    levels,
    strongest: strongestOf(levels),
    anomalies: isKept ? anomalies : one.anomalies,
    unknownBecause: ORDERS_DISAGREE,
  };
}

function checkInOrder(history: readonly Op[], options: IsolationOptions, deadlineMs: number): IsolationResult {
  const budget = new Budget(undefined, deadlineMs);
  try {
    const filled = withFirstElements(history, options.first);
    const txns = transactionsOf(filled, options.first);
    const order = scheduleStrictly(txns, budget);
    if (order !== undefined) return strictlySerializable(order.length);
    const completed = txns.outcomes.filter((outcome) => outcome === COMMITTED).length - Number(filled !== history);
    const analysis = unlessGivenUp(() => new Analysis(txns, budget));
    if (analysis === undefined) return undecided(OUT_OF_TIME);
    if (filled !== history) findMissingElements(txns, analysis.inferred.observations);
    const { levels, findings } = judge(analysis, options.level, deadlineMs);
    const { observations, seenBy } = analysis.inferred;
    const anomalies = findings.map(({ name, because, transactions, keys, steps }): Anomaly => {
      const count = observations.counts.get(name);
      return {
        name,
        ...(count === undefined ? {} : { count }),
        because,
        transactions: transactions.map((txn) => intAt(txns.ids, txn)),
        ...(keys === undefined ? {} : { keys: [...new Set(keys)] }),
        ...(steps === undefined ? {} : { cycle: steps }),
      };
    });
    const result = { levels, strongest: strongestOf(levels), anomalies, committed: completed + seenBy.size };
    return budget.isLate && Object.values(levels).includes('unknown')
      ? { ...result, unknownBecause: OUT_OF_TIME }
      : result;
  } catch (error) {
    if (error instanceof Unjudgeable) return undecided(error.message);
    throw error;
  }
}

function strictlySerializable(committed: number): IsolationResult {
  const findings = new LevelFindings();
  findings.holds('strict-serializable');
  const levels = findings.all();
  return { levels, strongest: strongestOf(levels), anomalies: [], committed };
}

function undecided(because: string): IsolationResult {
  return { levels: new LevelFindings().all(), strongest: [], anomalies: [], committed: 0, unknownBecause: because };
}

/** The isolation levels of transactions in a history, for `harness check`. */

import { attemptsIn, ofLists } from '../../../checkers/initial-state/guesses.ts';
import { modelAt } from '../../../checkers/initial-state/of-models.ts';
import { dependsOnState, named, otherState, takenState } from '../../../checkers/initial-state/rule.ts';
import { fittingFirstValues } from '../../../checkers/isolation/first-values.ts';
import {
  checkTransactions,
  heldText,
  type IsolationOptions,
  type IsolationResult,
  type LevelName,
  type Levels,
} from '../../../checkers/isolation/index.ts';
import { LevelFindings, levelNames, strongestOf, weakestViolated } from '../../../checkers/isolation/levels.ts';
import { transactionsOf } from '../../../checkers/isolation/transactions.ts';
import { anomalyAgainst, nameText, verdictOf } from '../../../checkers/isolation/verdict.ts';
import type { Op } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';
import { type Canvas, labelled } from '../../report/layout.ts';
import type { IsolationJudgement, Judgement } from './judgement.ts';

/** Whether all operations are transactions whose isolation can be judged: Elle's, not those of a store like etcd. */
export function hasTransactions(history: readonly Op[]): boolean {
  if (history.some(({ process, f }) => process !== 'nemesis' && f !== 'txn')) return false;
  const operations = history.filter(({ process }) => process !== 'nemesis');
  return (
    operations.length > 0 &&
    operations.every(({ f, value }) => f === 'txn' && Array.isArray(value) && value.every(isMicroOp))
  );
}

const isMicroOp = (op: Json): boolean =>
  Array.isArray(op) && ['r', 'append', 'w', 'add', 'change'].includes(String(op[0]));

/** `options.first` is what follows the colon in `--model rw-register:0`, as `valueNamed` parses it. */
export async function judgeTransactions(
  history: readonly Op[],
  name: string,
  level: LevelName,
  options: IsolationOptions = {},
) {
  const startedAt = performance.now();
  const { result, ...onState } = await fromItsState(history, { ...options, level });
  // Every level allows a history in which nothing happened, but none was tested.
  const levels = result.committed === 0 ? new LevelFindings().all() : result.levels;
  return {
    source: name,
    model: null,
    algorithm: 'dependency graph',
    operations: history.filter(({ type }) => type === 'invoke').length,
    ...verdictOf(history, result, level),
    ...onState,
    elapsedMs: performance.now() - startedAt,
    isolation: { level, levels, anomalies: result.anomalies },
  };
}

/**
 * A file does not say how its registers and lists began. If reads found values that nobody wrote, and the keys can have
 * begun with them, a level is violated only if it is violated then too.
 */
async function fromItsState(
  history: readonly Op[],
  options: IsolationOptions & { readonly level: LevelName },
): Promise<{ readonly result: IsolationResult } & Pick<Judgement, 'notes' | 'legalAs'>> {
  const { level } = options;
  const deadlineMs = performance.now() + (options.timeLimitMs ?? Number.POSITIVE_INFINITY);
  const check = (first: Json | undefined) => {
    const timeLimitMs = options.timeLimitMs && deadlineMs - performance.now();
    const result = checkTransactions(history, { ...options, first, timeLimitMs });
    return { result, valid: result.levels[level], because: anomalyAgainst(level, result.anomalies)?.because };
  };
  const assumed = check(options.first);
  const unset = assumed.result;
  if (options.first !== undefined || !unset.anomalies.some(({ name }) => name === 'garbage-read'))
    return { result: unset };
  const { object, states, isLikely } = firstStatesOf(history);
  // A level that allows such reads has passed, and the others are still listed.
  const other = await otherState<typeof assumed>({ ...assumed, valid: false }, () => states, check);
  // One stray value is more likely a wrong answer than a first value.
  if (other === undefined || (other.result.valid === false && !isLikely)) return { result: unset };
  const { state } = other;
  const { result: fitted, valid } = other.result;
  const levels = Object.fromEntries(
    levelNames.map((one) => [one, fitted.levels[one] === unset.levels[one] ? unset.levels[one] : 'unknown']),
  ) as Levels;
  const result = { ...fitted, levels, strongest: strongestOf(levels) };
  if (levels[level] === false) return { result, notes: [takenState(level, object, state)] };
  if (levels[level] === true) return { result };
  const unknownBecause = dependsOnState({ claim: level, object, state, valid, assumed: assumed.valid });
  return { result: { ...result, unknownBecause }, ...(valid === true && { legalAs: named(object, state) }) };
}

function firstStatesOf(history: readonly Op[]): { object: string; states: readonly Json[]; isLikely: boolean } {
  const txns = transactionsOf(history);
  if (txns.kind === 'register') {
    const fitting = fittingFirstValues(txns);
    return { object: 'rw-register', states: fitting ? [fitting.first] : [], isLikely: fitting?.isLikely === true };
  }
  // The rows of `change` begin as the file says.
  const states = txns.kind === 'row' ? [] : ofLists(attemptsIn(history));
  const nameable = states.filter((state) => modelAt('list-append', state) !== undefined);
  return { object: txns.kind === 'list' ? 'list-append' : 'rows', states: nameable, isLikely: true };
}

export const levelsText = (isolation: IsolationJudgement, canvas: Canvas): string =>
  levelRows(isolation)
    .map(([label, text]) => labelled(label, text, canvas))
    .join('\n');

/** What held, and for the weakest level that did not, the anomaly with the fewest transactions. */
export function levelRows({ levels, anomalies }: IsolationJudgement): readonly [label: string, text: string][] {
  const unknown = levelNames.filter((level) => levels[level] === 'unknown');
  // The reason is in the verdict.
  if (unknown.length === levelNames.length) return [];
  const rows: [string, string][] = [['Levels held', heldText(strongestOf(levels))]];
  for (const level of weakestViolated(levels)) {
    const anomaly = anomalyAgainst(level, anomalies);
    rows.push(['Violated', `${level}, and all that imply it${anomaly === undefined ? '' : `: ${nameText(anomaly)}`}`]);
  }
  if (anomalies.length > 1) rows.push(['Anomalies', anomalies.map(nameText).join(', ')]);
  if (unknown.length > 0) rows.push(['Not known', unknown.join(', ')]);
  return rows;
}

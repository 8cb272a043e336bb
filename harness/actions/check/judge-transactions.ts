/** The isolation levels of transactions in a history, for `harness check`. */

import { fittingFirstValues } from '../../../checkers/isolation/first-values.ts';
import {
  type Anomaly,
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
import { shellWord } from '../../core/wording.ts';
import { type Canvas, labelled } from '../../report/layout.ts';

export interface IsolationJudgement {
  /** The level that decides `valid`. */
  readonly level: LevelName;
  readonly levels: Levels;
  readonly anomalies: readonly Anomaly[];
}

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
export function judgeTransactions(
  history: readonly Op[],
  name: string,
  level: LevelName,
  options: IsolationOptions = {},
) {
  const startedAt = performance.now();
  const { result, notes } = withFittingFirstValues(history, { ...options, level });
  // Every level allows a history in which nothing happened, but none was tested.
  const levels = result.committed === 0 ? new LevelFindings().all() : result.levels;
  return {
    source: name,
    model: null,
    algorithm: 'dependency graph',
    operations: history.filter(({ type }) => type === 'invoke').length,
    ...verdictOf(history, result, level),
    ...(notes.length === 0 ? {} : { notes }),
    elapsedMs: performance.now() - startedAt,
    isolation: { level, levels, anomalies: result.anomalies },
  };
}

/**
 * A file does not say with which values its registers began. If reads found values that nobody wrote, and registers can
 * have begun with them, a level is violated only if it is violated then too.
 */
function withFittingFirstValues(
  history: readonly Op[],
  options: IsolationOptions & { readonly level: LevelName },
): { readonly result: IsolationResult; readonly notes: readonly string[] } {
  const startedAt = performance.now();
  const unset = checkTransactions(history, options);
  const isOpen = options.first === undefined && unset.anomalies.some(({ name }) => name === 'garbage-read');
  const fitting = isOpen ? fittingFirstValues(transactionsOf(history)) : undefined;
  if (fitting === undefined) return { result: unset, notes: [] };
  const timeLimitMs =
    options.timeLimitMs === undefined ? undefined : options.timeLimitMs - (performance.now() - startedAt);
  const fitted = checkTransactions(history, { ...options, first: fitting.first, timeLimitMs });
  const { level } = options;
  const isViolated = fitted.levels[level] === false;
  // One stray value is more likely a wrong answer than a first value.
  if (isViolated && !fitting.isLikely) return { result: unset, notes: [] };
  const levels = Object.fromEntries(
    levelNames.map((one) => [one, fitted.levels[one] === unset.levels[one] ? unset.levels[one] : 'unknown']),
  ) as Levels;
  const result = { ...fitted, levels, strongest: strongestOf(levels) };
  const state = JSON.stringify(fitting.first);
  const shown = state.length > 60 ? `${state.slice(0, 57)}...` : state;
  const flag = `--model ${shellWord(`rw-register:${state}`)}`;
  const note = `The registers were taken to begin at ${shown}, because that was read and nobody wrote it. To say so, use ${flag}.`;
  if (levels[level] !== 'unknown') return { result, notes: isViolated ? [note] : [] };
  const verdict = fitted.levels[level] === true ? 'are' : 'may be';
  const unknownBecause = `The transactions ${verdict} ${level} if the registers began at ${shown}; use ${flag}. They are not if the registers began unset.`;
  return { result: { ...result, unknownBecause }, notes: [] };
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

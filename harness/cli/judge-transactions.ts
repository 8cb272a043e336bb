/** The isolation levels of transactions in a history, for `harness check`. */
import {
  type Anomaly,
  checkTransactions,
  type IsolationOptions,
  type LevelName,
  type Levels,
} from '../../checkers/isolation/index.ts';
import { levelNames, strongestOf, weakestViolated } from '../../checkers/isolation/levels.ts';
import { anomalyAgainst, nameText, verdictOf } from '../../checkers/isolation/verdict.ts';
import type { Op } from '../../histories/op.ts';
import type { Json } from '../core/json.ts';
import { type Canvas, labelled } from '../report/layout.ts';

export interface IsolationJudgement {
  /** The level that decides `valid`. */
  readonly level: LevelName;
  readonly levels: Levels;
  readonly anomalies: readonly Anomaly[];
}

/** Whether all operations are transactions whose isolation can be judged: Elle's, not those of a store like etcd. */
export function hasTransactions(history: readonly Op[]): boolean {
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
  const result = checkTransactions(history, options);
  return {
    source: name,
    model: null,
    algorithm: 'dependency graph',
    operations: history.filter(({ type }) => type === 'invoke').length,
    ...verdictOf(history, result, level),
    elapsedMs: performance.now() - startedAt,
    isolation: { level, levels: result.levels, anomalies: result.anomalies },
  };
}

/** What held, and for the weakest level that did not, the anomaly with the fewest transactions. */
export function levelsText({ levels, anomalies }: IsolationJudgement, canvas: Canvas): string {
  const unknown = levelNames.filter((level) => levels[level] === 'unknown');
  // The reason is in the verdict.
  if (unknown.length === levelNames.length) return '';
  const lines = [labelled('Levels held', held(levels), canvas)];
  for (const level of weakestViolated(levels)) {
    const anomaly = anomalyAgainst(level, anomalies);
    lines.push(
      labelled(
        'Violated',
        `${level}, and all that imply it${anomaly === undefined ? '' : `: ${nameText(anomaly)}`}`,
        canvas,
      ),
    );
  }
  if (unknown.length > 0) lines.push(labelled('Not known', unknown.join(', '), canvas));
  return lines.join('\n');
}

function held(levels: Levels): string {
  const strongest = strongestOf(levels);
  return strongest.length === 0 ? 'none' : `${strongest.join(', ')}, and all weaker ones`;
}

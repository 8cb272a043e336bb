/** Isolation levels of transactions: `checkTransactions` for histories, `isolation` as a checker of workloads. */
import type { Finding } from '../../histories/finding.ts';
import type { AnyChecker, Evidence } from '../checker.ts';
import { checkTransactions, type IsolationOptions, type IsolationResult } from './check.ts';
import { ANOMALIES, type AnomalyName, type LevelName, levelNames, weakestViolated } from './levels.ts';
import { nameText, verdictOf } from './verdict.ts';

export { type Anomaly, checkTransactions, type IsolationOptions, type IsolationResult } from './check.ts';
export { type AnomalyName, type LevelName, type Levels, levelNames } from './levels.ts';

/** Transactions must have this isolation level. `withViolated` adds the levels that did not hold to the evidence. */
export const isolation = (
  level: LevelName = 'strict-serializable',
  options: Omit<IsolationOptions, 'level'> & { readonly withViolated?: boolean } = {},
): AnyChecker => ({
  name: 'isolation',
  summary: 'Transactions have the isolation level that was promised (--level).',
  async check(history) {
    const result = checkTransactions(history, { ...options, level });
    const evidence = { ...evidenceOf(result, level), ...(options.withViolated && violatedIn(result)) };
    return { ...verdictOf(history, result, level), evidence };
  },
});

function evidenceOf({ strongest, anomalies, committed }: IsolationResult, level: LevelName) {
  return { level, strongest: [...strongest], anomalies: anomalies.map(({ name }) => name), committed };
}

/** The other anomalies and the levels that held, for a violation of `isolation`. Its evidence may come from a file. */
export function levelSentences(verdict: {
  readonly evidence?: Evidence;
  readonly finding?: Finding | undefined;
}): string[] {
  const { strongest, anomalies } = verdict.evidence ?? {};
  if (!Array.isArray(strongest) || !Array.isArray(anomalies)) return [];
  const others = anomalies
    .filter(
      (name): name is AnomalyName => Object.hasOwn(ANOMALIES, String(name)) && name !== verdict.finding?.facts.anomaly,
    )
    .map((name) => nameText({ name }));
  return [
    ...(others.length === 0 ? [] : [`Other anomalies: ${others.join(', ')}.`]),
    `Levels held: ${heldText(levelNames.filter((level) => strongest.includes(level)))}.`,
  ];
}

export const heldText = (strongest: readonly LevelName[]): string =>
  strongest.length === 0 ? 'none' : `${strongest.join(', ')}, and all weaker ones`;

/** As in Elle: `not` has the weakest levels that were violated, and `alsoNot` the others. */
function violatedIn({ levels }: IsolationResult) {
  const not = weakestViolated(levels);
  return { not, alsoNot: levelNames.filter((level) => levels[level] === false && !not.includes(level)) };
}

/** Isolation levels of transactions: `checkTransactions` for histories, `isolation` as a checker of workloads. */
import type { AnyChecker } from '../checker.ts';
import { checkTransactions, type IsolationOptions, type IsolationResult } from './check.ts';
import { type LevelName, levelNames, weakestViolated } from './levels.ts';
import { verdictOf } from './verdict.ts';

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

/** As in Elle: `not` has the weakest levels that were violated, and `alsoNot` the others. */
function violatedIn({ levels }: IsolationResult) {
  const not = weakestViolated(levels);
  return { not, alsoNot: levelNames.filter((level) => levels[level] === false && !not.includes(level)) };
}

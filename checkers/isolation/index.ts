/** Isolation levels of transactions: `checkTransactions` for histories, `isolation` as a checker of workloads. */
import type { AnyChecker } from '../checker.ts';
import { checkTransactions, type IsolationOptions, type IsolationResult } from './check.ts';
import type { LevelName } from './levels.ts';
import { verdictOf } from './verdict.ts';

export { type Anomaly, checkTransactions, type IsolationOptions, type IsolationResult } from './check.ts';
export { type AnomalyName, type LevelName, type Levels, levelNames } from './levels.ts';

/** Transactions must have this isolation level. */
export const isolation = (
  level: LevelName = 'strict-serializable',
  options: Omit<IsolationOptions, 'level'> = {},
): AnyChecker => ({
  name: 'isolation',
  summary: 'Transactions have the isolation level that was promised (--level).',
  async check(history) {
    const result = checkTransactions(history, { ...options, level });
    return { ...verdictOf(history, result, level), evidence: evidenceOf(result, level) };
  },
});

function evidenceOf({ strongest, anomalies, committed }: IsolationResult, level: LevelName) {
  return { level, strongest: [...strongest], anomalies: anomalies.map(({ name }) => name), committed };
}

/** Turns the isolation levels of a history into a verdict about one of them. */

import type { Json } from '../../harness/core/json.ts';
import { number } from '../../harness/core/wording.ts';
import { kindNamed } from '../../histories/finding.ts';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { Key, TransactionOps, TxnValue } from '../../histories/vocabularies.ts';
import type { Verdict } from '../checker.ts';
import { violation } from '../contents/history.ts';
import { missingCommitOf } from '../contents/lost-commits.ts';
import { describerOf, type Txn } from '../contents/transaction-texts.ts';
import type { Kind } from '../kinds.ts';
import { txnName } from '../models/transactions.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { invalid, withMore } from '../violation.ts';
import type { Anomaly, IsolationResult } from './check.ts';
import { contradictionOf } from './explanation.ts';
import type { LevelName } from './levels.ts';
import { rulesOut } from './rules.ts';
import { TITLES } from './words.ts';

export function verdictOf(
  history: readonly Op[],
  { levels, anomalies, committed, unknownBecause }: IsolationResult,
  level: LevelName,
): Verdict {
  if (committed === 0)
    return unknownBecause
      ? unknown(unknownBecause)
      : nothingToJudge('No transaction took effect: there is nothing to judge.');
  if (levels[level] === true) return { valid: true };
  if (levels[level] === 'unknown') {
    return unknown(unknownBecause ?? `It is not known whether the transactions are ${level}: ${whyUnknown(level)}.`);
  }
  const anomaly = anomalyAgainst(level, anomalies);
  if (anomaly === undefined) return invalid(`not-${level}`, `The transactions are not ${level}.`);
  const shown = new Set(anomaly.transactions);
  const events = history as readonly Op<TransactionOps>[];
  const all = operationsOf<TransactionOps>(events);
  const operations = all.filter(({ id }) => shown.has(id));
  const describe = describerOf(operations, { keys: anomaly.keys, isOdd: unwrittenIn(all) });
  const because = `${nameText(anomaly)}: ${anomaly.because}`;
  const verdict = violation<TransactionOps>(kindNamed(titleOf(anomaly)) as Kind, because, describe, ...operations);
  const missing = missingCommitOf(events, shown, anomaly.keys);
  const facts = { anomaly: anomaly.name, level, ...(missing && { missingCommit: missing.id }) };
  const loss = missing === undefined ? [] : [`This looks like a lost commit: ${missing.sentence}`];
  const finding = { ...verdict.finding, facts };
  const { cycle, count = 1 } = anomaly;
  // Cycles are searched only until the first one, so they have no count.
  const size = count > 1 ? [`The history has at least ${number(count)} cases of this anomaly.`] : [];
  if (cycle === undefined) return { ...verdict, finding: { ...finding, details: [...size, ...loss] } };
  const dependencies = cycle.map((step) => ({
    ...step,
    from: txnName({ id: step.from }),
    to: txnName({ id: step.to }),
  }));
  const [opening, ...details] = contradictionOf(dependencies);
  const headline = `${nameText(anomaly)}: ${opening}`;
  // A short cycle has one sentence of its own.
  const isLong = because.startsWith(headline);
  return {
    ...(isLong ? withMore(verdict, loss.join()) : verdict),
    finding: {
      ...finding,
      ...(isLong ? { headline, details: [...details, ...loss] } : { details: loss }),
      dependencies,
    },
    witness: { ...(verdict.witness as object), cycle } as unknown as Json,
  };
}

/** Tells whether no transaction that can have taken effect wrote an element. */
function unwrittenIn(all: readonly Txn[]): (key: Key, element: TxnValue) => boolean {
  const written = new Map<Key, Set<unknown>>();
  return (key, element) => {
    const values =
      written.get(key) ??
      new Set(all.flatMap(({ input }) => input.flatMap(([f, of, value]) => (f !== 'r' && of === key ? [value] : []))));
    written.set(key, values);
    return !values.has(element);
  };
}

const whyUnknown = (level: LevelName): string =>
  level === 'repeatable-read'
    ? 'their rows were read by key and by condition, or too many orders of writes are possible'
    : 'too many orders of writes are possible';

/** The anomaly with the fewest transactions that rules out this level. */
export function anomalyAgainst(level: LevelName, anomalies: readonly Anomaly[]): Anomaly | undefined {
  const against = anomalies.filter(({ name }) => rulesOut(name, level));
  return against.toSorted((a, b) => a.transactions.length - b.transactions.length)[0];
}

const titleOf = ({ name }: Pick<Anomaly, 'name'>): string =>
  TITLES[name.replace(/-(process|realtime)$/, '')] ?? 'Anomaly';

/** `Write skew (G2-item)`, or `Lost update`, whose name is the same. */
export function nameText({ name, cycle = [] }: Pick<Anomaly, 'name' | 'cycle'>): string {
  // One read that lacks an earlier write sees nothing skewed. Its kind stays, because reproductions store it.
  const isStale = cycle.length === 2 && /^G-single.*-(process|realtime)$/.test(name);
  const title = isStale ? 'Stale read' : titleOf({ name });
  return name.startsWith('G') ? `${title} (${name})` : title;
}

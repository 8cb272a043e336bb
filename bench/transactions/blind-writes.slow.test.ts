/** The search decides long histories with blind writes, and reduces a violation in them to a few transactions. */
import { expect, test } from 'vitest';
import { checkTransactions } from '../../checkers/isolation/index.ts';
import { type BlindSource, blindHistory } from './blind-writes.ts';

const cases: readonly (readonly [store: BlindSource['store'], serializable: boolean, snapshot: boolean])[] = [
  ['serial', true, true],
  ['lagging', true, true],
  ['snapshot', false, true],
  ['forked', false, false],
];

test.each(cases)('decides a %s store without times', (store, serializable, snapshot) => {
  const history = blindHistory({ kind: 'blind', store, size: 2_000, keys: 300, hasTimes: false });
  const { levels, anomalies } = checkTransactions(history, { level: 'snapshot-isolation' });
  expect(levels).toMatchObject({ serializable, 'snapshot-isolation': snapshot });
  if (!snapshot) expect(anomalies).toMatchObject([{ name: 'G-nonadjacent-item', transactions: { length: 5 } }]);
});

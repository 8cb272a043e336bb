/** Texts about transactions, for the explanations of anomalies. */
import type { TxnValue } from '../../histories/vocabularies.ts';
import { describeElements } from '../models/texts.ts';
import { txnName, txnValueText } from '../models/transactions.ts';
import type { Transactions } from './transactions.ts';

export const valueText = txnValueText;

/** A transaction is named after the index of its invocation in the history. */
export const nameOf = ({ ids }: Transactions, txn: number): string => txnName({ id: ids[txn] ?? -1 });

export function readText(value: unknown): string {
  return Array.isArray(value) ? describeElements(value as TxnValue[]) : valueText((value ?? null) as TxnValue | null);
}

/** `T1, T2 and T3` */
export const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** What people call an anomaly, by its name without the suffix for sessions or real time. */
export const TITLES: { readonly [name: string]: string } = {
  'duplicate-elements': 'Element twice in a list',
  G0: 'Dirty write',
  G1a: 'Read of an aborted write',
  G1b: 'Read of an intermediate write',
  G1c: 'Circular reads',
  'dirty-update': 'Update of an aborted write',
  'incompatible-order': 'Contradictory orders',
  'future-read': 'Read of a later write',
  'predicate-read-miss': 'Wrong rows',
  'garbage-read': 'Read of a value that nobody wrote',
  internal: 'Inconsistency within a transaction',
  'fractured-read': 'Fractured read',
  'lost-update': 'Lost update',
  'G-single-item': 'Read skew',
  'G-single': 'Read skew',
  'G-nonadjacent-item': 'Long fork',
  'G-nonadjacent': 'Long fork',
  'G2-item': 'Write skew',
  G2: 'Write skew with conditions',
};

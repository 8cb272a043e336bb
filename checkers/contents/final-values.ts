/**
 * Checks that the writes of transactions reach all nodes in the end. Weak isolation levels allow any stale read, so nodes
 * that never talk to each other have them all.
 */
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { canonical } from '../../histories/values.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { valueText } from '../models/texts.ts';
import { returned } from '../violation.ts';
import { unknown, type Violation, violation } from './history.ts';
import { settledAtNs } from './settled.ts';

type Txn = Operation<TransactionOps>;

export const isWriting = ({ value }: Op<TransactionOps>): boolean => value.some(([f]) => f !== 'r');

export const finalValues: Checker<TransactionOps> = {
  name: 'final-values',
  summary: 'In the end all nodes read the same value of a key, and no acknowledged write is missing.',
  async check(history) {
    const [wrong] = unsettledKeys(history, settledAtNs<TransactionOps>(history, isWriting)).values();
    if (wrong !== undefined) return wrong;
    const last = history.findLast((op) => op.process !== 'nemesis' && op.type === 'ok');
    return last === undefined || isWriting(last) ? unknown('No key was read after the last write.') : { valid: true };
  },
};

/** The keys that transactions from this time on have read wrongly. Nothing may be written after it. */
export function unsettledKeys(history: readonly Op<TransactionOps>[], fromNs: number): ReadonlyMap<Key, Violation> {
  const writes = new Map<Key, { readonly by: Txn; readonly f: string; readonly value: unknown }[]>();
  const firstReads = new Map<Key, { readonly by: Txn; readonly text: string }>();
  const wrong = new Map<Key, Violation>();
  for (const by of operationsOf<TransactionOps>(history)) {
    if (by.outcome !== 'ok') continue;
    for (const [f, key, value] of by.output) {
      const written = writes.get(key) ?? [];
      writes.set(key, written);
      if (f !== 'r') written.push({ by, f, value });
      if (f !== 'r' || by.callTime < fromNs || wrong.has(key)) continue;
      const found: readonly unknown[] = [value ?? []].flat();
      const lost = written.findLast((one) => (one.f === 'append' ? !found.includes(one.value) : value === null));
      const text = canonical(found.length === 0 ? null : value);
      const first = firstReads.get(key) ?? { by, text };
      firstReads.set(key, first);
      const read = `client ${by.process} read ${valueText(value)} at ${returned(by)}`;
      if (lost !== undefined) {
        const because = `The write of ${lost.value} to key ${valueText(key)} was acknowledged at ${returned(lost.by)}, but ${read}.`;
        wrong.set(key, violation<TransactionOps>('lost-write', because, describe, lost.by, by));
      } else if (first.text !== text) {
        const because = `Key ${valueText(key)} has two values in the end: client ${first.by.process} read ${first.text}, but ${read}.`;
        wrong.set(key, violation<TransactionOps>('final-reads-differ', because, describe, first.by, by));
      }
    }
  }
  return wrong;
}

const describe = (txn: Txn): string =>
  `txn ${(txn.outcome === 'ok' ? txn.output : txn.input).map(([f, key, value]) => `${f} ${key} ${valueText(value)}`).join(', ')}`;

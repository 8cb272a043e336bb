/**
 * Lists and sets of rows that do not begin empty. A transaction before the history adds their first elements. Weak levels
 * would allow a read to miss that transaction, so each read is also checked for them.
 */
import { isObject, type Json } from '../../harness/core/json.ts';
import type { Op } from '../../histories/op.ts';
import type { Key } from '../../histories/vocabularies.ts';
import { elementsOfKey } from '../models/beginnings.ts';
import type { Observations } from './inferred.ts';
import { COMMITTED, type MicroOp, type Transactions } from './transactions.ts';
import { nameOf, readText, valueText } from './words.ts';

/** Returns the history itself if `first` names no element of its keys. */
export function withFirstElements(history: readonly Op[], first: Json | undefined): readonly Op[] {
  if (!isObject(first) || !Object.values(first).some(Array.isArray)) return history;
  const steps = history.flatMap(({ type, value }) =>
    type === 'invoke' && Array.isArray(value) ? (value as readonly MicroOp[]) : [],
  );
  const [f = 'append'] = steps.find((step) => step[0] !== 'r') ?? [];
  const value = [...new Set(steps.map(([, key]) => key))].flatMap((key) => {
    const name = Object.hasOwn(first, String(key)) ? key : String(key).replace(/^:/, '');
    return elementsOfKey(first, name).map((element) => [f, key, element]);
  });
  if (value.length === 0 || (f !== 'append' && f !== 'add')) return history;
  const start = history[0]?.time ?? 0;
  // If all times are equal, the order of the events counts.
  const call = { index: -1, time: start === history.at(-1)?.time ? start : start - 1, process: -1, f: 'txn', value };
  return [{ ...call, type: 'invoke' }, { ...call, type: 'ok' }, ...history];
}

/** Expects that the first transaction is that of `withFirstElements`. */
export function findMissingElements(txns: Transactions, observations: Observations): void {
  const firstOf = Map.groupBy<Key, MicroOp>(txns.ops[0] ?? [], ([, key]) => key);
  const isList = txns.kind === 'list';
  txns.ops.forEach((own, txn) => {
    for (const [f, key, value] of txns.outcomes[txn] === COMMITTED ? own : []) {
      if (f !== 'r') continue;
      const found = (value ?? []) as readonly unknown[];
      const first = firstOf.get(key)?.map(([, , element]) => element) ?? [];
      if (first.every((element, place) => (isList ? found[place] === element : found.includes(element)))) continue;
      const because = () =>
        `${nameOf(txns, txn)} read key ${valueText(key)} as ${readText(found)}, although it began as ${readText(first)}.`;
      observations.add(isList ? 'incompatible-order' : 'predicate-read-miss', [txn], [key], because);
    }
  });
}

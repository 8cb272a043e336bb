/**
 * Describes the transactions of a witness with only the keys and elements that matter. A final read has ten keys with a
 * hundred elements each, of which a violation needs one.
 */
import { count } from '../../harness/core/wording.ts';
import type { Operation } from '../../histories/op.ts';
import type { Key, TransactionOps, TxnValue } from '../../histories/vocabularies.ts';
import { describeTransaction, txnValueText } from '../models/transactions.ts';

export type Txn = Operation<TransactionOps>;

export const stepsIn = (txn: Txn) => (txn.outcome === 'ok' ? txn.output : txn.input);

interface Focus {
  /** Default: the keys that several of the transactions use. */
  readonly keys?: readonly Key[] | undefined;
  /** More elements that a long list must show. */
  isOdd?(key: Key, element: TxnValue): boolean;
}

export function describerOf(shown: readonly Txn[], { keys = [], isOdd }: Focus = {}): (txn: Txn) => string {
  const isShared = (key: Key): boolean =>
    shown.filter((txn) => stepsIn(txn).some((step) => step[1] === key)).length > 1;
  const listText = (list: readonly TxnValue[], key: Key): string => {
    const steps = shown.flatMap(stepsIn).filter((step) => step[1] === key);
    return listBeside(steps, list, (one) => isOdd?.(key, one) === true);
  };
  return (txn) => {
    const all = stepsIn(txn);
    // A reader may be shown only because it proves that a transaction of unknown outcome took effect.
    const choices = [all.filter(([, key]) => keys.includes(key)), all.filter(([, key]) => isShared(key))];
    const steps = choices.find(({ length }) => length > 0) ?? all;
    const text = describeTransaction({ ...txn, input: steps, output: steps }, listText);
    const hidden = new Set(all.filter((step) => !steps.includes(step)).map(([, key]) => key)).size;
    return hidden === 0 ? text : `${text} (and ${count(hidden, 'keys').replace(' ', ' other ')})`;
  };
}

/** `steps` are those of the witness on the key of the list. */
export function listBeside(
  steps: readonly (readonly [f: string, key: unknown, value: unknown])[],
  list: readonly TxnValue[],
  isOdd?: (element: TxnValue) => boolean,
): string {
  const written = new Set(steps.flatMap(([f, , value]) => (f === 'r' ? [] : [value])));
  // Where this list first differs from each other one.
  const forks = steps.map(([, , other]) =>
    Array.isArray(other) ? list.findIndex((one, at) => one !== other[at]) : -1,
  );
  return excerptOf(list, (one, at) => written.has(one) || forks.includes(at) || isOdd?.(one) === true);
}

const MOST_ELEMENTS = 12;
const AT_EACH_END = 2;

/** `[1 2 ... 14 more ... 17 ... 3 more ... 21 22]` */
function excerptOf(list: readonly TxnValue[], matters: (element: TxnValue, at: number) => boolean): string {
  if (list.length <= MOST_ELEMENTS) return `[${list.map(txnValueText).join(' ')}]`;
  const marked = new Set(list.flatMap((one, at) => (matters(one, at) ? [at] : [])).slice(0, MOST_ELEMENTS));
  const texts: string[] = [];
  let next = 0;
  for (const [at, one] of list.entries()) {
    if (at >= AT_EACH_END && at < list.length - AT_EACH_END && !marked.has(at)) continue;
    const skipped = list.slice(next, at);
    texts.push(
      ...(skipped.length > 2 ? [`... ${skipped.length} more ...`] : skipped.map(txnValueText)),
      txnValueText(one),
    );
    next = at + 1;
  }
  return `[${texts.join(' ')}]`;
}

/** How each workload reads back what was acknowledged, at the end of a trial. runner/trials/reread.ts sends the reads. */
import { TransactionWrites } from '../../checkers/contents/transaction-writes.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { Element, GrowOnlySetOps, LogOps, TransactionOps } from '../../histories/vocabularies.ts';
import { type Json, objectOf, stringifyJson } from '../core/json.ts';
import { follow } from './ending.ts';

/** A part of the data that one node can be asked for, such as a partition. */
export interface Reading {
  readonly isOneEnough?: true;
  /** Undefined if a read has not succeeded, for which `read` resolves with undefined. */
  isComplete(read: (invocation: Invocation) => Promise<Json | undefined>): Promise<boolean | undefined>;
}

/** Called at each check. The readings expect what was acknowledged until then. */
export type Readings = () => readonly Reading[];

const oneRead = (invocation: Invocation, hasAll: (answer: Json) => boolean): Reading => ({
  isComplete: (read) => read(invocation).then((answer) => (answer === undefined ? undefined : hasAll(answer))),
});

/**
 * Only the checker knows what a key may hold, so each answer is complete. It reads the keys that were changed since the
 * last check, and the first one of each earlier trial, whose loss shows that old data is gone.
 */
export function readingsOfKeys(
  history: readonly Op[],
  readsOf: (operation: Invocation) => readonly Invocation[],
): Readings {
  const [changed, kept] = [new Map<string, Invocation>(), new Map<string, Invocation>()];
  const idOf = ({ f, value }: Invocation): string => stringifyJson([f, value]);
  const catchUp = follow(history, (op) => {
    for (const read of op.type === 'invoke' ? readsOf(op) : [])
      if (idOf(read) !== idOf(op)) changed.set(idOf(read), read);
  });
  return () => {
    catchUp();
    const reads = [...new Map([...changed, ...kept]).values()];
    const [first] = changed;
    if (first !== undefined && kept.size < MOST_KEPT_KEYS) kept.set(...first);
    changed.clear();
    return reads.map((read) => ({ ...oneRead(read, () => true), isOneEnough: true }));
  };
}

const MOST_KEPT_KEYS = 30;

export function readingsOfSet(history: readonly Op[]): Readings {
  const added: Element[] = [];
  const catchUp = follow<GrowOnlySetOps>(history, (op) => {
    if (op.type === 'ok' && op.f === 'add') added.push(op.value.element);
  });
  return () => {
    catchUp();
    const hasAll = (answer: Json): boolean => {
      const found = new Set([objectOf(answer).elements].flat());
      return added.every((element) => found.has(element));
    };
    return [oneRead({ f: 'read', value: {} }, hasAll)];
  };
}

/** If a system answers with few records, the polls then skip to those that no earlier check has read. */
const POLLS_OF_OLD_RECORDS = 20;

export function readingsOfLog(history: readonly Op[]): Readings {
  const partitions = new Map<Json, { readonly offsets: number[]; checked: number }>();
  const catchUp = follow<LogOps>(history, (op) => {
    if (op.type !== 'ok' || op.f !== 'append') return;
    const { key = 0, offset } = op.value;
    const partition = partitions.getOrInsertComputed(key, () => ({ offsets: [], checked: -1 }));
    partition.offsets.push(offset);
  });
  return () => {
    catchUp();
    return [...partitions].map(([key, partition]): Reading => {
      const [offsets, { checked }] = [partition.offsets.toSorted((a, b) => a - b), partition];
      partition.checked = offsets.at(-1) ?? checked;
      return {
        // A record that has replaced another one at its offset is a violation by itself.
        async isComplete(read) {
          for (let [left, polls] = [offsets, 1]; left[0] !== undefined; polls++) {
            const answer = await read({ f: 'poll', value: { key, from: left[0] } });
            if (answer === undefined) return undefined;
            const found = new Set([objectOf(answer).records].flat().map((record) => [record].flat()[0]));
            if (!found.has(left[0])) return false;
            left = left.filter((offset) => !found.has(offset) && (polls < POLLS_OF_OLD_RECORDS || offset > checked));
          }
          return true;
        },
      };
    });
  };
}

/** Keys that one transaction reads. */
export const READ_TOGETHER = 10;

export function readingsOfTransactions(history: readonly Op[]): Readings {
  const writes = new TransactionWrites();
  const catchUp = follow<TransactionOps>(history, (op) => writes.record(op));
  const hasAll = (value: Json): boolean =>
    writes.readsOf({ f: 'txn', value }).every(([key, found]) => writes.misread(key, found)?.is !== 'lost');
  return () => {
    catchUp();
    const steps = writes.acknowledgedKeys.map((key) => ['r', key, null]);
    return steps.flatMap((_, at) =>
      at % READ_TOGETHER === 0 ? oneRead({ f: 'txn', value: steps.slice(at, at + READ_TOGETHER) }, hasAll) : [],
    );
  };
}

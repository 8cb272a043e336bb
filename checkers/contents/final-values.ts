/**
 * Checks that the writes of transactions reach all nodes in the end. Weak isolation levels allow any stale read, so nodes
 * that never talk to each other have them all.
 */

import type { Op } from '../../histories/op.ts';
import { canonical } from '../../histories/values.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { valueText } from '../models/texts.ts';
import { nothingToJudge } from '../unknown.ts';
import { at } from '../violation.ts';
import { lostCommits, provenOnKey, type Read, readsIn, type WrongRead } from './lost-commits.ts';
import { settledAtNs } from './settled.ts';
import { TransactionWrites } from './transaction-writes.ts';

type History = readonly Op<TransactionOps>[];

export const isWriting = ({ value }: Op<TransactionOps>): boolean => value.some(([f]) => f !== 'r');

export const finalValues: Checker<TransactionOps> = {
  name: 'final-values',
  summary: 'In the end all nodes read the same value of a key, and no acknowledged write is missing.',
  async check(history) {
    const { wrong, lacking } = finalReadsIn(history, settledAtNs<TransactionOps>(history, isWriting));
    const [[read, first] = []] = wrong.values();
    if (read !== undefined && first !== undefined) {
      const { key, end } = read;
      const other = `client ${end.process} read ${valueText(read.found)} at ${at(end.time)}`;
      const because = `Key ${valueText(key)} has two values in the end: client ${first.end.process} read ${textOf(first)}, but ${other}.`;
      return provenOnKey('final-reads-differ', because, { history, key, calls: [first.call, read.call] });
    }
    const lost = lostCommits(lacking, history, 'in the end');
    if (lost !== undefined) return lost;
    const last = history.findLast((op) => op.process !== 'nemesis' && op.type === 'ok');
    return last === undefined || isWriting(last)
      ? nothingToJudge('No key was read after the last write.')
      : { valid: true };
  },
};

/** The keys that transactions from this time on have read wrongly. Nothing may be written after it. */
export const unsettledKeys = (history: History, fromNs: number): ReadonlyMap<Key, unknown> =>
  finalReadsIn(history, fromNs).wrong;

/** `wrong` has the first wrong read of each key. Unless it lacks a commit, it comes with the read from which it differs. */
function finalReadsIn(history: History, fromNs: number) {
  const writes = new TransactionWrites();
  const reads = [...readsIn(history, writes)].filter(({ call }) => call.time >= fromNs);
  const [firsts, wrong] = [new Map<Key, Read>(), new Map<Key, readonly [Read, Read?]>()];
  const lacking: WrongRead[] = [];
  for (const read of reads.sort((a, b) => a.call.index - b.call.index)) {
    const { key } = read;
    const misread = writes.misread(key, read.found, read.call.index);
    const first = firsts.getOrInsert(key, read);
    // Read uncommitted, which these nodes may promise, can order a write before the value that its transaction has read.
    const isLost = misread?.is === 'lost' && typeof read.found === 'object';
    if (isLost) lacking.push({ ...read, ...misread });
    if (wrong.has(key)) continue;
    if (isLost) wrong.set(key, [read]);
    else if (textOf(first) !== textOf(read)) wrong.set(key, [read, first]);
  }
  return { wrong, lacking };
}

const textOf = ({ found }: Read): string => canonical([found ?? []].flat().length === 0 ? null : found);

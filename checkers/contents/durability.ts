/**
 * Checks that the keys of transactions end with the writes that were acknowledged, and with none that were refused. An
 * isolation level cannot see that: without real time, it orders a lost transaction after the last read.
 *
 * A replica may be late. So a read counts only if it comes long after the healing, and no later read of its key is right.
 */

import { msToNs, secondsToNs } from '../../harness/core/time.ts';
import { count } from '../../harness/core/wording.ts';
import type { Op } from '../../histories/op.ts';
import { READ_BACK, waitOf } from '../../histories/trials.ts';
import type { Key, TransactionOps } from '../../histories/vocabularies.ts';
import type { Checker, Verdict } from '../checker.ts';
import { valueText } from '../models/texts.ts';
import { healedAt } from '../nemesis.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, at, withAdvice } from '../violation.ts';
import { finalPhaseOf, LATER, MORE_TIME } from './history.ts';
import { byFirstWrite, lostCommits, provenOnKey, type Read, readsIn, storyOf, type WrongRead } from './lost-commits.ts';
import { TransactionWrites } from './transaction-writes.ts';

type History = readonly Op<TransactionOps>[];

/** Clients read a wrong key again until the time for recovery is over. After this share of it, a replica is not just late. */
const WAITED_SHARE = 0.5;

interface DurabilityOptions {
  readonly recoverySeconds: number;
  /** Whether to look for values that nobody wrote, which Elle allows below read committed. */
  readonly findsInvented: boolean;
}

export const durability = ({ recoverySeconds, findsInvented }: DurabilityOptions): Checker<TransactionOps> => ({
  name: 'durability',
  summary: 'After the recovery, no acknowledged transaction is missing, and no refused one is there.',
  async check(history) {
    const writes = new TransactionWrites();
    const inFinalPhase = finalPhaseOf(history);
    const healed = history[healedAt(history) ?? -1];
    /** By key: the wrong reads of the final phase that no right read has followed. */
    const wrong = new Map<Key, WrongRead[]>();
    let invented: Read | undefined;
    for (const read of readsIn(history, writes)) {
      const { call, key, found } = read;
      if (findsInvented && invented === undefined && writes.isInvented(key, found)) invented = read;
      const isFinal = healed !== undefined && inFinalPhase({ id: call.index });
      if (!isFinal || call.value.some(([f]) => f !== 'r')) continue;
      const misread = writes.misread(key, found, call.index);
      const earlier = wrong.get(key) ?? [];
      wrong.set(
        key,
        misread ? [...earlier, { ...read, ...misread }] : earlier.filter((one) => one.end.index > call.index),
      );
    }
    const evidence = { keys: writes.acknowledgedKeys.length };
    const waitNs = secondsToNs(recoverySeconds) * WAITED_SHARE;
    const waitingSinceNs = failedReadBackNs(history) ?? healed?.time ?? 0;
    const isLate = ({ call, writes: [first] }: WrongRead): boolean =>
      call.time - Math.max(waitingSinceNs, first.end.time) >= waitNs;
    const latest = [...wrong.values()].flatMap((reads) => reads.at(-1) ?? []);
    const unread = writes.acknowledgedKeys.filter((key) => !wrong.has(key));
    const verdict =
      provenBy(latest.filter(isLate), [...wrong.values()].flat(), history) ??
      (invented && inventedIn(invented, history, writes)) ??
      doubtOf(latest, history) ??
      unreadOf(unread, evidence.keys);
    return { ...verdict, evidence };
  },
});

/** When a trial began to wait in vain for its data. Its faults were healed then, and no other trial has followed. */
function failedReadBackNs(history: History): number | undefined {
  const last = history.findLast((op) => waitOf(op)?.for === READ_BACK);
  const wait = last && waitOf(last);
  return last && wait?.isMet === false ? last.time - msToNs(wait.ms) : undefined;
}

/** `reads` has the last read of each key, and `earlier` all that no right one has followed. */
function provenBy(reads: readonly WrongRead[], earlier: readonly WrongRead[], history: History): Verdict | undefined {
  const lost = lostCommits(reads, history, 'after the recovery');
  if (lost?.finding.affected !== undefined) {
    const { ids, ...more } = lost.finding.affected;
    const isLost = new Set(ids);
    const lacking = earlier.filter(
      ({ is, writes }) => is === 'lost' && writes.some(({ call }) => isLost.has(call.index)),
    );
    const verdict = affecting(lost, 'lost', ids, { ...more, lackedBy: lacking.map(({ call }) => call.index) });
    return hasVanished(new Set(more.foundBy), lacking, history) ? verdict : withAdvice(verdict, LATER);
  }
  const [kept] = reads.filter(({ is }) => is === 'refused').sort(byFirstWrite);
  if (kept === undefined) return undefined;
  const because = `A refused transaction is still there after the recovery. ${storyOf(kept, history)}`;
  const elements = kept.writes.map(({ value }) => value);
  return provenOnKey('unwritten-value', because, { history, key: kept.key, calls: [kept.call], elements });
}

/** A node that has shown a commit and lacks it in the end is not just late. */
function hasVanished(foundBy: ReadonlySet<number>, lacking: readonly Read[], history: History): boolean {
  const nodeOf = ({ end }: Read) => (end.type === 'ok' ? end.node : undefined);
  const nodes = new Set(lacking.map(nodeOf));
  for (const read of readsIn(history)) if (foundBy.has(read.call.index) && nodes.has(nodeOf(read))) return true;
  return false;
}

/** A register may have had the value from the start. */
function inventedIn({ call, end, key, found }: Read, history: History, writes: TransactionWrites): Verdict {
  const read = `Client ${end.process} read ${valueText(found)} from key ${valueText(key)} at ${at(end.time)}`;
  if (!Array.isArray(found))
    return unknown(`${read}, which nobody had written. A key without a write must be read as null.`);
  const elements = found.filter((one) => writes.isInvented(key, one));
  const because = `${read}, with an element that nobody had written.`;
  return provenOnKey('unwritten-value', because, { history, key, calls: [call], elements });
}

function doubtOf(reads: readonly WrongRead[], history: History): Verdict | undefined {
  const [first] = reads;
  if (first === undefined) return undefined;
  if (first.is !== 'overtaken') {
    return withAdvice(
      unknown(`${storyOf(first, history)} The run did not wait long enough to tell whether it stays so.`),
      MORE_TIME,
    );
  }
  return unknown(
    `${storyOf(first, history)} That value is older, so the write is lost, or the system has ordered it first. A register cannot show which; the workload list-append can.`,
  );
}

function unreadOf(unread: readonly Key[], keys: number): Verdict {
  if (keys === 0) return nothingToJudge('No transaction that writes was acknowledged, so none can be lost.');
  if (unread.length === 0) return { valid: true };
  return withAdvice(
    unknown(
      `The last writes were not checked: ${unread.length} of ${count(keys, 'keys')} could not be read at the end.`,
    ),
    MORE_TIME,
  );
}

/**
 * Logs whose consumers poll several keys at once and commit what they got, as in Kafka. This module has their operations,
 * splits them into the partitions that log.ts judges, and checks the committed offsets.
 */

import { addTo } from '../../harness/core/lists.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf, precedes } from '../../histories/operations.ts';
import type { LogOps, LogRecord } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { valueText } from '../models/texts.ts';
import { nothingToJudge } from '../unknown.ts';
import { returned } from '../violation.ts';
import { type Violation, violation } from './history.ts';
import { SETTLING_NS, settledAtNs } from './settled.ts';

export type Offsets = { readonly [key: string]: number };
export type Records = { readonly [key: string]: readonly LogRecord[] };

export type ConsumerOps = {
  send: { input: { key: string; msg: number }; output: { key: string; msg: number; offset: number } };
  /** If it gets records, it commits the highest offset of each key. `commit` is the outcome of that. */
  poll: { input: { offsets: Offsets }; output: { offsets: Offsets; msgs: Records; commit?: 'ok' | 'fail' | 'info' } };
  /** Asks for the committed offsets. Keys may be missing in the answer. */
  assign: { input: { keys: readonly string[] }; output: { keys: readonly string[]; offsets: Offsets } };
};

type ConsumerOperation = Operation<ConsumerOps>;
type Assign = Extract<ConsumerOperation, { f: 'assign'; outcome: 'ok' }>;

/** The highest offset of each key that has records. */
export const highestOffsets = (msgs: Records): Offsets =>
  Object.fromEntries(
    Object.entries(msgs).flatMap(([key, records]) =>
      records.length === 0 ? [] : [[key, records.map(([offset]) => offset).reduce((a, b) => (b > a ? b : a))]],
    ),
  );

export const isSend = ({ f }: { readonly f: string }): boolean => f === 'send';

/**
 * The appends and polls of each key. They keep the ids of the operations that they are a part of. Polls that found nothing
 * before `settledNs` are left out, because they may be stale.
 */
export function partitionsOf(
  operations: readonly ConsumerOperation[],
  settledNs: number,
): ReadonlyMap<string, readonly Operation<LogOps>[]> {
  const partitions = new Map<string, Operation<LogOps>[]>();
  const add = (key: string, part: Operation<LogOps>): void => {
    addTo(partitions, key, part);
  };
  for (const one of operations) {
    if (one.f === 'send') {
      const input = { key: one.input.key, value: one.input.msg };
      if (one.outcome === 'info') add(input.key, { ...one, f: 'append', input });
      else add(input.key, { ...one, f: 'append', input, output: { ...input, offset: one.output.offset } });
    } else if (one.f === 'poll' && one.outcome === 'ok') {
      const { offsets } = one.input;
      const { msgs } = one.output;
      for (const key of Object.keys(one.callTime < settledNs ? msgs : { ...offsets, ...msgs })) {
        const records = ownField(msgs, key) ?? [];
        // Records of a key that was not asked for can begin anywhere.
        const from = ownField(offsets, key) ?? records[0]?.[0];
        if (from === undefined || (records.length === 0 && one.callTime < settledNs)) continue;
        add(key, { ...one, input: { key, from }, output: { key, from, records } });
      }
    }
  }
  return partitions;
}

/** A node chooses the keys of its answers, and `constructor` is one. */
const ownField = <T>(fields: { readonly [key: string]: T }, key: string): T | undefined =>
  Object.hasOwn(fields, key) ? fields[key] : undefined;

/** A commit that a client may have sent. */
interface Commit {
  readonly by: ConsumerOperation;
  /** Undefined if the outcome of the poll is unknown. */
  readonly offset: number | undefined;
  readonly isAcknowledged: boolean;
}

type Commits = ReadonlyMap<string, readonly Commit[]>;

/**
 * A committed offset may be stale or go back, because consumers then only get records again. So it is wrong in two cases:
 * it hides a record that nobody has committed, or the log has kept none of the commits of a client.
 */
export const committedOffsets: Checker<ConsumerOps> = {
  name: 'committed-offsets',
  summary: 'A committed offset hides no record that nobody has committed, and commits are not forgotten.',
  async check(history: readonly Op<ConsumerOps>[]) {
    const operations = operationsOf(history);
    const commits = commitsOf(operations);
    const settledNs = settledAtNs(history, isSend);
    const partitions = partitionsOf(operations.filter(isSend), settledNs);
    const assigns = operations.filter((one): one is Assign => one.f === 'assign' && one.outcome === 'ok');
    for (const assign of assigns) {
      const wrong =
        hiddenRecord(assign, commits, partitions) ??
        (assign.callTime < settledNs ? undefined : forgottenCommits(assign, commits));
      if (wrong !== undefined) return wrong;
    }
    if (assigns.length === 0) return nothingToJudge('No list_committed_offsets succeeded.');
    const isCommitted = [...commits.values()].some((some) => some.some(({ isAcknowledged }) => isAcknowledged));
    return isCommitted
      ? { valid: true, evidence: { lists: assigns.length } }
      : nothingToJudge('No commit_offsets succeeded.');
  },
};

function commitsOf(operations: readonly ConsumerOperation[]): Commits {
  const commits = new Map<string, Commit[]>();
  for (const by of operations) {
    if (by.f !== 'poll') continue;
    const isAcknowledged = by.outcome === 'ok' && by.output.commit === 'ok';
    for (const [key, offset] of Object.entries(
      by.outcome === 'ok' ? highestOffsets(by.output.msgs) : by.input.offsets,
    )) {
      addTo(commits, key, { by, offset: by.outcome === 'ok' ? offset : undefined, isAcknowledged });
    }
  }
  return commits;
}

/** A commit that failed counts, too: it may have reached some of its keys, and its client has got these records. */
function hiddenRecord(assign: Assign, commits: Commits, partitions: ReturnType<typeof partitionsOf>) {
  for (const [key, listed] of Object.entries(assign.output.offsets)) {
    const earlier = (commits.get(key) ?? []).filter(({ by }) => !precedes(assign, by));
    for (const send of partitions.get(key) ?? []) {
      if (send.f !== 'append' || send.outcome !== 'ok') continue;
      const { offset, value } = send.output;
      if (offset >= listed || earlier.some((commit) => (commit.offset ?? offset) >= offset)) continue;
      const because =
        `Client ${assign.process} was told at ${returned(assign)} that offset ${listed} of key ${valueText(key)} is committed, ` +
        `but no client had committed offset ${offset} or a later one.`;
      const shown: ConsumerOperation = {
        ...send,
        f: 'send',
        input: { key, msg: Number(value) },
        output: { key, msg: Number(value), offset },
      };
      return violation<ConsumerOps>('uncommitted-offset', because, describe, shown, assign);
    }
  }
  return undefined;
}

function forgottenCommits(assign: Assign, commits: Commits): Violation | undefined {
  const isOwn = ({ by, isAcknowledged }: Commit): boolean =>
    isAcknowledged && by.process === assign.process && by.returnTime + SETTLING_NS <= assign.callTime;
  const due = assign.input.keys.flatMap((key) => {
    const earlier = (commits.get(key) ?? []).filter(({ by }) => !precedes(assign, by));
    const own = earlier.findLast(isOwn);
    // After a commit of 0, the answer 0 is right.
    return own !== undefined && earlier.every(({ offset = 0 }) => offset > 0) ? [{ key, own }] : [];
  });
  const [first] = due;
  if (first === undefined || due.some(({ key }) => (assign.output.offsets[key] ?? 0) > 0)) return undefined;
  const { key, own } = first;
  const because =
    `Client ${assign.process} committed offset ${own.offset} of key ${valueText(key)} by ${returned(own.by)}, ` +
    `but list_committed_offsets showed none of its commits at ${returned(assign)}.`;
  return violation<ConsumerOps>('lost-commit', because, describe, own.by, assign);
}

function describe(one: ConsumerOperation): string {
  if (one.outcome === 'info') return `${one.f} ${valueText(one.input)}`;
  if (one.f === 'send') return `send ${one.input.key} ${one.input.msg} -> offset ${one.output.offset}`;
  if (one.f === 'poll') return `poll, then commit_offsets ${valueText(highestOffsets(one.output.msgs))}`;
  return `list_committed_offsets ${valueText(one.input.keys)} -> ${valueText(one.output.offsets)}`;
}

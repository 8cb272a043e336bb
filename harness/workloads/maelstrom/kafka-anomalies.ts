/** Judges each key of `kafka` with the checker of logs, and gives a violation the name that Maelstrom has for it. */

import type { Checker, Verdict } from '../../../checkers/checker.ts';
import { type ConsumerOps, isSend, partitionsOf } from '../../../checkers/contents/consumers.ts';
import { failedValues, type Undecided, type Violation } from '../../../checkers/contents/history.ts';
import { compareOffsets, judgePartition, type Poll, partitionOf } from '../../../checkers/contents/log.ts';
import { settledAtNs } from '../../../checkers/contents/settled.ts';
import { exactSum } from '../../../checkers/models/counter.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import { withMore } from '../../../checkers/violation.ts';
import type { Operation } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { countWhile } from '../../core/lists.ts';
import { nsToMs } from '../../core/time.ts';
import { stricter, withEvidence, withRequestName } from './workload.ts';

type Partition = ReturnType<typeof partitionOf>;

export const kafkaLogs: Checker<ConsumerOps> = {
  name: 'log',
  summary: 'Every acknowledged record stays at its offset, polls skip nothing, and the offsets of a client rise.',
  async check(history) {
    const settledNs = settledAtNs(history, isSend);
    const operations = operationsOf(history);
    const hasFailed = failedValues(history, (op) =>
      op.f === 'send' ? { ...op.value, value: op.value.msg } : undefined,
    );
    const rules = { perClient: true, isFinal: ({ callTime }: Poll) => callTime >= settledNs };
    const partitions = new Map<string, Partition>();
    const anomalies = new Set<string>();
    let [wrong, undecided, polled] = [undefined as Verdict | undefined, undefined as Undecided | undefined, 0];
    for (const [key, parts] of partitionsOf(operations, settledNs)) {
      const partition = partitionOf(parts, key, (value) => hasFailed(key, value));
      partitions.set(key, partition);
      const { verdict, counts } = judgePartition(partition, rules);
      polled += counts.polled ?? 0;
      // Keys come and go, so some have no acknowledged record.
      if (verdict?.valid === 'unknown' && partition.acknowledged.length > 0) undecided ??= verdict;
      if (verdict?.valid !== false) continue;
      const anomaly = anomalyOf(verdict, partition);
      if (anomaly !== undefined) anomalies.add(anomaly);
      wrong ??= withRequestName(named(verdict, anomaly), 'append', 'send');
    }
    const valid = polled > 0 ? { valid: true as const } : nothingToJudge('No poll returned a record.');
    const figures = { polledCount: polled, worstRealtimeLagMs: worstLagMs(operations, partitions) };
    return withEvidence(wrong ?? undecided ?? valid, { errorTypes: [...anomalies].sort(), figures });
  },
};

const NOT_CHECKED: { readonly [kind: string]: string } = {
  'skipped-offset': 'does not compare the first poll of a consumer with the offset that it asked for',
  'out-of-order': 'compares only the polls of a consumer with each other, and its sends with each other',
  'lost-element': 'is content if a record was polled once',
};

function named(verdict: Violation, anomaly: string | undefined): Verdict {
  if (anomaly !== undefined) return withMore(verdict, `Maelstrom calls this ${anomaly}.`);
  return stricter(verdict, NOT_CHECKED[verdict.finding.kind] ?? 'does not check where a polled value comes from');
}

/** Undefined if Maelstrom does not look for it. */
function anomalyOf({ finding }: Violation, partition: Partition): string | undefined {
  const { acknowledged, polls } = partition;
  const idOf = (role: string) => finding.operations.find((one) => one.role === role)?.id;
  const poll = polls.find(({ id }) => id === idOf('culprit'));
  const other = acknowledged.find(({ id }) => id === idOf('evidence'));
  const isUnpolled = other !== undefined && !polls.some((one) => offsetsIn(one).includes(other.output.offset));
  if (finding.kind === 'offset-reused') return 'inconsistent-offsets';
  if (finding.kind === 'duplicate-element') return 'duplicate';
  if (finding.kind === 'lost-element') return isUnpolled ? 'unseen' : undefined;
  if (poll === undefined) return other === undefined ? undefined : 'nonmonotonic-send';
  const offsets = offsetsIn(poll);
  const { from } = poll.input;
  const [first = from] = offsets;
  const previous = polls.findLast(
    (one) => one.process === poll.process && one.id < poll.id && offsetsIn(one).length > 0,
  );
  const isContinued = previous !== undefined && offsetsIn(previous).at(-1) === exactSum(from, -1);
  if (finding.kind === 'skipped-offset') {
    const known = [...acknowledged.map(({ output }) => output.offset), ...polls.flatMap(offsetsIn)];
    if (!known.some((offset) => offset >= from && offset < first)) return 'int-poll-skip';
    if (isContinued) return 'poll-skip';
    return isUnpolled ? 'lost-write' : undefined;
  }
  if (finding.kind === 'out-of-order') {
    if (offsets.some((offset, at) => at > 0 && offset <= (offsets[at - 1] ?? offset))) return 'int-nonmonotonic-poll';
    return isContinued && first < from ? 'nonmonotonic-poll' : undefined;
  }
  return poll.output.records.some(([, value]) => partition.hasFailed(value)) ? 'G1a' : undefined;
}

const offsetsIn = ({ output }: Poll): readonly number[] => output.records.map(([offset]) => offset);

/** The longest time for which the next record had been acknowledged when a poll began that did not return it. */
function worstLagMs(operations: readonly Operation<ConsumerOps>[], partitions: ReadonlyMap<string, Partition>): number {
  const sends = new Map(
    Array.from(partitions, ([key, { acknowledged }]) => [
      key,
      acknowledged.toSorted((a, b) => compareOffsets(a.output.offset, b.output.offset)),
    ]),
  );
  let worstNs = 0;
  for (const poll of operations) {
    if (poll.f !== 'poll' || poll.outcome !== 'ok') continue;
    for (const [key, from] of Object.entries(poll.input.offsets)) {
      const [sent, last] = [sends.get(key) ?? [], poll.output.msgs[key]?.at(-1)?.[0] ?? exactSum(from, -1)];
      const next = sent[countWhile(sent, ({ output }) => output.offset <= last)];
      if (next !== undefined) worstNs = Math.max(worstNs, poll.callTime - next.returnTime);
    }
  }
  return Math.floor(nsToMs(worstNs));
}

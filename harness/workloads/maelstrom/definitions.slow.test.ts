/** Compares the checkers and figures that these workloads add with slow, obvious definitions, on random histories. */
import { expect, test } from 'vitest';
import { type ConsumerOps, committedOffsets } from '../../../checkers/contents/consumers.ts';
import { possibleSums } from '../../../checkers/contents/counter.ts';
import { finalValues } from '../../../checkers/contents/final-values.ts';
import { fatesOfElements } from '../../../checkers/contents/set-latencies.ts';
import { compare } from '../../../checkers/testing/oracles/compare.ts';
import {
  answered,
  before,
  type Call,
  type Calls,
  callsOf,
  somePair,
  tried,
} from '../../../checkers/testing/oracles/definition.ts';
import { drawHistory, type Subject, type System, statesOf } from '../../../checkers/testing/oracles/draw.ts';
import type { Invocation, Op, Vocabulary } from '../../../histories/op.ts';
import type { GrowOnlySetOps, LogRecord, TransactionOps } from '../../../histories/vocabularies.ts';
import { type Random, randomOf } from '../../core/random.ts';
import { SEED } from '../../testing/seed.ts';
import { kafkaLogs } from './kafka-anomalies.ts';

const SEEDS = Array.from({ length: 3_000 }, (_, seed) => seed);
const SETTLING_NS = 9e9;
const ticksMs = [1, 1, 5_000, 10_000];

const isSettled = <V extends Vocabulary>(call: Call<V>, writes: Calls<V>): boolean =>
  [0, ...writes.map(({ start, end }) => (Number.isFinite(end) ? end : start))].every(
    (ns) => ns + SETTLING_NS <= call.start,
  );

function broker(random: Random, { forgets = false } = {}): System<ConsumerOps> {
  const keys = random.pick([['a'], ['a', 'b']]);
  const logOf = statesOf(() => ({ records: [] as LogRecord[], committed: 0 }));
  let msg = 0;
  const poll = (from: () => number) => ({
    f: 'poll' as const,
    value: { offsets: Object.fromEntries(keys.map((key) => [key, from()])) },
  });
  return {
    ticksMs,
    request() {
      if (random.chance(0.5)) return { f: 'send', value: { key: random.pick(keys), msg: ++msg } };
      return random.chance(0.7) ? poll(() => random.int(3)) : { f: 'assign', value: { keys } };
    },
    apply({ f, value }) {
      if (f === 'assign')
        return { offsets: Object.fromEntries(keys.map((key) => [key, forgets ? 0 : logOf(key).committed])) };
      if (f === 'send') {
        const { records } = logOf(value.key);
        const offset = (records.at(-1)?.[0] ?? -1) + random.pick([1, 1, 2]);
        records.push([offset, value.msg]);
        return { offset };
      }
      const found = Object.entries(value.offsets).map(([key, from]) => {
        const records = logOf(key)
          .records.filter(([offset]) => offset >= from)
          .slice(0, random.between(1, 6));
        logOf(key).committed = records.at(-1)?.[0] ?? logOf(key).committed;
        return [key, records] as const;
      });
      return { msgs: Object.fromEntries(found), commit: 'ok' };
    },
    last: (count) => [poll(() => 0), { f: 'assign' as const, value: { keys } }, poll(() => random.int(4))][count],
  };
}

const sightingsIn = (calls: Calls<ConsumerOps>) => [
  ...answered(calls, 'send').map((by) => ({ ...by.input, offset: by.output.offset, by })),
  ...answered(calls, 'poll').flatMap((by) =>
    Object.entries(by.output.msgs).flatMap(([key, records]) =>
      records.map(([offset, msg]) => ({ key, offset, msg, by })),
    ),
  ),
];

function violatesLogs(shown: Calls<ConsumerOps>, all: Calls<ConsumerOps>): boolean {
  const seen = sightingsIn(shown);
  const sends = all.filter(({ f }) => f === 'send');
  const final = sightingsIn(answered(all, 'poll').filter((poll) => isSettled(poll, sends)));
  const hasSend = ({ key, msg, offset }: (typeof seen)[number]) =>
    tried(all, 'send').some(
      (send) =>
        send.input.key === key &&
        send.input.msg === msg &&
        !seen.some((one) => one.key === key && one.msg === msg && before(one.by, send)) &&
        !seen.some(
          (one) => one.key === key && one.offset >= offset && one.by.process === send.process && one.by.id < send.id,
        ),
    );
  const isWrongPoll = (poll: ReturnType<typeof answered<Call<ConsumerOps>, 'poll'>>[number]) =>
    Object.entries(poll.input.offsets).some(([key, from]) => {
      const offsets = (poll.output.msgs[key] ?? []).map(([offset]) => offset);
      const known = seen.filter((one) => one.key === key && one.offset >= from);
      if (offsets.length === 0) {
        const isEnd = isSettled(poll, sends) && !final.some((one) => one.key === key && one.offset >= from);
        return isEnd && known.some(({ by }) => before(by, poll));
      }
      const expected = [...new Set(known.map(({ offset }) => offset))].sort((a, b) => a - b).slice(0, offsets.length);
      return expected.join() !== offsets.join();
    });
  return (
    somePair(
      seen,
      (one, other) => one.key === other.key && (one.offset === other.offset) !== (one.msg === other.msg),
    ) ||
    !seen.every(hasSend) ||
    answered(shown, 'poll').some(isWrongPoll)
  );
}

const logs = (random: Random): Subject<ConsumerOps> => ({
  checker: kafkaLogs,
  system: broker(random),
  definition: {
    violates: violatesLogs,
    isChecked([all = []]) {
      const polled = sightingsIn(answered(all, 'poll'));
      const isPolled = (sent: (typeof polled)[number]) =>
        polled.some(({ key, offset }) => key === sent.key && offset === sent.offset);
      return polled.length > 0 && sightingsIn(answered(all, 'send')).every(isPolled);
    },
  },
});

function violatesCommits(shown: Calls<ConsumerOps>, all: Calls<ConsumerOps>): boolean {
  return answered(shown, 'assign').some((list) => {
    const polls = tried(all, 'poll').filter((poll) => !before(list, poll));
    /** Infinity stands for any offset. */
    const commitsOf = (key: string, some = polls) =>
      some.flatMap((poll) => {
        if (poll.outcome !== 'ok') return key in poll.input.offsets ? [Infinity] : [];
        const offsets = (poll.output.msgs[key] ?? []).map(([offset]) => offset);
        return offsets.length === 0 ? [] : [Math.max(...offsets)];
      });
    const hides = answered(shown, 'send').some(
      ({ input: { key }, output: { offset } }) =>
        offset < (list.output.offsets[key] ?? -Infinity) && commitsOf(key).every((committed) => committed < offset),
    );
    const own = answered(polls, 'poll').filter(
      ({ process, end }) => process === list.process && end + SETTLING_NS <= list.start,
    );
    const due = list.input.keys.filter(
      (key) => commitsOf(key, own).length > 0 && commitsOf(key).every((one) => one > 0 && one < Infinity),
    );
    const forgets = due.length > 0 && due.every((key) => (list.output.offsets[key] ?? 0) <= 0);
    return (
      hides ||
      (forgets &&
        isSettled(
          list,
          all.filter(({ f }) => f === 'send'),
        ))
    );
  });
}

function commits(random: Random): Subject<ConsumerOps> {
  const forgets = random.chance(0.3);
  return {
    checker: committedOffsets,
    system: broker(random, { forgets }),
    isBroken: forgets,
    definition: {
      violates: violatesCommits,
      isChecked: ([all = []]) => answered(all, 'assign').length > 0 && sightingsIn(answered(all, 'poll')).length > 0,
    },
  };
}

test.each([
  [
    'the logs of kafka',
    logs,
    [
      'duplicate-element',
      'future-read',
      'lost-element',
      'offset-reused',
      'out-of-order',
      'skipped-offset',
      'unwritten-value',
    ],
  ],
  ['committed offsets', commits, ['lost-commit', 'uncommitted-offset']],
])('%s', async (_name, subject, kinds) => {
  const outcomes = new Set<unknown>();
  for (const seed of SEEDS) {
    const { valid, finding, difference } = await compare(subject, seed);
    expect({ seed, difference }).toEqual({ seed, difference: undefined });
    outcomes.add(finding?.kind ?? valid);
  }
  expect(outcomes).toEqual(new Set([true, 'unknown', ...kinds]));
});

test('final values', async () => {
  const outcomes = new Set<unknown>();
  for (const seed of SEEDS) {
    const random = randomOf(SEED - 1 + seed);
    const write = random.pick(['w', 'append'] as const);
    const read = () => ({ f: 'txn' as const, value: [['r' as const, random.int(2), null] as const] });
    let value = 0;
    const system: System<TransactionOps> = {
      ticksMs,
      mostRequests: 4,
      request: () => (random.chance(0.3) ? read() : { f: 'txn', value: [[write, random.int(2), ++value]] }),
      apply: () => ({}),
      last: (count) => (count < 3 ? read() : undefined),
    };
    // Reads get any answer.
    const found = () => (write === 'w' ? random.pick([null, 1, 1, 2]) : random.pick([null, [], [1], [1, 2], [2, 1]]));
    const history = drawHistory(system, random).map((op) =>
      op.type === 'ok'
        ? { ...op, value: Object.values(op.value).map((step) => (step[0] === 'r' ? ['r', step[1], found()] : step)) }
        : op,
    ) as Op<TransactionOps>[];
    const calls = callsOf<TransactionOps>(history);
    const writes = calls.filter(({ input }) => input.some(([f]) => f !== 'r'));
    const reads = answered(calls, 'txn')
      .filter((call) => isSettled<TransactionOps>(call, writes))
      .flatMap(({ output }) => output.map(([, key, one]) => ({ key, values: [one ?? []].flat() })));
    const misses = answered(writes, 'txn').some(({ input }) =>
      input.some(([f, key, one]) =>
        reads.some(
          (other) => other.key === key && (f === 'w' ? other.values.length === 0 : !other.values.includes(Number(one))),
        ),
      ),
    );
    const differ = somePair(reads, (one, other) => one.key === other.key && one.values.join() !== other.values.join());
    const verdict = await finalValues.check(history, new AbortController().signal);
    expect({ seed, isInvalid: verdict.valid === false }).toEqual({ seed, isInvalid: misses || differ });
    outcomes.add(verdict.valid === false ? verdict.finding?.kind : verdict.valid);
  }
  expect(outcomes).toEqual(new Set([true, 'unknown', 'lost-write', 'final-reads-differ']));
});

test('stable and lost elements, and their latencies', () => {
  for (const seed of SEEDS) {
    const random = randomOf(SEED - 1 + seed);
    let count = 0;
    const system: System<GrowOnlySetOps> = {
      request: (): Invocation<GrowOnlySetOps> =>
        random.chance(0.3) ? { f: 'add', value: { element: count++ } } : { f: 'read', value: {} },
      apply: ({ f }) => (f === 'add' ? {} : { elements: [...Array(count).keys()].filter(() => random.chance(0.6)) }),
    };
    const history = drawHistory<GrowOnlySetOps>(system, random);
    const calls = callsOf<GrowOnlySetOps>(history);
    const endOf = ({ id, process }: Call<GrowOnlySetOps>) =>
      history.findIndex((op) => op.index > id && op.process === process);
    const fates = calls.flatMap((add): (readonly [string, unknown])[] => {
      if (add.f !== 'add') return [];
      const { element } = add.input;
      const reads = answered(calls, 'read').filter((read) => endOf(read) > add.id);
      const having = reads.filter(({ output }) => output.elements.includes(element));
      const known = Math.min(...[...answered([add], 'add'), ...having].map(endOf));
      const present = Math.max(...having.map(({ id }) => id));
      const absent = Math.max(...reads.filter((read) => !having.includes(read)).map(({ id }) => id));
      const until = (index: number) => ({
        element,
        latencyMs: Math.max(0, (history[index]?.time ?? 0) - (history[known]?.time ?? 0)) / 1e6,
      });
      if (present > absent) return [['stable', until(absent)] as const];
      return [known < absent ? (['lost', until(present)] as const) : (['neverRead', element] as const)];
    });
    const all = (fate: string) => fates.filter(([name]) => name === fate).map(([, one]) => one);
    expect(fatesOfElements(history)).toEqual({ stable: all('stable'), lost: all('lost'), neverRead: all('neverRead') });
  }
});

test('the acceptable values of a counter are the sums of all subsets', () => {
  for (const seed of SEEDS) {
    const random = randomOf(SEED - 1 + seed);
    const deltas = Array.from({ length: random.int(7) }, () => random.between(-9, 9));
    const sums = new Set(deltas.reduce((some, delta) => some.flatMap((sum) => [sum, sum + delta]), [3]));
    const sorted = [...sums].sort((a, b) => a - b);
    const [lows, highs] = [-1, 1].map((step) => sorted.filter((sum) => !sums.has(sum + step)));
    expect(possibleSums(3, deltas)).toEqual(lows?.map((low, at) => [low, highs?.[at]]));
  }
});

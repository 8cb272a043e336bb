/**
 * The workload `kafka`: clients send records to logs, poll them, and commit what they got. The generator holds the keys and
 * positions of each consumer, so a poll in the history says where it began.
 */
import type { Checker } from '../../../checkers/checker.ts';
import {
  type ConsumerOps,
  committedOffsets,
  highestOffsets,
  type Offsets,
  type Records,
} from '../../../checkers/contents/consumers.ts';
import { QUIET_SECONDS } from '../../../checkers/contents/settled.ts';
import { exactSum } from '../../../checkers/models/counter.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { DidNotHappen, isDefect } from '../../../targets/client.ts';
import { UserError } from '../../core/errors.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import { from, react } from '../../generators/basic.ts';
import { phases } from '../../generators/composition.ts';
import type { ClientEvent, Generator, Thread } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { limit, nothing, sleep } from '../../generators/timing.ts';
import { follow, isRewritten, RETRY_DELAY_MS, retryUntilOk } from '../ending.ts';
import { keyIn } from '../final-keys.ts';
import type { FinalOptions, WorkloadOptions } from '../workload.ts';
import { kafkaLogs } from './kafka-anomalies.ts';
import { drawKey, type KeyPool, keyPoolOf } from './key-pool.ts';
import { ask, listOf, MalformedAnswer, mapOf, type Request, tupleOf, whole } from './requests.ts';
import { beforeRewrites, deferred, FINAL_KEYS, maelstromWorkload, stricter } from './workload.ts';

type KafkaOp = Invocation<ConsumerOps>;

const commits: Checker<ConsumerOps> = {
  ...committedOffsets,
  check: async (history, signal) =>
    stricter(await committedOffsets.check(history, signal), 'does not check committed offsets'),
};

export const kafka = maelstromWorkload<ConsumerOps>({
  name: 'kafka',
  summary: 'Clients send records to logs, poll them and commit offsets: no record may be lost, moved or skipped.',
  independent: { reads: ['poll'] },
  quietSeconds: QUIET_SECONDS,
  generator: producersAndConsumers,
  finalGenerator: readAllLogs,
  finalKeys: {
    keysOf: keyIn('key', { writes: ['send'] }),
    write: (key, { value }) => ({ f: 'send', value: { key, msg: value } }),
    mostWrites: FINAL_KEYS,
  },
  checkers: () =>
    [kafkaLogs, commits].map((one) => beforeRewrites(one, (op) => op.f === 'send' && isRewritten(op.value.msg))),
  async invoke(request, { f, value }) {
    if (f === 'poll') return pollAndCommit(request, value.offsets);
    if (f === 'send') {
      const { offset } = await ask(request, { body: { type: 'send', ...value }, answer: { offset: whole } });
      return { ...value, offset: offset as number };
    }
    const body = { type: 'list_committed_offsets', ...value };
    const { offsets } = await ask(request, { body, answer: { offsets: mapOf(whole) }, isRead: true });
    return { ...value, offsets: offsets as Offsets };
  },
});

const RECORDS = mapOf(listOf(tupleOf(whole, whole)));

/** The records of a poll are judged even if their commit fails. */
async function pollAndCommit(request: Request, offsets: Offsets): Promise<ConsumerOps['poll']['output']> {
  const answer = await ask(request, { body: { type: 'poll', offsets }, answer: { msgs: RECORDS }, isRead: true });
  const msgs = Object.fromEntries(Object.entries(answer.msgs as Records).filter(([, records]) => records?.length > 0));
  if (Object.keys(msgs).length === 0) return { offsets, msgs };
  try {
    await ask(request, { body: { type: 'commit_offsets', offsets: highestOffsets(msgs) } });
    return { offsets, msgs, commit: 'ok' };
  } catch (error) {
    if (error instanceof MalformedAnswer || error instanceof UserError || isDefect(error)) throw error;
    return { offsets, msgs, commit: error instanceof DidNotHappen ? 'fail' : 'info' };
  }
}

interface Consumer {
  /** The next offset of each of its keys. */
  readonly positions: Offsets;
  readonly sinceNs: number;
}

interface Load {
  readonly pool: KeyPool;
  readonly consumers: ReadonlyMap<Thread, Consumer>;
  /** The highest offset of each key, as long as nobody has polled it. */
  readonly unpolled: ReadonlyMap<string, number>;
}

const ASSIGN_SHARE = 1 / 64;
/** After this time a consumer forgets its positions, as if it had crashed. */
const CONSUMER_LIFE_NS = secondsToNs(30);

function producersAndConsumers(options: WorkloadOptions): Generator<KafkaOp> {
  const first: Load = { pool: keyPoolOf(options), consumers: new Map(), unpolled: new Map() };
  return react<ConsumerOps, Load>(first, {
    next(state, { random }, thread) {
      const { pool, consumers, unpolled } = state;
      const { key, value: msg, written } = drawKey(pool, random);
      if (random.chance(0.5)) {
        return { op: { f: 'send', value: { key: String(key), msg } }, state: { pool: written, consumers, unpolled } };
      }
      const offsets = consumers.get(thread)?.positions;
      if (offsets !== undefined && !random.chance(2 * ASSIGN_SHARE))
        return { op: { f: 'poll', value: { offsets } }, state };
      const keys = [...new Set([String(key), ...(random.chance(1 / 3) ? unpolled.keys() : [])])];
      return { op: { f: 'assign', value: { keys } }, state };
    },
    update: (state, event) =>
      event.type === 'invoke'
        ? state
        : { pool: state.pool, consumers: consumersAfter(state, event), unpolled: unpolledAfter(state, event) },
  });
}

function consumersAfter({ consumers }: Load, event: ClientEvent<ConsumerOps>): Load['consumers'] {
  const { thread, time } = event;
  const { positions = {}, sinceNs = time } = consumers.get(thread) ?? {};
  const next = new Map(consumers);
  if (event.type === 'info' || time - sinceNs > CONSUMER_LIFE_NS) next.delete(thread);
  else if (event.type === 'ok' && event.f === 'poll') {
    next.set(thread, { positions: advanced(positions, event.output.msgs), sinceNs });
  } else if (event.type === 'ok' && event.f === 'assign') {
    const { keys, offsets } = event.output;
    // Some nodes answer -1 if nothing is committed.
    const begin = (key: string): number => positions[key] ?? ((offsets[key] ?? 0) > 0 ? (offsets[key] ?? 0) : 0);
    next.set(thread, { positions: Object.fromEntries(keys.map((key) => [key, begin(key)])), sinceNs });
  }
  return next;
}

function unpolledAfter({ unpolled }: Load, event: ClientEvent<ConsumerOps>): Load['unpolled'] {
  if (event.type !== 'ok' || event.f === 'assign') return unpolled;
  if (event.f === 'send') return new Map(unpolled).set(event.output.key, event.output.offset);
  const polled = highestOffsets(event.output.msgs);
  if (Object.keys(polled).length === 0) return unpolled;
  return new Map([...unpolled].filter(([key, offset]) => (polled[key] ?? -1) < offset));
}

/** Positions move behind the records of a poll, and never back. */
function advanced(positions: Offsets, msgs: Records): Offsets {
  const highest = highestOffsets(msgs);
  return Object.fromEntries(
    Object.entries(positions).map(([key, position]) => {
      const last = highest[key];
      return [key, last !== undefined && last >= position ? exactSum(last, 1) : position];
    }),
  );
}

/** Many nodes read the keys of a request one after the other, so a request for all keys would time out. */
const KEYS_PER_REQUEST = 10;
const LIST_ATTEMPTS = 5;

/** After a quiet time, each client asks for the offsets that it has committed last, and polls all logs from the beginning. */
function readAllLogs({ history: events = [] }: FinalOptions): Generator<KafkaOp> {
  const history = events as readonly Op<ConsumerOps>[];
  const ends = new Map<string, number>();
  const committed = new Map<Op['process'], readonly string[]>();
  for (const op of history) {
    if (op.type !== 'ok' || op.f === 'assign') continue;
    const offsets = op.f === 'send' ? { [op.value.key]: op.value.offset } : highestOffsets(op.value.msgs);
    for (const [key, offset] of Object.entries(offsets)) if (offset >= (ends.get(key) ?? offset)) ends.set(key, offset);
    if (op.f === 'send' || op.value.commit !== 'ok') continue;
    const keys = new Set([...Object.keys(offsets), ...(committed.get(op.process) ?? [])]);
    committed.set(op.process, [...keys].slice(0, KEYS_PER_REQUEST));
  }
  const lists = from<KafkaOp>((context, thread) => ({
    f: 'assign',
    value: { keys: committed.get(context.process(thread)) ?? ['0'] },
  }));
  return clients(
    phases(
      sleep(secondsToNs(QUIET_SECONDS)),
      eachThread(limit(LIST_ATTEMPTS, retryUntilOk(lists))),
      ends.size === 0 ? nothing : deferred(({ threads }) => eachThread(pollToTheEnds(ends, threads.length, history))),
    ),
  );
}

interface Reader {
  /** The keys that it has not read to their ends, with its positions. Undefined before its first poll. */
  readonly queue?: readonly (readonly [key: string, position: number])[];
  /** Set if its last poll got nothing. */
  readonly retryAtNs?: number;
}

/** A client that gets nothing goes on only as long as no other client has got the missing records either. */
function pollToTheEnds(
  ends: ReadonlyMap<string, number>,
  concurrency: number,
  history: readonly Op<ConsumerOps>[],
): Generator<KafkaOp> {
  const [unseen, begun] = [new Map(ends), history.length];
  const catchUp = follow<ConsumerOps>(history, (op) => {
    if (op.index < begun || op.type !== 'ok' || op.f !== 'poll') return;
    for (const [key, offset] of Object.entries(highestOffsets(op.value.msgs))) {
      if (offset >= (unseen.get(key) ?? offset)) unseen.delete(key);
    }
  });
  const all = [...ends.keys()].map((key) => [key, 0] as const);
  // Clients begin at different keys, so that together they see all of them soon.
  const queueOf = ({ queue }: Reader, thread: Thread) => {
    const start = Math.floor((Number(thread) * all.length) / concurrency);
    return queue ?? [...all.slice(start), ...all.slice(0, start)];
  };
  return react<ConsumerOps, Reader>(
    {},
    {
      next(state, _context, thread) {
        catchUp();
        const batch = queueOf(state, thread).slice(0, KEYS_PER_REQUEST);
        if (batch.length === 0 || (state.retryAtNs !== undefined && unseen.size === 0)) return null;
        return { op: { f: 'poll', value: { offsets: Object.fromEntries(batch) } }, state, at: state.retryAtNs ?? 0 };
      },
      update(state, event) {
        if (event.type === 'invoke' || event.f !== 'poll') return state;
        const before = event.input.offsets;
        const after = Object.entries(advanced(before, event.type === 'ok' ? event.output.msgs : {}));
        const queue = [
          ...queueOf(state, event.thread).slice(after.length),
          ...after.filter(([key, position]) => position <= (ends.get(key) ?? -1)),
        ];
        const hasMoved = after.some(([key, position]) => position !== before[key]);
        return hasMoved ? { queue } : { queue, retryAtNs: event.time + msToNs(RETRY_DELAY_MS) };
      },
    },
  );
}

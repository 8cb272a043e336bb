/**
 * The workloads `key-value` and `watch`, for stores with revisions such as etcd. Clients write, read and remove keys,
 * also in transactions, under leases, and at old revisions. In `watch`, some of them also watch all keys, each from where
 * it stopped before. At the end, every client must be served, and every watcher must receive what was written last.
 */
import { lossesOfRevisions } from '../../checkers/losses/revisions.ts';
import { leasesWith } from '../../checkers/mvcc/leases.ts';
import { revisionsWith } from '../../checkers/mvcc/revisions.ts';
import { watch as watchChecker } from '../../checkers/mvcc/watch.ts';
import type { Invocation } from '../../histories/op.ts';
import type { Comparison, MvccOps, TxnAction } from '../../histories/vocabularies.ts';
import type { Random } from '../core/random.ts';
import { msToNs } from '../core/time.ts';
import { react } from '../generators/basic.ts';
import type { ClientEvent, Generator, Thread } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { finalValue, RETRY_DELAY_MS } from './ending.ts';
import { type FinalKeys, keyIn } from './final-keys.ts';
import type { Forms, Inputs } from './forms.ts';
import { ttlOf } from './lock.ts';
import type { Workload, WorkloadOptions } from './workload.ts';

type Request = Invocation<MvccOps>;

const REVISION = ['revision'];
const ANSWER_FIELDS = { put: REVISION, remove: REVISION, range: REVISION, txn: REVISION, watch: ['messages'] };

const keyOfWrite = keyIn('key', { writes: ['put', 'remove'] });

/** The last `range` of each client reads all keys. */
const finalKeys: FinalKeys = {
  keysOf(operation) {
    if (operation.f !== 'txn') return keyOfWrite(operation);
    const { success, failure } = operation.value as MvccOps['txn']['input'];
    return { write: [...success, ...failure].filter(([f]) => f !== 'get').map(([, key]) => key) };
  },
  write: (key, { value }) => ({ f: 'put', value: { key, value: String(value) } }),
};

/** Transactions, reads and leases on a store with revisions. */
export const keyValue: Workload<MvccOps> = {
  name: 'key-value',
  summary: 'Clients use transactions, leases and old revisions: the store must be strictly serializable.',
  inputs,
  generator: (options) => load(options, 0),
  finalGenerator: () => clients(eachThread(ending(LAST_STEPS))),
  finalKeys,
  answerFields: ANSWER_FIELDS,
  countsChanges: true,
  hasReplaceableClients: true,
  comparesAndSets: true,
  losses: lossesOfRevisions,
  checkers: (options) => [revisionsWith(writersOf(options)), leasesWith(writersOf(options))],
};

/** The same with watchers. */
export const watch: Workload<MvccOps> = {
  name: 'watch',
  summary: 'Clients watch keys while others write them: no change may be lost or come twice.',
  inputs,
  generator: (plan) => load(plan, WATCH_SHARE),
  finalGenerator: () => clients(eachThread(ending([...LAST_STEPS, 'watch']))),
  finalKeys,
  answerFields: ANSWER_FIELDS,
  countsChanges: true,
  hasReplaceableClients: true,
  comparesAndSets: true,
  losses: lossesOfRevisions,
  checkers: (options) => [
    revisionsWith(writersOf(options)),
    watchChecker({ ...writersOf(options), isImmediate: options.settings.changes === 'at-once' }),
  ],
};

const writersOf = ({ settings }: Pick<WorkloadOptions, 'settings'>) => ({
  hasOtherWriters: settings.writers === 'others',
});

/** The share of operations that watch. Each one takes a client for some time. */
const WATCH_SHARE = 0.15;
const WATCH_MS = 400;
const PREFIX = 'key-';

interface State {
  /** The next value and the next lease. No value is written twice, so a read shows whose write it saw. */
  readonly next: number;
  /** The newest revision that any client has seen. */
  readonly revision: number;
  readonly compacted: number;
  /** The revisions of the last puts. */
  readonly puts: readonly number[];
  /** The last value that was written to each key. */
  readonly values: ReadonlyMap<string, string>;
  readonly threads: ReadonlyMap<Thread, ThreadState>;
}

interface ThreadState {
  /** The lease that the client renews and uses, or null. */
  readonly lease: number | null;
  /** The revision from which the client watches next. */
  readonly from: number;
}

const FIRST: ThreadState = { lease: null, from: 2 };

function load({ keyCount, settings }: WorkloadOptions, watchShare: number): Generator<Request> {
  const first: State = { next: 1, revision: 1, compacted: 0, puts: [], values: new Map(), threads: new Map() };
  const draw: Draw = { keyCount, ttlMs: ttlOf(settings), watchShare, onlyPuts: settings['compact-at'] === 'puts' };
  return react<MvccOps, State>(first, {
    next(state, { random }, thread) {
      const op = request(state, { ...draw, random, own: state.threads.get(thread) ?? FIRST });
      return { op, state: { ...state, next: state.next + VALUES_PER_REQUEST } };
    },
    update: (state, event) => after(state, event),
  });
}

/** A transaction writes up to three values. */
const VALUES_PER_REQUEST = 3;

interface Draw {
  readonly keyCount: number;
  readonly ttlMs: number;
  readonly watchShare: number;
  /** Whether clients compact only at revisions that removed nothing. */
  readonly onlyPuts: boolean;
}

interface ThreadDraw extends Draw {
  readonly random: Random;
  readonly own: ThreadState;
}

function request(state: State, draw: ThreadDraw): Request {
  const { random, own, watchShare } = draw;
  if (random.chance(watchShare)) return watchFrom(random.chance(0.1) ? 1 + random.int(state.revision) : own.from);
  const key = `${PREFIX}${random.int(draw.keyCount)}`;
  const value = String(state.next);
  const choice = random.float();
  if (choice < 0.25) return rangeOf(state, random, key);
  if (choice < 0.5) {
    const lease = own.lease !== null && random.chance(0.5) ? { lease: own.lease } : {};
    return { f: 'put', value: { key, value, ...lease } };
  }
  if (choice < 0.58) return { f: 'remove', value: { key } };
  if (choice < 0.85) return { f: 'txn', value: transaction(state, draw, key) };
  if (choice < 0.87 && state.revision > state.compacted + COMPACTED_REVISIONS) {
    const revision = draw.onlyPuts ? state.puts[0] : state.revision - random.int(KEPT_REVISIONS);
    if (revision !== undefined && revision > state.compacted) return { f: 'compact', value: { revision } };
  }
  if (own.lease === null) return { f: 'grant', value: { lease: state.next, ttlMs: draw.ttlMs } };
  return { f: random.chance(0.1) ? 'revoke' : 'keepAlive', value: { lease: own.lease } };
}

/** At most how many revisions a compaction leaves. */
const KEPT_REVISIONS = 20;
/** How many revisions have to follow a compaction before the next one. */
const COMPACTED_REVISIONS = 5;
const KEPT_PUTS = 6;

const watchFrom = (from: number): Request => ({ f: 'watch', value: { prefix: PREFIX, from, forMs: WATCH_MS } });

/** Reads one key or all, now or at an old revision. */
function rangeOf({ revision, compacted }: State, random: Random, key: string): Request {
  const prefix = random.chance(0.5) ? key : PREFIX;
  const oldest = Math.max(1, compacted, revision - KEPT_REVISIONS);
  return { f: 'range', value: { prefix, ...(random.chance(0.2) && { at: random.between(oldest, revision) }) } };
}

/** A transaction with a condition that sometimes holds. Each branch begins with a read of what it was about. */
function transaction(state: State, { random, keyCount }: ThreadDraw, key: string): MvccOps['txn']['input'] {
  const conditions: readonly Comparison[] = [
    [key, 'create', '=', 0],
    [key, 'value', '=', state.values.get(key) ?? ''],
    [key, 'value', random.pick(['=', '!='] as const), ''],
    [key, 'version', random.pick(['<', '>'] as const), random.int(4)],
    [key, 'mod', '<', state.revision],
  ];
  const writes = random.shuffle(Array.from({ length: keyCount }, (_, index) => `${PREFIX}${index}`)).slice(0, 3);
  const success = writes.map((written, index): TxnAction => {
    return index === 2 ? ['remove', written] : ['put', written, String(state.next + index)];
  });
  const otherwise: TxnAction = random.chance(0.5) ? ['put', key, String(state.next + 2)] : ['remove', key];
  return {
    compare: [random.pick(conditions)],
    success: [['get', key], ...success],
    failure: [['get', key], otherwise],
  };
}

function after(state: State, event: ClientEvent<MvccOps>): State {
  const { thread, type } = event;
  const own = state.threads.get(thread) ?? FIRST;
  const changed = (change: Partial<ThreadState>): State => {
    return { ...state, threads: new Map(state.threads).set(thread, { ...own, ...change }) };
  };
  if (type === 'invoke') {
    if (event.f !== 'put') return state;
    return { ...state, values: new Map(state.values).set(event.input.key, event.input.value) };
  }
  if (event.f === 'grant' || event.f === 'keepAlive' || event.f === 'revoke') {
    return changed({ lease: type === 'ok' && event.f !== 'revoke' ? event.input.lease : null });
  }
  if (event.type !== 'ok') return state;
  if (event.f === 'compact') return { ...state, compacted: Math.max(state.compacted, event.input.revision) };
  if (event.f === 'watch') return changed({ from: nextRevision(event.output) });
  const { revision } = event.output;
  const puts = event.f === 'put' ? [...state.puts, revision].slice(-KEPT_PUTS) : state.puts;
  return { ...state, puts, revision: Math.max(state.revision, revision) };
}

/** The revision that a watcher needs next. */
function nextRevision({ from, messages, compacted = 0 }: MvccOps['watch']['output']): number {
  const ends = messages.map(({ events, progress = 0 }) => Math.max(progress, events.at(-1)?.mod ?? 0) + 1);
  return Math.max(from, compacted, ...ends);
}

/** What every client has to complete at the end, in this order. */
const LAST_STEPS = ['put', 'txn', 'range', 'remove', 'grant', 'keepAlive', 'revoke'] as const;

interface Ending {
  /** Index of the next step. */
  readonly step: number;
  readonly attempt: number;
  readonly lease: number;
  /** The revision of the last write, and the one from which the client watches. */
  readonly revision: number;
  readonly from: number;
  readonly notBefore: number;
}

function ending(steps: readonly MvccFunction[]): Generator<Request> {
  const first: Ending = { step: 0, attempt: 0, lease: 0, revision: 1, from: 1, notBefore: 0 };
  return react<MvccOps, Ending>(first, {
    next(state, _context, thread) {
      const f = steps[state.step];
      if (f === undefined) return null;
      const unique = finalValue(thread, state.attempt);
      const op = lastRequest(f, { ...state, unique, key: `${PREFIX}final-${thread}` });
      return { op, state: { ...state, attempt: state.attempt + 1 }, at: state.notBefore };
    },
    update(state, event) {
      if (event.type === 'invoke') return event.f === 'grant' ? { ...state, lease: event.input.lease } : state;
      const notBefore = event.time + msToNs(RETRY_DELAY_MS);
      // A lease that may have ended cannot be renewed or revoked: begin with a new one.
      const isLeased = event.f === 'keepAlive' || event.f === 'revoke';
      if (event.type !== 'ok') return { ...state, notBefore, step: isLeased ? steps.indexOf('grant') : state.step };
      if (event.f === 'watch' && event.output.compacted !== undefined)
        return { ...state, from: event.output.compacted };
      const next = { ...state, step: state.step + 1 };
      if (event.f !== 'put') return next;
      const { revision } = event.output;
      return { ...next, revision, from: Math.max(1, revision - KEPT_REVISIONS) };
    },
  });
}

type MvccFunction = keyof MvccOps;

function lastRequest(
  f: MvccFunction,
  { key, unique, lease, from, revision }: Ending & { key: string; unique: number },
): Request {
  const value = String(unique);
  switch (f) {
    case 'put':
      return { f, value: { key, value } };
    case 'remove':
      return { f, value: { key } };
    case 'txn':
      return { f, value: { compare: [[key, 'version', '>', 0]], success: [['put', key, value]], failure: [] } };
    case 'range':
      return { f, value: { prefix: PREFIX } };
    case 'grant':
      return { f, value: { lease: unique, ttlMs: LAST_TTL_MS } };
    case 'keepAlive':
    case 'revoke':
      return { f, value: { lease } };
    case 'compact':
      return { f, value: { revision } };
    case 'watch':
      return { f, value: { prefix: PREFIX, from, forMs: WATCH_MS, until: revision } };
  }
}

/** Long enough for one renewal on a slow machine. */
const LAST_TTL_MS = 10_000;

function inputs({ z, fields, text, whole, milliseconds }: Forms): Inputs {
  const comparison = z.tuple([
    text,
    z.enum(['value', 'version', 'create', 'mod']),
    z.enum(['=', '!=', '<', '>']),
    z.union([text, whole]),
  ]);
  const action = z.union(
    [
      z.tuple([z.literal('get'), text]),
      z.tuple([z.literal('put'), text, text]),
      z.tuple([z.literal('put'), text, text, whole]),
      z.tuple([z.literal('remove'), text]),
    ],
    { error: 'expected an action such as ["put", "key-1", "17"]' },
  );
  return {
    put: fields({ key: text, value: text, lease: whole.exactOptional() }),
    remove: fields({ key: text }),
    range: fields({ prefix: text, at: whole.exactOptional() }),
    txn: fields({ compare: z.array(comparison), success: z.array(action), failure: z.array(action) }),
    grant: fields({ lease: whole, ttlMs: milliseconds }),
    keepAlive: fields({ lease: whole }),
    revoke: fields({ lease: whole }),
    compact: fields({ revision: whole }),
    watch: fields({ prefix: text, from: whole, forMs: milliseconds, until: whole.exactOptional() }),
  };
}

/**
 * The workloads `convergence`, `last-write` and `siblings`, for stores that replicate without consensus. Clients read,
 * write and remove a fixed set of keys under faults. At the end, after healing and a quiet time without writes, every
 * replica of every key is read. The quiet time is the limit within which replicas must have converged.
 */
import { acknowledgedWrites, convergence, lastWrite, siblings, type VersionedOps } from '../../checkers/replication.ts';
import type { Invocation } from '../../histories/op.ts';
import { type Level, levels } from '../../histories/vocabularies.ts';
import type { Random } from '../core/random.ts';
import { secondsToNs } from '../core/time.ts';
import { from, repeat, unfold } from '../generators/basic.ts';
import { phases, sequence } from '../generators/composition.ts';
import type { Generator } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { sleep } from '../generators/timing.ts';
import { hasWorked, retryIf, retryUntilOk } from './ending.ts';
import { type FinalKeys, keyIn } from './final-keys.ts';
import type { Forms, Inputs } from './forms.ts';
import type { FinalOptions, Workload } from './workload.ts';

const ANSWER_FIELDS = { get: ['found'], put: ['stamp'], replicas: ['states'] };

const finalKeys: FinalKeys = {
  keysOf: keyIn('key', { writes: ['put', 'remove'] }),
  write: (key, { value }) => ({ f: 'put', value: { key, value } }),
};

/** All replicas of a key must be equal at the end, and must not have lost an acknowledged write or removal. */
export const convergenceWorkload: Workload<VersionedOps> = {
  name: 'convergence',
  summary: 'Clients write and remove keys: at the end all replicas must agree, without a lost write.',
  inputs,
  generator: ({ keyCount }) => versionedKeys(keyCount, { get: 0.35, remove: 0.15, levels: 0.2 }),
  finalGenerator: readReplicas,
  finalKeys,
  judgesFinalState: true,
  answerFields: ANSWER_FIELDS,
  checkers: ({ settings }) => [convergence, settings.versions === 'vector' ? siblings : acknowledgedWrites],
};

/**
 * At the end, no key may have a value that a later acknowledged write had replaced. "Later" means real time. Stores
 * that use wall clocks as versions violate this if clocks differ between nodes.
 */

export const lastWriteWorkload: Workload<VersionedOps> = {
  name: 'last-write',
  summary: 'Clients write keys: at the end each key must have the value of its last write in real time.',
  inputs,
  generator: ({ keyCount }) => versionedKeys(keyCount, { get: 0.3, remove: 0, levels: 0 }),
  finalGenerator: readReplicas,
  finalKeys,
  judgesFinalState: true,
  answerFields: ANSWER_FIELDS,
  checkers: () => [lastWrite, convergence],
};

/**
 * For stores with version vectors. A write replaces only the values that its client has read. At the end, every
 * acknowledged write must be among the siblings of its key, unless a write that had seen it replaced it.
 */

export const siblingsWorkload: Workload<VersionedOps> = {
  name: 'siblings',
  summary: 'Clients write keys with version vectors: no write may be replaced by one that has not seen it.',
  inputs,
  generator: ({ keyCount }) => versionedKeys(keyCount, { get: 0.5, remove: 0.05, levels: 0 }),
  finalGenerator: readReplicas,
  finalKeys,
  judgesFinalState: true,
  answerFields: ANSWER_FIELDS,
  checkers: () => [siblings, convergence],
};

/**
 * The time without writes before replicas are read. It is enough for hinted handoff and several rounds of anti-entropy.
 */
export const QUIET_SECONDS = 10;

/** Shares of all operations, from 0 to 1. Operations that are neither `get` nor `remove` are writes. */
interface Shares {
  readonly get: number;
  readonly remove: number;
  /** Operations that choose a consistency level. The others use the default of the store. */
  readonly levels: number;
}

/** Operations on the keys 0 to `keyCount - 1`, without an end. No value is written twice. */
function versionedKeys(keyCount: number, shares: Shares): Generator<Invocation<VersionedOps>> {
  return unfold<number, Invocation<VersionedOps>>(1, {
    next(value, { random }) {
      const key = random.int(keyCount);
      const draw = random.float();
      const at = { key, ...levelOf(random, shares.levels) };
      if (draw < shares.get) return { op: { f: 'get', value: at }, state: value };
      if (draw < shares.get + shares.remove) return { op: { f: 'remove', value: at }, state: value };
      return { op: { f: 'put', value: { ...at, value } }, state: value + 1 };
    },
  });
}

function levelOf(random: Random, share: number): { level?: Level } {
  return random.chance(share) ? { level: random.pick(levels) } : {};
}

/**
 * Every client must complete a write, a read and a removal on a key of its own. Then, after the quiet time, one client reads all
 * replicas of every key.
 */
function readReplicas({ keyCount, history = [] }: FinalOptions): Generator<Invocation<VersionedOps>> {
  const keys = Array.from({ length: keyCount }, (_, key) => key);
  return clients(
    phases(
      eachThread(
        sequence(
          retryUntilOk(finalPuts),
          retryUntilOk(finalGets),
          retryIf(hasWorked(history, 'remove'), finalRemovals),
        ),
      ),
      sequence<Invocation<VersionedOps>>(
        sleep(secondsToNs(QUIET_SECONDS)),
        ...keys.map((key) => retryUntilOk(repeat<Invocation<VersionedOps>>({ f: 'replicas', value: { key } }))),
      ),
    ),
  );
}

const finalPuts = unfold<number, Invocation<VersionedOps>>(1, {
  next: (value, _context, thread) => ({ op: { f: 'put', value: { key: `final-${thread}`, value } }, state: value + 1 }),
});
const finalGets = from<Invocation<VersionedOps>>((_context, thread) => ({
  f: 'get',
  value: { key: `final-${thread}` },
}));
const finalRemovals = from<Invocation<VersionedOps>>((_context, thread) => ({
  f: 'remove',
  value: { key: `final-${thread}` },
}));

function inputs({ fields, name: key, level }: Forms): Inputs {
  const keyed = fields({ key, level });
  return { get: keyed, put: fields({ key, level, value: key }), remove: keyed, replicas: fields({ key }) };
}

/**
 * The sizes that every target on Raft has as settings. With the defaults, a short run takes no snapshot, fills no batch
 * and drops no session, so campaigns also draw small values.
 */
import { MAX_SESSIONS } from '../replication/replicated-state.ts';
import type { Setting, Settings } from '../settings.ts';
import type { Variant } from '../target.ts';
import { SNAPSHOT_ENTRIES } from './node.ts';
import { RAFT_RULES, type Rules } from './rules.ts';

export const sizeSettings = {
  'snapshot-entries': {
    kind: 'whole',
    describe: 'A node takes a snapshot after this number of log entries',
    low: 1,
    high: 1_000_000_000,
    fallback: SNAPSHOT_ENTRIES,
  },
  'batch-entries': {
    kind: 'whole',
    describe: 'The most log entries that a leader sends to a follower in one message, which the follower syncs at once',
    low: 1,
    high: 10_000,
    fallback: RAFT_RULES.batchEntries,
  },
  'chunk-bytes': {
    kind: 'whole',
    describe: 'The most bytes of a snapshot that a leader sends to a follower in one message',
    low: 1,
    high: 1_048_576,
    fallback: RAFT_RULES.chunkBytes,
  },
  'max-sessions': {
    kind: 'whole',
    describe:
      'The most client sessions that the cluster remembers; a command of a dropped session has an unknown outcome',
    low: 1,
    high: 1_000_000,
    fallback: MAX_SESSIONS,
  },
} as const satisfies { readonly [name: string]: Setting };

/** Options of a `RaftNode`. */
export interface SizedOptions {
  readonly snapshotEntries: number;
  readonly maxSessions: number;
  readonly rules: Rules;
}

/** Missing settings have their defaults. `overrides` replace rules of correct Raft. */
export function sizedOptions(settings: Settings, overrides?: Partial<Rules>): SizedOptions {
  const of = (name: keyof typeof sizeSettings): number => Number(settings[name] ?? sizeSettings[name].fallback);
  return {
    snapshotEntries: of('snapshot-entries'),
    maxSessions: of('max-sessions'),
    rules: { ...RAFT_RULES, batchEntries: of('batch-entries'), chunkBytes: of('chunk-bytes'), ...overrides },
  };
}

/** The defaults stay among the values, because one small size can hide another: a snapshot replaces many batches. */
const SMALL_SIZES = {
  'snapshot-entries': [1, 2, 5, 5, 20, SNAPSHOT_ENTRIES],
  'batch-entries': [1, 2, 3, RAFT_RULES.batchEntries],
  'chunk-bytes': [32, 256, RAFT_RULES.chunkBytes],
  'max-sessions': [5, 8, MAX_SESSIONS, MAX_SESSIONS],
} satisfies { readonly [name in keyof typeof sizeSettings]: readonly number[] };

/** Returns an extreme variant that also draws small sizes. */
export function withSmallSizes(variant: Variant): Variant {
  // More clients than sessions would push each other out for ever.
  const mostClients = Math.min(...SMALL_SIZES['max-sessions']);
  return { ...variant, isExtreme: true, mostClients, settings: { ...SMALL_SIZES, ...variant.settings } };
}

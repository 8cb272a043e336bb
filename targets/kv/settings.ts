/** The settings of the key-value store. */

import { lockSettings } from '../locks/settings.ts';
import { sizeSettings } from '../raft/sizes.ts';
import type { Setting } from '../settings.ts';

const leases = { 'ttl-ms': lockSettings['ttl-ms'], renewal: lockSettings.renewal, holder: lockSettings.holder };

/** The settings of the workload `lock-recipe`. Every target with this workload has them. */
export const lockRecipeSettings = {
  ...leases,
  'lock-by': {
    kind: 'choice',
    describe:
      'how clients take a lock that they build: they put a key if it does not exist (transaction), or put their name and read it back, which is wrong (read-back)',
    values: ['transaction', 'read-back'],
    fallback: 'transaction',
  },
} as const satisfies { readonly [name: string]: Setting };

/** The settings of the workload `election-recipe`. */
export const electionRecipeSettings = {
  ...leases,
  'leader-writes': {
    kind: 'choice',
    describe:
      'whether a leader that clients elect writes only if it still leads (if-elected), or always, which is wrong',
    values: ['if-elected', 'always'],
    fallback: 'if-elected',
  },
} as const satisfies { readonly [name: string]: Setting };

/** The settings of the workload `queue-recipe`. */
export const queueRecipeSettings = {
  'ttl-ms': lockSettings['ttl-ms'],
  'remove-task': {
    kind: 'choice',
    describe:
      'when a worker removes its task: when it has finished and still has its claim (if-claimed), when it has finished in any case (always), or before it works (at-claim); only the first is correct',
    values: ['if-claimed', 'always', 'at-claim'],
    fallback: 'if-claimed',
  },
} as const satisfies { readonly [name: string]: Setting };

/** The settings of the workload `barrier-recipe`. */
export const barrierRecipeSettings = {
  'barrier-opens': {
    kind: 'choice',
    describe:
      'whether clients wait for a key that opens the barrier (by-key), or until they count enough clients, which is wrong (by-count)',
    values: ['by-key', 'by-count'],
    fallback: 'by-key',
  },
} as const satisfies { readonly [name: string]: Setting };

/** The settings of the workload `discovery-recipe`. */
export const discoveryRecipeSettings = {
  'ttl-ms': lockSettings['ttl-ms'],
  registration: {
    kind: 'choice',
    describe: 'whether an instance renews its registration (renewed), or registers only once, which is wrong (once)',
    values: ['renewed', 'once'],
    fallback: 'renewed',
  },
} as const satisfies { readonly [name: string]: Setting };

/** The settings of the workload `configuration-recipe`. */
export const configurationRecipeSettings = {
  'watch-from': {
    kind: 'choice',
    describe:
      'whether clients watch a configuration from what they have read (read), or from the moment when they begin to watch, which is wrong (now)',
    values: ['read', 'now'],
    fallback: 'read',
  },
} as const satisfies { readonly [name: string]: Setting };

export const kvSettings = {
  reads: {
    kind: 'choice',
    describe:
      'whether reads see all earlier writes (linearizable), or return the state of one node, which can be old (serializable)',
    values: ['linearizable', 'serializable'],
    fallback: 'linearizable',
  },
  'compact-at': {
    kind: 'choice',
    describe: 'at which revisions clients compact the history: at any, or only at those of puts, which removed nothing',
    values: ['any', 'puts'],
    fallback: 'any',
  },
  changes: {
    kind: 'choice',
    describe:
      'whether watchers may get changes late, or must have each one when its writer gets an answer (at-once), which etcd does not promise',
    values: ['late', 'at-once'],
    fallback: 'late',
  },
  'ttl-ms': { ...lockSettings['ttl-ms'], fallback: 1_000 },
  ...sizeSettings,
} as const satisfies { readonly [name: string]: Setting };

/** The workloads of every store with revisions, transactions and leases. */
export const kvWorkloads = [
  'key-value',
  'watch',
  'lock-recipe',
  'election-recipe',
  'queue-recipe',
  'barrier-recipe',
  'discovery-recipe',
  'configuration-recipe',
] as const;

/** The settings of the shards. Those of Raft apply to each group. */

import { MAX_GROUPS } from '../raft/groups.ts';
import { raftSettings } from '../raft/settings.ts';
import { sizeSettings } from '../raft/sizes.ts';
import type { Setting } from '../settings.ts';

export const shardSettings = {
  groups: {
    kind: 'whole',
    describe: 'The number of Raft groups. Each key belongs to one of them',
    low: 1,
    high: MAX_GROUPS,
    fallback: 3,
  },
  transactions: {
    kind: 'choice',
    describe:
      'How a transaction with keys of several groups is carried out: with two-phase commit, or separately in each group',
    values: ['two-phase', 'separate'],
    fallback: 'two-phase',
  },
  isolation: {
    kind: 'choice',
    describe: 'The isolation level of the workloads of transactions',
    values: ['serializable', 'snapshot-isolation', 'read-committed'],
    fallback: 'serializable',
  },
  'election-timeout': raftSettings['election-timeout'],
  ...sizeSettings,
} as const satisfies { readonly [name: string]: Setting };

/**
 * The target `shards`: several Raft groups on the same nodes, with transactions over their keys. Each group is a node of
 * ../raft. transaction-client.ts is the client side of a transaction, coordinator.ts and participant.ts are the two sides of
 * two-phase commit.
 */

import { defineTarget } from '../definition.ts';
import { messageName } from '../raft/codec.ts';
import { withoutGroup } from '../raft/groups.ts';
import { GroupsMonitor } from '../raft/groups-monitor.ts';
import { RaftMonitor } from '../raft/monitor.ts';
import { optionsOf } from '../raft/settings.ts';
import { withSmallSizes } from '../raft/sizes.ts';
import { shardBugs } from './bugs.ts';
import { shardClaims } from './claims.ts';
import { ShardsClient } from './client.ts';
import { ISOLATION_RULES } from './isolated.ts';
import { codec } from './messages.ts';
import { ShardsNode } from './node.ts';
import { SHARD_RULES } from './rules.ts';
import { shardSettings } from './settings.ts';
import { situations } from './situations.ts';

const workloads = [
  'register',
  'rw-register',
  'bank',
  'list-append',
  'txn-register',
  'write-skew',
  'long-fork',
] as const;

export const shards = defineTarget({
  name: 'shards',
  summary: 'Keys divided among several Raft groups, and transactions over them with two-phase commit',
  workloads,
  bugs: shardBugs,
  claims: shardClaims,
  settings: shardSettings,
  situations,
  isolation: {
    serializable: 'strict-serializable',
    // A snapshot holds all that was acknowledged before.
    'snapshot-isolation': 'strong-snapshot-isolation',
    'read-committed': 'strong-read-committed',
  },
  variants: [
    {
      workloads,
      settings: {
        groups: [1, 2, 3, 5],
        'snapshot-entries': [10, 1_000],
        isolation: ['serializable', 'snapshot-isolation', 'read-committed'],
      },
    },
    {
      isExtreme: true,
      workloads,
      settings: {
        groups: [2, 2, 3],
        'snapshot-entries': [1, 3, 1_000],
        isolation: ['serializable', 'serializable', 'snapshot-isolation', 'read-committed'],
      },
    },
    withSmallSizes({
      workloads,
      settings: { groups: [2, 3], isolation: ['serializable', 'snapshot-isolation', 'read-committed'] },
    }),
  ],
  start(runtime, { bug, settings }) {
    const raft = optionsOf(settings, runtime);
    const rules = { ...SHARD_RULES, ...bugNamed(bug)?.overrides };
    return new ShardsNode({ runtime, groups: Number(settings.groups), rules, raft });
  },
  monitor: () => new GroupsMonitor(() => new RaftMonitor()),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: (bytes) => codec.decode(withoutGroup(bytes)),
  open: ({ runtime, node, timeoutMs, bug, settings: { groups, transactions, isolation } }) =>
    new ShardsClient(runtime, {
      node,
      groups,
      timeoutMs,
      isAtomic: transactions !== 'separate',
      isolation: { level: isolation, rules: { ...ISOLATION_RULES, ...bugNamed(bug)?.clientRules } },
    }),
});

const bugNamed = (bug: string | null | undefined) => shardBugs.find(({ name }) => name === bug);

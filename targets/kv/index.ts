/**
 * The target `kv`: a key-value store in the manner of etcd, with revisions, transactions, leases, watches and
 * compaction. machine.ts has the replicated state, client.ts the client side. Consensus and storage are those of ../raft.
 */

import { defineTarget } from '../definition.ts';
import { Codec, messageName } from '../raft/codec.ts';
import { RaftMonitor } from '../raft/monitor.ts';
import { RaftNode } from '../raft/node.ts';
import { sizedOptions, withSmallSizes } from '../raft/sizes.ts';
import { Connection } from '../replication/client.ts';
import { operatorOf } from '../replication/operator.ts';
import { kvBugs } from './bugs.ts';
import { kvClaims } from './claims.ts';
import { KvClient } from './client.ts';
import { kvService } from './codec.ts';
import { KvMachine } from './machine.ts';
import type { KvTypes } from './messages.ts';
import { KV_RULES, type KvRules } from './rules.ts';
import { kvSettings, kvWorkloads } from './settings.ts';
import { situations } from './situations.ts';

const codec = new Codec(kvService.codec);

const rulesWith = (bug: string | undefined): KvRules => ({
  ...KV_RULES,
  ...kvBugs.find(({ name }) => name === bug)?.overrides,
});

const variant = { workloads: kvWorkloads, settings: { 'ttl-ms': [200, 500, 1_000, 3_000] } };

export const kv = defineTarget({
  name: 'kv',
  summary: 'A key-value store like etcd, on Raft: revisions, transactions, leases, watches, compaction',
  workloads: kvWorkloads,
  bugs: kvBugs,
  claims: kvClaims,
  settings: kvSettings,
  situations,
  operator: operatorOf<KvTypes>(codec),
  variants: [variant, withSmallSizes(variant)],
  start: (runtime, { bug, settings }) =>
    new RaftNode({
      runtime,
      service: kvService,
      machine: new KvMachine(runtime.clock, rulesWith(bug), runtime.reached),
      ...sizedOptions(settings),
    }),
  monitor: () => new RaftMonitor(),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: (bytes) => codec.decode(bytes),
  open: ({ runtime, node, timeoutMs, settings, bug }) =>
    new KvClient(runtime, new Connection(runtime, node, codec), { timeoutMs, settings, rules: rulesWith(bug) }),
});

/**
 * The target `quorum`: a leaderless replicated store in the style of Dynamo and Cassandra. ring.ts assigns keys to
 * replicas, coordinator.ts and replicas.ts run quorums, versions.ts merges states, and hints.ts and anti-entropy.ts
 * repair replicas that missed writes.
 */
import { defineTarget } from '../definition.ts';
import type { Client } from '../target.ts';
import { quorumBugs } from './bugs.ts';
import { claims } from './claims.ts';
import { QuorumClient, type StoreOps } from './client.ts';
import { decode, messageName } from './codec.ts';
import { QuorumMonitor } from './monitor.ts';
import { QuorumNode } from './node.ts';
import { QUORUM_RULES, type Rules } from './rules.ts';
import { configOf, quorumVariants, refuse, settings, waivesMajority } from './settings.ts';
import { quorumSituations } from './situations.ts';

export const quorum = defineTarget({
  name: 'quorum',
  summary: 'A leaderless store: quorums on a ring, read repair, hinted handoff, anti-entropy, versions to choose',
  workloads: ['rw-register', 'convergence', 'siblings', 'last-write', 'exists'],
  bugs: quorumBugs,
  claims,
  settings,
  situations: quorumSituations,
  variants: quorumVariants,
  refuse,
  promises: { majorityServes: true, survivesFailedSync: true, risingTerms: false, oneLeaderPerTerm: false },
  waivesMajority,
  start(runtime, { bug, settings: chosen, zones }) {
    const rules: Rules = { ...QUORUM_RULES, ...quorumBugs.find((planted) => planted.name === bug)?.overrides };
    return new QuorumNode(runtime, configOf(chosen, rules, zones), rules);
  },
  monitor: () => new QuorumMonitor(),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: decode,
  // The client also has `cas`, which the store refuses. No workload of this target uses it.
  open: (session) => new QuorumClient(session.runtime, session.node, session) as Client<Omit<StoreOps, 'cas'>>,
});

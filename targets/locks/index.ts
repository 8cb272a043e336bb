/**
 * The target `locks`: a lock service that Raft replicates, with leases, fencing tokens and resources that lock holders
 * work on. machine.ts has the replicated state, client.ts and locks.ts the client side. Consensus and storage are
 * those of ../raft.
 */

import { defineTarget } from '../definition.ts';
import { Codec, messageName } from '../raft/codec.ts';
import { RaftMonitor } from '../raft/monitor.ts';
import { RaftNode } from '../raft/node.ts';
import { sizedOptions } from '../raft/sizes.ts';
import { operatorOf } from '../replication/operator.ts';
import { lockBugs } from './bugs.ts';
import { lockClaims } from './claims.ts';
import { LockClient } from './client.ts';
import { lockService } from './codec.ts';
import { LockMachine } from './machine.ts';
import type { LockTypes } from './messages.ts';
import { LOCK_RULES, type LockRules } from './rules.ts';
import { lockSettings, lockVariants, refuse, variantOf } from './settings.ts';
import { situations } from './situations.ts';

const codec = new Codec(lockService.codec);

export const locks = defineTarget({
  name: 'locks',
  summary: 'A lock service on Raft: leases, fencing tokens, and resources behind a fence',
  workloads: ['lock', 'fenced-counter', 'scheduler', 'fenced-writes', 'reentrant-lock'],
  bugs: lockBugs,
  claims: lockClaims,
  settings: lockSettings,
  refuse,
  promises: { majorityServes: true, survivesFailedSync: true, risingTerms: false, oneLeaderPerTerm: false },
  operator: operatorOf<LockTypes>(codec),
  situations,
  variants: lockVariants,
  start(runtime, { bug, settings }) {
    const planted = lockBugs.find(({ name }) => name === bug);
    const { expiresByWallClock } = variantOf(settings);
    const isReentrant = settings.reentrant === 'on';
    const rules: LockRules = { ...LOCK_RULES, expiresByWallClock, isReentrant, ...planted?.overrides };
    return new RaftNode({
      runtime,
      service: lockService,
      machine: new LockMachine(runtime.clock, rules, runtime),
      ...sizedOptions(settings, planted?.raft),
    });
  },
  monitor: () => new RaftMonitor(),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: (bytes) => codec.decode(bytes),
  open: (session) => new LockClient(session.runtime, session.node, session),
});

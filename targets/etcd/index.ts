/**
 * The target `etcd`: a real etcd cluster. cluster.ts describes the deployment; the other files are a client of its JSON
 * gateway.
 */

import { defineTarget, type Session } from '../definition.ts';
import { overHttp } from '../exchange.ts';
import { kvSettings, kvWorkloads } from '../kv/settings.ts';
import { lockSettings } from '../locks/settings.ts';
import { membersSetting, type Setting, type Settings, tooFewNodes } from '../settings.ts';
import type { Claim, RefusedPlan } from '../target.ts';
import { EtcdClient } from './client.ts';
import { etcdDeployment } from './cluster.ts';
import { etcdOperator } from './operator.ts';

// Claims about etcd, for `harness verdicts`. They run on real servers.

const etcdClaims: readonly Claim[] = [
  {
    name: 'etcd-linearizable-reads',
    claim: 'Linearizable reads stay linearizable under partitions, pauses, crashes and clock faults.',
    workload: 'register',
    nemesis: 'partition,pause,kill,clock',
    options: { timeLimitSeconds: 60 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-members-change',
    claim: 'Linearizable reads stay linearizable while members are added, removed and replaced.',
    workload: 'register',
    nemesis: 'operator:replace,operator:add,operator:remove,operator:transfer,kill,partition',
    settings: { members: 3, 'strict-reconfig-check': 'false' },
    options: { timeLimitSeconds: 60, nodes: 5 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-survives-power-cuts',
    claim: 'Every acknowledged write survives a power failure of all nodes, which lose what they had not synced.',
    workload: 'register',
    nemesis: 'disk:lose-unsynced+all',
    options: { timeLimitSeconds: 30, nodes: 3, nemesisIntervalSeconds: 4 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-serializable-reads',
    claim: 'Serializable reads return every write that was acknowledged before.',
    workload: 'register',
    nemesis: 'partition',
    settings: { reads: 'serializable' },
    options: { timeLimitSeconds: 30, nodes: 3, nemesisIntervalSeconds: 2 },
    expect: { verdict: 'violated', checker: 'linearizable' },
  },
  {
    name: 'etcd-lock-excludes',
    claim:
      'A client that acquired a lock still holds it until the servers refuse a renewal, even if servers are paused.',
    workload: 'lock',
    nemesis: 'pause',
    settings: { holder: 'trusting' },
    options: { timeLimitSeconds: 30, nodes: 3, keyCount: 2, rate: 30, nemesisIntervalSeconds: 4 },
    expect: { verdict: 'violated', checker: 'belief' },
  },
  {
    name: 'etcd-transactions',
    claim: 'Transactions and reads are strictly serializable under partitions, pauses and crashes.',
    workload: 'key-value',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-watchers-miss-nothing',
    claim: 'Watchers get every change once and in order under partitions, pauses and crashes.',
    workload: 'watch',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-elected-leader-may-write',
    claim: 'A client that was elected, and was not told that its lease has ended, may write without a condition.',
    workload: 'election-recipe',
    nemesis: 'none',
    settings: { 'leader-writes': 'always', renewal: 'off' },
    options: { timeLimitSeconds: 15, nodes: 3 },
    expect: { verdict: 'violated', checker: 'lost-updates' },
  },
  {
    name: 'etcd-lock-by-reading-back',
    claim: 'A client that has put its name under a key, and then reads its own name, holds a lock.',
    workload: 'lock-recipe',
    nemesis: 'none',
    settings: { 'lock-by': 'read-back' },
    options: { timeLimitSeconds: 5, nodes: 3 },
    expect: { verdict: 'violated', checker: 'belief' },
  },
  {
    name: 'etcd-queue-recipe-finishes-once',
    claim: 'Each task of a queue is finished once if workers finish it on the condition that their claim still stands.',
    workload: 'queue-recipe',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-queue-finish-without-claim',
    claim: 'A worker that has claimed a task and finished it may remove it without a condition.',
    workload: 'queue-recipe',
    nemesis: 'none',
    settings: { 'remove-task': 'always' },
    options: { timeLimitSeconds: 15, nodes: 3 },
    expect: { verdict: 'violated', checker: 'total-queue' },
  },
  {
    name: 'etcd-queue-remove-at-claim',
    claim: 'A worker may remove a task from the queue before it works on it.',
    workload: 'queue-recipe',
    nemesis: 'none',
    settings: { 'remove-task': 'at-claim' },
    options: { timeLimitSeconds: 10, nodes: 3 },
    expect: { verdict: 'violated', checker: 'total-queue' },
  },
  {
    name: 'etcd-barrier-recipe-lets-all-pass',
    claim: 'At a barrier that opens with a key, nobody passes too early, and nobody waits for ever.',
    workload: 'barrier-recipe',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-barrier-by-count',
    claim: 'Clients can wait at a barrier until they count enough others.',
    workload: 'barrier-recipe',
    nemesis: 'none',
    settings: { 'barrier-opens': 'by-count' },
    options: { timeLimitSeconds: 10, nodes: 3 },
    expect: { verdict: 'violated', checker: 'barrier' },
  },
  {
    name: 'etcd-discovery-recipe-finds-all',
    claim: 'An instance that renews its registration, and registers anew if it has ended, is always found.',
    workload: 'discovery-recipe',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-discovery-registered-once',
    claim: 'An instance that has registered is found as long as it runs.',
    workload: 'discovery-recipe',
    nemesis: 'none',
    settings: { registration: 'once' },
    options: { timeLimitSeconds: 10, nodes: 3 },
    expect: { verdict: 'violated', checker: 'discovery' },
  },
  {
    name: 'etcd-config-recipe-misses-nothing',
    claim: 'Clients that watch a configuration from the revision that they have read get every change.',
    workload: 'configuration-recipe',
    nemesis: 'partition,pause,kill',
    options: { timeLimitSeconds: 30, nodes: 3 },
    expect: { verdict: 'holds' },
  },
  {
    name: 'etcd-config-watched-from-now',
    claim: 'Clients that read a configuration, and then begin to watch it, get every change.',
    workload: 'configuration-recipe',
    nemesis: 'none',
    settings: { 'watch-from': 'now' },
    options: { timeLimitSeconds: 10, nodes: 3 },
    expect: { verdict: 'violated', checker: 'configuration' },
  },
];

const etcdSettings = {
  reads: {
    kind: 'choice',
    describe:
      'whether reads see all earlier writes (linearizable), or return the state of one server, which can be old (serializable)',
    values: ['linearizable', 'serializable'],
    fallback: 'linearizable',
  },
  // Before 3.5.18, watchers can miss a removal at the compacted revision (issues 18089 and 19179).
  'compact-at': { ...kvSettings['compact-at'], fallback: 'puts' },
  changes: kvSettings.changes,
  writers: {
    kind: 'choice',
    describe:
      'whether the test is the only client of a new cluster (alone), or others write or have written other keys',
    values: ['alone', 'others'],
    fallback: 'alone',
  },
  progress: {
    kind: 'choice',
    describe: 'whether watchers ask for progress marks, and go on from there',
    values: ['off', 'on'],
    fallback: 'off',
  },
  // etcd counts leases in seconds, and refuses leases that are shorter than one and a half election timeouts.
  'ttl-ms': { ...lockSettings['ttl-ms'], low: 1_000 },
  renewal: lockSettings.renewal,
  holder: lockSettings.holder,
  members: membersSetting,
  'strict-reconfig-check': {
    kind: 'choice',
    describe: 'whether etcd refuses changes of members while one of them is down or was down in the last 5 s',
    values: ['true', 'false'],
    fallback: 'true',
  },
} as const satisfies { readonly [name: string]: Setting };

export function refuseEtcd(settings: Settings, { nodes }: Pick<RefusedPlan, 'nodes'>): string | undefined {
  const ttlMs = Number(settings['ttl-ms']);
  if (ttlMs % 1000 === 0) return tooFewNodes(settings, nodes);
  return `--ttl-ms ${ttlMs} is not a whole number of seconds, which etcd needs for leases: choose ${Math.ceil(ttlMs / 1000) * 1000}`;
}

export const etcd = defineTarget({
  name: 'etcd',
  summary: 'A real etcd cluster: registers, locks, transactions and watches',
  workloads: ['register', 'lock', 'leadership-lease', ...kvWorkloads],
  ...etcdDeployment,
  claims: etcdClaims,
  settings: etcdSettings,
  refuse: refuseEtcd,
  operator: etcdOperator,
  open: overHttp((session: Session) => new EtcdClient(session, session.node, session), { except: ['watch'] }),
});

/** The planted bugs of the lock service. Each one replaces one rule of rules.ts or of the Raft below it. */

import type { Rules } from '../raft/rules.ts';
import type { PlantedBug } from '../target.ts';
import type { LockRules } from './rules.ts';

interface LockBug extends PlantedBug {
  readonly overrides: Partial<LockRules>;
  /** A replaced rule of Raft, if the lock service depends on it. */
  readonly raft?: Partial<Rules>;
}

export const lockBugs: readonly LockBug[] = [
  {
    name: 'expiry-not-checked',
    rule: 'Leases: a lease never expires.',
    expect: 'the lock of a crashed holder never becomes free',
    kind: 'safety',
    hunt: { settings: { 'ttl-ms': 500 }, timeLimitSeconds: 5, keyCount: 2, nodes: 3 },
    overrides: { leasesExpire: false },
  },
  {
    name: 'expiry-by-wall-clock',
    rule: "Leases: a lease ends at a time of one node's wall clock, and is compared with the wall clock of another node.",
    expect: 'a clock jumps forward and frees a lock whose holder still relies on it',
    kind: 'safety',
    hunt: { nemesis: 'clock:bump', nemesisIntervalSeconds: 1, timeLimitSeconds: 15, nodes: 3 },
    overrides: { expiresByWallClock: true },
  },
  {
    name: 'expiry-outside-the-log',
    rule: 'Replication: the leader frees an expired lock by its own clock, and not through a log entry.',
    expect: 'the leader grants a lock that its followers refuse',
    kind: 'safety',
    hunt: { settings: { 'ttl-ms': 500 }, timeLimitSeconds: 10, keyCount: 1, nodes: 3 },
    overrides: { expiresThroughLog: false },
  },
  {
    name: 'expiry-ignores-renewal',
    rule: 'Leases: an expiry only names the token, so it also ends a lease that was renewed in the meantime.',
    expect: 'a holder loses its lock right after an acknowledged renewal',
    kind: 'safety',
    hunt: {
      settings: { 'ttl-ms': 1_000 },
      nemesis: 'disk:slow-sync',
      nemesisIntervalSeconds: 1,
      timeLimitSeconds: 20,
      keyCount: 2,
      nodes: 1,
      concurrency: '12',
    },
    overrides: { mayExpire: (lease, expired) => lease.token === expired.token },
  },
  {
    name: 'new-leader-forgets-leases',
    rule: 'Failover: a new leader treats the current leases as expired, and does not restart their TTLs.',
    expect: 'after an election, a second client gets a lock that is still held',
    kind: 'safety',
    hunt: { nemesis: 'kill:primaries', nemesisIntervalSeconds: 1.5, timeLimitSeconds: 15, nodes: 3 },
    overrides: { newLeaderRestartsLeases: false },
  },
  {
    name: 'release-not-verified',
    rule: 'Release: the service does not check that the owner and the token match the current lease.',
    expect: 'a holder with an expired lease frees the lock of the next holder',
    kind: 'safety',
    hunt: { settings: { renewal: 'off', 'ttl-ms': 500 }, timeLimitSeconds: 10, keyCount: 2, nodes: 3 },
    overrides: { mayRelease: (lease) => lease !== undefined },
  },
  {
    name: 'renewed-after-expiry',
    rule: 'Renewal: an expired lease can be renewed, even if another client holds the lock now.',
    expect: 'a former holder gets the lock back, with a token older than the newest one',
    kind: 'safety',
    hunt: {
      settings: { 'ttl-ms': 500 },
      nemesis: 'pause:clients',
      nemesisIntervalSeconds: 0.7,
      timeLimitSeconds: 20,
      keyCount: 2,
      nodes: 3,
    },
    overrides: { mayRenew: () => true },
  },
  {
    name: 'held-lock-granted-again',
    rule: 'Acquisition: a holder that acquires its lock again gets the same lease.',
    expect: 'two acquisitions with the same token',
    kind: 'safety',
    hunt: {
      settings: { renewal: 'off', 'ttl-ms': 3_000 },
      timeLimitSeconds: 20,
      keyCount: 1,
      nodes: 3,
      concurrency: '2',
    },
    overrides: { mayAcquireHeld: (lease, owner) => lease.owner === owner },
  },
  {
    name: 'tokens-start-anew',
    rule: 'Fencing: the newest token is deleted with the lease, so tokens start again at 1.',
    expect: 'two successive holders get the same token',
    kind: 'safety',
    hunt: { timeLimitSeconds: 5, keyCount: 2, nodes: 3 },
    overrides: { remembersTokens: false },
  },
  {
    name: 'tokens-of-the-leader',
    rule: 'Fencing: the leader counts tokens in its memory, and not in the replicated state.',
    expect: 'tokens decrease after a failover',
    kind: 'safety',
    hunt: { nemesis: 'kill:primaries', nemesisIntervalSeconds: 2, timeLimitSeconds: 10, keyCount: 2, nodes: 3 },
    overrides: { nextToken: (_newest, leaderToken) => leaderToken },
  },
  {
    name: 'token-not-checked',
    rule: 'Fencing: the resource accepts every write, whatever its token.',
    expect: 'a holder that was paused longer than its lease overwrites the update of the next holder',
    kind: 'safety',
    hunt: {
      workload: 'fenced-counter',
      settings: { 'ttl-ms': 300 },
      nemesis: 'pause:clients',
      nemesisIntervalSeconds: 0.5,
      timeLimitSeconds: 30,
      keyCount: 1,
      nodes: 3,
    },
    overrides: { admits: () => true },
  },
  {
    name: 'reads-unseen-by-the-fence',
    rule: 'Fencing: only writes raise the newest token of a resource, and reads do not.',
    expect: 'a former holder writes after the new holder has read, and its update is lost',
    kind: 'safety',
    hunt: {
      workload: 'fenced-counter',
      settings: { 'ttl-ms': 200 },
      nemesis: 'pause:clients',
      nemesisIntervalSeconds: 0.2,
      timeLimitSeconds: 30,
      keyCount: 1,
      nodes: 3,
    },
    overrides: { readsRaiseFence: false },
  },
  {
    name: 'retry-runs-job-twice',
    rule: 'Sessions: a retried command is executed again.',
    expect: 'one run of a job has two effects',
    kind: 'safety',
    hunt: {
      workload: 'scheduler',
      settings: { 'ttl-ms': 1_000 },
      nemesis: 'disk:slow-sync',
      nemesisIntervalSeconds: 1,
      timeLimitSeconds: 10,
      nodes: 1,
      concurrency: '9',
    },
    overrides: {},
    raft: { deduplicates: false },
  },
];

/**
 * Claims about locks with a TTL, for `harness verdicts`. A lock service cannot prevent a client from *believing* that
 * it holds a lock. It can only give out tokens that protect the resource.
 */
import type { Claim, HuntOptions } from '../target.ts';

/** Clients are paused, or disks are slow, for about one second at a time, which is two TTLs. */
const WITH_PAUSES = { nodes: 3, nemesisIntervalSeconds: 1, timeLimitSeconds: 30 } satisfies Claim['options'];
const SKEWED = { nodes: 3, nemesisIntervalSeconds: 1, timeLimitSeconds: 15 } satisfies Claim['options'];
const TTL_OF_HALF_A_SECOND = { 'ttl-ms': 500 } satisfies HuntOptions['settings'];

const HOLDS = { verdict: 'holds' } as const;
const violatedBy = (checker: string) => ({ verdict: 'violated', checker }) as const;

export const lockClaims: readonly Claim[] = [
  {
    name: 'ttl-lock-excludes',
    claim: 'A lock with a TTL is mutually exclusive, even if holders rely on it until the service refuses them.',
    workload: 'lock',
    nemesis: 'pause:clients',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting' },
    options: WITH_PAUSES,
    expect: violatedBy('belief'),
  },
  {
    name: 'careful-holders-exclude',
    claim:
      'If holders stop by their own clock before the TTL ends, no two of them believe that they hold the same lock.',
    workload: 'lock',
    nemesis: 'pause:clients',
    settings: TTL_OF_HALF_A_SECOND,
    options: WITH_PAUSES,
    expect: HOLDS,
  },
  {
    name: 'unrenewed-lock-excludes',
    claim: 'Without faults, a lock with a TTL is mutually exclusive, even if its holder does not renew it.',
    workload: 'lock',
    nemesis: 'none',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting', renewal: 'off' },
    options: { nodes: 3, timeLimitSeconds: 15 },
    expect: violatedBy('belief'),
  },
  {
    name: 'renewed-lock-excludes',
    claim: 'Without faults, a lock is mutually exclusive if its holder renews it every third of the TTL.',
    workload: 'lock',
    nemesis: 'none',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting' },
    options: { nodes: 3, timeLimitSeconds: 15 },
    expect: HOLDS,
  },
  {
    // Six holders need 90 renewals per second, but the rate allows only 40 operations.
    name: 'late-renewals-exclude',
    claim: 'Without faults, a lock with a TTL is mutually exclusive, even if holders renew it late.',
    workload: 'lock',
    nemesis: 'none',
    settings: { 'ttl-ms': 200, holder: 'trusting' },
    options: { nodes: 3, timeLimitSeconds: 15, rate: 40 },
    expect: violatedBy('belief'),
  },
  {
    // The first renewal of a client has to open a session, which waits for the disk. So it reaches the log after the expiry.
    name: 'slow-disks-spare-renewed-locks',
    claim: 'A holder that renews in time keeps its lock, even if the disks of the service are slow.',
    workload: 'lock',
    nemesis: 'disk:slow-sync',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting' },
    options: { nodes: 1, concurrency: '12', rate: 300, nemesisIntervalSeconds: 0.5, timeLimitSeconds: 5 },
    expect: violatedBy('belief'),
  },
  {
    name: 'dead-holder-gives-way',
    claim: 'If the holder of a 30 s lock crashes, another client can acquire the lock after the 30 s, and not earlier.',
    workload: 'lock',
    nemesis: 'none',
    settings: { 'ttl-ms': 30_000 },
    options: { nodes: 3, timeLimitSeconds: 180, rate: 20 },
    expect: HOLDS,
  },
  {
    name: 'careful-holders-need-no-fence',
    claim: 'A holder that checks its clock before each write needs no fencing tokens.',
    workload: 'fenced-counter',
    nemesis: 'pause:clients',
    settings: { ...TTL_OF_HALF_A_SECOND, fencing: 'off' },
    options: { ...WITH_PAUSES, keyCount: 1 },
    expect: violatedBy('lost-updates'),
  },
  {
    name: 'fence-saves-updates',
    claim: 'With fencing tokens no update is lost, even if holders are paused for longer than their leases.',
    workload: 'fenced-counter',
    nemesis: 'pause:clients',
    settings: TTL_OF_HALF_A_SECOND,
    options: { ...WITH_PAUSES, keyCount: 1 },
    expect: HOLDS,
  },
  {
    name: 'fenced-from-takeover',
    claim: 'From the moment when another client has got the lock, the fence refuses the former holder.',
    workload: 'fenced-writes',
    nemesis: 'none',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting' },
    options: { nodes: 3, timeLimitSeconds: 15 },
    expect: violatedBy('fenced-writes'),
  },
  {
    name: 'fenced-from-first-touch',
    claim:
      'The fence refuses the former holder if a client counts as the new holder only after it has read the resource with its token.',
    workload: 'fenced-writes',
    nemesis: 'all',
    settings: { ...TTL_OF_HALF_A_SECOND, holder: 'trusting', 'first-touch': 'on' },
    options: { nodes: 3, nemesisIntervalSeconds: 1, timeLimitSeconds: 15 },
    expect: HOLDS,
  },
  {
    name: 'lock-alone-runs-job-once',
    claim: 'Without faults, a job runs once if three schedulers take a lock before they run it.',
    workload: 'scheduler',
    nemesis: 'none',
    settings: { record: 'off' },
    options: { nodes: 3, timeLimitSeconds: 10 },
    expect: violatedBy('exactly-once'),
  },
  {
    name: 'locked-job-runs-once',
    claim: 'If three schedulers take a lock and check whether a job is done before they run it, the job runs once.',
    workload: 'scheduler',
    nemesis: 'pause:clients',
    settings: { 'ttl-ms': 200, fencing: 'off' },
    options: { ...WITH_PAUSES, nemesisIntervalSeconds: 0.5, rate: 200, keyCount: 10 },
    expect: violatedBy('exactly-once'),
  },
  {
    name: 'fenced-job-runs-once',
    claim: 'The same job runs once if its effect needs a fencing token.',
    workload: 'scheduler',
    nemesis: 'pause:clients',
    settings: TTL_OF_HALF_A_SECOND,
    options: { ...WITH_PAUSES, timeLimitSeconds: 15, rate: 200, keyCount: 10 },
    expect: HOLDS,
  },
  {
    name: 'wall-clock-expiry-under-jumps',
    claim: 'Leases can expire at a time of the wall clock, even if clocks jump.',
    workload: 'lock',
    nemesis: 'clock:bump',
    settings: { expiry: 'absolute' },
    options: SKEWED,
    expect: violatedBy('belief'),
  },
  {
    name: 'wall-clock-expiry-under-strobes',
    claim: 'Leases can expire at a time of the wall clock, even if clocks alternate between two times.',
    workload: 'lock',
    nemesis: 'clock:strobe',
    settings: { expiry: 'absolute' },
    options: SKEWED,
    expect: violatedBy('belief'),
  },
  {
    name: 'monotonic-expiry-under-skew',
    claim:
      'Leases that expire by the monotonic clock of the leader stay correct when clocks jump, alternate between two times or drift.',
    workload: 'lock',
    nemesis: 'clock',
    options: SKEWED,
    expect: HOLDS,
  },
  {
    name: 'reentrant-lock-counts-holds',
    claim:
      'A re-entrant lock stays with its holder until it is released as often as it was acquired, under all faults.',
    workload: 'reentrant-lock',
    nemesis: 'all',
    settings: { reentrant: 'on' },
    options: { nemesisIntervalSeconds: 1, timeLimitSeconds: 15 },
    expect: HOLDS,
  },
  {
    name: 'plain-lock-is-reentrant',
    claim: 'A holder can acquire its lock again, even if the service does not count acquisitions.',
    workload: 'reentrant-lock',
    nemesis: 'none',
    options: { nodes: 3, timeLimitSeconds: 5 },
    expect: violatedBy('linearizable'),
  },
  {
    name: 'same-lease-is-reentrant',
    claim: 'A lock is re-entrant if its holder gets the same lease again, and the first release ends that lease.',
    workload: 'reentrant-lock',
    nemesis: 'none',
    bug: 'held-lock-granted-again',
    options: { nodes: 3, timeLimitSeconds: 5 },
    expect: violatedBy('linearizable'),
  },
  ...['lock', 'fenced-counter', 'scheduler'].map(
    (workload): Claim => ({
      name: `${workload}-survives-all`,
      claim:
        'With renewals, careful holders and fencing tokens, no fault breaks the lock service, and the healed cluster serves all clients.',
      workload,
      nemesis: 'all',
      options: { nemesisIntervalSeconds: 1, timeLimitSeconds: 15 },
      expect: HOLDS,
    }),
  ),
];

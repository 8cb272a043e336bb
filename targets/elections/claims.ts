/** Claims about elections without consensus, for `harness verdicts elections`. */
import type { Settings } from '../settings.ts';
import type { Claim } from '../target.ts';

/** All faults except those of disks, which elections do not use. */
export const ELECTION_FAULTS = ['partition', 'pause', 'kill', 'clock', 'packet'];

const OFTEN = { nemesisIntervalSeconds: 1, timeLimitSeconds: 20 };
/** A leader that works all the time is likely to be paused between its look at the clock and its write. */
const MANY = { ...OFTEN, timeLimitSeconds: 30, rate: 300 };
const holds: Claim['expect'] = { verdict: 'holds' };

export const claims: readonly Claim[] = [
  oneLeader('naive-under-partition', 'The greatest node that is alive leads, so only one node leads.', {
    nemesis: 'partition:majority-minority',
    settings: { election: 'naive' },
    checker: 'one-leader',
  }),
  oneLeader('bully-under-partition', 'The bully algorithm elects one leader, even during a partition.', {
    nemesis: 'partition:majority-minority',
    checker: 'one-leader',
  }),
  oneLeader('ring-under-partition', 'An election on a ring has one winner, even during a partition.', {
    nemesis: 'partition:majority-minority',
    settings: { election: 'ring' },
    checker: 'one-leader',
  }),
  oneLeader('bully-under-delay', 'The bully algorithm elects one leader, even if messages are slow.', {
    nemesis: 'packet:delay',
    checker: 'one-leader',
  }),
  oneLeader('bully-returns', 'A leader steps down before the greatest node leads again after its restart.', {
    nemesis: 'kill:primaries',
    settings: { monitor: 'on' },
    checker: 'invariants',
  }),
  guarded('unguarded-registers', 'none', 'partition', 'Replicated registers need no protection from a second leader.'),
  guarded(
    'majority-seen-is-enough',
    'majority-seen',
    'partition:majorities-ring',
    'Only one node leads if a leader has to hear more than half of the nodes.',
  ),
  guarded(
    'lock-is-enough',
    'lock',
    'pause:primaries',
    'Registers need no other protection if the leader holds a lock with a lease, and looks at its clock before it writes.',
    MANY,
  ),
  guarded(
    'generations-are-enough',
    'generation',
    'partition:halves',
    'An old leader does no harm if leaders are numbered, and nodes refuse a lower number.',
  ),
  guarded(
    'votes-are-enough',
    'votes',
    'partition:primaries',
    'Registers are linearizable if leaders and writes need a majority.',
  ),
  guarded(
    'fenced-leaders-read-alone',
    'fence',
    'partition:primaries',
    'Leaders can answer reads alone if writes need a majority, which refuses older leaders.',
  ),
  {
    name: 'lease-needs-no-fence',
    claim: 'Registers need no other protection if the leader has a lease and looks at its clock before it acts.',
    workload: 'register',
    nemesis: 'packet:delay',
    settings: { election: 'lease' },
    options: OFTEN,
    expect: { verdict: 'violated', checker: 'linearizable' },
  },
  {
    name: 'leases-exclude',
    claim: 'With leases of 1,200 ms, of which leaders use 1,000 ms, only one node leads at a time.',
    workload: 'leadership',
    nemesis: ELECTION_FAULTS.join(),
    settings: { election: 'lease' },
    options: OFTEN,
    expect: holds,
  },
  {
    name: 'leases-exclude-under-race',
    claim:
      'With leases of 6 s, of which leaders use 5 s, only one node leads, even if clocks run up to 25 % fast or slow.',
    workload: 'leadership',
    nemesis: 'clock:race,partition:primaries',
    settings: { election: 'lease', 'lease-ms': 6_000, 'trusted-ms': 5_000 },
    options: { nemesisIntervalSeconds: 8, timeLimitSeconds: 120 },
    expect: { verdict: 'violated', checker: 'one-leader' },
  },
  {
    name: 'consensus-is-enough',
    claim:
      'Registers are linearizable if leaders, writes and reads need a majority, and a new leader takes the newest registers of its voters.',
    workload: 'register',
    nemesis: 'all',
    settings: { guard: 'consensus' },
    options: OFTEN,
    expect: holds,
  },
  ring('ring-elects-again', 'After its leader was paused, a ring elects a leader within 5 s.', {
    nemesis: 'pause:primaries',
    successor: 'fixed',
    expect: holds,
  }),
  ring(
    'ring-needs-every-link',
    'After its leader was paused, a ring elects a leader within 5 s, even if one link is cut.',
    {
      nemesis: 'partition:one-link,pause:primaries',
      successor: 'fixed',
      expect: { verdict: 'violated', checker: 'limits' },
    },
  ),
  ring(
    'ring-avoids-cut-link',
    'Even if one link is cut, a ring elects a leader within 5 s if nodes skip those that they do not hear.',
    {
      nemesis: 'partition:one-link,pause:primaries',
      successor: 'next-alive',
      expect: holds,
    },
  ),
  {
    name: 'bully-without-faults',
    claim: 'Without faults, the bully algorithm has one leader at every moment.',
    workload: 'leadership',
    nemesis: 'none',
    settings: { monitor: 'on' },
    options: { timeLimitSeconds: 20 },
    expect: holds,
  },
  allStart(
    'bully-costs-n-squared',
    'If all 9 nodes start bully at once and messages are equally fast, they send at most n * n - 1 = 80.',
    { latencyMs: 1, limits: { electionMessages: 80 } },
    holds,
  ),
  allStart(
    'bully-costs-less',
    'If all 9 nodes start bully at once and messages are equally fast, they send fewer than 80.',
    { latencyMs: 1, limits: { electionMessages: 79 } },
    { verdict: 'violated', checker: 'limits' },
  ),
  // A node that knows the leader already starts anew when the question of a lower node arrives late.
  allStart(
    'bully-costs-n-squared-in-any-order',
    'If all 9 nodes start bully at once, they send at most 80 messages, even if some are faster than others.',
    { limits: { electionMessages: 80 } },
    { verdict: 'violated', checker: 'limits' },
  ),
  ...['naive', 'bully', 'ring', 'ring-list'].map(
    (algorithm): Claim => ({
      name: `${algorithm}-agrees-after-faults`,
      claim: 'After all faults are healed, all nodes follow the greatest one.',
      workload: 'greatest-leader',
      nemesis: ELECTION_FAULTS.join(),
      settings: { election: algorithm },
      options: OFTEN,
      expect: holds,
    }),
  ),
];

/**
 * In a new cluster every node starts an election. Each of the n(n - 1) / 2 pairs costs a question and an answer, and the
 * winner tells the n - 1 others. That is the algorithm of the textbooks. In Garcia-Molina's paper (1982), the winner
 * also halts the lower nodes first, which costs more messages.
 */
function allStart(name: string, claim: string, more: NonNullable<Claim['options']>, expect: Claim['expect']): Claim {
  const options = { nodes: 9, timeLimitSeconds: 2, ...more };
  return { name, claim, workload: 'greatest-leader', nemesis: 'none', options, expect };
}

/** A guard that several leaders defeat. */
function guarded(name: string, guard: string, nemesis: string, claim: string, options = OFTEN): Claim {
  const expect: Claim['expect'] = { verdict: 'violated', checker: 'linearizable' };
  return { name, claim, workload: 'register', nemesis, settings: { guard }, options, expect };
}

/** Clients need a leader, so a time without one is a time without a successful operation. */
function ring(
  name: string,
  claim: string,
  { nemesis, successor, expect }: Pick<Claim, 'nemesis' | 'expect'> & { readonly successor: string },
): Claim {
  const settings = { election: 'ring', successor, guard: 'consensus' };
  const options = { nemesisIntervalSeconds: 1, timeLimitSeconds: 30, rate: 50, limits: { longestOutageMs: 5_000 } };
  return { name, claim, workload: 'register', nemesis, settings, options, expect };
}

interface Refuted {
  readonly nemesis: string;
  readonly settings?: Settings;
  readonly checker: string;
}

function oneLeader(name: string, claim: string, { nemesis, settings = {}, checker }: Refuted): Claim {
  const expect: Claim['expect'] = { verdict: 'violated', checker };
  return { name, claim, workload: 'leadership', nemesis, settings, options: OFTEN, expect };
}

/** The results that differ from those of the last release, because that release was wrong. The changelog has each reason, too. */
import type { Correction } from './compare.ts';

export const LAST_RELEASE = '8b5718e9';

/** The race is in `races` now. The other fields belong to a valid verdict of episodes. */
const WARNING_IS_A_RACE = [
  'exit 0 -> 1',
  'lost checkers.serial.evidence',
  'lost checkers.episodes.evidence.tried.serial.warnings',
  'lost checkers.liveness',
  'lost tested.episodes.serial.warnings',
];

export const CORRECTED: readonly Correction[] = [
  {
    because: 'The release dropped what a delete or a cas had found, and that answer shows a violation.',
    differences: ['exit 0 -> 2'],
    rows: ['new history: delete-finds-nothing.csv'],
  },
  {
    because: 'The release dropped such an answer, and its note was about the one reading that it judged.',
    differences: ['exit 0 -> 2', 'lost notes'],
    rows: ['new history: two-deletes-succeed.jsonl', 'new history: cas-finds-zero.csv'],
  },
  {
    because: 'Two deletes found one value, and the release ignored the flag that says so.',
    differences: ['exit 0 -> 1', 'lost notes'],
    rows: ['new history: two-deletes-succeed.jsonl --assume deleted=found'],
  },
  {
    because: 'The release took a cas that answered nil for applied.',
    differences: ['exit 1 -> 2', 'lost finding', 'lost witness'],
    rows: ['new history: cas-answers-nil.csv'],
  },
  {
    because: 'The backend has a race, and the release gave only a warning.',
    differences: WARNING_IS_A_RACE,
    rows: [
      'new backend: a loser that voids the payment of the winner',
      'new backend: a refund for a loser that has paid nothing',
      'new backend: a loser that leaves another value each time',
      'new backend: a bonus of 1 in each attempt',
      'new backend: a bonus in each attempt in a file of 0.3.0',
      'new backend: a transfer without a transaction',
      'new backend: a message that is sent twice with GET',
    ],
  },
  {
    because: 'Two clients get one ticket, and the release called that valid.',
    differences: ['exit 0 -> 1', 'lost checkers.serial.evidence', 'lost checkers.liveness'],
    rows: ['new backend: one ticket for two clients'],
  },
  {
    because:
      'No serial order gives the outcome. The release called it harmless by a guess that also passed damaged data, so these correct backends need `ignore`.',
    differences: WARNING_IS_A_RACE,
    rows: [
      'backend: a lock-out that counts atomically',
      'backend: a pending state',
      'backend: a declined payment',
      'backend: an audit of a conflict',
      'backend: a count of attempts in the same row',
      'backend: an audit of retries',
      'backend: a cache in a table',
      'backend: a cart that reads its answer',
      'backend: a cart in Redis',
    ],
  },
  {
    because: 'The same, and their runs go on until the recovery.',
    differences: WARNING_IS_A_RACE.filter((one) => one !== 'lost checkers.liveness'),
    rows: [
      'backend: a session that counts its requests',
      'backend: a rate limit in Redis',
      'backend: a cache that counts its hits',
    ],
  },
  {
    because: 'The release named a kill that had hit no node as the last fault.',
    differences: ['lost checkers.liveness.finding.extent'],
    rows: ['lockstep: panic, kill', 'lockstep: raise, kill', 'new lockstep: panic, kill', 'new lockstep: raise, kill'],
  },
  {
    because: 'The release called a promise valid that it had never checked.',
    differences: ['exit 0 -> 2'],
    rows: [
      'new system: protocol-without-its-promised-term, test',
      'new system: protocol-without-its-promised-term, campaign',
    ],
  },
  {
    because: 'A replica never counts, and the release never left a bare majority that needs it.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: protocol-whose-third-node-never-counts, test'],
  },
  {
    because: 'The same, and the release saw only the crashes of the client.',
    differences: ['exit 2 -> 1'],
    rows: ['new system: protocol-that-stands-still-beside-crashed-reads, test'],
  },
  {
    because: 'The cluster served, and the release took the crashes of the client for a standstill.',
    differences: ['exit 1 -> 2', 'lost checkers.majority.finding'],
    rows: ['new system: protocol-whose-client-crashes-in-a-wait, test'],
  },
  {
    because: 'The release only logged the uncaught error of a real node.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: real-protocol-that-throws-once, test'],
  },
  {
    because: 'The release crashed at a checker that returns no verdict.',
    differences: ['exit 255 -> 2'],
    rows: ['new system: checker-that-returns-false, test', 'new system: checker-that-returns-false, campaign'],
  },
  {
    because: 'A checker of the same name hid the broken invariant.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: checker-named-invariants, test'],
  },
  {
    because: 'A checker of the same name hid the broken invariant.',
    differences: ['exit 2 -> 1'],
    rows: ['new system: checker-named-invariants, campaign'],
  },
  {
    because: 'Two clients state that they hold one lock at the same time, and the release did not read `beliefMs`.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: holders-that-count-lost-renewals, test'],
  },
  {
    because: 'The release took an old term in a polled status for true.',
    differences: ['exit 1 -> 0', 'lost checkers.term-leaders.because', 'lost checkers.term-leaders.finding'],
    rows: ['new system: leader-whose-term-lags, test'],
  },
  {
    because: 'The release paused a node that nobody had asked it to pause.',
    differences: [
      'exit 1 -> 0',
      'lost checkers.nodes.because',
      'lost checkers.nodes.finding',
      'lost checkers.nodes.witness',
      'lost cause',
      'lost steps',
    ],
    rows: ['new system: replicas-that-promise-no-majority, test'],
  },
  {
    because: 'The release deleted a row under the running service, and blamed it for the errors.',
    differences: [
      'exit 1 -> 0',
      'lost checkers.logs',
      'lost checkers.requests.evidence.answers.draw.500 {} (info)',
      'lost checkers.episodes.evidence.tried.groups[].doubt',
      'lost tested.answers.draw.500 {} (info)',
      'lost tested.episodes.groups[].doubt',
    ],
    rows: ['new backend: a first row that the service remembers'],
  },
  {
    because: 'Only a fresh start shows this race on the first data.',
    differences: ['exit 0 -> 1', 'lost checkers.serial.evidence'],
    rows: ['new backend: a first row that is made twice', 'new backend: two founders in Redis'],
  },
  {
    because: 'Only a fresh start shows this race on the first data.',
    differences: ['exit 0 -> 1', 'lost checkers.rule:one-leader.evidence.waitedMs'],
    rows: ['new backend: two leaders against a rule'],
  },
  {
    because: 'The release left a group of requests untried. Now there is none to name.',
    differences: ['lost checkers.episodes.evidence.tried.namesLeft', 'lost tested.episodes.namesLeft'],
    rows: [
      'backend: the last item of a shared stock',
      'new backend: a stock of two whose loser uses up an id',
      'new backend: one founder in Redis',
    ],
  },
  {
    because: 'The file is written for 0.3.0, which allowed this 503.',
    differences: [
      'exit 1 -> 0',
      'lost checkers.serial.because',
      'lost checkers.serial.witness',
      'lost checkers.serial.finding',
    ],
    rows: ['new backend: a 503 in a file of 0.3.0'],
  },
  {
    because: 'The 503 is allowed, so only the data differs, and no answer of a request.',
    differences: [
      'lost checkers.serial.finding.facts.differences[].request',
      'lost checkers.episodes.evidence.tried.serial.races[].differences[].request',
      'lost tested.episodes.serial.races[].differences[].request',
    ],
    rows: ['new backend: a payout before a 503 in a file of 0.3.0'],
  },
];

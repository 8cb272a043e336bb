/** The rows of protocols for one family of faults that is too rare in other runs, such as pauses or changes of members. */
import { PAUSED_CLIENTS } from '../../../../nemesis/processes/pause.ts';
import { choices, range } from '../../entry.ts';
import type { Subject } from '../profile.ts';
import { ADVERSARIAL } from './adversarial.ts';
import { choosesFaults, type Row, SMALL } from './row.ts';

/** A restart or an impatient client often ends a stale lease before anybody relies on it. */
const FOCUSED = {
  ...ADVERSARIAL,
  when: choosesFaults,
  amounts: {
    ...ADVERSARIAL.amounts,
    nodes: choices(3, 3, 5),
    nemesisIntervalSeconds: range(0.5, 2),
    opTimeoutSeconds: choices(2, 5),
  },
};

/** Another client always waits for a lease that ends. */
const CONTENDED = {
  ...SMALL,
  when: choosesFaults,
  amounts: {
    ...FOCUSED.amounts,
    nodes: choices(3),
    clients: range(6, 12),
    rate: range(40, 70),
    timeLimitSeconds: choices(25),
    keyCount: choices(1, 2, 4),
  },
  maxCost: 3_000,
  nemesisCounts: [1],
  failoverSeconds: [0],
  readBack: 0,
};

/** A drift needs seconds to use up a margin, which the steps of an adversarial run do not last. */
const DRIFTING: Omit<Row, 'shares'> = {
  ...CONTENDED,
  name: 'drifting',
  summary: 'with clock drift',
  focus: { family: 'clock' },
  sureFaults: [{ oneOf: ['clock:drift', 'clock:drift', 'clock'], decisions: 5 }],
};

/** The adversary does not see the steps of clients, so only many pauses hit one between its check and its write. */
const STUTTERING: Omit<Row, 'shares'> = {
  ...CONTENDED,
  name: 'stuttering',
  summary: 'with many short pauses',
  focus: { family: 'pause' },
  sureFaults: [{ oneOf: ['pause:clients', 'pause:clients', 'pause'], decisions: 50 }],
};

const SHARE_WITH_LEASES = 28;

/** A target that asks for paused clients has clients that hold leases. Their mistakes show only in such long runs. */
function aroundLeases(row: Omit<Row, 'shares'>, share: number): readonly Row[] {
  const hasLeases = ({ target }: Subject): boolean =>
    target.variants.some(({ faults }) => faults?.includes(PAUSED_CLIENTS));
  return [
    { ...row, shares: { protocol: share }, when: (subject) => choosesFaults(subject) && !hasLeases(subject) },
    {
      ...row,
      shares: { protocol: SHARE_WITH_LEASES },
      when: (subject) => choosesFaults(subject) && hasLeases(subject),
    },
  ];
}

export const FOCUSED_ROWS: readonly Row[] = [
  // Among all means of the adversary, pauses and clocks are rare.
  {
    ...FOCUSED,
    name: 'pausing',
    summary: 'with pauses',
    shares: { protocol: 12 },
    focus: {
      family: 'pause',
      means: [
        ['pause', 'clients'],
        ['pause', 'clients', 'partition'],
      ],
    },
  },
  {
    ...FOCUSED,
    name: 'skewing',
    summary: 'with clock skew',
    shares: { protocol: 10 },
    focus: { family: 'clock', means: [['clock', 'partition']] },
  },
  ...aroundLeases(DRIFTING, 14),
  ...aroundLeases(STUTTERING, 8),
  // An adversarial run completes about two changes of members. Dozens in a row also reach the smallest clusters.
  {
    ...CONTENDED,
    name: 'reconfiguring',
    summary: 'with many changes of members',
    shares: { protocol: 14 },
    amounts: { ...ADVERSARIAL.amounts, nodes: choices(3), rate: range(4, 30), timeLimitSeconds: range(4, 12) },
    focus: { family: 'operator' },
    sureFaults: [
      { oneOf: ['operator'], decisions: 80 },
      { oneOf: ['operator:remove'], decisions: 30, share: 0.6 },
      { oneOf: ['partition:primaries'], decisions: 16, share: 0.75 },
      { oneOf: ['slow:network'], share: 0.7 },
      { oneOf: ['kill'], decisions: 40, share: 0.6 },
    ],
  },
  // A late answer uses up a lease, and a partition keeps the next one from making up for that.
  {
    ...CONTENDED,
    name: 'lagging',
    summary: 'with a slow network',
    shares: { protocol: 8 },
    amounts: { ...CONTENDED.amounts, rate: choices(30), timeLimitSeconds: choices(15) },
    focus: { family: 'packet', shape: 'delay' },
    sureFaults: [
      { oneOf: ['slow:network+latency=40'] },
      { oneOf: ['partition:majority-minority+clients'], decisions: 20, share: 1 },
    ],
  },
];

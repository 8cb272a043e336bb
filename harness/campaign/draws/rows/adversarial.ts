/** The rows in which the adversary aims all its faults at the steps of a protocol. */
import { choices, range } from '../../entry.ts';
import type { Profile } from '../profile.ts';
import { MANY_KEYS, type Row, SMALL } from './row.ts';

/** A few clients on one or two keys, so that each wrong value is read, and most steps belong to recoveries. */
export const ADVERSARIAL = {
  ...SMALL,
  name: 'adversarial',
  adversarySteps: 1_200,
  amounts: {
    nodes: choices(3, 3, 3, 3, 3, 3, 3, 4, 5, 5),
    clients: range(2, 5),
    rate: range(3, 40),
    timeLimitSeconds: choices(30),
    nemesisIntervalSeconds: range(0.4, 1.5),
    keyCount: choices(1, 1, 1, 1, 2, 3),
    opsPerKey: choices(10, 50, 200),
    opTimeoutSeconds: choices(0.3, 0.6, 0.6, 1, 2, 2),
  },
  amountsForFinalState: { ...MANY_KEYS, rate: range(15, 60) },
  maxCost: 500,
  nemesisCounts: [1, 2],
  failoverSeconds: [0, 0, 0.1],
  readerShares: [undefined, undefined, undefined, 0.4],
  readBack: 0.1,
  extremes: 2,
} satisfies Profile;

export const ADVERSARIAL_ROWS: readonly Row[] = [
  // The other rows of protocols have what the adversary lacks: loss, drift, crowds and long logs.
  { ...ADVERSARIAL, summary: 'with aimed faults', shares: { protocol: 65 } },
  // For patient clients, and for leases that last many heartbeats.
  {
    ...ADVERSARIAL,
    name: 'long adversarial',
    summary: 'long with aimed faults',
    shares: { protocol: 10 },
    amounts: {
      ...ADVERSARIAL.amounts,
      rate: range(1, 15),
      timeLimitSeconds: choices(90),
      opTimeoutSeconds: choices(2, 5, 5),
    },
    adversarySteps: 5_000,
  },
];

/** The rows of simulated systems whose faults are drawn among all that are allowed, and come by the clock. */
import { choices, range } from '../../entry.ts';
import { FEW_NODES, LONG, MANY_KEYS, type Row, SMALL } from './row.ts';

/**
 * So much load that a fault finds work in progress, and faults so long that another replica takes the work over. The start
 * of services costs as much as hundreds of operations, so each run has a fault that matters to a replica without a state.
 */
const BUSY = {
  ...SMALL,
  amounts: {
    clients: range(6, 16),
    rate: range(40, 80),
    timeLimitSeconds: range(8, 12),
    nemesisIntervalSeconds: range(0.7, 1.5),
    keyCount: choices(1, 2, 3, 10),
    opsPerKey: choices(3, 5, 10, 50),
    opTimeoutSeconds: choices(0.5, 2, 5, 5),
  },
  maxCost: 1_000,
  nemesisCounts: [0, 0, 1],
  sharpFaults: 0.1,
};

/** A lock gets two holders only if one replica is paused while another one and the database continue. */
const PAUSING = { mainFault: 'pause', onOneReplica: 0.85 };

export const TIMED_ROWS: readonly Row[] = [
  { ...BUSY, ...PAUSING, name: 'pausing', summary: 'with pauses', shares: { services: 25 } },
  { ...BUSY, name: 'killing', summary: 'with kills', shares: { services: 28 }, mainFault: 'kill' },
  { ...BUSY, name: 'partitioning', summary: 'with partitions', shares: { services: 12 }, mainFault: 'partition' },
  // Locks and jobs often expire only after 10 to 30 s.
  {
    ...BUSY,
    ...PAUSING,
    name: 'sparse',
    summary: 'with light load',
    shares: { services: 10 },
    amounts: {
      ...BUSY.amounts,
      rate: range(5, 20),
      timeLimitSeconds: range(40, 120),
      nemesisIntervalSeconds: range(8, 30),
      opTimeoutSeconds: choices(5, 60),
    },
    maxCost: 3_000,
  },

  // Most violations need a few operations and one fault at the right moment, so the number of runs counts.
  {
    ...SMALL,
    name: 'tiny',
    shares: { plain: 30 },
    amounts: {
      nodes: FEW_NODES,
      clients: range(2, 8),
      rate: range(10, 100),
      timeLimitSeconds: range(2, 6),
      nemesisIntervalSeconds: range(0.15, 1),
      keyCount: choices(1, 1, 2, 3),
      opsPerKey: choices(5, 10, 20, 50, 200),
      opTimeoutSeconds: choices(0.2, 0.5, 1, 2),
    },
    maxCost: 400,
    nemesisCounts: [0, 0, 1, 1, 1, 2, 2],
    sharpFaults: 0.55,
  },
  // Many faults overlap, and each recovery is interrupted by the next fault.
  {
    ...SMALL,
    name: 'stormy',
    summary: 'with many faults at once',
    shares: { protocol: 6, services: 8, plain: 20 },
    amounts: {
      nodes: FEW_NODES,
      clients: range(3, 16),
      rate: range(15, 150),
      timeLimitSeconds: range(4, 12),
      nemesisIntervalSeconds: range(0.2, 1.2),
      keyCount: choices(1, 1, 2, 3, 10),
      opTimeoutSeconds: choices(0.3, 0.5, 1, 2),
    },
    amountsForFinalState: MANY_KEYS,
    maxCost: 1_000,
    nemesisCounts: [2, 3, 3, 4, 5, 9],
    sharpFaults: 0.3,
  },
  // Many clients at once, on one key or on very many, and the settings that the target declares as extreme.
  {
    ...SMALL,
    name: 'extreme',
    summary: 'with heavy load',
    shares: { protocol: 7, services: 8, plain: 20 },
    amounts: {
      nodes: choices(2, 3, 3, 3, 3, 3, 4, 5, 6),
      clients: range(6, 60),
      rate: range(100, 1_000),
      timeLimitSeconds: range(1, 4),
      nemesisIntervalSeconds: range(0.05, 0.6),
      keyCount: choices(1, 1, 1, 2, 3, 20, 100),
      opsPerKey: choices(3, 5, 10, 40, 400),
      opTimeoutSeconds: choices(0.1, 0.5, 1, 5),
    },
    amountsForFinalState: MANY_KEYS,
    maxCost: 1_000,
    nemesisCounts: [0, 1, 1, 2, 2, 3],
    zones: 0.15,
    extremes: 2,
    sharpFaults: 0.45,
  },
  // Little load and many changes of the leader: logs stay short and differ, and leases have the time to expire.
  {
    ...SMALL,
    name: 'sparse',
    summary: 'with light load',
    shares: { protocol: 9, plain: 18 },
    amounts: {
      nodes: choices(2, 3, 3, 3, 3, 4, 5, 5, 5, 6),
      clients: range(2, 8),
      rate: range(3, 25),
      timeLimitSeconds: range(8, 30),
      nemesisIntervalSeconds: range(0.2, 4),
      keyCount: choices(1, 1, 2, 3, 20),
      opTimeoutSeconds: choices(0.3, 1, 2, 5, 5),
    },
    amountsForFinalState: MANY_KEYS,
    maxCost: 1_000,
    nemesisCounts: [1, 1, 2, 2, 2, 3],
    extremes: 2,
    sharpFaults: 0.25,
  },
  // Large clusters, long logs, and faults that outlast every timeout.
  {
    ...LONG,
    shares: { protocol: 3, services: 9, plain: 12 },
    amountsForFinalState: MANY_KEYS,
    maxCost: 20_000,
    sharpFaults: 0.1,
    readBack: 0.5,
  },
];

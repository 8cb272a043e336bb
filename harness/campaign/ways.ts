/**
 * The ways to draw a run. No single one finds all kinds of bugs, so a campaign mixes them (mix.ts). A way knows nothing
 * of any target: it only replaces the defaults of an entry, and never what the user has fixed.
 *
 * Journals store run numbers and not plans. After a release, a change here needs a new `DRAWS_VERSION`.
 */
import type { Means } from '../../nemesis/adversary/means.ts';
import { type Amounts, choices, range } from './entry.ts';

export interface Way {
  /** An adjective for its runs, as in "120 tiny runs". */
  readonly name: string;
  /** Its part of the time, relative to the other ways. A way with cheap runs therefore gets more of them. */
  readonly share: number;
  readonly amounts: Partial<Amounts>;
  /** Replaces some of them if the workload judges only the final state. */
  readonly amountsForFinalState?: Partial<Amounts>;
  /** A run that would cost more gets less time and load. The unit is that of `costOf`. */
  readonly maxCost: number;
  /** The distribution of the number of nemeses. */
  readonly nemesisCounts: readonly number[];
  /** Patient clients (0), impatient ones, and clients that visit nodes when a fault ends (all others). */
  readonly failoverSeconds: readonly number[];
  /** The shares of clients that only read, if the workload allows it. Left out: none. */
  readonly readerShares?: readonly (number | undefined)[];
  /** The share of runs with zones. */
  readonly zones: number;
  /** Multiplies the weight of the variants with `isExtreme`. */
  readonly extremes: number;
  /** The probability of each of `crash`, `slow` and `late`, if the environment has them. */
  readonly sharpFaults?: number;
  /** The share of runs that read keys back after faults. Left out: as in a single test. */
  readonly readBack?: number;
  /** `aimed`: shapes that hit the leader are more likely. `combined`: only combinations such as `compound`, if any. */
  readonly faults?: 'aimed' | 'combined';
  /** A family that each run has, beside the `nemesisCounts` others. If the entry lacks it, another one takes its place. */
  readonly mainFault?: string;
  /** The probability that the main fault hits one replica of a service, and never its store. */
  readonly onOneReplica?: number;
  /** Each run, or that `share` of them, has a nemesis of each of these. Others are drawn only if the variant survives none. */
  readonly sureFaults?: readonly {
    readonly oneOf: readonly string[];
    readonly decisions: number;
    readonly share?: number;
  }[];
  /** The one nemesis of each run. No plan can be drawn unless the user and a variant allow it. With 0 decisions, it gets no interval. */
  readonly onlyFault?: {
    readonly name: string;
    readonly decisions: number;
    /** The share of runs that also have a nemesis of the target, such as its compactions. */
    readonly ownRequests?: number;
  };
  /** Its runs have the adversary, which ends their load after so many steps, unless the user has set the time. */
  readonly adversarySteps?: number;
  /** Only variants that allow a fault of `family`, or that shape, are drawn. An adversary has only the `means` of one of these lists. */
  readonly focus?: { readonly family: string; readonly shape?: string; readonly means?: readonly (readonly Means[])[] };
  /** Its runs play all trials that are allowed. A frequent bug ends each run, so later ones have another order. */
  readonly trials?: 'in order' | 'shuffled';
  /** Each run plays only this part of the list. */
  readonly someTrials?: { readonly from: number; readonly count: number };
  /** Its runs have this many episodes, with kills if those are allowed, and no random load. */
  readonly episodes?: number;
  /** Its runs have the default workload and settings of the target, as far as the variants allow. */
  readonly prefersDefaults?: true;
  /** This share of its runs has a workload with `countsChanges`, if the variant has one. */
  readonly countingWorkloads?: number;
  /** Its runs are meant to be cheap. */
  readonly isSmall?: true;
}

/** The only way of releases up to 0.2.0. Their journals need it exactly as it is. */
export const FIRST_WAY: Way = {
  name: 'long',
  share: 1,
  amounts: {},
  maxCost: Number.POSITIVE_INFINITY,
  nemesisCounts: [0, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 3, 3, 3, 4, 5, 6],
  failoverSeconds: [0, 0, 0.05, 0.2, 1],
  zones: 0.1,
  extremes: 0,
};

const SMALL = {
  failoverSeconds: [0, 0, 0, 0, 0.05, 0.2],
  zones: 0.05,
  extremes: 1,
  readBack: 0.5,
  faults: 'aimed',
  isSmall: true,
} as const;
const FEW_NODES = choices(3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5);

export const SIMULATED_WAYS: readonly Way[] = [
  // Most violations need a few operations and one fault at the right moment, so the number of runs counts.
  {
    ...SMALL,
    name: 'tiny',
    share: 30,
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
    share: 20,
    amounts: {
      nodes: FEW_NODES,
      clients: range(3, 16),
      rate: range(15, 150),
      timeLimitSeconds: range(4, 12),
      nemesisIntervalSeconds: range(0.2, 1.2),
      keyCount: choices(1, 1, 2, 3, 10),
      opTimeoutSeconds: choices(0.3, 0.5, 1, 2),
    },
    maxCost: 1_000,
    nemesisCounts: [2, 3, 3, 4, 5, 9],
    sharpFaults: 0.3,
  },
  // Many clients at once, on one key or on very many, and the settings that the target declares as extreme.
  {
    ...SMALL,
    name: 'extreme',
    share: 20,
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
    share: 18,
    amounts: {
      nodes: choices(2, 3, 3, 3, 3, 4, 5, 5, 5, 6),
      clients: range(2, 8),
      rate: range(3, 25),
      timeLimitSeconds: range(8, 30),
      nemesisIntervalSeconds: range(0.2, 4),
      keyCount: choices(1, 1, 2, 3, 20),
      opTimeoutSeconds: choices(0.3, 1, 2, 5, 5),
    },
    maxCost: 1_000,
    nemesisCounts: [1, 1, 2, 2, 2, 3],
    extremes: 2,
    sharpFaults: 0.25,
  },
  // Large clusters, long logs, and faults that outlast every timeout.
  { ...FIRST_WAY, share: 12, maxCost: 20_000, extremes: 1, sharpFaults: 0.1, readBack: 0.5 },
];

/** The next write repairs a key, so with few keys only the last fault of a run would be tested. */
const MANY_KEYS = { keyCount: range(20, 80) };

/** A few clients on one or two keys, so that each wrong value is read, and most steps belong to recoveries. */
export const ADVERSARIAL_WAY: Way = {
  ...SMALL,
  name: 'adversarial',
  share: 65,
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
};

const SHARES_FOR_PROTOCOLS: { readonly [way: string]: number } = { stormy: 6, extreme: 7, sparse: 9, long: 3 };

/** For targets whose steps the adversary can watch. The other ways have what it lacks: loss, drift, crowds and long logs. */
export const PROTOCOL_WAYS: readonly Way[] = [
  ADVERSARIAL_WAY,
  // For patient clients, and for leases that last many heartbeats.
  {
    ...ADVERSARIAL_WAY,
    name: 'long adversarial',
    share: 10,
    amounts: {
      ...ADVERSARIAL_WAY.amounts,
      rate: range(1, 15),
      timeLimitSeconds: choices(90),
      opTimeoutSeconds: choices(2, 5, 5),
    },
    adversarySteps: 5_000,
  },
  ...withShares(SHARES_FOR_PROTOCOLS).map((way) => ({ ...way, amountsForFinalState: MANY_KEYS })),
];

const FOCUSED: Way = {
  ...ADVERSARIAL_WAY,
  amounts: {
    ...ADVERSARIAL_WAY.amounts,
    nodes: choices(3, 3, 5),
    nemesisIntervalSeconds: range(0.5, 2),
    opTimeoutSeconds: choices(2, 5),
  },
};

/** Another client always waits for a lease that ends. */
const CONTENDED = {
  ...SMALL,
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
} as const;

/**
 * Added to those after 0.5.0. Among all means of the adversary, pauses and clocks are rare, and a restart or an impatient
 * client often ends a stale lease before anybody relies on it.
 */
export const FOCUSED_WAYS: readonly Way[] = [
  {
    ...FOCUSED,
    name: 'pausing',
    share: 12,
    focus: {
      family: 'pause',
      means: [
        ['pause', 'clients'],
        ['pause', 'clients', 'partition'],
      ],
    },
  },
  { ...FOCUSED, name: 'skewing', share: 10, focus: { family: 'clock', means: [['clock', 'partition']] } },
  // A drift needs seconds to use up a margin, which the steps of an adversarial run do not last.
  {
    ...CONTENDED,
    name: 'drifting',
    share: 14,
    focus: { family: 'clock' },
    sureFaults: [{ oneOf: ['clock:drift', 'clock:drift', 'clock'], decisions: 5 }],
  },
  // The adversary does not see the steps of clients, so only many pauses hit one between its check and its write.
  {
    ...CONTENDED,
    name: 'stuttering',
    share: 8,
    focus: { family: 'pause' },
    sureFaults: [{ oneOf: ['pause:clients', 'pause:clients', 'pause'], decisions: 50 }],
  },
  // An adversarial run completes about two changes of members. Dozens in a row also reach the smallest clusters.
  {
    ...CONTENDED,
    name: 'reconfiguring',
    share: 14,
    amounts: { ...ADVERSARIAL_WAY.amounts, nodes: choices(3), rate: range(4, 30), timeLimitSeconds: range(4, 12) },
    focus: { family: 'operator' },
    sureFaults: [
      { oneOf: ['operator'], decisions: 80 },
      { oneOf: ['operator:remove'], decisions: 30, share: 0.6 },
      { oneOf: ['partition:primaries'], decisions: 16, share: 0.75 },
      { oneOf: ['slow:network'], decisions: 0, share: 0.7 },
    ],
  },
  // A late answer uses up a lease, and a partition keeps the next one from making up for that.
  {
    ...CONTENDED,
    name: 'lagging',
    share: 8,
    amounts: { ...CONTENDED.amounts, rate: choices(30), timeLimitSeconds: choices(15) },
    focus: { family: 'packet', shape: 'delay' },
    sureFaults: [
      { oneOf: ['slow:network+latency=40'], decisions: 0 },
      { oneOf: ['partition:majority-minority+clients'], decisions: 20, share: 1 },
    ],
  },
];

function withShares(shares: { readonly [way: string]: number }): readonly Way[] {
  return SIMULATED_WAYS.flatMap((way) => {
    const share = shares[way.name];
    return share === undefined ? [] : [{ ...way, share }];
  });
}

/** So much load that a fault finds work in progress, and faults so long that another replica takes the work over. */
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
} as const;

/** A lock gets two holders only if one replica stands still while another one and the database go on. */
const PAUSING = { mainFault: 'pause', onOneReplica: 0.85 };

const SHARES_FOR_SERVICES: { readonly [way: string]: number } = { stormy: 8, extreme: 8, long: 9 };

/**
 * For named services in the simulation. Their start costs as much as hundreds of operations, so a minute has a dozen
 * runs, and none should be spent on faults that do nothing to a replica without a state.
 */
export const SERVICE_WAYS: readonly Way[] = [
  { ...BUSY, name: 'pausing', share: 25, ...PAUSING },
  { ...BUSY, name: 'killing', share: 28, mainFault: 'kill' },
  { ...BUSY, name: 'partitioning', share: 12, mainFault: 'partition' },
  // Locks and jobs often expire only after 10 to 30 s.
  {
    ...BUSY,
    name: 'sparse',
    share: 10,
    amounts: {
      ...BUSY.amounts,
      rate: range(5, 20),
      timeLimitSeconds: range(40, 120),
      nemesisIntervalSeconds: range(8, 30),
      opTimeoutSeconds: choices(5, 60),
    },
    maxCost: 3_000,
    ...PAUSING,
  },
  ...withShares(SHARES_FOR_SERVICES),
];

/** Enough writes for a snapshot, and so many keys that a lost write is read back before the next one hides it. */
const WRITING = {
  ...SMALL,
  amounts: {
    nodes: FEW_NODES,
    clients: range(2, 8),
    rate: range(80, 160),
    timeLimitSeconds: range(3, 4),
    nemesisIntervalSeconds: range(0.5, 1),
    keyCount: choices(3, 10, 20),
    opsPerKey: choices(20, 50, 200),
    opTimeoutSeconds: choices(0.2, 0.5),
  },
  maxCost: 600,
  nemesisCounts: [1],
  readBack: 1,
} as const;

/**
 * Only for journals of 0.5.0 and earlier, in place of crash-way.ts. They were added for simulated services that keep their
 * own files.
 */
export const DURABILITY_WAYS: readonly Way[] = [
  {
    ...WRITING,
    name: 'crashing',
    share: 90,
    sureFaults: [
      // Most messages promise nothing, such as the answers to reads, so this needs many attempts.
      { oneOf: ['crash:power+send'], decisions: 20 },
      // A power failure undoes a step that came too early, such as a truncation, and a kill does not.
      { oneOf: ['crash:kill+write', 'crash:kill+torn+power+write+sync'], decisions: 8 },
    ],
  },
  { ...WRITING, name: 'power-failing', share: 35, sureFaults: [{ oneOf: ['disk:lose-names'], decisions: 6 }] },
];

const REAL = { ...FIRST_WAY, failoverSeconds: [0.2, 0.5, 0.5, 1], extremes: 1 } as const;

/** A real cluster needs seconds to start, and few runs fit into a night. So each run gets as many faults as it can take. */
export const REAL_WAYS: readonly Way[] = [
  {
    ...REAL,
    name: 'combined',
    share: 50,
    amounts: {
      nodes: choices(3),
      clients: range(6, 12),
      rate: range(60, 150),
      timeLimitSeconds: choices(40),
      nemesisIntervalSeconds: range(0.5, 1),
      keyCount: choices(1, 2, 3, 5),
      opsPerKey: choices(100, 200, 400),
      opTimeoutSeconds: choices(5),
    },
    nemesisCounts: [1],
    zones: 0,
    faults: 'combined',
  },
  {
    ...REAL,
    name: 'stormy',
    share: 25,
    amounts: { nodes: choices(3, 3, 5), nemesisIntervalSeconds: range(0.7, 2), keyCount: choices(1, 2, 3, 5, 10) },
    nemesisCounts: [1, 2, 2, 3],
    faults: 'aimed',
  },
  { ...FIRST_WAY, share: 25, extremes: 1 },
];

/** Writes end most waits of trials, so a high rate makes them short. */
export const TRIALS_WAY: Way = {
  ...REAL,
  name: 'trials',
  share: 100,
  trials: 'shuffled',
  amounts: {
    nodes: choices(3, 3, 3, 5),
    clients: choices(10),
    rate: choices(120),
    timeLimitSeconds: choices(90),
    keyCount: choices(2, 3, 5),
    opsPerKey: choices(50, 100),
    opTimeoutSeconds: choices(5),
  },
  failoverSeconds: [0.3],
  nemesisCounts: [0],
  zones: 0,
  readBack: 1,
};

/** After 0.4.0, a slow cluster has the time for several failovers, and some runs have many writes open at each fault. */
export const LONG_TRIALS_WAY: Way = {
  ...TRIALS_WAY,
  share: 450,
  amounts: { ...TRIALS_WAY.amounts, clients: choices(10, 10, 40), timeLimitSeconds: choices(180) },
};

/**
 * In virtual time, the trials are divided among short runs. A new cluster costs about as much as one trial, each replay costs
 * the whole run, and a run that the end of the campaign cuts short could not be repeated from its seed.
 */
export const SHORT_TRIALS_WAY: Way = {
  ...LONG_TRIALS_WAY,
  someTrials: { from: 0, count: 4 },
  amounts: { ...LONG_TRIALS_WAY.amounts, timeLimitSeconds: choices(60) },
};

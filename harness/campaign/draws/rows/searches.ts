/** The rows that try one fault at many places of a program: at its connections, in its write path and in its threads. */
import { resolveNemesis } from '../../../../nemesis/index.ts';
import { CONNECTION } from '../../../../nemesis/network/connection.ts';
import { STALL } from '../../../../nemesis/stalls/stall.ts';
import { POINTS } from '../../../../nemesis/storage/crash-points.ts';
import { isService } from '../../../../targets/target.ts';
import { nemesesOf } from '../../../definitions/names.ts';
import { speaksMaelstrom } from '../../../environments/maelstrom/protocol.ts';
import { type Amount, choices, isFixed, range } from '../../entry.ts';
import type { Subject } from '../profile.ts';
import { FEW_NODES, type Row, SMALL } from './row.ts';

const survivesFailedSync = ({ target }: Subject): boolean => target.promises?.survivesFailedSync === true;

const keepsOwnFiles = ({ target }: Subject): boolean =>
  target.isNodeService === true &&
  target.file !== undefined &&
  !target.prefersProcesses &&
  !speaksMaelstrom(target) &&
  !target.services?.some(({ use }) => use !== undefined);

function isSimulatedWithReplicas({ kind, entry, target }: Subject): boolean {
  const { services, maximumNodes, defaultNodes = maximumNodes } = target;
  const asked = 'choices' in entry.nodes ? Math.max(...entry.nodes.choices) : entry.nodes.high;
  const sizes = services?.map(({ nodes }) => nodes.length) ?? [isFixed(entry, 'nodes') ? asked : defaultNodes];
  return kind === 'binaries' && sizes.some((size) => size > 2);
}

export interface Load {
  readonly seconds: Amount;
  readonly rate: number;
  readonly hasRealPrograms?: boolean;
}

/** Three nodes under a steady load, for a run with one fault or none. */
export const steady = ({ seconds, rate, hasRealPrograms }: Load) =>
  ({
    amounts: {
      nodes: choices(3),
      clients: choices(6),
      rate: choices(rate),
      timeLimitSeconds: seconds,
      keyCount: choices(3),
      opsPerKey: choices(50),
      // A simulated client that waits for a deposed leader must soon ask it again. Real ones have visitors for that.
      opTimeoutSeconds: choices(hasRealPrograms || rate < 10 ? 5 : 1),
    },
    failoverSeconds: [hasRealPrograms ? 0.5 : 0],
    readBack: 1,
    isSmall: true,
  }) as const;

/** Faults of storage and threads need operations of any kind. The other workloads still get a few of these runs. */
const CHEAP = 0.9;

/** Crashes a system at each point of its write path. Each load has enough writes for a compaction. */
const crashPoints = (load: Load) => ({
  ...steady(load),
  name: 'crashing',
  summary: 'with crashes at writes or answers',
  baseline: 'crash points',
  // Few keys are read back quickly. They are soon left alone, so that no later write hides their loss.
  amounts: { ...steady(load).amounts, clients: choices(3), keyCount: choices(1), opsPerKey: choices(10) },
  onlyFault: { name: POINTS },
  // The next crash waits for successful operations.
  cheapWorkloads: CHEAP,
  failoverSeconds: [0.2],
});

export const LOST_SYNC = 'disk:lost-fsync';

/**
 * The next write to its page saves a dropped write, so mostly the last one is lost. That calls for many short faults. Any
 * other fault could restart a node which has stopped at the error, and let it read the dropped writes.
 */
const failedSyncs = ({ hasRealPrograms }: { readonly hasRealPrograms: boolean }) => ({
  ...steady({ seconds: choices(20), rate: 40, hasRealPrograms }),
  name: 'failing syncs',
  summary: 'with failed syncs',
  baseline: 'failed syncs',
  onlyFault: { name: LOST_SYNC, decisions: 40 },
  cheapWorkloads: CHEAP,
  extremes: 0,
});

/** A break costs no start of a process, so a run has dozens. The longer runs let a slow reconnect finish between them. */
const breaks = (load: Load, decisions: number) => ({
  ...steady(load),
  name: 'disconnecting',
  summary: 'with broken connections',
  baseline: 'broken connections',
  // A target may have its own nemesis of this name.
  when: ({ target }: Subject) => resolveNemesis(CONNECTION, nemesesOf(target))?.needsTcp === true,
  onlyFault: { name: CONNECTION, decisions },
  causesRetries: true as const,
  countingWorkloads: 0.75,
});

// A target may have its own nemesis of this name.
const stallsThreads = ({ target }: Subject): boolean => resolveNemesis(STALL, nemesesOf(target))?.needsThreads === true;

interface Stalls {
  readonly form: string;
  readonly rate: Amount;
  readonly seconds: number;
  readonly ownRequests: number;
}

/** The load is light, because a race needs one request at the right place, and the time is better spent on more places. */
const stalls = (name: string, { form, rate, seconds, ownRequests }: Stalls) =>
  ({
    name,
    baseline: name,
    when: stallsThreads,
    amounts: {
      nodes: choices(3),
      clients: range(6, 9),
      rate,
      timeLimitSeconds: choices(seconds),
      keyCount: choices(1, 2),
      opsPerKey: choices(50, 200),
      opTimeoutSeconds: choices(1),
    },
    // Two members cannot replace a frozen leader, so each of its stalls would last until the limit.
    onlyFault: { name: `${STALL}:${form}`, ownRequests, keepsMembers: form === 'freeze' },
    cheapWorkloads: CHEAP,
    // A thread that is late between its comparison and its write harms no plain write.
    racingWorkloads: 0.5,
    // A race mostly damages one key of one replica, which the next write would hide.
    countingWorkloads: 0.75,
    readBack: 1,
    isSmall: true,
  }) as const;

export const BRIEF_STALLS = `${STALL}:brief`;

/** A stall lasts for a few operations, so these have to collide. Keys change often, because some races need a new one. */
const BRIEF: Row = {
  name: 'brief stalls',
  summary: 'with brief stalls',
  baseline: 'brief stalls',
  shares: { binaries: 450 },
  when: stallsThreads,
  amounts: {
    nodes: choices(3),
    clients: range(7, 9),
    rate: choices(100),
    timeLimitSeconds: choices(30),
    keyCount: choices(2),
    opsPerKey: choices(10),
    opTimeoutSeconds: choices(1),
  },
  onlyFault: { name: BRIEF_STALLS, ownRequests: 0.5, countsTurns: true },
  cheapWorkloads: CHEAP,
  racingWorkloads: 0.75,
  countingWorkloads: 0.5,
  readBack: 1,
  isSmall: true,
};

/** The rows with a `baseline` get their first runs in this order. */
export const SEARCH_ROWS: readonly Row[] = [
  BRIEF,
  { ...breaks({ seconds: choices(8, 8, 20), rate: 50 }, 60), shares: { services: 40, plain: 40 } },
  {
    ...crashPoints({ seconds: choices(20), rate: 100, hasRealPrograms: true }),
    shares: { real: 200, binaries: 450 },
    when: (subject) => !speaksMaelstrom(subject.target) && !isSimulatedWithReplicas(subject),
  },
  // Replicas may need seconds for each series of crashes, so they get the same operations in twice the time.
  {
    ...crashPoints({ seconds: choices(40), rate: 50, hasRealPrograms: true }),
    shares: { binaries: 450 },
    when: (subject) => !speaksMaelstrom(subject.target) && isSimulatedWithReplicas(subject),
  },
  { ...breaks({ seconds: choices(20), rate: 60, hasRealPrograms: true }, 60), shares: { real: 150, binaries: 350 } },
  { ...crashPoints({ seconds: choices(6), rate: 150 }), shares: { services: 200, plain: 200 }, when: keepsOwnFiles },
  // The adversary crashes nodes, too, so a protocol needs only a small share.
  {
    ...crashPoints({ seconds: choices(30), rate: 60 }),
    shares: { protocol: 8, plain: 8 },
    when: ({ target }) => !isService(target),
  },
  // Given faults get the writes that crash points would have. Many keys keep the next write from hiding a lost one.
  {
    ...SMALL,
    name: 'writing',
    shares: { services: 125, plain: 125 },
    when: (subject) => subject.hasGivenFaults && keepsOwnFiles(subject),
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
    readBack: 1,
  },

  // These faults hit one of many moments, so their baseline runs are not enough.
  {
    name: 'reconnecting',
    summary: 'with crashes of databases',
    shares: { services: 'turn', plain: 'turn' },
    repeats: 'flapping',
  },
  {
    name: 'interrupting',
    summary: 'with crashes of workers',
    shares: { services: 'turn', plain: 'turn' },
    repeats: 'interruption',
  },
  {
    ...failedSyncs({ hasRealPrograms: true }),
    shares: { real: 'turn', binaries: 'turn' },
    when: (subject) => survivesFailedSync(subject) && isService(subject.target),
  },
  {
    ...failedSyncs({ hasRealPrograms: false }),
    shares: { services: 'turn', plain: 'turn' },
    when: (subject) => survivesFailedSync(subject) && keepsOwnFiles(subject),
  },

  {
    ...stalls('stalls and kills', { form: 'kill', rate: range(20, 40), seconds: 60, ownRequests: 0.3 }),
    summary: 'with stalled threads and kills',
    shares: { binaries: 700 },
  },
  {
    ...stalls('stalls of leaders', { form: 'freeze', rate: range(10, 20), seconds: 150, ownRequests: 0.3 }),
    summary: 'with stalled threads of paused leaders',
    shares: { binaries: 700 },
  },
  {
    ...stalls('stalls', { form: 'late', rate: range(30, 60), seconds: 40, ownRequests: 0.8 }),
    summary: 'with stalled threads',
    shares: { binaries: 100 },
  },
];

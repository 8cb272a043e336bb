/**
 * The faults that an environment can inject into a cluster. A nemesis decides which fault happens and the environment
 * carries it out. Each nemesis lists the capabilities that it needs; a plan is refused before the run starts if the
 * environment lacks one of them.
 */
import type { Json } from '../harness/core/json.ts';
import type { DiskRecord } from '../histories/disk-record.ts';
import type { Endpoints, NodeId, Runtime } from '../targets/runtime.ts';
import type { EventFilter, Interceptor, NodeEvent } from './aiming/node-event.ts';
import type { MessageAim, Steps } from './aiming/steps.ts';
import type { ConnectionFaults } from './network/connection-faults.ts';
import type { ThreadFaults } from './stalls/threads.ts';

export {
  type EventFilter,
  type EventKind,
  NODE_ACTIONS,
  type NodeAction,
  type NodeEvent,
} from './aiming/node-event.ts';

/** The faults that an environment can offer, by kind. */
export interface Faults {
  readonly network: NetworkFaults;
  readonly process: ProcessFaults;
  readonly pause: PauseFaults;
  readonly clock: ClockFaults;
  readonly disk: DiskFaults;
  readonly file: FileFaults;
  readonly version: VersionFaults;
  readonly access: AccessFaults;
  readonly twins: TwinFaults;
  /**
   * The simulation has these two, and real services have the events of their disks. Other environments lack them.
   */
  readonly event?: EventFaults;
  readonly timing?: TimingFaults;
  /** Only a run with stand-ins for outside hosts has them. */
  readonly outside?: OutsideFaults;
  /** Only systems that use TCP have them. */
  readonly connection?: ConnectionFaults;
}

/** A kind of faults, such as `network`. */
export type FaultKind = keyof Faults;

/** Returns optional faults, which must exist. A plan that needs them is refused where they are missing. */
export function offered<T>(faults: T | undefined): T {
  if (faults === undefined) throw new Error('only the simulation has this fault');
  return faults;
}

/** The faults on one direction of a connection between two nodes. A missing field means no such fault. */
export interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly cut?: boolean;
  /** Probability, 0 to 1. */
  readonly loss?: number;
  readonly delayMs?: number;
  /** Mean of a random extra delay (exponential distribution), added to delayMs. */
  readonly jitterMs?: number;
  /** Probability, 0 to 1, that a message arrives twice. */
  readonly duplicate?: number;
  /** Probability, 0 to 1, that a message is held back so that later ones overtake it. */
  readonly reorder?: number;
  /** The link carries no more than this. Up to one second of data waits, and what exceeds that is lost. */
  readonly kbitPerSecond?: number;
  /** Holds back messages that would decide something, until a competing attempt has overtaken them. */
  readonly duel?: boolean;
  /**
   * Whether the faults also affect clients, as if each were in the same place as the node that it contacts first: the
   * clients of `from` on their way to `to`, and `from` on its way to the clients of `to`. This includes clients that
   * connect later.
   */
  readonly withClients?: boolean;
}

/**
 * The effects that an environment supports on links. `one-way`: one direction can fail while the other still works.
 * `clients`: a fault can affect some clients and leave the others alone.
 */
export type LinkEffect =
  'cut' | 'one-way' | 'loss' | 'delay' | 'jitter' | 'duplicate' | 'reorder' | 'bandwidth' | 'duel' | 'clients';

/** Cuts and heals the links between nodes. */
export interface NetworkFaults {
  /**
   * Replaces all link faults of one layer at once; an empty list heals the layer. Each nemesis has its own layer, and
   * the faults of all layers add up, so a partition nemesis and a packet nemesis do not undo each other. Resolves with
   * the number of messages affected since the last call for this layer.
   */
  setLinks(layer: string, links: readonly Link[]): Promise<{ readonly touched: number }>;
}

/** Kills and restarts nodes. */
export interface ProcessFaults {
  /**
   * Sends SIGKILL. A service keeps all that it has written. A program has no operating system that could keep its
   * un-synced writes, and may lose them. Resolves false if the node was already down.
   */
  kill(node: NodeId): Promise<boolean>;
  /**
   * Sends SIGTERM, and kills what still runs after `limitMs`. Resolves when the node is down, and with undefined if it
   * was down already. A program has no handler for signals, so it ends at once. Every built-in environment with kills has it.
   */
  terminate?(node: NodeId, limitMs: number): Promise<'ended' | 'killed' | undefined>;
  /** Resolves false if the node was already up. */
  start(node: NodeId): Promise<boolean>;
  /** @internal Only for unchanged programs in the simulation. */
  readonly threads?: ThreadFaults | undefined;
  /** @internal The number of crashes at each point of the first start, if the run has asked for them. */
  readonly firstStartCrashes?: { readonly [point: string]: number };
}

/** Pauses and resumes nodes. */
export interface PauseFaults {
  /**
   * Pauses a node or a client's endpoint (SIGSTOP): timers and messages wait and are delivered on resume. Resolves
   * false if it was already paused, down or closed.
   */
  pause(node: NodeId): Promise<boolean>;
  /**
   * Resolves with the number of events (messages, timers, disk completions) that waited during the pause, even if the
   * node was killed or the client was closed in the meantime.
   */
  resume(node: NodeId): Promise<number>;
}

/** The clocks of nodes, and of clients that are open. */
export interface ClockFaults {
  /** Jumps the wall clock once. */
  bump(node: NodeId, deltaMs: number): Promise<void>;
  /** Makes the wall and monotonic clocks run fast (positive) or slow (negative), in parts per million. */
  drift(node: NodeId, ppm: number): Promise<void>;
  /** Switches the wall clock between the true time and the true time + deltaMs, once per period. */
  strobe(node: NodeId, deltaMs: number, periodMs: number): Promise<void>;
  /**
   * Restores the true time and rate. A monotonic clock never jumps: it keeps what it has gained or lost, or, in a real
   * service, drifts back to true time no faster than it drifted away.
   */
  reset(node: NodeId): Promise<void>;
}

/**
 * What a power failure leaves of the writes that were not synced. `lose`: nothing. `tear`: the first ones, and a part of
 * the next. Only for services: `reorder` leaves any of their sectors, and `lose-names` is `lose` that also undoes the
 * changes of each directory since its own last sync.
 */
export type PowerFailure = 'lose' | 'tear' | 'reorder' | 'lose-names';

/** `keep-last` leaves all names and the last change of data, and loses all other un-synced data. */
export type DiskState = PowerFailure | 'keep-last';

/** What a disk has lost in a power failure. */
export interface LostWrites {
  /** Number of writes that were lost completely or in part. */
  readonly writes: number;
  readonly bytes: number;
  /** The lost changes and the last calls of a few files. Missing if all was synced, or if the disk keeps no record. */
  readonly record?: Omit<DiskRecord, 'node'> | undefined;
}

/** Faults of disks, such as the loss of writes that were not synced. */
export interface DiskFaults {
  /** Kills the node if it runs, and takes away un-synced writes. Every built-in environment with disks has it. */
  powerFailure?(node: NodeId, kind: DiskState): Promise<LostWrites>;
  /**
   * For services: like `failSync`, but a failed sync drops its writes. They stay readable until the power fails, and
   * later syncs succeed without storing them.
   */
  loseFsync?(node: NodeId, probability: number): Promise<number>;
  /** Power failure: kills the node and drops every un-synced write. Resolves with the number of lost writes. */
  loseUnsynced(node: NodeId): Promise<number>;
  /**
   * Power failure in the middle of a write: kills the node and keeps a prefix of its un-synced bytes. Resolves with the
   * number of lost bytes.
   */
  tearUnsynced(node: NodeId): Promise<number>;
  /** Adds `delayMs` to every sync; 0 heals. Resolves with the number of syncs delayed since the last call. */
  slowSync(node: NodeId, delayMs: number): Promise<number>;
  /**
   * While the disk hangs, no sync ends. Resolves with the number of syncs held since the last call. Every built-in
   * environment with disks has it.
   */
  hang?(node: NodeId, isHung: boolean): Promise<number>;
  /**
   * Makes syncs fail with this probability; 0 heals. Resolves with the number of syncs that failed since the last call.
   */
  failSync(node: NodeId, probability: number): Promise<number>;
  /**
   * Fills the disk (true) or frees space (false). While the disk is full, syncs fail with NoSpace and no un-synced
   * write becomes durable, not even in a crash; synced data is not affected. The next sync after space was freed covers
   * the writes made in the meantime. Resolves with the number of syncs refused since the last call. The disks of real
   * services refuse writes that need more space, as Linux does, and these count instead.
   */
  full(node: NodeId, isFull: boolean): Promise<number>;
}

/**
 * How a disk can damage a file. `flipped-bit`: one bit is wrong. `zeroed-sector`: 512 bytes are zero. `repeated-sector`:
 * 512 bytes are those of the sector before. `truncated`: the last bytes are missing.
 */
export const fileDamages = ['flipped-bit', 'zeroed-sector', 'repeated-sector', 'truncated'] as const;
/** A way to damage a file. */
export type FileDamage = (typeof fileDamages)[number];

/** Damages the files of a node. */
export interface FileFaults {
  /**
   * Kills the node, and damages one of the files that it has written last. `seed` chooses the file and the place. Resolves
   * with what changed, or undefined if the node was down or has no such file. From now on the node may end by itself.
   * With a pattern in `files`, it damages any one of the files that match.
   */
  corrupt(node: NodeId, damage: FileDamage, seed: number, files?: string): Promise<string | undefined>;
  /**
   * Waits until each node with damaged files is ready, or has ended by itself. Resolves with those that have ended: they
   * have noticed the damage, and cannot repair it.
   */
  ended(): Promise<readonly NodeId[]>;
}

/** Runs a second copy of a node. */
export interface TwinFaults {
  /**
   * Runs the node twice from now on. Both copies start with what is on its disk, and then each has its own. These peers,
   * and the clients that contact one of them first, talk to the second copy and the others to the first one. Another call
   * changes only the peers. Other faults of the node hit both copies, except wrong clocks and bad disks.
   */
  split(node: NodeId, peersOfCopy: readonly NodeId[]): Promise<void>;
}

/** Faults that strike at an event of a node, and not at a time. */
export interface EventFaults {
  /**
   * Calls `happened` once, at the instant of the next selected event. Returns a function that ends the wait, and returns
   * false if the event has happened already.
   */
  waitFor(filter: EventFilter, happened: (event: NodeEvent) => void): () => boolean;
  /** @internal It gets the events that no wait takes, until the returned function is called. */
  intercept?(interceptor: Interceptor): () => void;
  /** @internal */
  readonly steps?: Steps;
}

/** Means of exponential distributions. Each message and each sync takes such a time longer. */
export interface TimeScale {
  readonly latencyMs: number;
  readonly syncMs: number;
}

/** How a message is made late. */
export interface Lateness {
  /** `once`: the message is late. `twice`: it arrives in time, and a copy is late. */
  readonly fates: readonly ('once' | 'twice')[];
  readonly maxMs: number;
  /** The probability that a kind of message is picked. */
  readonly kinds: number;
  /** Only kinds with this word can be picked. */
  readonly kind?: string | undefined;
  /** The share of late messages of a picked kind. Default: drawn for each kind. */
  readonly share?: number | undefined;
  /** The share of late messages of the kinds that nodes seldom send to each other, whether they are picked or not. */
  readonly rare?: number | undefined;
  readonly seed: number;
}

/** Numbers of late messages, by their fate and kind. */
export type LateCounts = { readonly [fate in 'once' | 'twice']: { readonly [kind: string]: number } };

/**
 * Faults of all links, also those of clients. Layers add up, as with `setLinks`. Undefined heals a layer: the messages and
 * syncs that are under way then finish at once. Both resolve with what the layer has affected since the last call.
 */
export interface TimingFaults {
  setScale(layer: string, scale: TimeScale | undefined): Promise<number>;
  setLateness(layer: string, lateness: Lateness | undefined): Promise<LateCounts>;
  /** @internal As `setLateness`, which also heals it, but the fates follow from the steps of the nodes. */
  aim?(layer: string, aimOf: (steps: Steps) => MessageAim): Promise<LateCounts>;
}

/** What happens to the calls of a system to the stand-ins for these hosts. */
export interface OutsideFault {
  /** With `fail`, a call has no effect. With the others it has, and its answer is lost, late, or held until the healing. */
  readonly shape: 'lose' | 'fail' | 'slow' | 'stall';
  readonly hosts: readonly string[];
  /** It hits the first call, and then one of so many. */
  readonly every: number;
  /** For `slow`. */
  readonly delayMs?: number;
}

/** Faults of the stand-ins for outside hosts. */
export interface OutsideFaults {
  /** Undefined heals a layer, and sends the answers that it holds. Resolves with the calls that it has hit since it was set. */
  set(layer: string, fault: OutsideFault | undefined): Promise<number>;
}

/** Installs another version of the system on nodes. */
export interface VersionFaults {
  /**
   * Kills the node and starts it with this version of the system. Resolves false if the node already runs this version.
   */
  install(node: NodeId, version: 'given' | 'other'): Promise<boolean>;
}

/**
 * A recorded decision: `{ f: 'start-partition', value: { nemesis: 'partition:bridge', ... } }`. A fault lasts from
 * start-X to stop-X, which alternate; change-X may occur in between. value.nemesis is the full name of the nemesis.
 */
export interface FaultOp {
  readonly f: string;
  readonly value: Json;
}

/**
 * The result of carrying out one decision. `bites` counts the effects of the fault that are known at this call: killed
 * nodes when the fault starts, dropped messages when it stops. A run whose nemesis has 0 bites in total did not test
 * the fault, so its verdict is unknown. `detail.noEffect` can say why.
 */
export interface FaultOutcome {
  readonly bites: number;
  readonly detail?: Json;
  /** More counts for the summary of the run, by their unit in the plural: `{ 'nodes removed': 1 }`. */
  readonly effects?: { readonly [unit: string]: number };
  /** What did not work as intended, in sentences. A run with such a fault is never valid. */
  readonly missed?: readonly string[];
}

/** Calls a nemesis directly, in a cluster of the simulation. */
export interface SimulatedAccess {
  invokeNemesis(name: string, op: FaultOp): Promise<FaultOutcome>;
  healNemesis(name: string, nodes: readonly NodeId[]): Promise<FaultOutcome>;
  /** @internal Its `afterHealing`. Present if nodes can leave and join. */
  finishNemesis?(name: string, isInterrupted: () => boolean): Promise<FaultOutcome>;
}

/**
 * Takes nodes out of a cluster of real processes and puts them back, for operators who change its members. A node that
 * is outside does not run and has no data, and no fault starts it.
 */
export interface Membership {
  /** Nodes that were asked to leave with an unknown outcome, so they may still leave at any later time. */
  readonly leaving: readonly NodeId[];
  /**
   * Calls `request`, which makes the node leave the cluster. Then stops the node and deletes its data. If `request`
   * throws, the node keeps running, and it may end by itself unless the error is `DidNotHappen`. Resolves with false if
   * the node was outside already.
   */
  leave(node: NodeId, request: () => unknown): Promise<boolean>;
  /**
   * Starts a node that is outside, as part of a cluster with these members, and waits until it is ready. Resolves with
   * false if the node is in the cluster already. Rejects if it does not become ready; the next call tries again.
   */
  join(node: NodeId, members: readonly NodeId[]): Promise<boolean>;
}

/**
 * Access to the nodes for nemeses that a target defines itself. They may use the target's protocol or command-line
 * tools.
 */
export interface AccessFaults {
  readonly settings: { readonly [name: string]: string | number };
  /** For programs in the simulation: an endpoint on their network. */
  readonly runtime?: Runtime | undefined;
  /** For services: the addresses of the nodes. */
  readonly endpoints?: Endpoints | undefined;
  /** For services in the simulation: carries out faults of the target, whose code runs in a thread there. */
  readonly simulated?: SimulatedAccess | undefined;
  /** For services whose nodes the environment starts. */
  readonly membership?: Membership | undefined;
  /** Runs a command on the node's host or container and resolves with its output. Rejects if the command fails. */
  run(node: NodeId, command: readonly string[]): Promise<string>;
}

/**
 * The contract of a nemesis, which decides on faults and carries them out through an environment's Faults. Decisions
 * are recorded in the history beside the clients' operations. `next` is pure: it maps a view of the cluster and a
 * random stream to data. `invoke` draws no random numbers and keeps no state, so a recorded decision repeats the same
 * fault.
 */

import type { Random } from '../harness/core/random.ts';
import type { NamedService } from '../targets/named-service.ts';
import type { NodeId, Zone } from '../targets/runtime.ts';
import type { FirstStartFault, Unsynced } from './aiming/node-event.ts';
import type { Roles } from './aiming/roles.ts';
import type { Steps } from './aiming/steps.ts';
import type {
  EventFilter,
  EventKind,
  FaultKind,
  FaultOp,
  FaultOutcome,
  Faults,
  LinkEffect,
  NodeEvent,
} from './faults.ts';
import type { LackedShapes } from './network/connection-faults.ts';
import type { Manner } from './scenarios/trial-list.ts';
import type { Progress, Wait } from './scenarios/waits.ts';
import type { ThreadFaults } from './stalls/threads.ts';

export type { FaultOp, FaultOutcome } from './faults.ts';

/** The state of the cluster that a nemesis can use for a decision. */
export interface ClusterView {
  readonly nodes: readonly NodeId[];
  /** Nodes whose process runs; paused nodes are included. */
  readonly up: readonly NodeId[];
  /** Paused nodes and paused clients. */
  readonly paused: readonly NodeId[];
  /** Endpoints of the open clients, oldest first. */
  readonly clients: readonly NodeId[];
  /** Nodes that claim to be the leader. After a partition there can be several. */
  readonly primaries: readonly NodeId[];
  /** The members of the cluster, as its latest leader reports them. If missing, all nodes are members. */
  readonly members?: readonly NodeId[];
  /** The named services, without those that have run once. If missing, all nodes are alike. */
  readonly services?: readonly NamedService[];
  /** Nodes whose syncs can be slow, but whose disks have no other faults: database servers in the simulation. */
  readonly realDisks?: readonly NodeId[];
  /** @internal Nodes that a power failure by the clock has to spare now, because the run could not be judged after it. */
  readonly keepingPower?: () => readonly NodeId[];
  /** The zones of the run. If missing, it has none. */
  readonly zones?: readonly Zone[];
  /** The link effects that the environment supports. If missing, all are supported. */
  readonly effects?: ReadonlySet<LinkEffect>;
  /** @internal How the environment cannot break a connection. */
  readonly lackedShapes?: LackedShapes | undefined;
  /** The kinds of event that nodes have shown since the first fault waited for one, unless a fault waits for them now. */
  readonly events?: readonly EventKind[];
  /** @internal See `Target.replicas`. */
  readonly replicas?: readonly NodeId[] | undefined;
  /** @internal The nodes are programs with files, and have to survive a restart. */
  readonly recoversFromFiles?: boolean;
  /** @internal Set for the decisions of scenarios. */
  readonly progress?: Progress | undefined;
  /** @internal Set for their steps. */
  readonly roles?: Roles;
}

/** For a nemesis whose decisions wait for an event of a node. Each of its faults ends by itself. */
export interface Trigger {
  /** @internal Writes and syncs are enough for it, and it needs to see no messages. */
  readonly worksOnDisks?: boolean;
  filterOf(op: FaultOp): EventFilter;
  /** The decision that is recorded and carried out at the event. It is also one that waits for the same event again. */
  decide(op: FaultOp, event: NodeEvent, view: ClusterView): FaultOp;
  endOf(decided: FaultOp): { readonly afterMs: number; readonly op: FaultOp };
}

/** For a nemesis that plays the faults of others in a given order. */
export interface Scenario {
  /** Its decisions are theirs, and each of them heals its own faults. */
  readonly steps: readonly Nemesis[];
  /** The sum of the waits in one round. */
  readonly seconds: number;
  stepOf(op: FaultOp): Nemesis;
  countRounds(): RoundCounter;
  /** @internal Its waits for the cluster, which are not in `seconds`. */
  readonly waits?: readonly Wait[];
  /** @internal For a decision that is no fault, such as a wait: the events to record in its place. */
  notesOf?(op: FaultOp): readonly FaultOp[] | undefined;
  /** @internal The node that this decision hits, if its step has this manner. */
  victimOf?(op: FaultOp, manner: Manner): NodeId | undefined;
  /** @internal For trials: the same nemesis without those that have such a step. Undefined if none is left. */
  without?(isImpossible: (step: Nemesis) => boolean): Nemesis | undefined;
}

/** Takes each decision of a scenario in one run. The bites of `total` are the rounds that tested it. */
export interface RoundCounter {
  add(op: FaultOp, outcome: FaultOutcome): void;
  total(): FaultOutcome;
}

/** @internal For a nemesis that injects the faults of others in reaction to the steps of nodes. */
export interface Reactions {
  /** Its faults are recorded as theirs, and each of them heals its own. */
  readonly nemeses: readonly Nemesis[];
  /** Called once in a run, and never in a reproduction. The returned function gets each decision of this nemesis. */
  begin(context: ReactionContext): (op: FaultOp) => void;
}

/** @internal Nothing of this has an effect after the load. */
export interface ReactionContext {
  readonly steps: Steps;
  readonly random: Random;
  view(): ClusterView;
  /** The number of operations that have succeeded so far. */
  successes(): number;
  /** Clients begin no more operations, as at the time limit. */
  endLoad(): void;
  /** For this time, only `visit` and `operate` send requests. It replaces the time of an earlier call. */
  holdLoad(ms: number): void;
  /** Whether a probe judges the state in which the load ends. */
  readonly hasProbe: boolean;
  after(ms: number, act: () => void): void;
  /** A decision with a cue needs the event that has just happened. Others are injected at once. */
  inject(op: FaultOp, event?: NodeEvent): void;
  /** Lets the operator of the run, if there is one, make a request now. It asks this node if it can. With a task, it makes only that request. */
  readonly operate: ((node: NodeId, task?: NodeTask) => void) | undefined;
  /**
   * A new client sends one operation to this node. Resolves with whether it has succeeded. Undefined if the operations of
   * a client depend on each other, as those of a lock do.
   */
  readonly visit: ((node: NodeId, access: 'read' | 'write') => Promise<boolean>) | undefined;
}

/** @internal For a nemesis that searches the points of a program: those of its write path, or the places of its threads. */
export interface PointSearch {
  /** The nemeses of its other faults. Each of them heals its own. */
  readonly nemeses: readonly Nemesis[];
  /** The search comes beside drawn decisions. An interval of the nemesis leaves it out then. */
  readonly isOptional: boolean;
  /** The replicas that its shape names. Left out: all nodes. */
  readonly victims?: readonly NodeId[];
  /** Called once in a run, and never in a reproduction. The result counts the crashes at each point so far. */
  begin(context: PointContext): (() => { readonly [point: string]: number }) | undefined;
}

/** @internal Nothing of this has an effect after the load. */
export interface PointContext extends Pick<ReactionContext, 'random' | 'view' | 'successes' | 'after'> {
  /** The full name of the nemesis, and the nodes that it may hit. */
  readonly name: string;
  readonly victims: readonly NodeId[];
  /** The interval of the nemesis, if it has its own. */
  readonly everyMs?: number | undefined;
  /** See `ClusterView.recoversFromFiles`. */
  readonly hasFiles?: boolean | undefined;
  readonly threads?: ThreadFaults | undefined;
  nowMs(): number;
  isOver(): boolean;
  /** When the oldest operation in progress was invoked. Infinity if there is none. */
  oldestCallMs(): number;
  /** Whether clients have read their keys since the last fault. */
  isReadBack(): boolean;
  /** `choose` sees each write, sync and send, and returns the crash for it, if any. */
  intercept(choose: (event: NodeEvent, unsynced: Unsynced) => ChosenCrash | undefined): void;
  /** Injects a fault of this nemesis or of the other ones now. */
  inject(op: FaultOp): void;
}

/** @internal */
export interface ChosenCrash {
  readonly op: FaultOp;
  /** See `EventFilter`. */
  readonly cutsPower: boolean;
  /** Called when its nodes are down, and are about to start again. */
  restarting(): void;
}

/** @internal What an operator can ask of one node: to take a snapshot, or to become the leader. */
export type NodeTask = 'snapshot' | 'transfer';

/** Injects one kind of fault, and heals it. */
export interface Nemesis<C extends FaultKind = FaultKind> {
  /** The full name with the shape, as in `--nemesis`: `partition`, `partition:bridge`. */
  readonly name: string;
  readonly summary: string;
  readonly needs: readonly C[];
  /** Mean time between two decisions of this nemesis. Default: the interval of the run. */
  readonly everySeconds?: number;
  /** Its first decision is at the start of the load, and not an interval later. */
  readonly startsAtOnce?: boolean;
  readonly trigger?: Trigger;
  readonly scenario?: Scenario;
  /** @internal Each decision sends a request to its first node, and does not wait for the answer. */
  readonly isRequest?: boolean;
  /** @internal The decision that asks for this task. Undefined if the nemesis would never draw it. */
  readonly request?: (task: NodeTask, node: NodeId, view: ClusterView) => FaultOp | undefined;
  /** @internal */
  readonly reactions?: Reactions;
  /** @internal */
  readonly points?: PointSearch;
  /** @internal It crashes nodes in their first start: with these faults, or if there are none, with the default ones. */
  readonly firstStart?: readonly FirstStartFault[];
  /** Alternative sets of link effects. The environment must support all effects of at least one set. */
  readonly effects?: readonly (readonly LinkEffect[])[];
  /** It has to know which messages compete, so the target must define `attemptOf`. */
  readonly needsAttempts?: boolean;
  /** It acts on a file system, which programs do not have. */
  readonly needsService?: boolean;
  /** @internal It breaks TCP connections, which protocols and the nodes of Maelstrom do not have. */
  readonly needsTcp?: boolean;
  /** @internal The words of its name that say how connections break. */
  readonly breakWords?: readonly string[];
  /** @internal It stalls threads of unchanged programs. */
  readonly needsThreads?: boolean;
  /** In a smaller cluster it would have no effect. */
  readonly fewestNodes?: number;
  /** It installs a version that only `--upgrade-to` names. */
  readonly needsUpgradeTo?: boolean;
  /** The unit of `bites`, in the plural: `messages dropped`. */
  readonly bites: string;
  /** A sentence that says what to try if its faults had no effect. */
  readonly noEffectAdvice?: string;
  /** The unit of the other bites, if some are power failures. The summary counts those by themselves. */
  readonly bitesBesidePower?: string;
  /**
   * Returns the next decision, or undefined if everything stays as it is. `previous` is the last decision of this
   * nemesis, so that starts and stops can alternate.
   */
  next(view: ClusterView, previous: FaultOp | undefined, random: Random): FaultOp | undefined;
  /**
   * The time from this decision to the next one, for faults whose parts follow each other closely. Default: drawn from
   * the interval.
   */
  followUpMs?(op: FaultOp): number | undefined;
  /** @internal Replaces `next` once in a run, if the drawn faults have left this node the only leader. */
  depose?(leader: NodeId, view: ClusterView, previous: FaultOp | undefined): FaultOp | undefined;
  invoke(faults: Pick<Faults, C>, op: FaultOp): Promise<FaultOutcome>;
  /** Undoes every fault of this nemesis. It is idempotent, and safe if there was no fault. */
  heal(faults: Pick<Faults, C>, nodes: readonly NodeId[], clients: readonly NodeId[]): Promise<FaultOutcome>;
  /**
   * Called when all nemeses have healed. Waits for work that needs a cluster without faults, until the user interrupts
   * the run. Returns undefined if there is nothing to wait for.
   */
  afterHealing?(faults: Pick<Faults, C>, isInterrupted: () => boolean): Promise<FaultOutcome> | undefined;
}

/** A nemesis with all its shapes, such as `partition`. The map in index.ts lists them by name. */
export interface NemesisFamily<C extends FaultKind = FaultKind> {
  readonly summary: string;
  readonly needs: readonly C[];
  /** The shapes that may follow the colon in `--nemesis`, each with a summary. */
  readonly shapes: Readonly<Record<string, string>>;
  /**
   * `all` leaves this nemesis out, because few protocols promise to survive it, or only the simulation has it. Campaigns
   * draw it only for variants that name it.
   */
  readonly mustBeNamed?: boolean;
  /** `all` leaves this nemesis out, because it combines the faults of others. Campaigns draw it. */
  readonly isCombination?: boolean;
  /** The shapes that campaigns draw, if not all of `shapes` suit the target. */
  readonly drawnShapes?: readonly string[];
  /**
   * Returns the nemesis for a shape, or undefined for an unknown one. Without a shape, each start draws a random one.
   * With `services`, shapes have their names in place of n1, n2 and so on.
   */
  of(shape?: string, services?: readonly NamedService[]): Nemesis<C> | undefined;
}

/** @internal */
interface PossibleTrial {
  readonly name: string;
  readonly fewestNodes: number;
  /** Without the probe. */
  readonly faults: readonly Nemesis[];
}

/** @internal The family `trials` of one target. */
export interface TrialsFamily extends NemesisFamily {
  readonly trials: readonly PossibleTrial[];
}

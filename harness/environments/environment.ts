/**
 * The contract between the runner and an environment. An environment deploys a program or service as a running cluster,
 * gives clients a runtime, keeps the clock of the run and injects faults. The runner knows environments only through
 * these types.
 */

import type { Verdict } from '../../checkers/checker.ts';
import type { NamedVerdict } from '../../checkers/verdict.ts';
import type { Restart } from '../../histories/faults.ts';
import type { OutsideCall } from '../../histories/outside-calls.ts';
import type { NodeState, Standstill } from '../../histories/states.ts';
import type { FirstStartFault } from '../../nemesis/aiming/node-event.ts';
import type { FaultKind, Faults, LinkEffect, Membership, SimulatedAccess } from '../../nemesis/faults.ts';
import type { ClusterView } from '../../nemesis/nemesis.ts';
import type { Breakpoints } from '../../nemesis/stalls/threads.ts';
import type { Inspector } from '../../targets/api-definition.ts';
import type { NodeId, Runtime, Timer, Zone } from '../../targets/runtime.ts';
import type { Settings } from '../../targets/settings.ts';
import type {
  AnyClient,
  ClientError,
  Endpoints,
  NodeStatus,
  Program,
  Service,
  Violation,
} from '../../targets/target.ts';
import type { Durations } from '../core/durations.ts';
import type { FailedPart, OnPartFailure } from '../core/own-parts.ts';
import type { Random } from '../core/random.ts';
import type { CausalEvent } from './causality.ts';
import type { Choice, MadeChoice } from './choice.ts';
import type { Gate } from './gate/gate.ts';
import type { Traffic } from './gate/traffic.ts';
import type { HalfOpenEnd, WhichEnds } from './half-open.ts';
import type { OnNodeLogPath } from './log-path.ts';
import type { EnvironmentOptions, GivenOptions } from './options.ts';
import type { ServiceRecord } from './service-records.ts';
import type { CodeAddress, SnapshotRequest } from './snapshot.ts';

/** Where clusters run. It deploys them, and says which faults it offers. */
export interface Environment {
  readonly name: string;
  readonly summary: string;
  readonly offers: ReadonlySet<FaultKind>;
  /** Whether it can run services, not only programs. */
  readonly runsServices?: boolean;
  readonly runsOnlyServices?: boolean;
  /** @internal Whether it can put a gate in front of the built-in databases. */
  readonly offersGate?: boolean;
  /** @internal Whether faults can wait for the writes and syncs of a service, although `offers` lacks `event`. */
  readonly offersDiskEvents?: boolean;
  /** Fault kinds that it offers only with an option, each with what to do. */
  readonly offersOnRequest?: { readonly [kind in FaultKind]?: string };
  /** Returns the environment with these options, if `offers` or `probe` depend on them. */
  withOptions?(options: EnvironmentOptions): Environment;
  /** Names of the network fabrics that `--fabric` accepts, best first. Left out if there is only one network. */
  readonly fabrics?: readonly string[];
  /** Throws UserError if its options are wrong or missing. Must not need this machine: stored plans are checked, too. */
  checkOptions?(options: EnvironmentOptions, nodes: number): void;
  /** Checks whether the environment works on this machine. `reason` says why not, and what to install. */
  probe(): Promise<{ readonly ok: true; readonly detail: string } | { readonly ok: false; readonly reason: string }>;
  deploy(request: DeployRequest): Promise<Cluster>;
}

/** Value of `fabric` that selects the best fabric that works on this machine. */
export const ANY_FABRIC = 'auto';

export type RunStep = <T>(title: string, work: () => Promise<T>) => Promise<T>;

/** What an environment gets to deploy a cluster. */
export interface DeployRequest extends GivenOptions {
  readonly program: Program | Service;
  /** Lets a node process load the program again. Required everywhere except in the simulation. */
  readonly origin?: ProgramOrigin;
  readonly nodes: readonly NodeId[];
  readonly random: Random;
  /** Whether the target is one of the harness, whose servers need no root and call no real host. */
  readonly isBuiltIn?: boolean | undefined;
  /** Tells the user of a risk, such as an open port. The line is also in the node's log, but log rules do not read it. */
  readonly warn?: ((node: NodeId, text: string) => void) | undefined;
  /** The name of the workload. Nodes that speak Maelstrom's protocol are set up for it. */
  readonly workload?: string | undefined;
  readonly console?: ConsoleLog | undefined;
  /** A name from `Environment.fabrics`, or `auto`. */
  readonly fabric?: string | undefined;
  /** The fault kinds that the nemeses of the run need. Faults that cost something are prepared only if they are here. */
  readonly neededFaults?: ReadonlySet<FaultKind> | undefined;
  /** Called before real nodes start, which can take long. Throws if the run needs a fault that the cluster lacks. */
  beforeStart?(cluster: Cluster): void;
  /** Starts the replicas of named services one after the other. Default: at once. */
  readonly inTurn?: { readonly service: string; readonly gapMs: number } | undefined;
  /** @internal Called when a part of the harness fails, such as a disk or a proxy. */
  readonly onPartFailure?: OnPartFailure | undefined;
  /** @internal Asks for `Cluster.gate`. */
  readonly needsGate?: boolean | undefined;
  /** @internal Receives what passes the gate of real processes. */
  readonly onTraffic?: ((traffic: Traffic) => void) | undefined;
  /** @internal See `Nemesis.firstStart`. */
  readonly firstStart?: readonly FirstStartFault[] | undefined;
  /** @internal Left out in real time. */
  readonly choices?: 'drawn' | readonly Choice[] | undefined;
  /** Receives each line of a node's log, without the newline. */
  log(node: NodeId, line: string): void;
  readonly observer?: ClusterObserver | undefined;
  /** Folder to which log files of a service are copied when the run ends. They are not kept if it is left out. */
  readonly logFolder?: string | undefined;
  /** @internal Receives each line of these files when it is written, if the environment sees that. */
  readonly onFileLine?: ((node: NodeId, line: string) => void) | undefined;
  /** @internal Receives what became of each entry of `logs` and of each link in it, maybe many times. */
  readonly onLogPath?: OnNodeLogPath | undefined;
  /** Wraps each slow part of the deployment, so that the caller can show progress. */
  readonly step?: RunStep | undefined;
  /** Receives the version of each program that the service requires, or the id of each of its images. */
  readonly onServer?: ((name: string, version: string) => void) | undefined;
  /** @internal Receives the entries of `MadeWith.machine`. */
  readonly onMachine?: ((name: string, fingerprint: string) => void) | undefined;
  /** @internal Receives the callers of each stalled thread, the innermost first. */
  readonly onStall?: ((callers: readonly CodeAddress[]) => void) | undefined;
  /** @internal Receives each watched place once, with its callers. The look at them changes the run. */
  readonly onPlace?: ((place: number, callers: readonly CodeAddress[]) => void) | undefined;
  /** @internal The run repeats these without breakpoints. With `none`, it has no stalls at locks. With `each`, it records every trap. */
  readonly traps?: Traps | 'none' | 'each' | undefined;
  /** Receives the status of a running node, at least whenever it has changed. */
  readonly onStatus?: ((node: NodeId, status: NodeStatus) => void) | undefined;
  /** @internal Nothing waits for a status or times it, so the nodes of a calm cluster need not be asked at each look. */
  readonly mayPollInTurns?: boolean | undefined;
  /** @internal Called for each start of a node that no nemesis has asked for. */
  readonly onRestart?: ((restart: Restart) => void) | undefined;
  /** @internal Whether the restart rule of its service applies. Left out: only during the start. */
  readonly excusesCrash?: ((crash: RestartableCrash) => boolean) | undefined;
  /** @internal Receives each step of a protocol. Only the simulation reports them. */
  readonly onStep?: ((step: ProtocolStep) => void) | undefined;
  /** Receives the situations that nodes and clients report. Only the simulation reports them. */
  readonly reached?: ((situation: string) => void) | undefined;
  /** Receives the durations that programs report, and those of their syncs under the name `sync`. */
  readonly measured?: ((node: NodeId, name: string, ms: number) => void) | undefined;
  /** Stops the run in the code of a node. Only the simulation does so. */
  readonly breakpoint?: Breakpoint | undefined;
  /** @internal Only nodes that run unchanged programs in the simulation get them. Until the first one, the run is the same. */
  readonly signals?: readonly TimedSignal[] | undefined;
  /** @internal The run is the same with it and without. */
  readonly listing?: CallListing | undefined;
  /** @internal Only the simulation takes one. */
  readonly snapshot?: SnapshotRequest | undefined;
  /** Allows a simulated service to use the threads of ended processes, and is called when it does. */
  readonly onThreadReuse?: (() => void) | undefined;
  /** @internal Whether simulated nodes share the files outside of their directories, and who learns that they need to. */
  readonly folders?: { readonly areShared: boolean; onMeeting(): void } | undefined;
  /** @internal Gets the clock of simulated services when their start begins. */
  readonly onStartClock?: ((clock: RunClock) => void) | undefined;
  /** Ends the wait for services that are not ready yet, with a StartFailure. */
  readonly signal?: AbortSignal | undefined;
  /** Ends a simulation at once, also during its start: `drive` rejects with the reason. */
  readonly abandon?: AbortSignal | undefined;
  /** @internal Nothing after a broken invariant has to be judged. */
  readonly endsAtViolation?: boolean | undefined;
  /** Fixed latencies and message fates that replace random ones. Only the simulation supports them. */
  readonly overrides?: MessageOverrides | undefined;
}

/** @internal A process of a service with a restart rule has failed by itself. */
export interface RestartableCrash {
  readonly node: NodeId;
  readonly error: string;
  /** Whether another service may not have been ready yet. */
  readonly isOfStart: boolean;
}

/** Receives logs and messages while they happen. Only clusters that speak Maelstrom's protocol report them. */
export interface ConsoleLog {
  stderr?(node: NodeId, line: string): void;
  sent?(message: { readonly src: NodeId; readonly dest: NodeId; readonly body: string }): void;
  received?(message: { readonly src: NodeId; readonly dest: NodeId; readonly body: string }): void;
}

/** @internal A signal, such as SIGQUIT, for the programs of a node. */
export interface TimedSignal {
  readonly atNs: number;
  readonly node: NodeId;
  readonly name: NodeJS.Signals;
}

/** @internal Receives each system call of the unchanged programs of these nodes, when it ends. */
export interface CallListing {
  readonly nodes: readonly NodeId[];
  onCall(call: ListedCall): void;
}

/** @internal */
export interface ListedCall {
  readonly node: NodeId;
  readonly startNs: number;
  readonly endNs: number;
  readonly thread: number;
  readonly threadName: string;
  readonly call: string;
  /** Its files or its peer. Empty if it has none. */
  readonly subject: string;
  /** A number, or an error such as `EAGAIN`. Null if the call did not return, as at a kill. */
  readonly result: number | string | null;
}

/** @internal The system calls of all unchanged programs of a simulated run, with their results and written bytes. */
export interface CallTrace {
  readonly count: number;
  readonly hash: string;
  readonly breakpoints?: Breakpoints | undefined;
  /** Undefined if no breakpoint was set. */
  readonly traps?: Traps | undefined;
  /** A clause such as `at 1.203 s, write of thread 12 on n1 had other data or another result`. Undefined if there is none. */
  firstDifference(replay: CallTrace): string | undefined;
}

/** @internal The traps at the breakpoints of a run. */
export interface Traps {
  readonly ofBoots: readonly (readonly Uint8Array[])[];
  /** The run that repeats them has the breakpoints in its code all the same. It needs a record of each trap. */
  readonly changesCode?: boolean;
}

/** Where a run stops under the inspector of Node.js: at the next event of the node, or of any node, from this time on. */
export interface Breakpoint {
  readonly atNs: number;
  readonly node?: NodeId | undefined;
  /** The port of 127.0.0.1 on which the inspector waits for a debugger. */
  readonly port: number;
}

/**
 * Serializable reference to a program: the module or file that defines its target, and the options to start it with.
 */
export type ProgramOrigin = {
  readonly name: string;
  readonly bug: string | null;
  readonly settings: Settings;
  readonly zones?: readonly Zone[] | undefined;
} & (
  | {
      /** Module that exports the target under `name`, relative to the root of the package: `targets/raft/index`. */
      readonly module: string;
    }
  /** Absolute path of the user's definition file. */
  | { readonly file: string }
  /** The definition itself, if it consists of data only. */
  | { readonly definition: object }
);

/** What a simulated client needs to open its session. */
export interface ClientOpening {
  /** The node that the client contacts first. */
  readonly node: NodeId;
  readonly timeoutMs: number;
  readonly model?: string | undefined;
}

/**
 * What code of the harness may use that runs beside the client of a target (`Workload.recipe`). If the client is paused
 * or its clock is wrong, the timers and clocks here are, too.
 */
export interface ClientHostParts extends Pick<Runtime, 'clock' | 'timers' | 'random' | 'reached'> {
  /** Resolves at once, or at the end of the pause if the client is paused. */
  resumed?(): Promise<void>;
}

/** The clock of a run. The simulation uses virtual time. */
export interface RunClock {
  /** Nanoseconds since the run began. */
  now(): number;
  /** Calls `fire` at this instant, or as soon as possible after it. */
  at(timeNs: number, fire: () => void): Timer;
  /** How late timers can be on a machine that is not overloaded. Left out: they are exact. */
  readonly slackNs?: number | undefined;
}

/** A running cluster: its nodes, clients, clock and faults. */
export interface Cluster {
  /** @internal Whether `onFileLine` has got the lines of this file, whose path begins in the log folder of its node. */
  hasReportedLines?(node: NodeId, path: string): boolean;
  readonly nodes: readonly NodeId[];
  readonly clock: RunClock;
  /** The faults that this cluster supports. */
  readonly faults: Partial<Faults>;
  /** Fault kinds that the environment offers, but not on this machine or for this target, each with the reason. */
  readonly unavailableFaults?: { readonly [kind in FaultKind]?: string } | undefined;
  /** Effects that network faults can have on a link. Left out if all effects are supported. */
  readonly effects?: ReadonlySet<LinkEffect>;
  /**
   * Creates a client endpoint with this name and returns its runtime. The peers of a client are the nodes. Link faults
   * `withClients` treat the client like `contact`, the node that it contacts first; without one they do not affect it.
   */
  client(name: NodeId, contact?: NodeId): Runtime;
  /** Addresses, clock and timers for a client of a service. Present if the environment can run services. */
  endpoints?(name: NodeId): Endpoints;
  /** Opens a client of a service inside the simulation, in place of `endpoints`. */
  openClient?(name: NodeId, opening: ClientOpening): AnyClient;
  /** @internal Present if the target has `wrapper.command`. They take the place of `endpoints` and `openClient`. */
  readonly clientPrograms?: ClientPrograms | undefined;
  /** Reads the databases and the API inside the simulation, in place of `Service.inspector`. */
  readonly inspector?: Inspector | undefined;
  /** @internal All connections from nodes to the built-in databases pass it. Present if the request needs it. */
  readonly gate?: Gate | undefined;
  /** @internal Reports the calls to the stand-ins for outside hosts, also those that came before. */
  watchCalls?(listener: (call: OutsideCall) => void): void;
  /** @internal Whether all nodes of a service answer as they did after their start. Present with `gate`. */
  isReady?(): Promise<boolean>;
  /** @internal Asks each member of a real service whose processes run. */
  readiness?(): Promise<readonly Readiness[]>;
  /**
   * @internal Kills all nodes at once, deletes their data, and starts them as in a new run. Present with `gate`. Throws
   * StartFailure.
   */
  startAfresh?(): Promise<void>;
  /** Carries out the target's own faults in the simulation. */
  readonly simulatedAccess?: SimulatedAccess | undefined;
  /** Reports errors of these clients outside of operations, until the returned function is called. */
  watchErrors?(listener: (error: ClientError) => void): () => void;
  /** Returns the clock and the timers of an open client. */
  hostOf(client: NodeId): ClientHostParts;
  /** Closes a client endpoint: it leaves `view()` and is no longer paused. Does nothing if the name is unknown. */
  release(client: NodeId): void;
  view(): ClusterView;
  /** Set if the cluster outlives its runs: separates the data of this run from the data of earlier runs. */
  readonly isolation?: Isolation;
  /** Runs a command on the machine or in the container of a node. Resolves with its output. */
  run?(node: NodeId, command: readonly string[]): Promise<string>;
  /** Takes nodes of a service out of the cluster and puts them back. */
  readonly membership?: Membership | undefined;
  /** Machines that can no longer be reached, each as a sentence without a full stop. The run then ends early. */
  readonly lostMachines?: readonly string[];
  /** @internal As in its report. The run then ends early. */
  readonly stormNs?: number | undefined;
  /**
   * @internal Called after power failures, at the healing and at the end. Resets the half-open ends that TCP would tell sooner or
   * later, and returns those that wait for ever. half-open.ts has the rule.
   */
  probeHalfOpenEnds?(only?: WhichEnds): readonly HalfOpenEnd[] | Promise<readonly HalfOpenEnd[]>;
  /** Faults since the last call that did not have their effect, each described in one sentence. */
  takeIneffectiveFaults?(): readonly string[];
  /** @internal Present if unchanged programs have run in the simulation. */
  readonly calls?: CallTrace | undefined;
  status(node: NodeId): NodeStatus | undefined;
  /**
   * Lets time pass until the promise settles. Rejects if the simulation has no more events and the promise is still
   * pending.
   */
  drive<T>(until: Promise<T>): Promise<T>;
  report(): ClusterReport;
  /** Stops every node. Calling it again has no effect. */
  stop(): Promise<void>;
}

/** @internal The clients of `view()` are these programs, and `hostOf` takes their names. */
export interface ClientPrograms {
  /** Opens a client that sends its operations to the program of its node. */
  open(opening: ClientOpening): AnyClient;
  /** Call this when the time for recovery begins. A program whose requests go on failing is then restarted. */
  beginRecovery(seconds: number): void;
  /** How long restarts have kept requests waiting. The cluster gets this time on top. */
  readonly lostNs: number;
  /** What the summary has to say about the drivers. */
  readonly notes: Pick<ClusterReport, 'warnings'>;
  /** Resolves when each request has its answer, also those that have timed out, or when a program has failed. */
  settle(): Promise<void>;
}

export interface Isolation {
  /** Prefix for the names of all keys. */
  readonly keyPrefix: string;
  /** Whether the target has a `setup` function, which can empty the system. Operations without a key need it. */
  readonly hasSetup: boolean;
}

/** `node` has logged it first. */
export interface LoggedError {
  readonly node: NodeId;
  readonly text: string;
  readonly count: number;
}

/** What the environment saw during a run, such as crashes and broken invariants. */
export interface ClusterReport {
  /** Counters by name, such as messages sent, delivered and dropped, events, and syncs. */
  readonly counts: { readonly [name: string]: number };
  /** The first violation of each invariant, with its step and time. */
  readonly violations: readonly (Violation & {
    readonly timeNs: number;
    readonly step: number;
    readonly node: NodeId;
  })[];
  /** Nodes that crashed: their code threw, or their process ended by itself. */
  readonly crashes: readonly { readonly node: NodeId; readonly timeNs: number; readonly error: string }[];
  /**
   * Reasons why the run says nothing about the real system, such as a call that cannot be simulated. Its verdict is
   * unknown.
   */
  readonly undecided?: readonly string[];
  /** @internal A file that a disk fault has missed because the nodes share folders, as a clause. The run cannot pass. */
  readonly sparedFile?: string | undefined;
  /** @internal The first part of the harness that failed. Nothing from that time on is judged. The runner adds this. */
  readonly failedPart?: FailedPart | undefined;
  /** @internal The calls that the simulation refused before the cluster was ready. The runner adds this. */
  readonly refusedAtStart?: FailedPart | undefined;
  /** @internal The names of these, and of the refused calls under `worksWithout`. The runner adds this. */
  readonly refusedCalls?: readonly string[];
  /** @internal Set exactly for unchanged programs in the simulation. The runner adds this. */
  readonly lastLines?: { readonly [node: NodeId]: readonly string[] };
  /** @internal See `Tested`. The runner adds this. */
  readonly sometimes?: { readonly [assertion: string]: number };
  /** @internal The report that counts if the run fails after a gap of the simulation. The runner adds this. */
  readonly beforeGap?: ClusterReport | undefined;
  /** When the simulation cut off a storm of messages or timers. The later history is not judged. */
  readonly stormNs?: number | undefined;
  /**
   * What the run could not test, each as a short clause without a full stop, such as `clock faults do not reach timers
   * of the kernel`. The summary shows them after "Not tried". They do not change the verdict.
   */
  readonly notReached?: readonly string[];
  /** @internal The promises that the run had no occasion to check, each with a clause. The runner adds this. */
  readonly untriedPromises?: readonly { readonly promise: string; readonly because: string }[];
  /** @internal What the last states mean if all requests fail at the end, or some. The runner adds this. */
  readonly standstills?: { readonly ofAll: Standstill | undefined; readonly ofSome: Standstill | undefined };
  /** @internal The ends that still wait at the end of the run. The runner adds this. */
  readonly halfOpen?: readonly HalfOpenEnd[] | undefined;
  /** @internal What would break a promise that the target has not made, by its kind. The runner adds this. */
  readonly warnings?: { readonly [kind: string]: string };
  /** The names that simulated processes looked up in vain, such as that of a payment provider. */
  readonly unknownHosts?: readonly string[];
  /** What the nodes logged as errors, the most frequent one first. The runner adds this. */
  readonly loggedErrors?: readonly LoggedError[];
  /** Those of the cluster after its end. The verdict is then unknown. The runner adds this. */
  readonly lostMachines?: readonly string[] | undefined;
  /** For each node with a database server in the simulation, a hash of all that it has answered. */
  readonly answers?: { readonly [node: NodeId]: string };
  /** What `DeployRequest.measured` has received. The runner adds this. */
  readonly durations?: Durations | undefined;
  /** What the running nodes said about themselves at the end. The runner adds this. */
  readonly nodes?: { readonly [node: NodeId]: NodeStatus };
  /** No node has ever reported that it leads. The runner adds this. */
  readonly isLeaderless?: boolean;
  /** Why a cluster that did not recover may be correct all the same, in sentences. */
  readonly recoveryDoubts?: readonly string[];
  /** Verdicts on what the nodes logged, by the names of their checkers. */
  readonly logs?: { readonly [checker: string]: Verdict };
  /** @internal The items of the run's watchers. The runner adds this. */
  readonly watched?: readonly NamedVerdict[];
}

/** A node of a simulated protocol, after it has started or handled an event. */
export interface ProtocolStep {
  readonly node: NodeId;
  readonly timeNs: number;
  readonly status: NodeStatus;
  /** The number of other nodes. */
  readonly peers: number;
  /** How often the node has started, and how often a fault has damaged its files. */
  readonly starts: number;
  readonly damages: number;
  /** Whether it has sent a message to another node in this step. For a single node, one to a client counts. */
  readonly hasSent: boolean;
  /** Whether all its writes are durable. */
  readonly isSynced: boolean;
}

/**
 * Replaces random choices of the simulated network: latencies, sync times and the fate of single messages.
 * Reproductions use it to repeat a failure. It does not change the random numbers that nodes draw.
 */
export interface MessageOverrides {
  /** Latency of every message; random if left out. Faults can add delays. */
  readonly latencyNs?: number;
  readonly syncNs?: number;
  /**
   * Called once for each message when it is sent. Returns undefined if nothing is to change. The bytes are valid only
   * during the call.
   */
  fateOf(timeNs: number, from: NodeId, to: NodeId, bytes: Uint8Array): MessageFate | undefined;
}

/** Applied in addition to the effects of network faults. */
export interface MessageFate {
  readonly isLost?: boolean;
  readonly delayNs?: number;
  /** Number of times that the message arrives; 1 by default. */
  readonly copies?: number;
  /** A copy arrives this much later than the message. */
  readonly repeatAfterNs?: number;
  /** Whether the later segments of its TCP connection wait for it. */
  readonly holdsConnection?: boolean;
  /** @internal Gets a function that makes a copy arrive, at any later time, and also if the message is lost. */
  readonly keep?: (repeat: (afterNs: number) => void) => void;
}

/**
 * Receives the events of a cluster, for reports and for coverage. An observer must not throw or draw random numbers, so
 * that a run is the same with and without it. Times are nanoseconds since the run began. Only the simulation reports
 * messages.
 */
export interface ClusterObserver {
  /** `message` is the number of the message in this run, counted from 0. The bytes are valid only during the call. */
  sent(timeNs: number, message: number, from: NodeId, to: NodeId, bytes: Uint8Array): void;
  /** The nemesis `late` has given this fate to the message that was just sent. */
  late?(fate: MessageFate): void;
  /** @internal A nemesis has just decided that a copy of this earlier message arrives at `arrivalNs`. */
  repeated?(message: number, arrivalNs: number): void;
  /** @internal Called before the choice has any effect. */
  chose?(made: MadeChoice): void;
  /** Called once for each copy that arrives. */
  delivered(timeNs: number, message: number): void;
  dropped(timeNs: number, message: number, why: DropReason): void;
  /** Called when a node starts and whenever its state has changed. */
  state(timeNs: number, node: NodeId, state: NodeState): void;
  /**
   * Called when a simulated host begins to handle an event. Its effects are added to the object afterwards. Causes are
   * recorded only if this method exists.
   */
  event?(event: CausalEvent): void;
  /**
   * @internal Makes a long run cheaper. Only these hosts record their timers, syncs and statuses, and only from this time on
   * also their writes, logs and statements. Default: all hosts, from the start.
   */
  readonly detailsOf?: { readonly nodes: readonly NodeId[]; readonly fromNs?: number | undefined };
  /** What the processes of a simulated Node.js service read and write. They record it only if this method exists. */
  serviceRecord?(record: ServiceRecord): void;
  /** Until this time, processes take no stack traces for their promises, because that slows their start. Default: 0. */
  readonly stacksFromNs?: number | undefined;
}

/** `cut`: a partition. `loss`: random loss on a faulty link. `nobody`: the receiver is down or unknown. */
export type DropReason = 'cut' | 'loss' | 'nobody';

/** @internal Whether one node is ready, by itself. */
export interface Readiness {
  /** Left out for the answer about all nodes together. */
  readonly node?: NodeId;
  /** The name of its service, if the target has services. */
  readonly service?: string | undefined;
  /** Why it fails the target's `ready`, and why its first port takes no connection. Undefined for what it passes. */
  readonly complaints: { readonly ready: string | undefined; readonly port: string | undefined };
  /** The time that the target gives it to start, if it states one. */
  readonly withinSeconds: number | undefined;
  /** The error that it has printed since its last start. */
  readonly error?: string | undefined;
}

export type { CodeAddress };

/**
 * A target is a system under test: either a program, written against `Runtime`, or a service, which consists of
 * external processes such as etcd. Both provide clients with the same operations, so a workload works with either kind.
 * This module only declares the interfaces; environments start the nodes.
 */

import type { Json } from '../harness/core/json.ts';
import type { FieldIn, RunValues } from '../harness/core/options.ts';
import type { AnyWorkload } from '../harness/workloads/workload.ts';
import type { Finding } from '../histories/finding.ts';
import type { LevelName } from '../histories/isolation-levels.ts';
import type { NemesisFamily, TrialsFamily } from '../nemesis/nemesis.ts';
import type { Inspector } from './api-definition.ts';
import type { AnyClient, ClientError } from './client.ts';
import type { NamedService } from './named-service.ts';
import type { Outside } from './outside-definition.ts';
import type { Addresses, Endpoint, Endpoints, NodeId, Runtime, Zone } from './runtime.ts';
import type { Setting, Settings } from './settings.ts';

export * from './client.ts';

/** What a node reports about itself. Nemeses that aim at primaries and summaries use it. */
export interface NodeStatus {
  readonly role: string;
  readonly primary: boolean;
  /** The term, epoch or ballot number, if the protocol has one. */
  readonly term?: number;
  /** @internal The digits of a term beyond 2^53, which `term` can only round. */
  readonly exactTerm?: string;
  /** The shards that it leads, if a node can lead several. Each one that moves to another node is a failover. */
  readonly shards?: readonly (string | number)[];
  /** The number of entries in its log, with those in a snapshot. `inspect` shows it if the cluster made no progress. */
  readonly logLength?: number;
  /** The version of the server, for the summary of runs in containers and on existing clusters. */
  readonly version?: string;
  /** The node votes, but cannot pass its entries on. A majority that needs it does not have to elect a leader. */
  readonly witness?: boolean;
  /** The voting members of the cluster as this node knows them, if they can change. */
  readonly members?: readonly NodeId[];
  readonly detail?: { readonly [name: string]: Json | undefined };
}

/** What a cluster promises beside the answers to its clients. If one of the first three is left out, its violation is a warning. */
export interface Promises {
  /** The term that a node reports never falls, also over a restart. */
  readonly risingTerms?: boolean | undefined;
  /** No two nodes report that they lead in the same term. */
  readonly oneLeaderPerTerm?: boolean | undefined;
  /** Each connected majority accepts writes within the time for recovery, also if it needs a former victim. */
  readonly majorityServes?: boolean | undefined;
  /** The data survives if all nodes are killed. With false, campaigns restart no node. */
  readonly survivesRestart?: boolean | undefined;
  /** The data survives if all nodes lose power. With false, campaigns have no faults of disks. */
  readonly survivesPowerFailure?: boolean | undefined;
  /**
   * A power failure takes at most the writes of so many seconds, such as 2 for a store that syncs once a second. It can
   * depend on a setting, as in `{ sync: { everysec: 2 } }`. With other values of that setting, nothing may be lost.
   */
  readonly powerFailureLosesSeconds?:
    | number
    | { readonly [setting: string]: { readonly [value: string]: number } }
    | undefined;
  /** The system reconnects after a connection has broken. With false, campaigns and `--nemesis all` break none. */
  readonly survivesBrokenConnections?: boolean | undefined;
  /** A node whose sync fails loses nothing: it stops, or writes the data again. Only a protocol may just repeat the sync. With true, campaigns also draw `disk:fail-sync`, and `disk:lost-fsync` for programs with files. */
  readonly survivesFailedSync?: boolean | undefined;
  /** Each node becomes ready again by itself. With false, an unready node is only a warning. Default: true. */
  readonly nodesReturn?: boolean | undefined;
}

/** Returns the members of the cluster according to its latest leader, if the nodes report them. */
export function membersIn(statuses: readonly (NodeStatus | undefined)[]): { readonly members?: readonly NodeId[] } {
  const latest = statuses
    .filter((status) => status?.primary === true && status.members !== undefined)
    .reduce((best, status) => ((status?.term ?? 0) > (best?.term ?? -1) ? status : best), undefined);
  return latest?.members === undefined ? {} : { members: latest.members };
}

/** A started node. Environments only read its status; they never control it through this object. */
export interface RunningNode {
  status(): NodeStatus;
}

/** A target's protocol code, which runs in the simulation or in real processes. */
export interface Program<N extends RunningNode = RunningNode> {
  readonly kind: 'program';
  /**
   * Starts a node. After a restart, `runtime.disk` still has the files of the earlier process. Must return without
   * waiting.
   */
  start(runtime: Runtime): N;
  /**
   * Creates a monitor, which checks invariants of the whole cluster after every simulated step. Only the simulation
   * uses it, because it needs all nodes in one process.
   */
  monitor?(): Monitor<N>;
  /**
   * Returns the type of a message, for diagrams, or undefined if the bytes are not a message. Called for every message,
   * so it must be fast.
   */
  messageName?(bytes: Uint8Array): string | undefined;
  /**
   * Returns the content of a message as an object, for the words that explain a failure. Called only for a few messages
   * of a short run. May throw if the bytes are not a message.
   */
  decodeMessage?(bytes: Uint8Array): unknown;
  /** Returns the attempt that a message between nodes belongs to, for the nemesis `packet:duel`. */
  attemptOf?(bytes: Uint8Array): Attempt | undefined;
  /** Whether the nemesis `late` may repeat the requests of clients. */
  readonly toleratesDuplicates?: boolean;
  /** @internal How many steps of a protocol in TypeScript take as long as one of this program. Default: 1. */
  readonly stepCost?: number;
}

/** One of several attempts to decide something, such as a ballot of Paxos. */
export interface Attempt {
  /** What is to be decided, such as a key. Attempts at different decisions do not compete. */
  readonly decision: string;
  /**
   * Compared element by element. When a node has heard of a higher attempt, messages that complete a lower one have no
   * effect there.
   */
  readonly ballot: readonly (number | string)[];
  readonly does: 'begin' | 'complete';
}

/** A broken invariant: its name, and a message that says which nodes contradict each other. */
export interface Violation {
  readonly invariant: string;
  readonly message: string;
  /** The other nodes that the message is about. The timeline marks them beside the node that made the last step. */
  readonly nodes?: readonly NodeId[];
  /** Named values for the finding. With `terms`, the timeline shows who led in these terms. */
  readonly facts?: Finding['facts'];
}

/**
 * Checks invariants over all nodes. `step` is called after each event with the node that handled it, so it must be
 * fast.
 */
export interface Monitor<N extends RunningNode = RunningNode> {
  started(id: NodeId, node: N): void;
  step(id: NodeId, node: N): Violation | undefined;
  /** The process of the node was killed, has crashed, or was stopped. */
  ended?(id: NodeId): void;
  /** Counters for the summary, such as elections won and entries committed. */
  counts(): { readonly [name: string]: number };
}

/**
 * A bug that is planted on purpose: one rule of the protocol's paper is broken, and the harness must find the
 * violation.
 */
export interface PlantedBug {
  /** The value of `--bug`, in lower case with dashes. */
  readonly name: string;
  /** One sentence that names the section and the broken rule. */
  readonly rule: string;
  /** The effect that a checker should find. */
  readonly expect: string;
  /** `safety`: a run becomes invalid. `liveness`: the cluster makes no progress after all faults are healed. */
  readonly kind: 'safety' | 'liveness';
  /** Why clients can never see the bug, if only a monitor can. `harness bugs --blind` prints it. */
  readonly hiddenBecause?: string;
  /** The run options with which `harness bugs` searches for the bug. Left out: the runs of the default campaign. */
  readonly hunt?: HuntOptions;
}

/**
 * A statement about the protocol that `harness verdicts` tests with many runs. `violated` needs one seed for which this
 * checker finds a violation. `holds` needs a valid run for every seed.
 */
export interface Claim {
  /** The value of `--claim`, in lower case with dashes. */
  readonly name: string;
  /** The statement, in one sentence that is true or false. */
  readonly claim: string;
  /** The workload that tests it. */
  readonly workload: string;
  /** The faults that test it, as in `--nemesis`. */
  readonly nemesis: string;
  /** The settings under which it is tested. */
  readonly settings?: Settings;
  /** Plants this bug of the target, to test what happens without the rule that it breaks. */
  readonly bug?: string;
  /** Other options of its runs. */
  readonly options?: Omit<HuntOptions, 'nemesis' | 'settings' | 'workload'>;
  /** `holds` if every run must be valid; `violated` if `checker` must find a violation in some run. */
  readonly expect: { readonly verdict: 'holds' } | { readonly verdict: 'violated'; readonly checker: string };
}

/**
 * Combinations of settings for which the target promises to pass these workloads. A violation there is a bug, not a
 * known trade-off.
 */
export interface Variant {
  /** The workloads that it supports. */
  readonly workloads: readonly string[];
  /** The values to draw from, for each setting. Other settings keep their defaults. */
  readonly settings: { readonly [name: string]: readonly (string | number)[] };
  /**
   * The nemeses that the target promises to survive. `kill` includes `crash:kill`, `packet` includes `late`, and so on.
   * The default is all of them.
   */
  readonly faults?: readonly string[];
  /** @internal Without `faults`: the families that `promises` excludes, unless the user names them. */
  readonly fatal?: readonly string[];
  /** The cluster sizes to draw from. The default is any size. */
  readonly nodes?: readonly number[];
  /** Campaigns draw this variant only for runs with zones. */
  readonly needsZones?: boolean;
  /** The relative weight of this variant when a campaign draws one. The default is 1. */
  readonly weight?: number;
  /** Legal but unusual settings, such as a snapshot after each entry. Some profiles of campaigns prefer such variants. */
  readonly isExtreme?: boolean;
  /** @internal Its `faults` only aim campaigns, and take no promise of another variant back. */
  readonly isFocus?: true;
  /** @internal It is not drawn for more clients. */
  readonly mostClients?: number;
  /** Limits that a correct version keeps under the faults of this variant, with any load, as for `--at-most`. */
  readonly limits?: Limits;
}

/** @internal */
export interface Uncheckable {
  /** A clause, such as `the target has no status`. */
  readonly because: string;
  /** What would make the promise checkable, if anything does. */
  readonly remedy?: string;
}

/** Options of a run that searches for a planted bug or tests a claim. */
export interface HuntOptions extends Partial<Pick<RunValues, FieldIn<'hunts'> & keyof RunValues>> {
  /** As `--workload`. */
  readonly workload?: string;
  /** Values of the target's settings. */
  readonly settings?: Settings;
  /** As `--nemesis`. */
  readonly nemesis?: string;
  /** As `--concurrency`. */
  readonly concurrency?: string;
  /** The isolation level that transactions must have, such as `serializable`. */
  readonly level?: string;
  /**
   * The highest values of some numbers: a count of the run's summary, such as `electionsWon`; `messagesPerOperation` or
   * `syncsPerOperation`, for successful operations; `longestGapMs`, the longest time without one; or
   * `longestOutageMs`, the same after the first success. If a run exceeds one, the checker `limits` reports a violation.
   */
  readonly limits?: Limits;
}

/** The highest value that each number of a run may have. */
export interface Limits {
  readonly [measure: string]: number;
}

/** What the client of a target gets from the plan. */
export interface ClientOptions {
  /** The time limit of an operation. Without an answer in this time, its outcome is unknown (`info`). */
  readonly timeoutMs: number;
  readonly settings: Settings;
  /** The planted bug, because some rules of a protocol are for its clients. */
  readonly bug?: string | undefined;
  /** The longest round trip between zones (`--rtt`). A client that expects an answer earlier gives up healthy nodes. */
  readonly longestRttMs?: number | undefined;
  /** The zones of the nodes. Undefined if the run has none. */
  readonly zones?: readonly Zone[] | undefined;
}

/** The target file of a plan. A replay loads it again. */
export interface TargetFile {
  /** The path as the user typed it. */
  readonly path: string;
  readonly sha256: string;
}

/**
 * Options of a new client session. `node` is the node that it contacts first. Programs need a `runtime`, services need
 * `endpoints`.
 */
export interface Opening extends ClientOptions {
  /** @internal The name of the workload, for a target with `hasWrapper`. */
  readonly workload?: string | undefined;
  readonly node: NodeId;
  readonly runtime?: Runtime | undefined;
  readonly endpoints?: Endpoints | undefined;
  /** The name of the workload's model. Answers that do not fit the model are refused. */
  readonly model?: string | undefined;
}

/**
 * A system under test, made from a definition (definition.ts) with all short forms resolved. `workloads` says which
 * operations its clients support.
 */
export interface Target {
  readonly name: string;
  readonly summary: string;
  /** `program`: protocol code that the simulation can run. `service`: an external system. */
  readonly kind: 'program' | 'service';
  /** The user's target file, if the target is not built in. */
  readonly file?: TargetFile | undefined;
  /** The absolute path of that file on this machine. */
  readonly location?: string | undefined;
  /**
   * The workloads that the clients support, the default first. Built-in workloads are names, a target's own are
   * objects.
   */
  readonly workloads: readonly (string | AnyWorkload)[];
  /** The target's own faults, by the names that `--nemesis` accepts. They replace built-in nemeses of the same name. */
  readonly nemeses: { readonly [name: string]: NemesisFamily };
  /** @internal For named services: the nodes that roles such as `leader` refer to. */
  readonly replicas?: readonly NodeId[];
  /** @internal The nemesis `trials`. */
  trials?(): TrialsFamily;
  /** @internal */
  readonly promises?: Promises;
  /** @internal The promises that no run of this target could check, whether it makes them or not. */
  readonly uncheckable?: { readonly [promise in keyof Promises]?: Uncheckable };
  /** @internal A sentence about a field of the definition, with its file and line. */
  sentenceAt?(path: readonly (string | number)[], text: string): string;
  /** True for the settings, sizes and workloads for which the promise `majorityServes` is not made. */
  waivesMajority?(settings: Settings, plan: RefusedPlan): boolean;
  /** The nodes that clients contact. The default is all of them. */
  readonly contacts?: readonly NodeId[] | undefined;
  /** @internal Clients use only the contacts that say that they lead. */
  readonly followsLeader?: true;
  /** @internal The default of `--recovery`. */
  readonly recoverySeconds?: number;
  /** Undefined if the nodes are all alike, and named n1, n2 and so on. */
  readonly services?: readonly NamedService[] | undefined;
  /** @internal Whether it has stand-ins for outside hosts. */
  readonly hasStandIns?: boolean | undefined;
  readonly minimumNodes: number;
  readonly maximumNodes: number;
  /** The most nodes that a run has unless the user names their number. Undefined: `maximumNodes`. */
  readonly defaultNodes?: number | undefined;
  /** Set if nothing in a user's definition tells a node or a client about other nodes. */
  readonly areNodesApart?: true;
  /** @internal Its client has to know the workload of the run. */
  readonly hasWrapper?: true;
  /** Set if the local processes of two runs at once could write to the same file. */
  readonly mayShareFiles?: true;
  readonly bugs: readonly PlantedBug[];
  readonly claims: readonly Claim[];
  readonly situations: { readonly [name: string]: string };
  /** The isolation level that transactions have with these settings. Undefined: strict serializability. */
  isolation?(settings: Settings): LevelName | undefined;
  readonly logRules: LogRules;
  /** Whether the program says which messages compete (`Program.attemptOf`). */
  readonly hasAttempts: boolean;
  readonly variants: readonly Variant[];
  /** The target's settings, by the names of their flags (`consistency`, `ttl-ms`). */
  readonly settings: { readonly [name: string]: Setting };
  /**
   * Returns an error message if the settings do not fit together (such as R > N): one sentence without a full stop.
   * Otherwise undefined.
   */
  refuse(settings: Settings, plan: RefusedPlan): string | undefined;
  /** Returns the program, with one rule broken if `options.bug` names a planted bug, or the service. */
  run(options: RunOptions): Program | Service;
  open(opening: Opening): AnyClient;
  /**
   * Only for targets from files: calls the listener for errors outside of operations, until the returned function is
   * called.
   */
  watchErrors?(listener: (error: ClientError) => void, mode?: { readonly detectLoops?: boolean }): () => void;
  /** The definition, if it has no functions. Threads of the simulation use it in place of the file. */
  readonly data?: object | undefined;
  /** Whether the nodes run Node.js programs or database servers, so that the service can also run in the simulation. */
  readonly isNodeService?: boolean;
  /**
   * Real processes are the default if all services are database servers, because the test is then about them. They also
   * are for any server without `services:`.
   */
  readonly prefersProcesses?: boolean;
  /** If they do not: a clause that names a node and its command, such as `n1 runs postgres, which is no Node.js program`. */
  readonly simulationObstacle?: string | undefined;
  /** @internal In the simulation, some of its nodes run unchanged Linux programs. It has no say in the default environment. */
  readonly runsBinaries?: boolean;
  /** @internal It has such programs, whether or not this machine can simulate them. */
  readonly hasBinaries?: true;
  /** Only for targets of users: what no run of their local commands can try, in short clauses. */
  blindSpots?(settings: Settings): readonly string[];
  /** @internal A tool such as nodemon in the local commands. With `isSimulated`, only in those of unchanged programs. */
  watcher?(isSimulated: boolean): string | undefined;
  /** Only for targets of users: hashes of the files that the local commands name. */
  commandHashes?(settings: Settings): { readonly [file: string]: string };
}

/** Regular expressions for single lines that nodes log. */
export interface LogRules {
  /** A line that matches one of these makes the run invalid. */
  readonly forbidden: readonly string[];
  /** Lines that are fine, although they match a forbidden pattern. */
  readonly allowed: readonly string[];
}

/** The parts of a plan that `refuse` can check together with the settings. */
export interface RefusedPlan {
  readonly nodes: number;
  readonly workload: string;
  /** The name of the environment. Undefined if only the settings are checked. */
  readonly env?: string;
  /** The zones of the nodes. Undefined if the run has none. */
  readonly zones?: readonly Zone[] | undefined;
}

/** The settings and the planted bug with which a target runs. */
export interface RunOptions {
  /** @internal The name of the workload, for a target with `hasWrapper`. */
  readonly workload?: string | undefined;
  readonly bug?: string | undefined;
  readonly settings: Settings;
  /** The zones of the nodes. Undefined if the run has none. */
  readonly zones?: readonly Zone[] | undefined;
}

/** True if the target is an external program, such as etcd. */
export const isService = ({ kind }: Pick<Target, 'kind'>): boolean => kind === 'service';

export type { Addresses, Endpoint, Endpoints } from './runtime.ts';

/** What runs on a node that has no data yet. */
export interface NodeStart {
  /** The processes, in the order in which they start. Called once; a restart runs the same processes again. */
  processes(context: ServiceContext): readonly ServiceProcess[];
  /** A process that runs once before the others, except in containers. It must exit with code 0. */
  prepare?(context: ServiceContext): ServiceProcess | undefined;
}

/**
 * A real system as a target. It describes the processes of each node, and can ask a cluster whether it is ready and
 * which node leads. It does not start anything: environments start the processes, choose their addresses and keep each
 * node's directory over restarts. Clients of a service get `Endpoints` instead of a `Runtime`.
 */
export interface Service extends NodeStart {
  readonly kind: 'service';
  /** Whether the nemesis `late` may repeat the requests of clients. */
  readonly toleratesDuplicates?: boolean;
  /** @internal For each node whose programs the simulation runs unchanged, the name of their user. */
  readonly binaryUserOn?: (node: NodeId) => string | undefined;
  /** @internal See the field of a definition. */
  readonly worksWithout?: readonly string[];
  /** @internal See the field of a definition. */
  readonly fileSystem?: FileSystem | undefined;
  /** @internal Reads the messages of gRPC, if the definition has `proto`. */
  readonly decodeCall?: DecodeCall | undefined;
  /** The folder of its target file, whose files its commands may name. */
  readonly folder?: string;
  /** Programs that must be installed on the PATH, except in containers. */
  readonly binaries: readonly Binary[];
  /** The named services to which the nodes belong. Undefined if all nodes are alike, and start together. */
  readonly services?: readonly ServiceStart[];
  /** The stand-ins for the hosts that it calls. `route` takes their names, as it does those of nodes. */
  readonly outside?: Outside;
  /** The ports that nodes listen on. `listen` and `route` take these numbers, and return the real ports. */
  readonly ports: readonly number[];
  /**
   * True if nodes tell each other their addresses. For example, etcd derives member ids from them, and Redis sentinels
   * announce them. Nodes then use `listen(node, port)` directly and bypass the proxies of the fabric `proxy`, so that
   * fabric cannot offer network faults.
   */
  readonly sharesAddresses: boolean;
  /** The processes of the other version, which the nemesis `upgrade` installs. */
  upgraded?(context: ServiceContext): readonly ServiceProcess[];
  /** The nodes that form the new cluster. The others do not run until an operator adds them. The default is all nodes. */
  founders?(nodes: readonly NodeId[]): readonly NodeId[];
  /** How a node starts that an operator adds to the running cluster. The default is how other nodes start. */
  readonly joining?: NodeStart;
  /** Called once, when the cluster is ready. If it throws, the start fails. */
  setup?(inquiry: Inquiry): Promise<void>;
  /** Files and folders in each node's directory that the stored run keeps. */
  readonly logs?: readonly string[];
  /** Returns whether the cluster is ready. The environment calls it repeatedly until a deadline. Never rejects. */
  ready(inquiry: Inquiry): Promise<boolean>;
  /** Returns the reason why the cluster is not ready, for the error message after the deadline. Never rejects. */
  complaint?(inquiry: Inquiry): Promise<string | undefined>;
  /** @internal Why a port takes no connection. Undefined if it does. */
  connectionProblem?(endpoint: Endpoint, timeoutMs: number): Promise<string | undefined>;
  /** The deadline for `ready`, in seconds. The default is that of the environment. */
  readonly startsWithinSeconds?: number;
  /**
   * Returns the role of a node, for nemeses that aim at primaries, or undefined if the node does not answer. Never
   * rejects.
   */
  status?(inquiry: Inquiry, node: NodeId): Promise<NodeStatus | undefined>;
  /** How the processes run in containers. Undefined if the service cannot run in containers. */
  readonly container?: ServiceContainer;
  /** Opens a client whose requests the environment sends. Undefined if the client is code and not data. */
  httpClient?(opening: HttpOpening): AnyClient;
  /** @internal A built-in client that can use simulated endpoints, except for these operations. */
  readonly clientOverHttp?: {
    readonly except: readonly string[];
    open(opening: Omit<Opening, 'settings'>): AnyClient;
  };
  /** @internal The program of `wrapper.command`, to which `httpClient` sends its requests. */
  readonly clientProgram?: {
    /** The nodes that have one. The default is all. */
    readonly only?: readonly NodeId[] | undefined;
    process(context: ClientProgramContext): ServiceProcess;
  };
  /** @internal Whether `ready`, `complaint` and `status` can use simulated endpoints. */
  readonly checksOverHttp?: boolean;
  /** Reads the databases and the API, for the rules of a target file. */
  inspector?(inquiry: Inquiry): Inspector;
}

/** @internal `path` names the method. Returns undefined if that is unknown, or if the bytes are no message of it. */
export type DecodeCall = (message: { path: string; isAnswer: boolean; bytes: Uint8Array }) => unknown;

/** @internal What the client program of one node knows. */
interface ClientProgramContext {
  readonly node: NodeId;
  readonly nodes: readonly NodeId[];
  /** Where the program has to listen. */
  readonly listen: Endpoint;
  readonly directory: string;
  /** Where clients reach a node. */
  route(to: NodeId, port: number): Endpoint;
}

/** A named service as environments start it. */
export interface ServiceStart extends NamedService {
  readonly dependsOn: readonly string[];
  readonly restart: RestartRule;
  readonly ports: readonly number[];
  /** Its first replica has `founding` arguments. The others may need it, so their end shows no collision. */
  readonly hasFounder?: boolean | undefined;
  /** A text that each replica has to print before it is ready. */
  readonly readyLog?: string | undefined;
  /** Counted from its own start. The default is that of the environment. */
  readonly startsWithinSeconds?: number | undefined;
  /** Why its replicas among the nodes of the inquiry are not ready, or undefined if they are. Never rejects. */
  complaint(inquiry: Inquiry): Promise<string | undefined>;
  /** Called once, when it is ready and before its dependants start. If it throws, the start fails. */
  setup?(inquiry: Inquiry): Promise<void>;
}

/**
 * Whether a process that ends by itself is started again: never (the default), after an error, or in any case. An end
 * that the rule does not cover is a violation, and so is an error after the start that follows no fault.
 */
export type RestartRule = 'no' | 'on-failure' | 'always';

interface HttpOpening extends Pick<Opening, 'node' | 'timeoutMs'>, Pick<Addresses, 'route'> {
  /** The nodes to which redirects are followed. */
  readonly nodes?: readonly NodeId[];
  send(request: ExchangeRequest): Promise<ExchangeAnswer>;
  /** The date of the client, in milliseconds since the Unix epoch. */
  wallMs?(): number;
}

/** The request that `exchange` sends. */
export interface ExchangeRequest {
  readonly url: string;
  /** The default is `GET`. */
  readonly method?: string;
  readonly headers?: { readonly [name: string]: string };
  /** Text is sent unchanged, any other value as JSON. Undefined sends no body. */
  readonly body?: unknown;
  /** The headers of the answer that the caller needs, in lower case. */
  readonly keptHeaders?: readonly string[];
  readonly timeoutMs: number;
}

/** What `exchange` returns. */
export interface ExchangeAnswer {
  readonly status: number;
  readonly text: string;
  /** The parsed JSON, or undefined if the text is not JSON. */
  readonly body: Json | undefined;
  /** The header `Location` of a redirect. */
  readonly location?: string;
  /** Those of `keptHeaders` that it has. */
  readonly headers?: { readonly [name: string]: string };
}

/**
 * How `processes` run in containers. Each process has its own container. The containers of a node share one network
 * address and one directory. `listen` and `route` return addresses inside the cluster's network. The runner reaches the
 * nodes through ports of 127.0.0.1, so the address that a node announces is not the one that a client uses.
 */
export interface ServiceContainer {
  /** The image. `--image` replaces it. */
  readonly image: string;
  /** The image of the other version, for the nemesis `upgrade`. */
  readonly upgradedImage?: string;
  /** The path of the node's directory in its containers: `directory` returns it there. It survives a restart. */
  readonly directory: string;
  /**
   * What happens to the entry point of the image. `replaced`: the process' command line replaces it. `given`: it
   * receives the command line, as official database images expect. `kept`: it runs with the image's own arguments, and
   * the command line applies only outside of containers. The environment variables are set in each case.
   */
  readonly entrypoint: 'replaced' | 'given' | 'kept';
  /** The user of the processes, as `uid:gid` or by name. The default is the user of the image. */
  readonly user?: string;
  /**
   * The processes in containers, if their command lines differ from those outside. The default is `processes` of the
   * service.
   */
  readonly processes?: (context: ServiceContext) => readonly ServiceProcess[];
  /** The image and its settings for one node, if the nodes differ. */
  readonly at?: (node: NodeId) => ServiceContainer;
  readonly joining?: NodeStart;
  readonly upgraded?: (context: ServiceContext) => readonly ServiceProcess[];
}

/** A program that must be installed, with its minimum version. */
export interface Binary {
  readonly name: string;
  /** Folders to search after those on the PATH. A `*` stands for the version, of which the newest is taken. */
  readonly folders?: string;
  /**
   * The arguments that make the program print its version. In `version`, the first group of the expression matches the
   * version number.
   */
  readonly versionArguments: readonly string[];
  readonly version: RegExp;
  /** The minimum version, as numbers separated by dots. */
  readonly least: string;
  /** The names of the packages that install it. */
  readonly install: { readonly debian: string; readonly brew: string };
}

/** One process on a node of a real system. */
export interface ServiceProcess {
  /** Unique on its node. The log file has the same name. */
  readonly name: string;
  readonly command: readonly [binary: string, ...parameters: string[]];
  /** Arguments that follow the command only at the first start of a new cluster. */
  readonly founding?: readonly string[];
  /** Outside of containers: an absolute path. The default is the directory of the node. */
  readonly workingDirectory?: string | undefined;
  /** In containers: the image, if it differs from that of the service. */
  readonly image?: string;
  /**
   * All environment variables except PATH. Variables of the user's shell (such as ETCD_NAME) are not passed on, because
   * they would change the system under test.
   */
  readonly environment: { readonly [name: string]: string };
  /**
   * Files that are written before the first start only, because a process may rewrite its own files. Paths are relative
   * to the node's directory.
   */
  readonly files: readonly { readonly path: string; readonly text: string }[];
}

/** What a real system knows about the node that it starts. */
export interface ServiceContext extends Addresses {
  readonly node: NodeId;
  /** The members of the cluster that the node belongs to. If missing, all nodes are members. */
  readonly members?: readonly NodeId[];
  /** Whether the processes of the node are started by root. The default is whether the runner is root. */
  readonly isRoot?: boolean | undefined;
  /** With `--env ssh`: the IPv4 addresses of the hosts and the runner, for a server that can refuse all others. */
  readonly admitted?: readonly string[] | undefined;
  /**
   * Returns the absolute path of the node's directory. The directory exists, belongs to this node alone and survives a
   * restart. Outside of containers it is also the working directory.
   */
  directory(node: NodeId): string;
}

/** What a service needs to send a question to its nodes. */
export interface Inquiry extends Addresses {
  /** @internal The node that takes the place of the first one, for a target with `followsLeader`. */
  readonly leader?: NodeId;
  /** How long to wait for each answer. */
  readonly timeoutMs: number;
}

/** Returns `host:port`. */
export const hostAndPort = ({ host, port }: Endpoint): string => `${host}:${port}`;

/** The file system whose states a power failure can leave. */
export type FileSystem = 'posix' | 'ext4';

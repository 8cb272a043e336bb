/**
 * The fields that describe a system under test. Built-in targets and users' target files use the same fields, for real
 * systems and for protocols that run in the simulation. `defineTarget` checks types only; `harness/definitions` checks
 * the values when it loads a definition.
 */

import type { WRITTEN_FOR } from '../harness/old-formats/target-files.ts';
import type { workloads } from '../harness/workloads/index.ts';
import type { AnyWorkload, Workload } from '../harness/workloads/workload.ts';
import type { LevelName } from '../histories/isolation-levels.ts';
import type { Answers, Api, ApiRequests, HttpRequest, Rule, Statuses } from './api-definition.ts';
import type { DatabaseName } from './named-service.ts';
import type { Outside } from './outside-definition.ts';
import type { NodeId, Runtime } from './runtime.ts';
import type { ChoiceSetting, Setting, Settings } from './settings.ts';
import type {
  Attempt,
  Binary,
  Claim,
  ClientOptions,
  Endpoint,
  Endpoints,
  Inquiry,
  Monitor,
  NodeStatus,
  PlantedBug,
  Promises,
  RefusedPlan,
  RestartRule,
  RunningNode,
  RunOptions,
  ServiceContext,
  Variant,
} from './target.ts';

export type {
  AcknowledgedRequest,
  Answers,
  ApiInput,
  ApiRequest,
  BodyTemplate,
  BodyTest,
  HttpRequest,
  Rule,
  RuleContext,
  SentRequest,
  Statuses,
  StatusPattern,
  ValueTest,
} from './api-definition.ts';
export type { CannedAnswer, Outside, StandIn } from './outside-definition.ts';

/** A target definition without type parameters: the default export of a target file, or the content of a YAML file. */
export interface AnyDefinition extends Deployment, Api {
  /** The name in reports and in the store, in lower case with dashes: `my-store`. */
  readonly name: string;
  /** One line about the target. */
  readonly summary?: string | undefined;
  /**
   * The minimum number of nodes, or the minimum and the maximum: `[1, 1]` for a server without replicas. The default is
   * 1 to 64. With `1`, runs have one node by default, unless the target connects its nodes, as with `{{peers}}`.
   */
  readonly nodes?: number | readonly [fewest: number, most: number] | undefined;
  /**
   * The workloads that the client supports, the default first. Built-in workloads are given by name, your own as
   * objects. In YAML, `{ use: queue, redelivers: true }` gives options. With `operations` or `requests` it can be left out.
   */
  readonly workloads?: readonly WorkloadRef[] | undefined;
  /** The target's settings. Each one becomes a command-line flag of the same name. */
  readonly settings?: SettingDefinitions | undefined;
  /**
   * Returns an error message if the settings do not fit together: one sentence without a full stop. Otherwise returns
   * undefined.
   */
  refuse?(settings: Settings, plan: RefusedPlan): string | undefined;
  /** What an operator can do to the running cluster, for the nemesis `operator`. */
  readonly operator?: OperatorDefinition | undefined;
  /** How nodes behave that turned traitor, for the nemesis `traitor`. */
  readonly traitor?: TraitorDefinition | undefined;
  /** The target's own faults. The keys are the names that `--nemesis` accepts. */
  readonly nemeses?: { readonly [name: string]: NemesisDefinition } | undefined;
  /**
   * Built-in faults in a given order. The keys are names that `--nemesis` accepts. A step is a fault as in `--nemesis`,
   * `wait SECONDS`, `wait for CONDITION` or `heal FAULT`: `['pause:leader', 'wait for new leader', 'heal all']`.
   */
  readonly scenarios?: { readonly [name: string]: readonly string[] } | undefined;
  /** What the cluster promises and survives. `consensus` promises all of it, as Raft and Paxos do. */
  readonly promises?: 'consensus' | Promises | undefined;
  /** The seconds that the system may need for a failover or a restart: the default of `--recovery`, in place of 30. */
  readonly recovery?: number | undefined;
  /** True for the settings, sizes and workloads for which the promise `majorityServes` is not made. */
  waivesMajority?(settings: Settings, plan: RefusedPlan): boolean;

  /**
   * For a protocol: starts a node. After a restart, `runtime.disk` still has the files of
   * the earlier process. Must return without waiting.
   */
  start?(runtime: Runtime, options: RunOptions): unknown;
  /** For a protocol in any language, in place of `start` and `open`: a program that answers each event with its effects. */
  readonly lockstep?: Lockstep | undefined;
  /** Creates a monitor, which checks invariants of the whole cluster after every simulated step. */
  monitor?(): Monitor;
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
  /**
   * For the nemesis `packet:duel`: returns the attempt that a message between nodes belongs to, or undefined if the
   * message neither begins nor completes one.
   */
  attemptOf?(bytes: Uint8Array): Attempt | undefined;
  /**
   * True if a request that arrives twice takes effect once, for example because nodes keep sessions. Only then does the
   * nemesis `late` repeat the messages of clients.
   */
  readonly toleratesDuplicates?: boolean;

  /** Opens a client session. May return a promise. If it fails, the harness calls it again with the next operation. */
  open?(session: Session): unknown;
  /** A client without code, in place of `open`: the HTTP request that each operation sends. */
  readonly operations?: Operations | undefined;
  /** A client without code for any workload: one HTTP request carries each operation to a server that you write. */
  readonly wrapper?: Wrapper | undefined;

  /**
   * The isolation level that transactions have, such as `serializable`, or this level for each value of the setting
   * `isolation`. Default: `strict-serializable`.
   */
  readonly isolation?: LevelName | { readonly [setting: string]: LevelName } | undefined;

  /** Deliberate defects, which `--bug` plants and `harness bugs` has to find. */
  readonly bugs?: readonly (Pick<PlantedBug, 'name' | 'rule'> & Partial<PlantedBug>)[] | undefined;
  /** Statements about the target, which `harness verdicts` tests with many seeds. */
  readonly claims?: readonly Claim[] | undefined;
  /**
   * Situations that a good test should reach, such as a split vote, with a sentence that explains each one. Nodes
   * report them through `Runtime.reached`, services through assertions in their logs.
   */
  readonly situations?: { readonly [name: string]: string } | undefined;
  /**
   * Regular expressions for lines that no node may log, such as `checksum mismatch`. These are forbidden, too: reports of
   * Go's race detector and of the sanitizers of C, C++ and Rust, panics of single threads, and failed assertions in Java,
   * JavaScript and Python.
   */
  readonly forbiddenLogs?: readonly string[] | undefined;
  /** Regular expressions for lines that are fine, although they match a forbidden pattern. */
  readonly allowedLogs?: readonly string[] | undefined;
  /** Combinations of settings that must be correct under faults. Campaigns draw from them. */
  readonly variants?: readonly Variant[] | undefined;
}

/** A definition whose client must support every operation of its workloads. The compiler checks this. */
export interface TargetDefinition<
  S extends SettingDefinitions,
  W extends WorkloadRef,
  R extends ApiRequests = ApiRequests,
> extends AnyDefinition {
  readonly requests?: R | undefined;
  readonly rules?: { readonly [name: string]: Rule<NoInfer<R>> } | undefined;
  readonly workloads?: readonly W[] | undefined;
  readonly settings?: S | undefined;
  open?(session: Session<SettingValues<S>>): SessionClient<OpsOf<W>> | Promise<SessionClient<OpsOf<W>>>;
}

/** Returns the definition unchanged, with its types checked. A target file exports the result as its default export. */
export function defineTarget<
  const S extends SettingDefinitions,
  const W extends WorkloadRef,
  const R extends ApiRequests = ApiRequests,
>(definition: TargetDefinition<S, W, R>): TargetDefinition<S, W, R> {
  return definition;
}

/** The name of a built-in workload, or a workload object. */
export type WorkloadRef = keyof typeof workloads | AnyWorkload;

/** The operations that a client needs: those of the workload, or those out of which its recipe builds them. */
type VocabularyOf<W> = W extends keyof typeof workloads
  ? VocabularyOf<(typeof workloads)[W]>
  : W extends { readonly recipe: { readonly on: infer Base } }
    ? VocabularyOf<Base>
    : W extends Workload<infer V>
      ? V
      : never;

type FunctionsOf<V> = V extends unknown ? keyof V & string : never;
type PairOf<V, F> = V extends unknown ? (F extends keyof V ? V[F] : never) : never;
type Merged<V> = { [F in FunctionsOf<V>]: PairOf<V, F> };
/** All operations of these workloads, by name. */
export type OpsOf<W> = Merged<VocabularyOf<W>>;

/**
 * A client session. `invoke` returns the output if the operation happened, throws `DidNotHappen` if it certainly did
 * not happen, and throws any other error if the outcome is unknown.
 */
export interface SessionClient<V> {
  readonly invoke: (invocation: InvocationOf<V>) => Promise<OutputOf<V>>;
  close?(): unknown;
  /**
   * The node that gave the last answer, which the history records and findings name. Default: the node whose address
   * the session has used, if it is only one. A driver that finds other nodes by itself sets it, to `undefined` if it does
   * not know.
   */
  readonly answeredBy?: string | undefined;
}

type InvocationOf<V> = {
  [F in keyof V & string]: { readonly f: F; readonly value: V[F] extends { input: infer I } ? I : never };
}[keyof V & string];
type OutputOf<V> = V[keyof V & string] extends { output: infer O } ? O : never;

/** A setting, or in short form the list of its allowed values, the default first. */
export type SettingDefinition = Setting | readonly [string, ...string[]];
/** The field `settings`. */
export type SettingDefinitions = { readonly [name: string]: SettingDefinition };

/** The values of the settings that `S` declares. */
export type SettingValues<S extends SettingDefinitions> = {
  readonly [N in keyof S & string]: S[N] extends readonly string[]
    ? S[N][number]
    : S[N] extends ChoiceSetting
      ? S[N]['values'][number]
      : number;
};

/** The cluster, as the functions of a definition see it. */
export interface ClusterContext extends Inquiry, ServiceLookup {
  /** The values of the target's settings. */
  readonly settings: Settings;
  /** The address of the first node, on its first port. With `services`: of the first one that clients contact. */
  readonly first: Endpoint;
  /**
   * Returns the address of a node, on its first port or on the port with this name. The name of a service stands for its
   * first replica.
   */
  addressOf(node: NodeId, port?: string): Endpoint;
}

interface ServiceLookup {
  /** The address of a node as a URL: `postgres://...` or `redis://...` for a built-in service, and `http://HOST:PORT` otherwise. */
  urlOf(node: NodeId, port?: string): string;
  /** Returns the replicas of a named service. */
  nodesOf(service: string): readonly NodeId[];
}

/** The cluster and one of its nodes, as the functions of a definition see them. */
export interface NodeContext extends ClusterContext {
  /** The name of this node, such as `n1`. For a client: the node that it contacts first. */
  readonly node: NodeId;
  /** The address of this node, on its first port. */
  readonly address: Endpoint;
}

/** What `open` gets. `node` is the node that this client contacts first. */
export interface Session<S extends Settings = Settings>
  extends Omit<NodeContext, 'settings'>,
    Endpoints,
    Pick<ClientOptions, 'bug' | 'timeoutMs' | 'zones'> {
  /** The values of the target's settings. */
  readonly settings: S;
  /**
   * The client's network, clock and timers in the simulation. Only protocols have it. Clients of real systems use
   * addresses.
   */
  readonly runtime: Runtime;
}

/**
 * A fault that only this target has. Its nodes are chosen in the same way as those of `kill`, for example `--nemesis
 * vacuum:primaries`.
 */
export interface NemesisDefinition {
  /** One line for `harness list`. */
  readonly summary?: string | undefined;
  /**
   * Injects the fault into one node. The history records the returned value. If it throws, the history records the
   * error, and the fault does not count.
   */
  invoke(node: NemesisContext): unknown;
  /**
   * Ends the fault on one node. With this function the fault lasts: `invoke` and `heal` take turns, and everything is
   * healed before the end of the run.
   */
  heal?(node: NemesisContext): unknown;
}

/**
 * Requests of an operator. Each function may return a promise, and throws if the cluster refuses the request. Only those
 * that exist can be drawn.
 */
export interface OperatorDefinition {
  /**
   * Begins to change the members of the cluster to exactly these nodes. Returns true if it has them already. Real
   * systems are asked again until it returns true, so one call may take a single step.
   */
  changeMembers?(cluster: OperatorContext, members: readonly NodeId[]): unknown;
  /**
   * For real systems: the nodes that form the new cluster. The others do not run until `changeMembers` adds them. The
   * default is all nodes.
   */
  founders?(cluster: { readonly nodes: readonly NodeId[]; readonly settings: Settings }): readonly NodeId[];
  /** For real systems: what differs on a node that joins a running cluster, such as an argument of its command. */
  readonly joining?: Joining | undefined;
  /** Hands leadership over to the node of the context. */
  transfer?(node: NemesisContext): unknown;
  /** Makes the node of the context take a snapshot. */
  snapshot?(node: NemesisContext): unknown;
}

/** What `changeMembers` gets. */
export interface OperatorContext extends NemesisContext {
  /** @internal The nodes whose request to leave had an unknown outcome. */
  readonly leaving?: readonly NodeId[] | undefined;
  /**
   * For real systems: calls `request`, which makes the node leave the cluster, then stops the node and deletes its
   * data. If `request` throws, the node keeps running. Without `request`, the node has left already.
   */
  leave(node: NodeId, request?: () => unknown): Promise<void>;
  /**
   * For real systems: starts a node that is outside, and waits until it is ready. In its command and files, placeholders
   * such as `{{peers}}` stand for these members. Does nothing if the node is in the cluster already.
   */
  join(node: NodeId, members: readonly NodeId[]): Promise<void>;
}

/** Byzantine faults, which only the protocol itself can bring about. */
export interface TraitorDefinition {
  /** The ways in which a traitor can behave, each with a summary. */
  readonly conducts: { readonly [name: string]: string };
  /**
   * Makes the node behave in this way from now on, also after a restart. It can be a traitor already. May return a
   * promise, which rejects if the node does not answer.
   */
  turn(node: NemesisContext, conduct: string): unknown;
}

/** What the functions of a nemesis get. */
export interface NemesisContext extends NodeContext {
  /** The network, clock and timers of the nemesis in the simulation. Only protocols have it. */
  readonly runtime: Runtime;
  /** Runs a command on the node, in its directory, and resolves with the output. Rejects if the command fails. */
  run(command: CommandLine): Promise<string>;
}

/** What `start` may return: an object whose `status` reports the role of the node. */
export type StartedNode = Partial<RunningNode>;

/** How a real system is deployed: what runs on each node, and how the harness finds out that the cluster is ready. */
export interface Deployment {
  /** With this field, no preliminary run asks whether users may meet on each other's objects. Both values mean the same. */
  readonly writtenFor?: (typeof WRITTEN_FOR)[number] | undefined;
  /** The parts of a system whose nodes have roles, by name: in place of `ports`, `local`, `docker` and `nodes`. */
  readonly services?: { readonly [name: string]: ServiceDefinition } | undefined;
  /** Stand-ins for the hosts that the system calls, such as a payment provider or a mail server, by host name. */
  readonly outside?: Outside | undefined;
  /** The port that every node listens on, or several ports by name. Clients use the first one. */
  readonly ports?: number | { readonly [name: string]: number } | undefined;
  /**
   * The nodes or services that clients contact, such as `[n2, n3]`. The default is all nodes, or your own services with a
   * port, except those on which another one with a port depends.
   */
  readonly contacts?: readonly NodeId[] | undefined;
  /**
   * True if clients and `setup` contact only a node whose `status` says that it leads. For them, `address` and `first`
   * are those of that node.
   */
  readonly followsLeader?: boolean | undefined;
  /**
   * Whether nodes write outside of their own directories. If not, a campaign runs clusters side by side. Default: true if
   * a node works in another folder, or is told of one.
   */
  readonly sharesFiles?: boolean | undefined;
  /** How a node runs as local processes, for `--env local` and in the simulation. */
  readonly local?: LocalStart | undefined;
  /** How a node runs in containers, for `--env docker`. */
  readonly docker?: DockerStart | undefined;
  /**
   * Environment variables of each node. Local processes also get `PATH`, `HARNESS_NODE` (their name), a `TMPDIR` for
   * each node, and what their tools need to find the project. They get no other variable of your shell. `TMPDIR` is
   * short enough for Unix sockets, survives a restart, gets no disk faults, and is removed with the run. A container has
   * its own `/tmp` instead.
   */
  readonly environment?: { readonly [name: string]: string | number | boolean } | undefined;
  /**
   * Arguments that found the cluster, such as `--wsrep-new-cluster`. They are added to the command of the first node at
   * its first start, and never at a restart. If a node has several processes, give them by the name of the process.
   */
  readonly founding?: Commands | undefined;
  /** Files that are written before a node's first start. The keys are paths in the directory of the node. */
  readonly files?: { readonly [path: string]: string | ((node: ServiceContext) => string) } | undefined;
  /** Files and folders in the directory of each node that the stored run keeps. */
  readonly logs?: readonly string[] | undefined;
  /**
   * System calls such as `io_uring_setup`, and paths in `/proc`, `/sys` or `/dev`, that the programs do without. If the
   * simulation refuses one of them, a later failure still counts. With `syncfs`, so does one after a power failure in a container.
   */
  readonly worksWithout?: readonly string[] | undefined;
  /**
   * With `ext4`, a power failure leaves only the states that ext4 allows with its default mount options. Default: `posix`,
   * which promises only what was synced.
   */
  readonly fileSystem?: 'posix' | 'ext4' | undefined;
  /**
   * The `.proto` files of its gRPC services, or folders with them, from the folder of the target file. Explanations of
   * simulated runs then show the fields of each call.
   */
  readonly proto?: string | readonly string[] | undefined;
  /**
   * The simulation runs the Node.js programs as unchanged servers, and answers their system calls. Use it for what the
   * simulation of Node.js refuses, such as `node:sqlite`, worker threads and child processes.
   */
  readonly unchangedServer?: boolean | undefined;
  /**
   * Your own placeholders. Each one joins a text for every node, such as
   * `n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380`.
   */
  readonly lists?: { readonly [name: string]: List } | undefined;
  /**
   * True if nodes tell each other their own addresses. Proxies between nodes then cannot cut links, because nodes
   * bypass them.
   */
  readonly sharesAddresses?: boolean | undefined;
  /** How to find out that the cluster is ready. By default, each node has to accept connections. */
  readonly ready?: ReadyCheck | ((cluster: ClusterContext) => boolean | Promise<boolean>) | undefined;
  /** Called once, after the cluster is ready and before the first operation. Creates tables, topics and the like. */
  readonly setup?: ((cluster: ClusterContext) => unknown) | undefined;
  /**
   * How to find out which node leads. Faults such as `kill:primaries` need it: a run with one is unknown without it,
   * or if it never finds a leader. The run is also unknown if a function
   * never gives an answer, and throws an error such as a `TypeError` ten times for each node.
   */
  readonly status?: StatusCheck | ((node: NodeContext) => NodeAnswer | Promise<NodeAnswer>) | undefined;
  /**
   * The other version of the system. The nemesis `upgrade` installs it on nodes, and later restores the first version.
   */
  readonly upgrade?: Upgrade | undefined;
}

/** A built-in database by its name, the same with options, or a program of your own. */
export type ServiceDefinition = DatabaseName | DatabaseService | OwnService;

/** The installed server, with settings under which a kill loses nothing that was acknowledged. It starts first. */
export interface DatabaseService {
  readonly use: DatabaseName;
  /** Settings of the server, such as `{ max_connections: 20 }` or `{ appendfsync: 'everysec' }`. */
  readonly options?: { readonly [name: string]: string | number | boolean } | undefined;
  /**
   * For PostgreSQL: the database to create, or several. The first is that of `{{db.url}}` and of `schema`. A rule reads it as
   * `db`, and another one as `db.NAME`. The default is `postgres`.
   */
  readonly database?: string | readonly string[] | undefined;
  /** For PostgreSQL: the superuser to create, which `{{db.url}}`, `schema` and rules use. The default is `postgres`. */
  readonly user?: string | undefined;
  /** For PostgreSQL: files of SQL or folders of migrations, from the target file. They run before any other service starts. */
  readonly schema?: string | readonly string[] | undefined;
  /** For Redis and Valkey: the number of independent servers. */
  readonly replicas?: number | undefined;
  /** For `--env docker`, in place of the official image. */
  readonly image?: string | undefined;
  readonly restart?: RestartRule | undefined;
}

/** A service that runs your own program. */
export interface OwnService extends Pick<Deployment, 'environment' | 'founding' | 'files' | 'lists' | 'status'> {
  readonly use?: undefined;
  /** What each replica runs. In a container, the entry point of the image receives it. */
  readonly command?: Commands | undefined;
  /** Runs once for each replica before its first start, except in containers. */
  readonly prepare?: CommandLine | undefined;
  /** For `--env docker`. */
  readonly image?: string | undefined;
  /** What differs in a container. */
  readonly docker?: Omit<DockerStart, 'image'> | undefined;
  /** The default is 1. The node of a single replica has the name of the service, several are `api-1`, `api-2`. */
  readonly replicas?: number | undefined;
  /** The port, or several by name. A worker has none. */
  readonly port?: Deployment['ports'];
  /** By default, a replica with a port has to accept connections, and one without a port has to be started. */
  readonly ready?: ServiceReadyCheck | ((replica: NodeContext) => boolean | Promise<boolean>) | undefined;
  /** The services that have to be ready, or finished, before this one starts for the first time. */
  readonly dependsOn?: readonly string[] | undefined;
  /** It runs once before the load, and must exit with code 0, as a migration does. No fault hits it. */
  readonly once?: boolean | undefined;
  readonly restart?: RestartRule | undefined;
  /** Where the command runs, from the folder of the target file. The default is that folder. */
  readonly workingDirectory?: string | undefined;
  /** For programs that refuse to run as root: the user that they see. With `--env ssh` they really run as this user. */
  readonly user?: string | undefined;
}

/** The field `ready` of a service. */
export interface ServiceReadyCheck extends ReadyCheck<NodeContext> {
  /** A text that each replica has to print. */
  readonly log?: string | undefined;
}

/** What the function `status` returns: the role of a node, or undefined if it is not known. */
export type NodeAnswer = NodeStatus | undefined;

/** The fields that differ in the other version. */
export type Upgrade = Pick<Deployment, 'local' | 'docker' | 'environment'>;

/** The fields that differ on a node that joins a running cluster. */
export type Joining = Pick<Deployment, 'local' | 'docker' | 'environment' | 'files'>;

/** A list of words, or a text that is split at spaces. No shell reads it. */
export type CommandLine = string | readonly string[];
/** The command of a node's only process, or several commands by process name, which start in this order. */
export type Commands = CommandLine | { readonly [process: string]: CommandLine };

/** The field `local`. */
export interface LocalStart {
  /** What runs on each node. Every node has its own directory. */
  readonly command: Commands;
  /** Commands of single nodes, in place of `command`: `{ n1: 'node database.js' }`. */
  readonly nodes?: { readonly [node: string]: Commands } | undefined;
  /** Runs once in the directory of each node, before its first start. It must exit with code 0. */
  readonly prepare?: CommandLine | undefined;
  /**
   * Where the commands run, from the folder of the target file. The default is the directory of the node, and for npm,
   * pnpm and Yarn that folder itself. All nodes share it, so their data belongs into `{{directory}}`.
   */
  readonly workingDirectory?: string | undefined;
  /** For systems that refuse to run as root: the user that they see. With `--env ssh` they really run as this user. It has no effect if you are not root. */
  readonly user?: string | undefined;
  /** Programs that must be installed, with their minimum versions. The harness checks them before it starts a node. */
  readonly requires?: readonly Binary[] | undefined;
}

/** The field `docker`. */
export interface DockerStart {
  /** The image. `--image` names another one. */
  readonly image: string;
  /** Replaces the command of the image. The entry point of the image receives it. */
  readonly command?: Commands | undefined;
  /** Replaces the entry point and the command of the image. */
  readonly entrypoint?: Commands | undefined;
  /** The folder in the image that must survive a restart. The default is `/data`. */
  readonly directory?: string | undefined;
  /** The user in the container, as `uid:gid` or by name. */
  readonly user?: string | undefined;
}

/** An entry of `lists`. */
export interface List {
  /** The text for one node. Placeholders refer to that node: `{{node}}=http://{{address}}`. */
  readonly each: string;
  /** `nodes` (the default) lists all nodes, `peers` all except the node that gets the text. */
  readonly of?: 'nodes' | 'peers' | undefined;
  /** The separator. The default is a comma. */
  readonly join?: string | undefined;
}

/** The field `ready`, as an HTTP request, a text over TCP, or a function with a time limit. */
export interface ReadyCheck<Context = ClusterContext> {
  /** The function that could also be `ready` itself. Here it can have `within` beside it. */
  readonly check?: ((context: Context) => boolean | Promise<boolean>) | undefined;
  /** An HTTP path that each node must answer with one of the statuses in `status`. The default status is `2xx`. */
  readonly http?: string | undefined;
  /** The statuses that mean ready: `204`, `2xx`, or a list. */
  readonly status?: Statuses | undefined;
  /** Headers of the request in `http`. */
  readonly headers?: { readonly [name: string]: string } | undefined;
  /** A text that the harness sends to each node over TCP. The reply must contain the text in `answer`. */
  readonly tcp?: string | undefined;
  /** The text that the reply to `tcp` must contain. */
  readonly answer?: string | undefined;
  /** The name of the port. The default is the first port. */
  readonly port?: string | undefined;
  /** How many seconds the cluster may take to become ready. The default is 30. */
  readonly within?: number | undefined;
}

/** The field `status`, as an HTTP request or a text over TCP. */
export interface StatusCheck {
  /** An HTTP path that reports the role. Give either `http` or `tcp`. */
  readonly http?: string | undefined;
  /** Headers of the request in `http`. */
  readonly headers?: { readonly [name: string]: string } | undefined;
  /** A text that is sent over TCP, and answered with the role. */
  readonly tcp?: string | undefined;
  /**
   * Where the role is in the answer. For HTTP: `body.role`, or `body` if the whole answer is the role. For TCP: a
   * regular expression whose first group is the role, such as `Mode: (\\w+)`.
   */
  readonly role: string;
  /** The role of the leader, such as `primary`. */
  readonly primary: string;
  /** Where the term is in the answer, in the same form as `role`. */
  readonly term?: string | undefined;
  /** Where the answer lists the shards that the node leads, in the same form. A text has them between commas. */
  readonly shards?: string | undefined;
  /** The name of the port. The default is the first port. */
  readonly port?: string | undefined;
}

/** A client without code: the HTTP request that each operation sends. */
export interface Operations {
  /** Reads `{{key}}`. */
  readonly read: ReadRequest;
  /** Writes `{{value}}` to `{{key}}`. */
  readonly write: HttpRequest;
  /**
   * Removes `{{key}}`, in the workload `rw-register`. Without it nothing is removed, unless `workloads` names
   * `rw-register`: a removal is then a write of null.
   */
  readonly remove?: HttpRequest | undefined;
  /** Changes `{{key}}` from `{{from}}` (null: it has no value) to `{{to}}`. The workload `register` needs it. */
  readonly cas?: CasRequest | undefined;
}

/** The field `wrapper`. The body of its request is `{ workload, f, value }`, and the answer is the output as JSON. */
export interface Wrapper extends Omit<HttpRequest, 'body'> {
  /** The method and the path: `POST /invoke`. Path and headers may contain `{{workload}}`, `{{f}}` and `{{node}}`. */
  readonly request: string;
  /** The actions of the nemesis `operator` that this request carries, too: `transfer`, `snapshot`, `changeMembers`. */
  readonly operator?: readonly ('transfer' | 'snapshot' | 'changeMembers')[] | undefined;
  /**
   * Starts the wrapper as a client program, which calls the cluster with your own driver. One copy runs for each contact, on a
   * machine of the clients. It listens on `{{listen}}`, which is `{{listen.host}}:{{listen.port}}`, and has the placeholders of
   * its node, such as `{{address}}` and `{{addresses}}`. The body of its requests also has `node` and `timeoutMs`.
   */
  readonly command?: CommandLine | undefined;
  /** The variables of `command`. It does not get those of the nodes. */
  readonly environment?: Deployment['environment'];
}

/** The field `lockstep`. The program gets the variables of your shell, and those of `environment`. */
export interface Lockstep {
  /** Starts the program of one node, in the folder of the target file. */
  readonly command: CommandLine;
  /** The version of the protocol that the program speaks. The default is 1, and will stay so. */
  readonly version?: 1 | undefined;
  /** The requests of the nemesis `operator` that the program answers: `transfer`, `snapshot`, `changeMembers`. */
  readonly operator?: Wrapper['operator'];
  /** Gives each start of a node a new process, for a program that cannot reset its state. This is much slower. */
  readonly newProcesses?: boolean | undefined;
  /** The real seconds that one step may take. The default is 10. The first step of a process gets three times as many. */
  readonly stepSeconds?: number | undefined;
}

/** The field `operations.read`. */
export interface ReadRequest extends HttpRequest {
  /** Where the value is in the answer, such as `body.value`. The default is the whole body. */
  readonly value?: string | undefined;
  /**
   * Answers that mean that the key does not exist: the read returns null. The word `empty` stands for a successful
   * answer whose value is missing or an empty text.
   */
  readonly absent?: Answers | undefined;
}

/** The field `operations.cas`. */
export interface CasRequest extends HttpRequest {
  /** Answers that mean that the current value was not `from`, so nothing changed. */
  readonly refused?: Answers | undefined;
  /** Where the answer says whether the value was swapped, such as `body.swapped`, if the status does not say it. */
  readonly applied?: string | undefined;
  /** Set it to false if the request cannot create a key. A cas from null is then not sent. Default: true. */
  readonly creates?: boolean | undefined;
}

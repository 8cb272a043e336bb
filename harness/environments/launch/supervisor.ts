/**
 * The start of a real system in every environment: named services in the order of their dependencies, the wait until
 * the whole is ready, its set-up, and the beginning of the polls of each node's status. It also decides whether a process that has ended
 * starts again. The environments supply the clock and the processes.
 */
import { stripVTControlCharacters } from 'node:util';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Inquiry, NodeStatus, Service, ServiceStart } from '../../../targets/target.ts';
import { crashAtStart, StartFailure } from '../../core/errors.ts';
import type { DeployRequest } from '../environment.ts';
import { reasonIn, remedyFor } from './failure-reason.ts';
import { pollStatuses, type StatusControl } from './status-polls.ts';

export const START_TIMEOUT_S = 30;
/** For each request about readiness or status. */
export const INQUIRY_TIMEOUT_MS = 1_000;

/** As in Docker, the delay doubles while a process keeps ending. The limit is lower, because runs are short. */
const RESTART_MS = { first: 100, longest: 2_000, resetAfter: 10_000 };

/** A process that found no other service just before the system was ready needs some time to end. */
const LATE_END_MS = 2_000;

/** Node.js prints an error of PostgreSQL with its stack and some 20 fields. */
const MAX_OUTPUT_LINES = 50;

/** Calls the functions of the service. Without `named`, a call is about the whole system. */
interface ServiceCalls {
  isReady(): Promise<boolean>;
  /** Why it is not ready. For the whole system, this is asked only after the deadline. `waiting` nodes are not asked. */
  complaint(named?: ServiceStart, waiting?: readonly NodeId[]): Promise<string | undefined>;
  setUp(named?: ServiceStart): Promise<void>;
  status(node: NodeId): Promise<NodeStatus | undefined>;
}

/** The calls in this thread and in real time. The simulation makes them in the thread of its clients. */
export const directCalls = (service: Service, inquiry: Inquiry): ServiceCalls => ({
  isReady: () => service.ready(inquiry),
  complaint: async (named, waiting) => (named ?? service).complaint?.(withoutNodes(inquiry, waiting)),
  setUp: async (named) => (named ?? service).setup?.(inquiry),
  status: async (node) => service.status?.(inquiry, node),
});

export const withoutNodes = (inquiry: Inquiry, nodes: readonly NodeId[] = []): Inquiry =>
  nodes.length === 0 ? inquiry : { ...inquiry, nodes: inquiry.nodes.filter((node) => !nodes.includes(node)) };

/** Each replica starts when the one before it is ready, and has run for `gapMs`. */
interface StartInTurn {
  /** The services on which this one depends start as usual. More time for them could hide that they were not ready. */
  readonly service: string;
  readonly gapMs: number;
}

/** What the start needs from an environment. One that starts no processes leaves out the optional functions. */
export interface StartControl extends ServiceCalls, StatusControl {
  readonly inTurn?: StartInTurn | undefined;
  /** Waits until the next look at a start, or at the status of a node. */
  pause(before: 'ready' | 'status'): Promise<void>;
  /** Starts a replica of a named service. The environment has started all other nodes before. */
  start?(node: NodeId): unknown;
  /** The first end of a process that no rule covers. */
  crash?(): { readonly node: NodeId; readonly error: string } | undefined;
  /** The complaint, if the node listens on this port only at a loopback address. */
  loopback?(node: NodeId, port: number): string | undefined;
  /** Makes all that the node has written durable. */
  syncDisk?(node: NodeId): unknown;
}

type Supervised = Pick<Service, 'services' | 'ports' | 'startsWithinSeconds' | 'setup' | 'status'>;

/** The end of a process that nobody has killed. */
export interface ProcessEnd {
  readonly isFailure: boolean;
  /** Such as `exit code 1`. */
  readonly how: string;
  /** Its error without the last lines of its output, if the error quotes them. */
  readonly headline?: string | undefined;
  readonly error: string;
  /** On the clock of `StartControl`. */
  readonly nowMs: number;
}

/** A replica has ended during a start of several at once. */
export interface ReplicaEnd {
  readonly service: string;
  readonly replicas: readonly NodeId[];
  readonly node: NodeId;
  readonly error: string;
  /** Its last lines. */
  readonly output: readonly string[];
  /** The time since its start. */
  readonly afterMs: number;
  /** The statements that a database has refused with an error that the replica quotes. */
  readonly statements: readonly RefusedStatement[];
}

interface RefusedStatement {
  readonly node: NodeId;
  readonly error: string;
  readonly statement: string;
}

/** The runner finds out whether the replicas collide. */
export class ReplicaEnded extends StartFailure {
  readonly end: ReplicaEnd;

  constructor(end: ReplicaEnd, message: string, details?: readonly string[]) {
    super(message, details);
    this.end = end;
  }
}

interface Replica {
  readonly service: ServiceStart;
  /** The last lines that it has printed during the start. */
  readonly output: string[];
  state: 'waiting' | 'started' | 'finished';
  startedAtMs?: number;
  hasPrinted: boolean;
  lastEnd?: ProcessEnd & { readonly delayMs: number };
}

export class Supervisor {
  readonly #system: Supervised;
  #restarts = 0;
  readonly #ends = new Map<NodeId, ProcessEnd>();
  readonly #replicas = new Map<NodeId, Replica>();
  readonly #refusals = new Refusals();
  readonly #setUpBefore: readonly ServiceStart[];
  readonly #excusesCrash: NonNullable<DeployRequest['excusesCrash']>;
  #isStarting = true;
  /** When the whole system was ready and set up. */
  #readyMs = Infinity;
  #isPolling = false;
  /** For the last login that a built-in PostgreSQL has refused. */
  #remedy: string | undefined;

  /**
   * Without named services, every node may start at any time, and every end is a crash. The services in `setUpBefore`
   * have their data from an earlier cluster, in which they were set up or have run once.
   */
  constructor(
    system: Supervised,
    { excusesCrash = ({ isOfStart }) => isOfStart }: Pick<DeployRequest, 'excusesCrash'> = {},
    setUpBefore: readonly ServiceStart[] = [],
  ) {
    this.#system = system;
    this.#excusesCrash = excusesCrash;
    this.#setUpBefore = setUpBefore;
    this.reset();
  }

  /** No replica may start until the next `start`, which treats the system as new. */
  reset(): void {
    this.#isStarting = true;
    this.#readyMs = Infinity;
    for (const service of this.#system.services ?? []) {
      const hasRun = service.role === 'once' && this.#setUpBefore.includes(service);
      for (const node of service.nodes) {
        this.#replicas.set(node, { service, output: [], state: hasRun ? 'finished' : 'waiting', hasPrinted: hasRun });
      }
    }
  }

  /** False before its dependencies are ready, and after it has run once. */
  mayStart(node: NodeId): boolean {
    return (this.#replicas.get(node)?.state ?? 'started') === 'started';
  }

  /** Whether exit code 0 can mean that a server goes on in the background. */
  mayBeDaemon(node: NodeId): boolean {
    const { service } = this.#replicas.get(node) ?? {};
    return service === undefined || (service.ports.length > 0 && service.restart !== 'always');
  }

  /** How often a restart rule has applied, for the summary. */
  get counts(): { readonly restarts?: number } {
    return this.#restarts === 0 ? {} : { restarts: this.#restarts };
  }

  /** Receives each line that a node prints. */
  read(node: NodeId, line: string, step?: 'prepare'): void {
    const replica = this.#isStarting ? this.#replicas.get(node) : undefined;
    if (replica === undefined) return;
    if (replica.service.role === 'store') this.#refusals.read(node, line);
    if (replica.service.use === 'postgres') this.#remedy = remedyFor(node, line) ?? this.#remedy;
    if (line.trim() !== '' && replica.output.push(`${node}: ${line}`) > MAX_OUTPUT_LINES) replica.output.shift();
    replica.hasPrinted ||= step === undefined && line.includes(replica.service.readyLog ?? '');
  }

  /** Whether the service runs once, and has done so without a failure. */
  hasFinished(node: NodeId): boolean {
    const replica = this.#replicas.get(node);
    return replica?.state === 'finished' && replica.lastEnd === undefined;
  }

  /** What the end of a process means: a crash, the end of its work, or a restart after these milliseconds. */
  ended(node: NodeId, end: ProcessEnd): 'crashed' | 'finished' | number {
    this.#ends.set(node, end);
    const replica = this.#replicas.get(node);
    if (replica === undefined) return 'crashed';
    const { service, lastEnd } = replica;
    if (service.role === 'once') {
      replica.state = 'finished';
      if (end.isFailure) replica.lastEnd = { ...end, delayMs: 0 };
      return 'finished';
    }
    if (service.restart === 'no' || (service.restart === 'on-failure' && !end.isFailure)) return 'crashed';
    const isOfStart = end.nowMs <= this.#readyMs + (this.#mayStartTooEarly(service) ? LATE_END_MS : 0);
    if (end.isFailure && !this.#excusesCrash({ node, error: end.error, isOfStart })) return 'crashed';
    const isRepeated = lastEnd !== undefined && end.nowMs - lastEnd.nowMs < RESTART_MS.resetAfter;
    const delayMs = isRepeated ? Math.min(2 * lastEnd.delayMs, RESTART_MS.longest) : RESTART_MS.first;
    replica.lastEnd = { ...end, delayMs };
    replica.hasPrinted = false;
    this.#restarts++;
    return delayMs;
  }

  /**
   * Whether it may need something for which it does not wait: the set-up, or a service that takes time to get ready. Replicas
   * that count as ready at once may also still collide.
   */
  #mayStartTooEarly(service: ServiceStart): boolean {
    const { services = [], setup } = this.#system;
    const takesTime = ({ ports, readyLog, role }: ServiceStart): boolean =>
      ports.length > 0 || readyLog !== undefined || role === 'once';
    const isUnordered = ({ name }: ServiceStart): boolean =>
      name !== service.name && !this.#precedes(name, service.name) && !this.#precedes(service.name, name);
    const mayCollide = service.nodes.length > 1 && !takesTime(service);
    return setup !== undefined || mayCollide || services.some((other) => takesTime(other) && isUnordered(other));
  }

  #precedes(first: string, later: string): boolean {
    const { dependsOn = [] } = this.#system.services?.find(({ name }) => name === later) ?? {};
    return dependsOn.some((earlier) => earlier === first || this.#precedes(first, earlier));
  }

  /** Resolves when the system is ready and set up, and then polls in the background. Throws StartFailure. */
  async start(control: StartControl): Promise<void> {
    const { ports, startsWithinSeconds: seconds = START_TIMEOUT_S, setup, status } = this.#system;
    await this.startInOrder(control);
    const sinceMs = control.nowMs();
    while (!(await control.isReady())) {
      this.#refuseCrash(control);
      if (control.nowMs() - sinceMs > 1000 * seconds) {
        const why = loopbackComplaint(control, { nodes: control.nodes, ports }) ?? (await control.complaint());
        throw new StartFailure(`the cluster was not ready within ${seconds} s of its start${why ? `: ${why}` : ''}`);
      }
      await control.pause('ready');
    }
    if (setup !== undefined) await control.setUp();
    // The installation of a real cluster is older than its first power failure.
    await Promise.all(control.nodes.map((node) => control.syncDisk?.(node)));
    this.#readyMs = control.nowMs();
    if (status === undefined || this.#isPolling) return;
    this.#isPolling = true;
    pollStatuses(control);
  }

  /** Resolves when every named service, or each one in `only`, is ready or has finished. Throws StartFailure. */
  async startInOrder(control: StartControl, only?: readonly ServiceStart[]): Promise<void> {
    for (const node of this.#replicas.keys()) if (!control.nodes.includes(node)) this.#replicas.delete(node);
    const open = new Set(only ?? [...this.#replicas.values()].map(({ service }) => service));
    const startedAtMs = new Map<ServiceStart, number>();
    while (open.size > 0) {
      const before = open.size;
      for (const service of open) {
        if (startedAtMs.has(service) || [...open].some(({ name }) => service.dependsOn.includes(name))) continue;
        await this.#startNext(service, control);
        // Only now, because a real process may have needed long for `prepare`.
        startedAtMs.set(service, control.nowMs());
      }
      for (const [service, sinceMs] of startedAtMs) {
        if (!open.has(service)) continue;
        const waiting = this.#waitingOf(service).map(([node]) => node);
        const complaint = this.#complaintAbout(service, control) ?? (await control.complaint(service, waiting));
        this.#refuseCrash(control);
        if (complaint === undefined) {
          const gapMs = this.#gapOf(service, control);
          if (gapMs !== undefined && control.nowMs() - sinceMs < gapMs) continue;
          if (waiting.length > 0) {
            startedAtMs.set(service, control.nowMs());
            await this.#startNext(service, control);
            continue;
          }
          if (service.setup !== undefined && !this.#setUpBefore.includes(service)) await control.setUp(service);
          open.delete(service);
        } else if (control.nowMs() - sinceMs > 1000 * (service.startsWithinSeconds ?? START_TIMEOUT_S)) {
          throw this.#timeout(service, loopbackComplaint(control, service) ?? complaint);
        }
      }
      if (open.size === before) await control.pause('ready');
    }
    this.#isStarting = false;
  }

  async #startNext(service: ServiceStart, control: StartControl): Promise<void> {
    const next = this.#waitingOf(service).slice(0, this.#gapOf(service, control) === undefined ? undefined : 1);
    for (const [, replica] of next) {
      replica.state = 'started';
      replica.startedAtMs = control.nowMs();
    }
    await Promise.all(
      next.map(async ([node]) => {
        try {
          await control.start?.(node);
        } catch (error) {
          if (!(error instanceof PrepareFailure)) throw error;
          throw new StartFailure(...this.#explained(node, error.headline));
        }
      }),
    );
  }

  /** Undefined if its replicas start at once. */
  #gapOf(service: ServiceStart, { inTurn }: StartControl): number | undefined {
    const takesTurns = inTurn && this.#replicasOf(service).length > 1 && !this.#precedes(service.name, inTurn.service);
    return takesTurns ? inTurn.gapMs : undefined;
  }

  #waitingOf(service: ServiceStart): readonly (readonly [NodeId, Replica])[] {
    return this.#replicasOf(service).filter(([, { state }]) => state === 'waiting');
  }

  #refuseCrash(control: StartControl): void {
    const crash = control.crash?.();
    if (crash === undefined) return;
    const { node, error } = crash;
    const remedy = this.#replicas.has(node) ? 'give its service once: true' : 'put it into local.prepare';
    const hasEndedWell = this.#ends.get(node)?.isFailure === false;
    const [message, details] = hasEndedWell
      ? [
          `node ${node} ended during its start (${error}): it has to keep running; if it is meant to end, as a migration is, ${remedy}`,
        ]
      : crashAtStart(crash);
    // The last end may be that of another process of the node.
    const own = this.#ends.get(node)?.headline;
    const [headline] = (own !== undefined && error.startsWith(own) ? own : error).split('\n');
    const isExplained = !hasEndedWell && this.#reasonOf(node) !== undefined;
    const failure = isExplained
      ? this.#failureOf(crash, control, ...this.#explained(node, `node ${node} crashed during its start: ${headline}`))
      : this.#failureOf(crash, control, message, details ?? []);
    failure.node = node;
    throw failure;
  }

  #reasonOf(node: NodeId): string | undefined {
    return reasonIn((this.#replicas.get(node)?.output ?? []).map((line) => line.slice(`${node}: `.length)));
  }

  /** The headline with the line that says why, and the output of this node alone. */
  #explained(node: NodeId, headline: string): [message: string, details: readonly string[]] {
    const output = this.#replicas.get(node)?.output ?? [];
    const reason = this.#reasonOf(node);
    const isSaid = reason === undefined || headline.includes(reason) || reasonIn([headline]) !== undefined;
    const details = output
      .filter((line) => !/^\S+\s+at .*(?:node:|service-thread\.js)/.test(line))
      .map(stripVTControlCharacters);
    return [isSaid ? headline : `${headline}: ${reason}`, [...(this.#remedy ? [this.#remedy] : []), ...details]];
  }

  #failureOf(
    { node, error }: Pick<ReplicaEnd, 'node' | 'error'>,
    control: StartControl,
    ...text: [message: string, details?: readonly string[]]
  ): StartFailure {
    const replica = this.#replicas.get(node);
    const replicas = replica === undefined ? [] : this.#replicasOf(replica.service).map(([one]) => one);
    if (replica?.startedAtMs === undefined || replicas.length < 2 || replica.service.hasFounder)
      return new StartFailure(...text);
    const { service, output, startedAtMs } = replica;
    const statements = this.#refusals.quotedIn([error, ...output].join('\n'));
    const afterMs = control.nowMs() - startedAtMs;
    return new ReplicaEnded({ service: service.name, replicas, node, error, output, afterMs, statements }, ...text);
  }

  #replicasOf(service: ServiceStart): readonly (readonly [NodeId, Replica])[] {
    return [...this.#replicas].filter(([, replica]) => replica.service === service);
  }

  /** What is known without a request to the service. */
  #complaintAbout(service: ServiceStart, control: StartControl): string | undefined {
    for (const [node, { state, hasPrinted, lastEnd }] of this.#replicasOf(service)) {
      if (state === 'waiting') continue;
      if (service.role === 'once' && lastEnd !== undefined) {
        const message = `${node} failed (${lastEnd.how}), so the test cannot begin`;
        throw this.#failureOf({ node, error: lastEnd.how }, control, ...this.#explained(node, message));
      }
      if (service.role === 'once' && state !== 'finished') return `${node} still runs`;
      if (service.readyLog !== undefined && !hasPrinted) {
        return `${node} has not printed ${JSON.stringify(service.readyLog)}`;
      }
    }
    return undefined;
  }

  #timeout(service: ServiceStart, complaint: string): StartFailure {
    const seconds = service.startsWithinSeconds ?? START_TIMEOUT_S;
    const replicas = this.#replicasOf(service);
    const [node, replica] = replicas.find(([, { lastEnd }]) => lastEnd) ??
      replicas.find(([one]) => complaint.startsWith(`${one} `)) ??
      replicas[0] ?? [service.name];
    const why = replica?.lastEnd === undefined ? complaint : `${node} keeps ending (${replica.lastEnd.how})`;
    const text =
      service.role === 'once'
        ? `${service.name} has not ended within ${seconds} s: close its connections, or raise ready.within`
        : `${service.name} was not ready within ${seconds} s of its start: ${why}`;
    // A process that still runs may have printed an error that it has overcome.
    const [message, details] = this.#explained(node, text);
    return Object.assign(new StartFailure(replica?.lastEnd ? message : text, details), { node });
  }
}

const MAX_REFUSALS = 20;
const MAX_STATEMENT_LENGTH = 300;

/** Reads the log of PostgreSQL, in which a line `STATEMENT:` follows a line `ERROR:`, and goes on in lines with a tab. */
class Refusals {
  readonly #latest: { readonly node: NodeId; readonly error: string; statement: string }[] = [];
  #isInStatement = false;

  read(node: NodeId, line: string): void {
    const [, label, text = ''] = /\b(ERROR|STATEMENT): {2}(.*)/.exec(line) ?? [];
    const error = text.replace(/ at character \d+$/, '');
    if (label === 'ERROR' && this.#latest.push({ node, error, statement: '' }) > MAX_REFUSALS) this.#latest.shift();
    this.#isInStatement = label === 'STATEMENT' || (this.#isInStatement && line.startsWith('\t'));
    const last = this.#latest.at(-1);
    if (!this.#isInStatement || last === undefined) return;
    const more = label === undefined ? line : text;
    last.statement = `${last.statement} ${more}`.replaceAll(/\s+/g, ' ').trim().slice(0, MAX_STATEMENT_LENGTH);
  }

  /** Each statement once. */
  quotedIn(text: string): readonly RefusedStatement[] {
    const quoted = this.#latest.filter(({ error, statement }) => statement !== '' && text.includes(error));
    return [...new Map(quoted.map((one) => [one.statement, one])).values()];
  }
}

/** Says more than the refused connection that such a node causes. */
const loopbackComplaint = (control: StartControl, { nodes, ports }: Pick<ServiceStart, 'nodes' | 'ports'>) =>
  nodes.flatMap((node) => ports.flatMap((port) => control.loopback?.(node, port) ?? []))[0];

export class PrepareFailure extends StartFailure {
  readonly headline: string;

  constructor(headline: string, output: string) {
    super(`${headline}: ${output}`);
    this.headline = headline;
  }
}

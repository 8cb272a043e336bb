/**
 * Starts named services, each when those that it depends on are ready or have finished, and decides whether a process
 * that has ended starts again. The simulation and real processes share it; they supply the clock and the processes.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { ServiceStart } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';

export const START_TIMEOUT_S = 30;

/** As in Docker, the delay doubles while a process keeps ending. The limit is lower, because runs are short. */
const RESTART_MS = { first: 100, longest: 2_000, resetAfter: 10_000 };

/** Node.js prints an error of PostgreSQL with its stack and some 20 fields. */
const MAX_OUTPUT_LINES = 50;

/** What the start needs from an environment. */
export interface StartControl {
  /** A reproduction may have lost some replicas. */
  readonly nodes: readonly NodeId[];
  start(node: NodeId): unknown;
  complaint(service: ServiceStart): Promise<string | undefined>;
  setUp(service: ServiceStart): Promise<void>;
  /** The first end of a process that no rule covers. */
  crash(): { readonly node: NodeId; readonly error: string } | undefined;
  /** A better reason why the service is not ready, such as a server on a loopback address. */
  diagnose(service: ServiceStart): string | undefined;
  nowMs(): number;
  /** Waits until the next look at the services. */
  pause(): Promise<void>;
}

/** The end of a process that nobody has killed. */
export interface ProcessEnd {
  readonly isFailure: boolean;
  /** Such as `exit code 1`. */
  readonly how: string;
  readonly nowMs: number;
}

interface Replica {
  readonly service: ServiceStart;
  /** The last lines that it has printed during the start. */
  readonly output: string[];
  state: 'waiting' | 'started' | 'finished';
  hasPrinted: boolean;
  lastEnd?: ProcessEnd & { readonly delayMs: number };
}

export class Supervisor {
  #restarts = 0;
  readonly #replicas = new Map<NodeId, Replica>();
  #isStarting = true;

  /** Without named services, every node may start at any time, and every end is a crash. */
  constructor(services: readonly ServiceStart[] = []) {
    for (const service of services) {
      for (const node of service.nodes) {
        this.#replicas.set(node, { service, output: [], state: 'waiting', hasPrinted: false });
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
  read(node: NodeId, line: string): void {
    const replica = this.#isStarting ? this.#replicas.get(node) : undefined;
    if (replica === undefined) return;
    if (line.trim() !== '' && replica.output.push(`${node}: ${line}`) > MAX_OUTPUT_LINES) replica.output.shift();
    replica.hasPrinted ||= line.includes(replica.service.readyLog ?? '');
  }

  /** Whether the service runs once, and has done so without a failure. */
  hasFinished(node: NodeId): boolean {
    const replica = this.#replicas.get(node);
    return replica?.state === 'finished' && replica.lastEnd === undefined;
  }

  /** What the end of a process means: a crash, the end of its work, or a restart after these milliseconds. */
  ended(node: NodeId, end: ProcessEnd): 'crashed' | 'finished' | number {
    const replica = this.#replicas.get(node);
    if (replica === undefined) return 'crashed';
    const { service, lastEnd } = replica;
    if (service.role === 'once') {
      replica.state = 'finished';
      if (end.isFailure) replica.lastEnd = { ...end, delayMs: 0 };
      return 'finished';
    }
    if (service.restart === 'no' || (service.restart === 'on-failure' && !end.isFailure)) return 'crashed';
    const isRepeated = lastEnd !== undefined && end.nowMs - lastEnd.nowMs < RESTART_MS.resetAfter;
    const delayMs = isRepeated ? Math.min(2 * lastEnd.delayMs, RESTART_MS.longest) : RESTART_MS.first;
    replica.lastEnd = { ...end, delayMs };
    replica.hasPrinted = false;
    this.#restarts++;
    return delayMs;
  }

  /** Resolves when every service is ready or has finished. Throws StartFailure. */
  async startAll(control: StartControl): Promise<void> {
    for (const node of this.#replicas.keys()) if (!control.nodes.includes(node)) this.#replicas.delete(node);
    const open = new Set([...this.#replicas.values()].map(({ service }) => service));
    const startedAtMs = new Map<ServiceStart, number>();
    while (open.size > 0) {
      const before = open.size;
      for (const service of open) {
        if (startedAtMs.has(service) || [...open].some(({ name }) => service.dependsOn.includes(name))) continue;
        startedAtMs.set(service, control.nowMs());
        for (const [, replica] of this.#replicasOf(service)) replica.state = 'started';
        await Promise.all(this.#replicasOf(service).map(([node]) => control.start(node)));
      }
      for (const [service, sinceMs] of startedAtMs) {
        if (!open.has(service)) continue;
        const complaint = this.#complaintAbout(service) ?? (await control.complaint(service));
        refuseCrash(control.crash());
        if (complaint === undefined) {
          if (service.setup !== undefined) await control.setUp(service);
          open.delete(service);
        } else if (control.nowMs() - sinceMs > 1000 * (service.startsWithinSeconds ?? START_TIMEOUT_S)) {
          throw this.#timeout(service, control.diagnose(service) ?? complaint);
        }
      }
      if (open.size === before) await control.pause();
    }
    this.#isStarting = false;
  }

  #replicasOf(service: ServiceStart): readonly (readonly [NodeId, Replica])[] {
    return [...this.#replicas].filter(([, replica]) => replica.service === service);
  }

  /** What is known without a request to the service. */
  #complaintAbout(service: ServiceStart): string | undefined {
    for (const [node, { state, hasPrinted, lastEnd, output }] of this.#replicasOf(service)) {
      if (service.role === 'once' && lastEnd !== undefined) {
        throw new StartFailure(`${node} failed (${lastEnd.how}), so the test cannot begin`, output);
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
    const [node, replica] = replicas.find(([, { lastEnd }]) => lastEnd) ?? replicas[0] ?? [];
    const why = replica?.lastEnd === undefined ? complaint : `${node} keeps ending (${replica.lastEnd.how})`;
    const text =
      service.role === 'once'
        ? `${service.name} has not ended within ${seconds} s: close its connections, or raise ready.within`
        : `${service.name} was not ready within ${seconds} s of its start: ${why}`;
    return new StartFailure(text, replica?.output);
  }
}

export function refuseCrash(crash: ReturnType<StartControl['crash']>): void {
  if (crash !== undefined) throw new StartFailure(`node ${crash.node} crashed during its start: ${crash.error}`);
}

/**
 * The programs of `wrapper.command` in every environment: their start, the requests to them, and their failure. Each contact has
 * one, on a machine of the clients. No fault lies between the harness and a program, so a request without an answer is a
 * failure of the client. It must not look like a cluster that does not serve.
 */
import { exchange } from '../../../targets/exchange.ts';
import type { NodeId, Timer, Timers } from '../../../targets/runtime.ts';
import {
  type Addresses,
  type AnyClient,
  DidNotHappen,
  type Endpoint,
  type ExchangeAnswer,
  type ExchangeRequest,
  hostAndPort,
  type Program,
  type Service,
  type ServiceProcess,
} from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import type { ClientOpening, ClientPrograms, DeployRequest, RunClock } from '../environment.ts';
import { ClientRecovery } from './client-recovery.ts';
import { INQUIRY_TIMEOUT_MS, START_TIMEOUT_S } from './supervisor.ts';

/** The name of a program in logs, faults and routes. */
export const clientProgramOf = (node: NodeId): string => `client-${node}`;

/** The port in routes to a program. Real programs share a machine, so each gets another one. */
export const CLIENT_PORT = 8000;

/** The nodes that have a client program. */
export function nodesWithClientPrograms(program: Program | Service, nodes: readonly NodeId[]): readonly NodeId[] {
  if (program.kind !== 'service' || program.clientProgram === undefined) return [];
  const { only = nodes } = program.clientProgram;
  return nodes.filter((node) => only.includes(node));
}

const READY_POLL_MS = 20;
/** How long after its timeout a request may stay open. Drivers often have a fixed deadline of 5 or 10 s. */
const OVERDUE_SECONDS = 10;
/** A program that crashes closes its connections first, but its exit code and its output say more. */
const END_MS = 500;
/** The program's own timers end each request, because they stand still while it is paused. */
const NEVER_MS = 86_400_000;

/** The machine of one program. */
export interface ClientSite {
  readonly node: NodeId;
  readonly listen: Endpoint;
  readonly directory: string;
  /** They wait while the program is paused. */
  readonly timers: Timers;
  /** `ended` gets a clause about the end of the process, with its last output. */
  start(process: ServiceProcess, ended: (how: string) => void): unknown;
  /** Resolves when the process is gone, and `start` may follow. Its `ended` is not called. */
  kill(): Promise<unknown>;
  resume(): unknown;
}

interface Parts {
  readonly service: Service;
  readonly request: Pick<DeployRequest, 'onPartFailure' | 'signal'>;
  readonly clock: RunClock;
  /** Those of the nodes. */
  readonly addresses: Addresses;
  readonly sites: readonly ClientSite[];
}

interface OpenRequest {
  readonly site: ClientSite;
  readonly sentNs: number;
  readonly settled: Promise<void>;
}

export class RunningClients implements ClientPrograms {
  readonly #parts: Parts;
  readonly #open = new Set<OpenRequest>();
  readonly #failed = Promise.withResolvers<void>();
  /** The requests for these nodes wait. */
  readonly #restarts = new Map<NodeId, Promise<void>>();
  /** The programs that have answered a request since their start. */
  readonly #answering = new Set<ClientSite>();
  #recovery: ClientRecovery | undefined;
  #phase: 'starting' | 'serving' | 'over' = 'starting';
  #startFailure: StartFailure | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this when the cluster is ready, because many drivers connect at once. Throws StartFailure. */
  async start(): Promise<void> {
    const { sites } = this.#parts;
    for (const site of sites) await this.#launch(site);
    await Promise.all(sites.map((site) => this.#awaitListening(site)));
    if (this.#startFailure !== undefined) throw this.#startFailure;
    if (this.#phase === 'over') throw new StartFailure('the start was interrupted');
    this.#phase = 'serving';
  }

  async #launch(site: ClientSite): Promise<void> {
    const { service, addresses } = this.#parts;
    const { node, listen, directory } = site;
    this.#answering.delete(site);
    const route = (to: NodeId, port: number): Endpoint => addresses.route('client', to, port);
    const process = service.clientProgram?.process({ node, nodes: addresses.nodes, listen, directory, route });
    if (process !== undefined && this.#phase !== 'over') await site.start(process, (how) => this.#fail(site, how));
  }

  async #awaitListening(site: ClientSite): Promise<void> {
    const { service, clock, request } = this.#parts;
    const [seconds, sinceNs] = [service.startsWithinSeconds ?? START_TIMEOUT_S, clock.now()];
    while (this.#phase !== 'over') {
      const problem = await service.connectionProblem?.(site.listen, INQUIRY_TIMEOUT_MS);
      if (problem === undefined) return;
      if (request.signal?.aborted) return this.close();
      if (nsToMs(clock.now() - sinceNs) > 1000 * seconds)
        this.#fail(site, `after ${seconds} s it ${problem}: let it listen on {{listen}}`);
      await new Promise<void>((resolve) => void clock.at(clock.now() + msToNs(READY_POLL_MS), resolve));
    }
  }

  /** Also knows the programs, by their names. */
  readonly route: Addresses['route'] = (from, to, port) => {
    const { sites, addresses } = this.#parts;
    return sites.find(({ node }) => clientProgramOf(node) === to)?.listen ?? addresses.route(from, to, port);
  };

  open({ node, timeoutMs }: ClientOpening): AnyClient {
    const { service, addresses } = this.#parts;
    const send = (request: ExchangeRequest) => this.#send(request);
    const client = service.httpClient?.({ node, nodes: addresses.nodes, timeoutMs, route: this.route, send });
    if (client === undefined) throw new Error('a client program needs the client of a wrapper');
    return {
      invoke: async (invocation) => {
        try {
          const output = await client.invoke(invocation);
          this.#recovery?.served(node, invocation.f);
          return output;
        } catch (error) {
          if (this.#recovery?.failed(node, invocation.f, error instanceof DidNotHappen))
            this.#restarts.set(node, this.#restart(node));
          throw error;
        }
      },
      get answeredBy() {
        return client.answeredBy;
      },
      close: () => client.close(),
    };
  }

  beginRecovery(seconds: number): void {
    this.#recovery = new ClientRecovery(this.#parts.clock, seconds);
  }

  get lostNs(): number {
    return this.#recovery?.lostNs ?? 0;
  }

  get notes(): ClientPrograms['notes'] {
    return this.#recovery?.notes ?? {};
  }

  /** The open requests end first, because one may be about to succeed, or may show that the program hangs. */
  async #restart(node: NodeId): Promise<void> {
    const site = this.#parts.sites.find((one) => one.node === node);
    if (site === undefined) return;
    try {
      await this.#settled([...this.#open].filter((one) => one.site === site));
      if (this.#phase === 'over') return;
      await site.kill();
      await this.#launch(site);
      await this.#awaitListening(site);
    } catch (error) {
      this.#fail(site, `it could not be restarted (${error instanceof Error ? error.message : String(error)})`);
    } finally {
      this.#recovery?.restarted(node);
    }
  }

  /** The request stays open after its timeout, to see whether the program answers at all. */
  async #send(request: ExchangeRequest): Promise<ExchangeAnswer> {
    const { url, headers, timeoutMs } = request;
    const site = this.#parts.sites.find(({ listen }) => url.startsWith(`http://${hostAndPort(listen)}/`));
    if (site === undefined) throw new Error(`no client program listens at ${url}`);
    if (this.#restarts.has(site.node)) await this.#restarts.get(site.node);
    const [result, end] = [Promise.withResolvers<ExchangeAnswer>(), Promise.withResolvers<void>()];
    const open = { site, sentNs: this.#parts.clock.now(), settled: end.promise };
    this.#open.add(open);
    const overdue = this.#answering.has(site) ? HANGS : CONNECTS_LATE;
    // In single seconds, so that a pause of the program counts as one at most.
    const waitFor = (seconds: number): void => {
      if (this.#phase === 'over') return;
      if (seconds > 0) timer = site.timers.after(1000, () => waitFor(seconds - 1));
      else this.#fail(site, overdue);
    };
    let timer: Timer = site.timers.after(timeoutMs, () => {
      result.reject(new Error(`no answer within ${timeoutMs} ms`));
      waitFor(OVERDUE_SECONDS);
    });
    // A server may close an idle connection just when it is used again, which would look like a crash.
    exchange({ ...request, headers: { ...headers, connection: 'close' }, timeoutMs: NEVER_MS }).then(
      (answer) => {
        timer.cancel();
        this.#open.delete(open);
        this.#answering.add(site);
        result.resolve(answer);
        end.resolve();
      },
      (error: unknown) => {
        timer.cancel();
        result.reject(error);
        const how = `it did not answer a request (${error instanceof Error ? error.message : String(error)})`;
        if (this.#phase !== 'over') site.timers.after(END_MS, () => this.#fail(site, how));
      },
    );
    return result.promise;
  }

  async settle(): Promise<void> {
    if (this.#open.size > 0) await Promise.all(this.#parts.sites.map((site) => site.resume()));
    await Promise.all(this.#restarts.values());
    await this.#settled([...this.#open]);
  }

  #settled(requests: readonly OpenRequest[]): Promise<unknown> {
    return Promise.race([this.#failed.promise, Promise.all(requests.map(({ settled }) => settled))]);
  }

  /** Call this before the programs are ended. */
  close(): void {
    this.#phase = 'over';
  }

  #fail(site: ClientSite, why: string): void {
    const [{ clock, request }, name, phase] = [this.#parts, clientProgramOf(site.node), this.#phase];
    this.#phase = 'over';
    this.#failed.resolve();
    if (phase === 'starting') {
      this.#startFailure = new StartFailure(`the client program ${name} did not start: ${why}`);
      this.#startFailure.node = name;
    } else if (phase === 'serving') {
      const sentNs = [...this.#open].find((one) => one.site === site)?.sentNs ?? clock.now();
      request.onPartFailure?.({ part: name, why, isClient: true, agoMs: nsToMs(clock.now() - sentNs) });
    }
  }
}

const HANGS = `it had not answered a request ${OVERDUE_SECONDS} s after its timeoutMs, so it hangs, or calls its driver without a deadline`;
const CONNECTS_LATE = `it had not answered one of its first requests ${OVERDUE_SECONDS} s after its timeoutMs. If its driver waits for the cluster, connect before you listen. Give each other call a deadline`;

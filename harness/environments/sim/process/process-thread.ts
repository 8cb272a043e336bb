/**
 * The worker thread of a simulated process. It sleeps except during its turns. The simulation gets the result of a turn
 * at a fixed virtual time, and waits for it if necessary, so threads do not make the simulation less deterministic.
 * Threads are started ahead of their use, because a start takes longer than most short tests.
 */
import { fileURLToPath } from 'node:url';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import type { ResultMessage, Turn, TurnMessage, TurnResult } from './protocol.ts';

/** What a thread runs: the program of a service, or the clients of a target. */
export type ThreadKind = 'service' | 'clients';

/** The data that a new thread gets. */
export interface ThreadData {
  /** Counts the turns that were given to the thread, and those that it has finished. */
  readonly turns: Int32Array;
  readonly port: MessagePort;
}

export const GIVEN = 0;
export const FINISHED = 1;

/** Real time after which a turn counts as endless. */
const TURN_TIMEOUT_MS = 20_000;

/** V8 would let each thread collect 48 MB of garbage before it looks for more. This saves a fifth of the memory of a node. */
const MAX_YOUNG_GENERATION_MB = 8;

/** A process did not finish its turn. This depends on the machine, so the verdict of the run is unknown. */
export class EndlessTurn extends Error {
  override readonly name = 'EndlessTurn';
}

export class ProcessThread {
  readonly #worker: Worker;
  readonly #port: MessagePort;
  readonly #turns = new Int32Array(new SharedArrayBuffer(8));
  /** The number of turns that were given. */
  #given = 0;
  #isEnded = false;
  /** Infinite as soon as a debugger can stop the thread. */
  #timeoutMs = TURN_TIMEOUT_MS;

  constructor(kind: ThreadKind) {
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    const workerData: ThreadData = { turns: this.#turns, port: port2 };
    this.#worker = new Worker(bundleOf(kind), {
      workerData,
      transferList: [port2],
      env: {},
      execArgv: ['--no-warnings', '--expose-internals'],
      resourceLimits: { maxYoungGenerationSizeMb: MAX_YOUNG_GENERATION_MB },
      stdin: false,
      stdout: true,
      stderr: true,
    });
    // The thread reports errors of its program itself. This is an error of the thread's own code.
    this.#worker.on('error', (error) => process.stderr.write(`simulated process: ${error.stack ?? error.message}\n`));
    this.#worker.unref();
  }

  /** Gives the turn to the thread. `finish` must be called before the next turn. */
  begin({ now, events, maxTurns, stop }: Turn): void {
    if (stop !== undefined) this.#timeoutMs = Number.POSITIVE_INFINITY;
    const { wallMs, monotonicNs, isDiskFull, clientLeadsNs } = now;
    const message: TurnMessage = [wallMs, monotonicNs, isDiskFull, clientLeadsNs, events, maxTurns, stop];
    this.#port.postMessage(message);
    this.#given++;
    Atomics.store(this.#turns, GIVEN, this.#given);
    Atomics.notify(this.#turns, GIVEN);
  }

  /** Waits until the turn is finished. Throws EndlessTurn. */
  finish(): TurnResult {
    for (let finished = this.#finished; finished !== this.#given; finished = this.#finished) {
      const outcome = Atomics.wait(this.#turns, FINISHED, finished, this.#timeoutMs);
      if (outcome === 'timed-out') throw new EndlessTurn(`no end within ${TURN_TIMEOUT_MS / 1000} s`);
    }
    const received = receiveMessageOnPort(this.#port) as { readonly message: ResultMessage } | undefined;
    if (received === undefined) throw new Error('a simulated process finished its turn without a result');
    const [effects, next, turns, request] = received.message;
    return { effects, next, turns, request };
  }

  get #finished(): number {
    return Atomics.load(this.#turns, FINISHED);
  }

  async end(): Promise<void> {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#port.close();
    await this.#worker.terminate();
  }
}

/** Threads that were started for the next run. */
const ready: { readonly [kind in ThreadKind]: ProcessThread[] } = { service: [], clients: [] };
let runs = 0;

/**
 * Returns the threads for a new run. If this process has had a run before, it probably has another one: then the threads
 * for that are started now, while this run needs only one processor.
 */
export function threadsForRun(services: number): {
  readonly services: ProcessThread[];
  readonly clients: ProcessThread;
} {
  const take = (kind: ThreadKind): ProcessThread => ready[kind].pop() ?? new ProcessThread(kind);
  const threads = { services: Array.from({ length: services }, () => take('service')), clients: take('clients') };
  if (runs++ > 0) {
    while (ready.service.length < services) ready.service.push(new ProcessThread('service'));
    if (ready.clients.length === 0) ready.clients.push(new ProcessThread('clients'));
  }
  return threads;
}

/** The threads run a bundle, because they would load hundreds of modules otherwise. */
function bundleOf(kind: ThreadKind): string {
  const root = import.meta.url.endsWith('.ts') ? '../../../../dist/' : '../../../../';
  return fileURLToPath(new URL(`${root}bundles/${kind}-thread.js`, import.meta.url));
}

/**
 * A real database server as a process of the simulation. Its processes run one at a time, each until it waits, and the
 * simulation draws who is next. A turn takes no virtual time, because a kill could not undo a part of it. Time passes
 * before a request is read, during syncs and commits, and before an answer leaves.
 */
import { constants } from 'node:os';
import type { Timer } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import { NS_PER_MS, NS_PER_US } from '../../../core/time.ts';
import type { SyncedFile } from '../../disk-faults.ts';
import type { Connection as GateConnection, Pipes } from '../../gate/gate.ts';
import { bufferOf } from '../../wire/postgres-frames.ts';
import type { Incarnation } from '../host.ts';
import { ProcessConnections } from '../os/process-connections.ts';
import type { HostEnvironment, SystemEvent } from '../os/process-host.ts';
import { type Keeper, KeeperLost, type Message, type ServerLaunch, textsOf } from './keeper.ts';
import { ADVICE } from './programs.ts';
import { withoutMeasurements } from './redis-info.ts';

type Range = readonly [minNs: number, maxNs: number];

/** These times are log-uniform. */
const REQUEST_NS = { postgres: [30 * NS_PER_US, 2 * NS_PER_MS], redis: [10 * NS_PER_US, 300 * NS_PER_US] } as const;
/** For statements that a race passes together. They keep their order, and both run before either has committed. */
const RUSHED_NS: Range = [30 * NS_PER_US, 30 * NS_PER_US];
const WAKE_NS: Range = [5 * NS_PER_US, 100 * NS_PER_US];
/** A commit without a sync. About as long as one with a sync, so that a race is as likely. A slow disk does not delay it. */
const COMMIT_NS: Range = [100 * NS_PER_US, 700 * NS_PER_US];
/** Constant, so that answers keep their order. A kill in this time loses the answer to a request that was carried out. */
const ANSWER_NS = 20 * NS_PER_US;

/** Processor time after which a turn counts as endless. */
export const TURN_LIMIT_MS = 20_000;
const QUOTED_LINES = 3;
const MAX_QUOTED_LENGTH = 200;

/** Faults know these files as `wal` and `aof`. A sync of one is a commit. */
const LOG_FILE = /(?:\/pg_|\.)(wal(?=\/[\dA-F]{24}$)|aof$)/;

/** The first bytes of a handshake of TLS, whose random numbers do not follow the seed. */
const TLS = Buffer.of(0x16, 0x03);

export interface ServerOptions {
  /** The name of the program, for messages. */
  readonly name: string;
  readonly protocol: keyof typeof REQUEST_NS;
  readonly keeper: Keeper;
  readonly launch: Omit<ServerLaunch, 'seed'>;
  /** What the simulation calls the keeper's directory. */
  readonly directory: string;
  readonly turnLimitMs: number;
  readonly random: Random;
  answered(connection: number, bytes: Uint8Array): void;
  afterTurn?(): void;
  /** The server has read this real file outside of its directory. Undefined if nobody knows which. */
  onRead?(path: string | undefined): void;
  /** Undefined if the connections from this address have no gate. */
  gateFor(address: string, pipes: Pipes): GateConnection | undefined;
}

interface ServerProcess {
  readonly id: number;
  /** `woken`: its turn is scheduled. `syncing`: only the end of the sync or commit gives it a turn. */
  state: 'waiting' | 'woken' | 'syncing' | 'ended';
  deadlineNs: number;
  timer: Timer | undefined;
  /** Connections whose events have come during its sync. */
  readonly postponed: Connection[];
}

/** Its number is the negative one of `ProcessConnections`. */
interface Connection {
  readonly socket: number;
  reader: ServerProcess;
  /** Events that the server has not got. If there are any, their turn is scheduled. */
  events: SystemEvent[];
  isEncrypted: boolean;
  readonly gate: GateConnection | undefined;
}

export class SimulatedServer {
  readonly #options: ServerOptions;
  readonly #environment: HostEnvironment;
  readonly #incarnation: Incarnation;
  readonly #sockets: ProcessConnections;
  readonly #connections = new Map<number, Connection>();
  readonly #processes = new Map<number, ServerProcess>();
  readonly #first: ServerProcess;
  #unfinishedLine = '';
  #lastLines: readonly string[] = [];
  #isEnded = false;
  /** Whether a fault has asked it to end. */
  #isTerminated = false;
  #shutdown: 'asked' | 'done' | undefined;

  constructor(options: ServerOptions, environment: HostEnvironment) {
    this.#options = options;
    this.#environment = environment;
    this.#incarnation = environment.hostOf('').incarnation;
    this.#sockets = new ProcessConnections(environment, (event) => this.deliver(event));
    this.#first = this.#add(options.launch.processId);
  }

  start(): void {
    const { keeper, launch, random } = this.#options;
    const environment = { ...launch.environment, HARNESS_TURNS: 'take' };
    keeper.start({ ...launch, environment, seed: random.int(2 ** 48) });
    this.#wake(this.#first);
  }

  /** Must be called as an event of the incarnation. */
  deliver(event: SystemEvent): void {
    if (this.#isEnded) return;
    if (event[0] === 'signal') {
      this.#isTerminated ||= event[1] === 'SIGTERM' && this.#shutdown !== 'asked';
      const number = Object.entries(constants.signals).find(([name]) => name === event[1])?.[1];
      if (number !== undefined) this.#options.keeper.send({ kind: 'signal', number });
      this.#wake(this.#first);
      return;
    }
    const [kind, socket] = event;
    if (kind === 'accepted') {
      const gate = this.#options.gateFor(event[3].remote.address, {
        toServer: (bytes, { isRushed }) => this.#receive(socket, ['data', socket, bytes], isRushed && RUSHED_NS),
        toClient: (bytes) => this.#send(socket, bytes),
      });
      this.#connections.set(socket, { socket, reader: this.#first, events: [], isEncrypted: false, gate });
    }
    const gate = this.#connections.get(socket)?.gate;
    if (gate !== undefined && kind === 'data') gate.fromClient(bufferOf(event[2]));
    else if (gate !== undefined && kind === 'ended') gate.finish(() => this.#receive(socket, event));
    else this.#receive(socket, event);
  }

  #receive(socket: number, event: SystemEvent, delay: Range = REQUEST_NS[this.#options.protocol]): void {
    const connection = this.#connections.get(socket);
    if (connection?.events.push(event) === 1) this.#schedule(connection, delay);
  }

  #send(socket: number, bytes: Buffer): void {
    this.#incarnation.handleAfter(ANSWER_NS, () => this.#sockets.apply(['send', socket, bytes]));
  }

  #forget(socket: number): void {
    this.#connections.get(socket)?.gate?.close();
    this.#connections.delete(socket);
  }

  /** Asks the server to end when its clients have gone. */
  shutDown(): void {
    this.#shutdown = 'asked';
    this.#incarnation.handleAfter(0, () => this.deliver(['signal', 'SIGTERM']));
  }

  get isShutDown(): boolean {
    return this.#shutdown === 'done';
  }

  async end(): Promise<void> {
    this.#stop();
  }

  #stop(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#options.keeper.kill();
    this.#sockets.closeAll();
  }

  #after([minNs, maxNs]: Range, act: () => void): void {
    const delayNs = Math.round(minNs * (maxNs / minNs) ** this.#options.random.float());
    this.#incarnation.handleAfter(delayNs, () => {
      if (!this.#isEnded) act();
    });
  }

  /** Each connection gets a turn of its own, so that the order of requests is known. */
  #schedule(connection: Connection, delay: Range): void {
    this.#after(delay, () => {
      const reader = connection.reader.state === 'ended' ? this.#first : connection.reader;
      if (reader.state === 'syncing') {
        reader.postponed.push(connection);
        return;
      }
      for (const event of connection.events.splice(0)) this.#pass(event);
      this.#giveTurn(reader);
    });
  }

  #pass(event: SystemEvent): void {
    const { keeper } = this.#options;
    if (event[0] === 'accepted') {
      const [, socket, listener, { local, remote }] = event;
      const bytes = textsOf([local.address, local.port, remote.address, remote.port]);
      keeper.send({ kind: 'connect', id: socket, number: listener, bytes });
      const { address, port: peerPort } = remote;
      this.#environment.record?.({ kind: 'connected', socket, isAccepted: true, port: local.port, address, peerPort });
    } else if (event[0] === 'data') {
      const [, socket, bytes] = event;
      keeper.send({ kind: 'data', id: socket, bytes });
      this.#environment.record?.({ kind: 'read', socket, bytes });
    } else if (event[0] === 'ended') keeper.send({ kind: 'finish', id: event[1] });
    else if (event[0] === 'drained') keeper.send({ kind: 'resume', id: event[1] });
    else if (event[0] === 'failed') {
      keeper.send({ kind: 'close', id: event[1] });
      this.#forget(event[1]);
      this.#sockets.apply(['close', event[1]]);
    }
  }

  #add(id: number): ServerProcess {
    const process: ServerProcess = { id, state: 'waiting', deadlineNs: -1, timer: undefined, postponed: [] };
    this.#processes.set(id, process);
    return process;
  }

  #wake(process: ServerProcess | undefined): void {
    if (process?.state !== 'waiting') return;
    process.state = 'woken';
    this.#after(WAKE_NS, () => {
      if (process.state === 'woken') this.#giveTurn(process);
    });
  }

  #giveTurn(process: ServerProcess): void {
    const { keeper, turnLimitMs } = this.#options;
    const { clock } = this.#incarnation.host;
    process.state = 'waiting';
    let notes: readonly Message[];
    try {
      notes = keeper.turn(process.id, turnLimitMs, { wallUs: clock.wallUs(), monotonicNs: clock.monotonic() });
    } catch (error) {
      if (!(error instanceof KeeperLost)) throw error;
      this.#fail('was killed from outside of the run');
      return;
    }
    this.#options.afterTurn?.();
    this.#answer(notes);
    for (const note of notes) if (!this.#isEnded) this.#apply(note, process);
  }

  /** Sends what the server has written, as one piece for each connection. */
  #answer(notes: readonly Message[]): void {
    const written = new Map<number, Buffer[]>();
    for (const { kind, id, bytes } of notes) {
      if (kind === 'data') written.set(id, [...(written.get(id) ?? []), bytes]);
    }
    for (const [socket, parts] of written) {
      const connection = this.#connections.get(socket);
      if (connection === undefined) continue;
      const whole = Buffer.concat(parts);
      connection.isEncrypted ||= whole.subarray(0, TLS.length).equals(TLS);
      const bytes = this.#options.protocol === 'redis' ? withoutMeasurements(whole) : whole;
      if (!connection.isEncrypted) {
        this.#options.answered(socket, bytes);
        this.#environment.record?.({ kind: 'write', socket, bytes, request: undefined, frames: [] });
      }
      if (connection.gate === undefined) this.#send(socket, bytes);
      else connection.gate.fromServer(bytes);
    }
  }

  #apply(note: Message, process: ServerProcess): void {
    const { id, number, first, second, bytes } = note;
    switch (note.kind) {
      case 'forked':
        this.#wake(this.#add(id));
        return;
      case 'woken':
        this.#wake(this.#processes.get(id));
        return;
      case 'listens': {
        const binding = { address: bytes.toString(), port: number, isIpv6Only: first !== 0 };
        const error = this.#sockets.listen(['listen', id, binding, second]);
        if (error !== undefined) this.#fail(`cannot listen on ${binding.address}:${number} (${error})`);
        return;
      }
      case 'unlistens':
        this.#sockets.apply(['close', id]);
        return;
      case 'reads': {
        const connection = this.#connections.get(id);
        if (connection !== undefined) connection.reader = process;
        return;
      }
      case 'keepsAlive':
        this.#sockets.apply(['keepAlive', id, { idleSeconds: first, intervalSeconds: second, probes: number }]);
        return;
      case 'held':
        this.#incarnation.handleAfter(ANSWER_NS, () => this.#sockets.apply(['drain', id]));
        return;
      case 'close':
        this.#forget(id);
        this.#incarnation.handleAfter(ANSWER_NS, () => this.#sockets.apply(['close', id]));
        return;
      case 'printed':
        this.#print(bytes.toString());
        return;
      case 'opens':
        if (!`${bytes}/`.startsWith(`${this.#options.keeper.directory}/`))
          this.#options.onRead?.(`${bytes}` || undefined);
        return;
      case 'unsupported':
        this.#fail(`${bytes}, which cannot be simulated`, ADVICE);
        return;
      case 'waits':
        this.#setDeadline(process, first);
        return;
      case 'syncs':
        this.#sync(process, bytes.toString());
        return;
      case 'commits':
        process.state = 'syncing';
        this.#after(COMMIT_NS, () => this.#resume(process));
        return;
      case 'ended':
        this.#ended(process, number);
        return;
      case 'stuck':
        this.#fail(`did not finish its turn within ${this.#options.turnLimitMs / 1000} s`);
        return;
      default:
    }
  }

  #setDeadline(process: ServerProcess, deadlineNs: number): void {
    if (deadlineNs === process.deadlineNs) return;
    process.timer?.cancel();
    process.deadlineNs = deadlineNs;
    if (deadlineNs < 0) return;
    const { timers, clock } = this.#incarnation.runtime;
    process.timer = timers.after((deadlineNs - clock.monotonic()) / NS_PER_MS, () => {
      process.deadlineNs = -1;
      this.#wake(process);
    });
  }

  #sync(process: ServerProcess, path: string): void {
    const { directory } = this.#options.keeper;
    if (!`${path}/`.startsWith(`${directory}/`)) {
      this.#fail(`writes ${path}, which would outlast the run`, 'keep its data in {{directory}}');
      return;
    }
    process.state = 'syncing';
    const name = LOG_FILE.exec(path)?.[1] ?? (path.slice(directory.length + 1) || '.');
    const file: SyncedFile = { name, lastWrite: 0, isDurable: () => true, makeDurable: () => undefined };
    this.#incarnation.host.usedFile('write', name);
    this.#incarnation.sync(file, () => this.#resume(process), name);
  }

  #resume(process: ServerProcess): void {
    if (this.#isEnded) return;
    for (const connection of process.postponed.splice(0)) this.#schedule(connection, WAKE_NS);
    this.#giveTurn(process);
  }

  #ended(process: ServerProcess, code: number): void {
    process.state = 'ended';
    process.timer?.cancel();
    this.#processes.delete(process.id);
    if (process !== this.#first) return;
    if (this.#isTerminated) {
      this.#stop();
      this.#environment.exited(code, undefined);
      return;
    }
    if (code === 0 && this.#shutdown === 'asked') {
      this.#stop();
      this.#shutdown = 'done';
      return;
    }
    const signal = Object.entries(constants.signals).find(([, number]) => number === -code)?.[0];
    this.#fail(code < 0 ? `was ended by ${signal ?? `signal ${-code}`}` : `ended with exit code ${code}`);
  }

  #print(text: string): void {
    const { keeper, directory } = this.#options;
    const lines = (this.#unfinishedLine + text).replaceAll(keeper.directory, directory).split('\n');
    this.#unfinishedLine = lines.pop() ?? '';
    for (const line of lines) this.#incarnation.runtime.log(line);
    this.#lastLines = [...this.#lastLines, ...lines.filter((line) => line.trim() !== '')].slice(-QUOTED_LINES);
    const clock = lines.map((line) => /\* monotonic clock: (?!POSIX)(.*)/.exec(line)?.[1]).find(Boolean);
    if (clock) this.#fail(`reads the real time from the processor (${clock})`, ADVICE);
  }

  /** The server is not under test, so its end says nothing about the service. */
  #fail(what: string, advice?: string): void {
    const lines = [...this.#lastLines, this.#unfinishedLine]
      .filter(Boolean)
      .map((line) => line.slice(0, MAX_QUOTED_LENGTH));
    const log = advice === undefined && lines.length > 0 ? ` (its log ends with "${lines.join(' | ')}")` : '';
    this.#environment.undecided(`runs ${this.#options.name}, which ${what}${log}`);
    const reason = `${this.#options.name} ${what}${advice === undefined ? log : `: ${advice}`}`;
    this.#stop();
    this.#environment.exited(1, reason);
  }
}

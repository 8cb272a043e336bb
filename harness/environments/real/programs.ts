/**
 * Runs programs as real processes: one process per node, controlled through a channel. Its disk can lose un-synced
 * writes, because the runtime provides it.
 */

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { DiskState, LostWrites } from '../../../nemesis/faults.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { crashAtStart, REBUILD, StartFailure, UserError } from '../../core/errors.ts';
import { AS_REQUESTED } from '../../core/wording.ts';
import type { DeployRequest } from '../environment.ts';
import type { Child, ChildSetup } from './child.ts';
import { type Crash, Machine, type MachineOptions } from './machine.ts';
import type { DiskSettings, FromNode, NodeCommand, NodeCounts, NodeSetup, NodeState, ToNode } from './node/messages.ts';
import { NodeCounters } from './node/messages.ts';
import type { NodeSoftware } from './site.ts';

/** The port on which each node listens. */
export const PROGRAM_PORT = 7000;

const CONNECT_TIMEOUT_MS = 10_000;
const SEED_LIMIT = 2 ** 31;

export const programSoftware: NodeSoftware = {
  clock: 'node',
  ports: 1,
  unavailableFaults: () => ({ version: 'only services can have another version' }),
  createMachine({ request, fabric, clock, directory }, machineSetup) {
    const { origin, nodes, random } = request;
    if (origin === undefined)
      throw new Error('the deploy request has no origin: node processes cannot load their program');
    const { id } = machineSetup;
    const peers = nodes.filter((other) => other !== id);
    return new ProgramMachine({
      ...machineSetup,
      measured: request.measured,
      onRestart: request.onRestart,
      seed: (incarnation) => random.fork(`node/${id}/${incarnation}`).int(SEED_LIMIT),
      setup: {
        self: id,
        peers,
        origin,
        listen: fabric.listen(id, PROGRAM_PORT),
        routes: Object.fromEntries(peers.map((peer) => [peer, fabric.route(id, peer, PROGRAM_PORT)])),
        directory: directory(id),
        startNs: clock.startNs,
      },
    });
  },
  /**
   * Waits until all nodes are connected with each other, so that later connection errors are caused by faults or are
   * findings.
   */
  async startAll(machines, { crashes }) {
    await Promise.all(machines.map((machine) => machine.start()));
    throwIfCrashed(crashes);
    const connected = await Promise.all(
      machines.map(
        async (machine) => machine instanceof ProgramMachine && (await machine.connected(CONNECT_TIMEOUT_MS)),
      ),
    );
    throwIfCrashed(crashes);
    if (connected.includes(false)) {
      throw new UserError(
        `not all nodes were connected with each other ${CONNECT_TIMEOUT_MS / 1000} s after their start`,
      );
    }
  },
};

function throwIfCrashed([crash]: readonly Crash[]): void {
  if (crash !== undefined) throw new StartFailure(...crashAtStart(crash));
}

interface ProgramOptions extends MachineOptions {
  readonly measured?: DeployRequest['measured'];
  readonly onRestart?: DeployRequest['onRestart'];
  /** Setup that all incarnations share. */
  readonly setup: Omit<NodeSetup, 'seed' | 'disk' | 'driftPpm'>;
  /** A different seed for each incarnation, so that it does not repeat earlier random numbers. */
  seed(incarnation: number): number;
  /** Starts the process of one incarnation. */
  startProgram(setup: NodeSetup, childSetup: ChildSetup): Child;
}

const START_TIMEOUT_MS = 15_000;
const ANSWER_TIMEOUT_MS = 2_000;

/** A machine that runs a program: one process per incarnation. */
export class ProgramMachine extends Machine {
  readonly #options: ProgramOptions;
  #incarnation: Incarnation | undefined;
  #incarnations = 0;
  #diskSettings: DiskSettings = { syncDelayMs: 0, failureRate: 0, isFull: false };
  #driftPpm = 0;
  /** Counters of earlier incarnations. */
  readonly #pastCounts = new NodeCounters();
  /** Values of the counters that were reported before. */
  readonly #reported = { syncsSlowed: 0, syncsHeld: 0, syncsFailed: 0, syncsRefused: 0 };

  constructor(options: ProgramOptions) {
    super(options);
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#incarnation?.child.isAlive === true;
  }

  get status(): NodeStatus | undefined {
    return this.isUp ? this.#incarnation?.state?.status : undefined;
  }

  get counts(): NodeCounts {
    return sumCounts(this.#pastCounts, this.#incarnation?.state?.counts);
  }

  protected get children(): readonly Child[] {
    return this.#incarnation === undefined ? [] : [this.#incarnation.child];
  }

  /**
   * Resolves with true when the node is connected with all its peers, and with false if it ended before or after a
   * timeout.
   */
  connected(withinMs: number): Promise<boolean> {
    const incarnation = this.#incarnation;
    if (incarnation === undefined) return Promise.resolve(false);
    return Promise.race([
      incarnation.connected.then(() => true),
      incarnation.child.ended.then(() => false),
      resolveAfter(withinMs, false),
    ]);
  }

  /** Closes the connections to these peers, and drops the messages that are under way on them. */
  async reset(peers: readonly string[]): Promise<void> {
    await this.#send({ do: 'reset', peers });
  }

  override async drift(ppm: number): Promise<void> {
    this.#driftPpm = ppm;
    await this.#send({ do: 'drift', ppm });
  }

  async slowSync(syncDelayMs: number): Promise<number> {
    if (!(syncDelayMs >= 0 && syncDelayMs < Infinity)) {
      throw new RangeError(`cannot slow syncs by ${syncDelayMs} ms: expected 0 or more`);
    }
    return this.#setDisk({ syncDelayMs }, 'syncsSlowed');
  }

  async hang(isHung: boolean): Promise<number> {
    return this.#setDisk({ isHung }, 'syncsHeld');
  }

  async failSync(failureRate: number): Promise<number> {
    if (!(failureRate >= 0 && failureRate <= 1)) throw new RangeError(`not a probability: ${failureRate}`);
    return this.#setDisk({ failureRate }, 'syncsFailed');
  }

  async full(isFull: boolean): Promise<number> {
    return this.#setDisk({ isFull }, 'syncsRefused');
  }

  protected async isReady(): Promise<boolean> {
    return this.isUp;
  }

  /** Only the process knows its un-synced writes. If it is paused, it is woken with the command already waiting. */
  async powerFailure(kind: DiskState): Promise<LostWrites> {
    if (kind !== 'lose' && kind !== 'tear') throw new Error(`the files of a program cannot ${kind}`);
    const answer = this.#ask({ do: 'power-failure', kind });
    if (this.isPaused) await this.wake();
    const lost = await answer;
    await this.kill();
    return lost ?? { writes: 0, bytes: 0 };
  }

  protected async launch(): Promise<void> {
    const { setup, startProgram, seed, measured } = this.#options;
    const nodeSetup: NodeSetup = {
      ...setup,
      seed: seed(++this.#incarnations),
      disk: this.#diskSettings,
      driftPpm: this.#driftPpm,
    };
    const incarnation = new Incarnation((onMessage) =>
      startProgram(nodeSetup, {
        environment: this.clock?.environment() ?? {},
        onLine: (text) => this.logOutput(text),
        onMessage(received) {
          const message = received as FromNode;
          if ('state' in message) for (const [name, ms] of message.state.measured) measured?.(setup.self, name, ms);
          onMessage(message);
        },
      }),
    );
    this.#incarnation = incarnation;
    void incarnation.child.ended.then((how) => this.#onEnded(incarnation, how));
    const isUp = await Promise.race([
      incarnation.up.then(() => true),
      incarnation.child.ended.then(() => true),
      resolveAfter(START_TIMEOUT_MS, false),
    ]);
    if (isUp && incarnation.child.isAlive) this.clock?.attach(this.pids);
    if (isUp) return;
    await this.killProcesses();
    this.recordCrash(`it did not answer within ${START_TIMEOUT_MS / 1000} s of its start`);
  }

  protected markStopping(): void {
    if (this.#incarnation !== undefined) this.#incarnation.isStopping = true;
  }

  async #onEnded(incarnation: Incarnation, how: string): Promise<void> {
    addCounts(this.#pastCounts, incarnation.state?.counts);
    if (this.#incarnation === incarnation) this.#incarnation = undefined;
    this.log(`process ended: ${how}${incarnation.isStopping ? AS_REQUESTED : ''}`);
    if (incarnation.isStopping) return;
    const { isAfterDiskErrors, child } = incarnation;
    this.recordCrash(`it ended unexpectedly (${how}): ${child.tail.text}`, { isAfterDiskErrors });
    // Otherwise the end of the fault starts it.
    if (!isAfterDiskErrors || this.#diskSettings.failureRate > 0 || this.#diskSettings.isFull) return;
    if (await this.start()) this.#options.onRestart?.({ node: this.id, cause: 'disk-errors' });
  }

  /** Changes the disk settings. Returns the increase of this counter since the last call. */
  async #setDisk(
    change: Partial<DiskSettings>,
    counted: 'syncsSlowed' | 'syncsHeld' | 'syncsFailed' | 'syncsRefused',
  ): Promise<number> {
    this.#diskSettings = { ...this.#diskSettings, ...change };
    await this.#send({ do: 'disk', ...this.#diskSettings });
    const count = this.counts[counted];
    const since = count - this.#reported[counted];
    this.#reported[counted] = count;
    return since;
  }

  /** Waits until the node has executed the command. A paused node does so when it is resumed. */
  async #send(command: NodeCommand): Promise<void> {
    const answer = this.#ask(command);
    if (!this.isPaused) await answer;
  }

  /** Resolves with the answer. Undefined if the command has none, or if the node is down or too slow. */
  async #ask(command: NodeCommand): Promise<LostWrites | undefined> {
    const incarnation = this.#incarnation;
    if (incarnation === undefined || !this.isUp) return undefined;
    const answer = incarnation.send(command);
    return Promise.race([
      answer,
      incarnation.child.ended.then(() => undefined),
      resolveAfter(ANSWER_TIMEOUT_MS, undefined),
    ]);
  }
}

/** One process of the node, from its start to its end. */
class Incarnation {
  readonly child: Child;
  readonly up: Promise<void>;
  readonly connected: Promise<void>;
  state: NodeState | undefined;
  isStopping = false;
  isAfterDiskErrors = false;
  readonly #answers = new Map<number, (lost: LostWrites | undefined) => void>();
  #commands = 0;
  #onUp = (): void => undefined;
  #onConnected = (): void => undefined;

  constructor(start: (onMessage: (message: FromNode) => void) => Child) {
    this.up = new Promise((resolve) => {
      this.#onUp = resolve;
    });
    this.connected = new Promise((resolve) => {
      this.#onConnected = resolve;
    });
    this.child = start((message) => this.#receive(message));
  }

  send(command: NodeCommand): Promise<LostWrites | undefined> {
    const id = ++this.#commands;
    const answer = new Promise<LostWrites | undefined>((resolve) => this.#answers.set(id, resolve));
    this.child.send({ id, command } satisfies ToNode);
    return answer;
  }

  #receive(message: FromNode): void {
    if ('state' in message) this.state = message.state;
    if (message.type === 'up') this.#onUp();
    if (message.type === 'connected') this.#onConnected();
    if (message.type === 'disk') this.isAfterDiskErrors = message.excusesEnd;
    if (message.type !== 'answer') return;
    this.#answers.get(message.id)?.(message.lost);
    this.#answers.delete(message.id);
  }
}

/**
 * Compiled entry points of node processes, relative to this file in `dist` and in the sources. Node.js cannot run the
 * sources.
 */
const ENTRY_POINTS = {
  module: ['../../../bundles/node.js', '../../../dist/bundles/node.js'],
  file: ['../../entry/process-node.js', '../../../dist/harness/entry/process-node.js'],
};

export function nodeEntryPoint({ origin }: Pick<NodeSetup, 'origin'>): string {
  const found = ENTRY_POINTS['file' in origin ? 'file' : 'module']
    .map((path) => fileURLToPath(new URL(path, import.meta.url)))
    .find((path) => existsSync(path));
  if (found === undefined) throw new UserError(`the compiled program of nodes is missing: ${REBUILD}`);
  return found;
}

function sumCounts(past: NodeCounters, present: NodeCounts | undefined): NodeCounts {
  const sum = new NodeCounters();
  addCounts(sum, past);
  addCounts(sum, present);
  return sum;
}

export function addCounts(to: NodeCounters, counts: NodeCounts | undefined): void {
  if (counts === undefined) return;
  for (const name of Object.keys(to) as (keyof NodeCounts)[]) to[name] += counts[name];
}

const resolveAfter = <T>(ms: number, value: T): Promise<T> =>
  new Promise((resolve) => {
    setTimeout(() => resolve(value), ms).unref();
  });

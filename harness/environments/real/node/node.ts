/**
 * Runs the process of one node: loads its program, gives it a `Runtime` with real clocks, disk and network, and
 * executes commands of the runner. An exception in the program ends the process, and the stack goes to stderr, which
 * the runner reads. The process also ends when the runner is gone.
 */

import type { LostWrites } from '../../../../nemesis/faults.ts';
import type { Disk, Network, NodeId, Runtime } from '../../../../targets/runtime.ts';
import type { Program, RunningNode } from '../../../../targets/target.ts';
import { randomOf } from '../../../core/random.ts';
import { DiskErrors } from '../../disk-faults.ts';
import type { ProgramOrigin } from '../../environment.ts';
import { stackOf } from '../../stack.ts';
import { MessageServer, PeerConnection } from '../wire.ts';
import { machineNs, ProcessClock } from './clock.ts';
import { ProcessDisk } from './disk.ts';
import {
  type Channel,
  type FromNode,
  type NodeCommand,
  NodeCounters,
  type NodeSetup,
  type NodeState,
} from './messages.ts';

/** Interval for reporting state changes, which nemeses need to find primaries. */
const REPORT_MS = 25;
const FULL_REPORT_EVERY = 8;

/** Loads the program that an origin refers to. */
export type FindProgram = (origin: ProgramOrigin) => Promise<Pick<Program, 'start'>>;

export async function runNode(setup: NodeSetup, channel: Channel, find: FindProgram): Promise<void> {
  const send = (message: FromNode): void => channel.send(message);
  channel.onClosed(() => process.exit(0));
  process.on('uncaughtException', (error) => {
    process.stderr.write(`${stackOf(error)}\n`);
    process.exit(1);
  });
  const program = await find(setup.origin);
  const random = randomOf(setup.seed);
  const counters = new NodeCounters();
  const clock = new ProcessClock(counters, setup.driftPpm);
  const { directory, disk: settings } = setup;
  const disk = new ProcessDisk({ directory, counters, settings, random: random.fork('disk') });
  const network = new ProcessNetwork(setup, counters, () => send({ type: 'connected' }));
  const measured: [name: string, ms: number][] = [];
  const errors = new DiskErrors(() => machineNs() / 1e6);
  const onSync = (ms: number, error?: Error): void => {
    measured.push(['sync', ms]);
    const before = errors.excuseEnd;
    errors[error === undefined ? 'synced' : 'failed']();
    if (errors.excuseEnd !== before) send({ type: 'disk', excusesEnd: errors.excuseEnd, state: state() });
  };
  const runtime: Runtime = {
    self: setup.self,
    peers: setup.peers,
    clock,
    timers: clock,
    network,
    disk: withTimedSyncs(disk, onSync),
    measured: (name, ms) => void measured.push([name, ms]),
    random: random.fork('program'),
    log: (event, detail) => log(setup, event, detail === undefined ? '' : ` ${JSON.stringify(detail)}`),
  };
  await network.listen(setup.listen);
  const node = program.start(runtime);
  const state = (): NodeState => ({ status: node.status(), counts: { ...counters }, measured: measured.splice(0) });
  channel.onCommand(({ id, command }) => {
    send({ type: 'answer', id, lost: execute(command, { clock, disk, network }), state: state() });
  });
  send({ type: 'up', state: state() });
  reportChanges(node, () => send({ type: 'state', state: state() }));
}

function execute(
  command: NodeCommand,
  { clock, disk, network }: { clock: ProcessClock; disk: ProcessDisk; network: ProcessNetwork },
): LostWrites | undefined {
  switch (command.do) {
    case 'report':
      return undefined;
    case 'reset':
      network.reset(command.peers);
      return undefined;
    case 'disk':
      disk.configure(command);
      return undefined;
    case 'drift':
      clock.drift(command.ppm);
      return undefined;
    case 'power-failure':
      network.powerFailure();
      return disk.powerFailure(command.kind);
  }
}

const withTimedSyncs = (disk: Disk, took: (ms: number, error?: Error) => void): Disk => ({
  read: (file) => disk.read(file),
  write: (file, bytes) => disk.write(file, bytes),
  append: (file, bytes) => disk.append(file, bytes),
  sync(file, done) {
    const startNs = machineNs();
    disk.sync(file, (...error) => {
      took((machineNs() - startNs) / 1e6, ...error);
      done(...error);
    });
  },
});

/** Reports a change of role at the next tick. Counters are reported every FULL_REPORT_EVERY ticks. */
function reportChanges(node: RunningNode, sendState: () => void): void {
  let [reported, ticks] = ['', 0];
  setInterval(() => {
    const { role, primary, term } = node.status();
    const status = `${role} ${primary} ${term}`;
    if (status === reported && ++ticks % FULL_REPORT_EVERY !== 0) return;
    reported = status;
    sendState();
  }, REPORT_MS);
}

/** Writes to a pipe are synchronous, so lines logged before a kill are not lost. */
function log({ startNs }: NodeSetup, event: string, detail: string): void {
  process.stdout.write(`${((machineNs() - startNs) / 1e9).toFixed(6)} ${event}${detail}\n`);
}

/**
 * The network of a node process. It opens a connection to each peer at the start, because a one-way cut would prevent
 * the handshake later. Messages of others arrive at the port on which it listens.
 */
class ProcessNetwork implements Network {
  readonly #self: NodeId;
  readonly #counters: NodeCounters;
  readonly #peers = new Map<NodeId, PeerConnection>();
  readonly #unconnected: Set<NodeId>;
  readonly #incoming: MessageServer;
  readonly #onConnected: () => void;
  #receiver: ((from: NodeId, message: Uint8Array) => void) | undefined;
  #isOff = false;

  /** `onConnected` is called when the node is connected with every peer. */
  constructor(
    { self, peers, routes }: Pick<NodeSetup, 'self' | 'peers' | 'routes'>,
    counters: NodeCounters,
    onConnected: () => void,
  ) {
    this.#self = self;
    this.#counters = counters;
    this.#onConnected = onConnected;
    this.#unconnected = new Set(peers);
    this.#incoming = new MessageServer(
      (from, message) => this.#deliver(from, message),
      (from) => this.#peers.get(from)?.retryNow(),
    );
    for (const peer of peers) {
      const to = routes[peer];
      if (to === undefined) throw new Error(`no route from ${self} to ${peer}`);
      const outgoing = new PeerConnection({
        self,
        to,
        receive: (message) => this.#deliver(peer, message),
        onDropped: (count) => {
          counters.messagesDropped += count;
        },
        onConnected: () => this.#onPeerConnected(peer),
      });
      this.#peers.set(peer, outgoing);
    }
  }

  async listen(at: NodeSetup['listen']): Promise<void> {
    await this.#incoming.listen(at);
    if (this.#peers.size === 0) this.#onConnected();
    for (const peer of this.#peers.values()) peer.open();
  }

  send(to: NodeId, message: Uint8Array): void {
    if (this.#isOff) return;
    this.#counters.messagesSent++;
    this.#counters.bytesSent += message.length;
    const peer = this.#peers.get(to);
    if (peer !== undefined) peer.send(message);
    else if (to === this.#self) setImmediate(() => this.#deliver(to, message));
    else if (!this.#incoming.send(to, message)) this.#counters.messagesDropped++;
  }

  receive(on: (from: NodeId, message: Uint8Array) => void): void {
    this.#receiver = on;
  }

  reset(peers: readonly NodeId[]): void {
    for (const peer of peers) this.#peers.get(peer)?.reset();
  }

  /** After this, nothing is sent or received. */
  powerFailure(): void {
    this.#isOff = true;
  }

  #deliver(from: NodeId, message: Uint8Array): void {
    if (this.#isOff || this.#receiver === undefined) {
      this.#counters.messagesDropped++;
      return;
    }
    this.#counters.messagesDelivered++;
    this.#receiver(from, message);
  }

  #onPeerConnected(peer: NodeId): void {
    if (this.#unconnected.delete(peer) && this.#unconnected.size === 0) this.#onConnected();
  }
}

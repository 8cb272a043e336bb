/**
 * The fabric for machines without namespaces. Every node listens on loopback, and others reach it through proxies in
 * the runner: one per ordered pair of nodes and service port. A proxy sees streams of bytes, so it can cut and delay
 * connections, also in one direction, but cannot lose packets. Each node must be configured with its own addresses for
 * its peers.
 */

import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import type { Link } from '../../../nemesis/faults.ts';
import { CLIENTS } from '../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import { type OnPartFailure, OwnPart } from '../../core/own-parts.ts';
import { freshSeed, type Random, randomOf } from '../../core/random.ts';
import type { WhichEnds } from '../half-open.ts';
import { type Carry, type Piece, type Side, StreamBreaks } from '../real/connections/stream-breaks.ts';
import {
  type Accept,
  type DirectConnection,
  type Endpoint,
  type Fabric,
  type FabricKind,
  type Interception,
  type LinkEffect,
  LinkLayers,
  RUNNER,
} from '../real/fabric.ts';
import { isLinux, tcpSockets } from '../real/reach.ts';

const HOST = '127.0.0.1';
const DEFAULT_PORTS = 4;
const EFFECTS: ReadonlySet<LinkEffect> = new Set(['cut', 'one-way', 'delay', 'jitter', 'bandwidth']);

export const proxyFabric: FabricKind = {
  name: 'proxy',
  probe: async () => ({ ok: true, detail: 'cuts and delays connections; cannot lose packets' }),
  async build(nodes, { random, ports = DEFAULT_PORTS, onFailure }) {
    const fabric = new ProxyFabric(nodes, await freePorts(nodes.length * ports), new Directions(random, onFailure));
    await fabric.open(ports);
    return fabric;
  },
};

class ProxyFabric implements Fabric {
  readonly name = 'proxy';
  readonly effects = EFFECTS;
  readonly #nodes: readonly NodeId[];
  readonly #directions: Directions;
  readonly #layers: LinkLayers;
  readonly #servers: Server[] = [];
  readonly #relays = new Set<Relay>();
  readonly #breaks = new StreamBreaks(
    this.socketsOf,
    isLinux ? {} : { drop: 'only Linux tells whether a socket has keep-alive' },
  );
  /**
   * Ports on which each node listens, and ports of the proxies per pair of nodes, both by the index of the service
   * port.
   */
  readonly #listening: ReadonlyMap<NodeId, readonly number[]>;
  readonly #proxies = new Map<string, readonly number[]>();
  /** Service ports in the order of their first use. The position is the index of the port. */
  readonly #ports: number[] = [];
  #maxPorts = 0;
  /** By the port on which a node listens. */
  readonly #interceptors = new Map<number, Accept>();

  constructor(nodes: readonly NodeId[], free: readonly number[], directions: Directions) {
    const each = free.length / Math.max(1, nodes.length);
    this.#nodes = nodes;
    this.#listening = new Map(nodes.map((node, i) => [node, free.slice(i * each, (i + 1) * each)]));
    this.#directions = directions;
    this.#layers = new LinkLayers(this);
  }

  /** Creates all proxies in advance, because `route` is synchronous. */
  async open(ports: number): Promise<void> {
    this.#maxPorts = ports;
    const pairs = [RUNNER, ...this.#nodes].flatMap((from) =>
      this.#nodes.filter((to) => to !== from).map((to) => ({ from, to })),
    );
    try {
      await Promise.all(
        pairs.map(async ({ from, to }) => {
          const behind = this.#listening.get(to) ?? [];
          this.#proxies.set(`${from} ${to}`, await Promise.all(behind.map((port) => this.#proxy(from, to, port))));
        }),
      );
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  listen(node: NodeId, port: number): Endpoint {
    const listening = this.#listening.get(node);
    if (listening === undefined) throw new Error(`no node ${node} in this fabric: it has ${this.#nodes.join(', ')}`);
    return { host: HOST, port: listening[this.#indexOfPort(port)] ?? 0 };
  }

  route(from: NodeId, to: NodeId, port: number): Endpoint {
    const direct = this.listen(to, port);
    if (from === to) return direct;
    const proxies = this.#proxies.get(`${this.#endpointOf(from)} ${to}`);
    return { host: HOST, port: proxies?.[this.#indexOfPort(port)] ?? 0 };
  }

  async intercept(to: NodeId, port: number, accept: Accept): Promise<Interception> {
    if (!this.#nodes.includes(to)) {
      // All nodes have one address, so only the port tells who calls. Requests give the port of the runner to any node.
      const callers = [...this.#nodes, RUNNER];
      const own = await Promise.all(callers.map((from) => this.#serve(from, to, (socket) => accept(from, socket))));
      return { endpointFor: (from) => ({ host: HOST, port: own[callers.indexOf(from)] ?? 0 }), close() {} };
    }
    const behind = this.listen(to, port).port;
    this.#interceptors.set(behind, accept);
    return { endpointFor: (from) => this.route(from, to, port), close: () => this.#interceptors.delete(behind) };
  }

  address(): undefined {
    return undefined;
  }

  directConnections(): readonly DirectConnection[] {
    const relays = [...this.#relays];
    const proxiedPorts = new Set(relays.map(({ nodeSidePort }) => nodeSidePort));
    // The kernel may list a new connection of a proxy before its local port is known here. Then proxied and direct
    // connections cannot be distinguished yet.
    if (relays.some(({ isConnecting }) => isConnecting)) return [];
    const nodes = new Map([...this.#listening].flatMap(([node, ports]) => ports.map((port) => [port, node] as const)));
    return tcpSockets().flatMap((socket) => {
      const to = nodes.get(socket.remotePort);
      return to === undefined || !socket.isEstablished || proxiedPorts.has(socket.localPort) ? [] : { socket, to };
    });
  }

  processCriteria(node: NodeId) {
    return { ports: this.#listening.get(node) ?? [] };
  }

  command(_node: NodeId, command: readonly string[]): readonly string[] {
    return command;
  }

  async setLinks(layer: string, links: readonly Link[]): Promise<{ readonly touched: number }> {
    this.#layers.set(layer, links);
    this.#directions.replace(this.#layers.all, (id) => this.#endpointOf(id));
    for (const relay of [...this.#relays]) relay.resetIfHealed();
    return { touched: this.#directions.takeTouched(layer) };
  }

  async connectionFaults() {
    return [this.#breaks];
  }

  setPower(node: NodeId, isOn: boolean): Promise<unknown> {
    if (!isOn) {
      this.#breaks.powerFailed(node);
      for (const relay of this.#relays) relay.powerFailed(node);
    }
    const others = isOn ? [] : [RUNNER, ...this.#nodes].filter((id) => id !== node);
    const links = others.flatMap((id) => [
      { from: node, to: id, cut: true },
      { from: id, to: node, cut: true },
    ]);
    return this.setLinks(`power of ${node}`, links);
  }

  async socketsOf() {
    return tcpSockets();
  }

  probeHalfOpenEnds(only?: WhichEnds) {
    return this.#breaks.probeHalfOpenEnds(only);
  }

  async close(): Promise<void> {
    const servers = this.#servers.splice(0);
    for (const relay of [...this.#relays]) relay.reset();
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #proxy(from: string, to: NodeId, port: number): Promise<number> {
    return this.#serve(from, to, (clientSocket) => {
      const accept = from === RUNNER ? undefined : this.#interceptors.get(port);
      if (accept !== undefined) return accept(from, clientSocket);
      const connect = () => dial({ host: HOST, port, allowHalfOpen: true });
      const [toNode, toClient] = [this.#directions.direction(from, to), this.#directions.direction(to, from)];
      const link = { caller: from === RUNNER ? CLIENTS : from, node: to, port: this.#servicePortOf(to, port) };
      const watch = (node: Socket): Carry => this.#breaks.watch(link, { caller: clientSocket, node });
      const onClose = (relay: Relay) => this.#relays.delete(relay);
      this.#relays.add(new Relay(clientSocket, { link, connect, watch, onClose }, toNode, toClient));
    });
  }

  /** Resolves with a free port. */
  #serve(from: string, to: NodeId, accept: (socket: Socket) => void): Promise<number> {
    const { proxy } = this.#directions.direction(from, to);
    const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) =>
      proxy.guard(() => accept(socket)),
    );
    this.#servers.push(server);
    return new Promise((resolve, reject) => {
      server.on('error', (error) => (server.listening ? proxy.fail(error) : reject(error)));
      server.listen({ host: HOST, port: 0, backlog: 1024 }, () => {
        const address = server.address();
        resolve(typeof address === 'object' && address !== null ? address.port : 0);
      });
    });
  }

  #servicePortOf(node: NodeId, listening: number): number {
    return this.#ports.find((port) => this.listen(node, port).port === listening) ?? listening;
  }

  #endpointOf(id: string): string {
    return this.#nodes.includes(id) ? id : RUNNER;
  }

  #indexOfPort(port: number): number {
    const known = this.#ports.indexOf(port);
    if (known >= 0) return known;
    if (this.#ports.length === this.#maxPorts) {
      throw new Error(`no proxy for port ${port}: only ${this.#maxPorts} service ports per node are supported`);
    }
    return this.#ports.push(port) - 1;
  }
}

/** If more than this is queued in one direction, the sender has to wait. */
const MAX_QUEUED_BYTES = 4 * 1024 * 1024;
/** The same for data that will not arrive before this time, because the link is slow. */
const MAX_QUEUED_MS = 5_000;

interface RelayHooks {
  readonly link: { readonly [side in Side]: NodeId };
  /** Opens the connection to the node. */
  connect(): Socket;
  /** Exposes the connection to connection faults. */
  watch(nodeSocket: Socket): Carry;
  onClose(relay: Relay): void;
}

/**
 * One connection through a proxy. During a cut, data is dropped silently, connection attempts get no answer, and the
 * end of the connection is not forwarded. A stream that has lost bytes cannot continue, so it is reset when both
 * directions are open again. Then programs reconnect at once, and no byte that was sent into the cut arrives later.
 */
class Relay {
  readonly #clientSocket: Socket;
  readonly #toNode: Direction;
  readonly #toClient: Direction;
  readonly #onClose: (relay: Relay) => void;
  readonly #link: RelayHooks['link'];
  /** The sides that have lost power. Not even the end of their sockets is forwarded. */
  readonly #silent = new Set<Side>();
  #nodeSocket: Socket | undefined;
  /** Whether the connection has lost data, or was never established. */
  #isBroken = false;
  #carry: Carry = (_from, piece, deliver) => deliver(piece);

  /** `clientSocket` opened the connection. */
  constructor(
    clientSocket: Socket,
    { link, connect, watch, onClose }: RelayHooks,
    toNode: Direction,
    toClient: Direction,
  ) {
    this.#link = link;
    this.#clientSocket = clientSocket;
    this.#toNode = toNode;
    this.#toClient = toClient;
    this.#onClose = onClose;
    clientSocket.setNoDelay(true);
    // Needed before any data is forwarded: an unhandled error event would end this process.
    clientSocket.on('error', ignore);
    // A TCP handshake needs both directions.
    if (toNode.isCut || toClient.isCut) {
      (toNode.isCut ? toNode : toClient).countCut();
      this.#isBroken = true;
      this.#forward(clientSocket, () => undefined, toNode);
      return;
    }
    const nodeSocket = connect();
    this.#nodeSocket = nodeSocket;
    this.#carry = watch(nodeSocket);
    nodeSocket.setNoDelay(true);
    nodeSocket.once('connect', () => {
      if (clientSocket.destroyed) this.reset();
      else this.#forward(clientSocket, () => nodeSocket, toNode);
    });
    this.#forward(nodeSocket, () => clientSocket, toClient);
  }

  /** Local port of the connection to the node. */
  get nodeSidePort(): number | undefined {
    return this.#nodeSocket?.localPort;
  }

  get isConnecting(): boolean {
    return this.#nodeSocket?.connecting === true;
  }

  powerFailed(node: NodeId): void {
    for (const side of ['caller', 'node'] as const) if (this.#link[side] === node) this.#silent.add(side);
  }

  /** Resets a broken connection when both directions are open again. Must be called after every change of links. */
  resetIfHealed(): void {
    if (this.#isBroken && !this.#toNode.isCut && !this.#toClient.isCut) this.reset();
  }

  reset(): void {
    for (const socket of [this.#clientSocket, this.#nodeSocket])
      if (socket?.destroyed === false) socket.resetAndDestroy();
    this.#onClose(this);
  }

  #forward(source: Socket, sink: () => Socket | undefined, direction: Direction): void {
    const from: Side = source === this.#clientSocket ? 'caller' : 'node';
    const arrive = (piece: Piece): void => this.#carry(from, piece, (part) => deliver(part, source, sink()));
    const queue = new DelayQueue(source, arrive, direction, () => this.#markBroken());
    const send = (piece: Piece): void => {
      if (!this.#silent.has(from)) direction.proxy.guard(() => queue.send(piece));
      else if (typeof piece === 'string') source.destroy();
    };
    source.on('data', send);
    source.on('end', () => send('end'));
    source.on('error', (error) => direction.proxy.sawSocketError(error));
    source.on('close', (hadError) => {
      if (hadError) send('reset');
      if (this.#clientSocket.destroyed && this.#nodeSocket?.destroyed !== false) this.#onClose(this);
    });
    source.resume();
  }

  #markBroken(): void {
    this.#isBroken = true;
  }
}

/** Errors are ignored here, because the `close` event that follows is forwarded to the other side. */
const ignore = (): void => undefined;

function deliver(piece: Piece, source: Socket, sink: Socket | undefined): void {
  if (sink === undefined || sink.destroyed) return;
  if (piece === 'reset') sink.resetAndDestroy();
  else if (piece === 'end') sink.end();
  else if (!sink.write(piece)) {
    source.pause();
    sink.once('drain', () => source.resume());
  }
}

/** The data of one direction, delivered in order and after the delay of each piece. */
class DelayQueue {
  readonly #source: Socket;
  readonly #deliver: (piece: Piece) => void;
  readonly #direction: Direction;
  readonly #onLoss: () => void;
  readonly #queue: { readonly piece: Piece; readonly dueMs: number }[] = [];
  #bytes = 0;
  #hasLost = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(source: Socket, arrive: (piece: Piece) => void, direction: Direction, onLoss: () => void) {
    this.#source = source;
    this.#deliver = arrive;
    this.#direction = direction;
    this.#onLoss = onLoss;
  }

  send(piece: Piece): void {
    if (this.#isLost()) return;
    const delayMs = this.#direction.drawDelay(piece.length);
    if (delayMs === 0 && this.#queue.length === 0) {
      this.#deliver(piece);
      return;
    }
    this.#queue.push({ piece, dueMs: performance.now() + delayMs });
    this.#bytes += piece.length;
    if (this.#isFull) this.#source.pause();
    this.#wait();
  }

  get #isFull(): boolean {
    const lastDueMs = this.#queue.at(-1)?.dueMs ?? 0;
    return this.#bytes > MAX_QUEUED_BYTES || lastDueMs > performance.now() + MAX_QUEUED_MS;
  }

  #wait(): void {
    const [first] = this.#queue;
    if (first === undefined || this.#timer !== undefined) return;
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        this.#queue.shift();
        this.#bytes -= first.piece.length;
        if (!this.#isFull) this.#source.resume();
        // A cut also drops data that is under way.
        if (!this.#isLost()) this.#direction.proxy.guard(() => this.#deliver(first.piece));
        this.#wait();
      },
      Math.max(0, first.dueMs - performance.now()),
    );
  }

  /** Whether data is dropped. After the first loss, nothing that follows may arrive. */
  #isLost(): boolean {
    if (this.#direction.isCut) {
      this.#direction.countCut();
      this.#hasLost = true;
      this.#onLoss();
    }
    return this.#hasLost;
  }
}

interface Direction {
  readonly proxy: OwnPart;
  readonly isCut: boolean;
  /** Counts a piece that was cut, for every layer that cuts this direction. */
  countCut(): void;
  /** Draws the delay of a piece in milliseconds, and counts it for the layers that delay. */
  drawDelay(bytes: number): number;
}

interface Effect {
  readonly layer: string;
  readonly link: Link;
  /** When a slow link has transmitted everything that waits. */
  busyUntilMs: number;
}

/**
 * The link faults between all endpoints, looked up for every piece of data. A direction is cut if any layer cuts it,
 * and delays add up. Each layer counts the pieces that it affected.
 */
class Directions {
  readonly #random: Random;
  readonly #onFailure: OnPartFailure | undefined;
  readonly #touched = new Map<string, number>();
  #effects = new Map<string, readonly Effect[]>();

  constructor(random: Random, onFailure: OnPartFailure | undefined) {
    this.#onFailure = onFailure;
    this.#random = random;
  }

  replace(layers: ReadonlyMap<string, readonly Link[]>, endpointOf: (id: string) => string): void {
    const effects = new Map<string, Effect[]>();
    for (const [layer, links] of layers) {
      for (const link of links) {
        const key = keyOf(endpointOf(link.from), endpointOf(link.to));
        effects.set(key, [...(effects.get(key) ?? []), { layer, link, busyUntilMs: 0 }]);
      }
    }
    this.#effects = effects;
  }

  /** Number of pieces affected by this layer since the last call. */
  takeTouched(layer: string): number {
    const touched = this.#touched.get(layer) ?? 0;
    this.#touched.delete(layer);
    return touched;
  }

  direction(from: string, to: string): Direction {
    const key = keyOf(from, to);
    const effects = (): readonly Effect[] => this.#effects.get(key) ?? [];
    const touch = (meets: (link: Link) => boolean): void => {
      const layers = new Set(effects().flatMap(({ layer, link }) => (meets(link) ? [layer] : [])));
      for (const layer of layers) this.#touched.set(layer, (this.#touched.get(layer) ?? 0) + 1);
    };
    return {
      proxy: new OwnPart(`the proxy between ${from} and ${to}`, this.#onFailure),
      get isCut() {
        return effects().some(({ link }) => link.cut === true);
      },
      countCut: () => touch((link) => link.cut === true),
      drawDelay: (bytes) => {
        if (effects().length === 0) return 0;
        touch(({ delayMs = 0, jitterMs = 0, kbitPerSecond = 0 }) => delayMs + jitterMs + kbitPerSecond > 0);
        return effects().reduce((sum, effect) => sum + this.#delayOf(effect.link) + transmissionMs(effect, bytes), 0);
      },
    };
  }

  #delayOf({ delayMs = 0, jitterMs = 0 }: Link): number {
    return delayMs + (jitterMs > 0 ? this.#random.exponential(jitterMs) : 0);
  }
}

/** How long it takes until a slow link has transmitted the bytes, and all that were sent before. */
function transmissionMs(effect: Effect, bytes: number): number {
  const { kbitPerSecond } = effect.link;
  if (!kbitPerSecond) return 0;
  const nowMs = performance.now();
  effect.busyUntilMs = Math.max(effect.busyUntilMs, nowMs) + (bytes * 8) / kbitPerSecond;
  return effect.busyUntilMs - nowMs;
}

const keyOf = (from: string, to: string): string => `${from} ${to}`;

const [LOWEST_PORT, HIGHEST_PORT] = [20_000, 32_000];
const MAX_TRIES = 1_000;

/**
 * Finds free ports on loopback, on which processes will listen. They are below the range that the kernel uses for
 * outgoing connections, so they stay free until a node starts, and between restarts. The ports do not depend on the
 * seed of the run, so that two runs with the same seed can run at the same time.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const random = randomOf(freshSeed());
  const found = new Set<number>();
  for (let tries = 0; found.size < count; tries++) {
    if (tries > MAX_TRIES + count) {
      throw new UserError(
        `found fewer than ${count} free ports between ${LOWEST_PORT} and ${HIGHEST_PORT} on 127.0.0.1`,
      );
    }
    const port = random.between(LOWEST_PORT, HIGHEST_PORT);
    if (!found.has(port) && (await isFree(port))) found.add(port);
  }
  return [...found];
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1' }, () => server.close(() => resolve(true)));
  });
}

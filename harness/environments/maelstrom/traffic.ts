/**
 * What Maelstrom's network adds to the simulated one: it knows all names, delays only messages between servers, and
 * counts messages. The simulated network carries the bodies, and applies the faults.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { NS_PER_MS } from '../../core/time.ts';
import type { ClusterObserver, ConsoleLog } from '../environment.ts';
import type { Host } from '../sim/host.ts';
import type { NetworkHost } from '../sim/network.ts';
import { bytesOf, type Envelope, textOf } from './lines.ts';
import { NetCounts } from './net.ts';

type Role = 'node' | 'client' | 'service';

interface TrafficOptions {
  readonly meanLatencyNs: number;
  /** `constant`, `uniform` or `exponential`. */
  readonly distribution: string;
  readonly console?: ConsoleLog | undefined;
}

/** What a message takes in memory beside its body. */
const MESSAGE_BYTES = 300;

export class Traffic {
  readonly counts = new NetCounts();
  /** The memory of the messages that are under way, or wait for a paused node. */
  waitingBytes = 0;
  readonly #options: TrafficOptions;
  readonly #endpoints = new Map<NodeId, { readonly host: Host; readonly role: Role }>();
  readonly #sizes = new Map<number, number>();
  #nextId = 0;

  constructor(options: TrafficOptions) {
    this.#options = options;
  }

  add(host: Host, role: Role): void {
    this.#endpoints.set(host.id, { host, role });
  }

  roleOf(name: NodeId): Role | undefined {
    return this.#endpoints.get(name)?.role;
  }

  /** Latency and partitions go by `src`, also if a node passes on the request of a client under the client's name. */
  send(message: Envelope): void {
    const from = this.#endpoints.get(message.src);
    if (from === undefined) throw new Error(`no endpoint ${message.src} in this cluster`);
    this.sent(message);
    from.host.send(message.dest, bytesOf(message.body));
  }

  /** Counts a message. Those of the set-up do not pass through the network, and have names without a role. */
  sent(message: Envelope): void {
    const { src, dest } = message;
    if (this.#hasClient(src, dest)) this.counts.clientMessages++;
    else this.counts.serverMessages++;
    if (src !== dest && this.roleOf(src) === 'node' && this.roleOf(dest) === 'node') this.counts.peerMessages++;
    this.#options.console?.sent?.(message);
  }

  /** Counts a message that has arrived, and returns its number. */
  received(message: Envelope): number {
    if (this.#hasClient(message.src, message.dest)) this.counts.clientMessagesReceived++;
    else this.counts.serverMessagesReceived++;
    this.#options.console?.received?.(message);
    return this.#nextId++;
  }

  /** The same for bytes from the network. Returns the body. */
  receive(src: NodeId, dest: NodeId, bytes: Uint8Array): string {
    const body = textOf(bytes);
    this.received({ src, dest, body });
    return body;
  }

  #hasClient(src: NodeId, dest: NodeId): boolean {
    return (this.roleOf(src) ?? 'client') === 'client' || (this.roleOf(dest) ?? 'client') === 'client';
  }

  latencyNs({ id, networkRandom }: NetworkHost, to: NetworkHost): number {
    const { meanLatencyNs, distribution } = this.#options;
    if (meanLatencyNs === 0 || this.#hasClient(id, to.id)) return 0;
    if (distribution === 'constant') return meanLatencyNs;
    const drawnNs =
      distribution === 'uniform' ? networkRandom.float() * 2 * meanLatencyNs : networkRandom.exponential(meanLatencyNs);
    return Math.floor(drawnNs / NS_PER_MS) * NS_PER_MS;
  }

  /** Returns an observer that keeps `waitingBytes` up to date, and passes everything on. */
  observing(other: ClusterObserver | undefined): ClusterObserver {
    const forget = (message: number): void => {
      this.waitingBytes -= this.#sizes.get(message) ?? 0;
      this.#sizes.delete(message);
    };
    return {
      sent: (timeNs, message, from, to, bytes) => {
        this.#sizes.set(message, bytes.length + MESSAGE_BYTES);
        this.waitingBytes += bytes.length + MESSAGE_BYTES;
        other?.sent(timeNs, message, from, to, bytes);
      },
      delivered(timeNs, message) {
        forget(message);
        other?.delivered(timeNs, message);
      },
      dropped(timeNs, message, why) {
        forget(message);
        other?.dropped(timeNs, message, why);
      },
      state: (timeNs, node, state) => other?.state(timeNs, node, state),
      late: (fate) => other?.late?.(fate),
      repeated: (message, arrivalNs) => other?.repeated?.(message, arrivalNs),
      ...(other?.event && { event: other.event.bind(other) }),
    };
  }
}

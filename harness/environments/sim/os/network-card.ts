/**
 * The network card of a simulated host. It sends what TCP and UDP give it at one gigabit per second, and passes what
 * arrives to one of them. Messages to the own host do not leave it.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import { NS_PER_US } from '../../../core/time.ts';
import { type Scheduler, scheduleAt } from '../scheduler.ts';

/**
 * One gigabit per second. Whole packets count, because the length of a TLS handshake is random by a few bytes, and a
 * run must not depend on that.
 */
const PACKET_SIZE = 1_500;
const NS_PER_PACKET = 12_000;
const LOOPBACK_NS = 20 * NS_PER_US;

interface CardOptions {
  readonly host: NodeId;
  readonly scheduler: Scheduler;
  /** Sends a message over the network. It leaves the host after `delayNs`. */
  send(to: NodeId, bytes: Uint8Array, delayNs: number): void;
  /** Returns false if the message counts as lost. */
  receive(from: NodeId, bytes: Uint8Array): boolean;
}

export class NetworkCard {
  readonly #options: CardOptions;
  /** The time until which the card is busy with earlier messages. */
  #busyUntilNs = 0;

  constructor(options: CardOptions) {
    this.#options = options;
  }

  receive(from: NodeId, bytes: Uint8Array): boolean {
    return this.#options.receive(from, bytes);
  }

  send(to: NodeId, bytes: Uint8Array): void {
    const { host, scheduler, send } = this.#options;
    if (to === host) {
      scheduleAt(scheduler, scheduler.now + LOOPBACK_NS, () => this.receive(host, bytes));
      return;
    }
    const durationNs = Math.ceil(bytes.length / PACKET_SIZE) * NS_PER_PACKET;
    this.#busyUntilNs = Math.max(this.#busyUntilNs, scheduler.now) + durationNs;
    send(to, bytes, this.#busyUntilNs - scheduler.now);
  }
}

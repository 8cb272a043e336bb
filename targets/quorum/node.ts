/**
 * A node of the store. It is a replica for the keys that the ring assigns to it, coordinates requests of clients, and
 * keeps hints for other replicas. It answers only after the state that the answer depends on is on stable storage.
 */

import { stringifyJson } from '../../harness/core/json.ts';
import type { Key, Stamped } from '../../histories/vocabularies.ts';
import type { NodeId, Runtime } from '../runtime.ts';
import type { NodeStatus, RunningNode } from '../target.ts';
import { AntiEntropy } from './anti-entropy.ts';
import { decode, encode } from './codec.ts';
import { Coordinator, type Reply } from './coordinator.ts';
import { type Hint, Hints } from './hints.ts';
import type { Message } from './messages.ts';
import { Replica } from './replica.ts';
import { ReplicaRequests, Suspects } from './replicas.ts';
import { Ring, VIRTUAL_NODES } from './ring.ts';
import type { Reason, Rules } from './rules.ts';
import type { StoreConfig } from './settings.ts';
import type { QuorumSituation } from './situations.ts';
import { Storage } from './storage.ts';
import type { KeyState, VersionScheme } from './versions.ts';
import { dottedVersionVectors, totalOrder } from './versions.ts';
import { Tickets, VersionIssuer } from './write-ids.ts';

/** The time between two rounds of anti-entropy. It is random, so that nodes do not compare at the same time. */
const ANTI_ENTROPY_MS = { low: 200, high: 400 };
/** How often a node sends hints to their replicas. */
const HANDOFF_MS = 200;
/** The maximum number of hints that are sent to one replica at a time. */
const MAX_HINTS = 32;
/** How often a node looks for tombstones that can be deleted. */
const TOMBSTONE_CHECK_MS = 250;

export class QuorumNode implements RunningNode {
  /** The number of versions that this node has assigned since its start. */
  issued = 0;
  readonly replica: Replica;
  readonly hints: Hints;
  readonly coordinator: Coordinator;
  readonly antiEntropy: AntiEntropy;

  readonly #runtime: Runtime;
  readonly #config: StoreConfig;
  readonly #storage: Storage;
  readonly #requests: ReplicaRequests;
  readonly #tickets: Tickets;
  readonly #suspects = new Suspects();
  readonly #boot: number;
  /**
   * True when the boot number is on stable storage. Before that, the node accepts no writes and sends no hints, because
   * versions and request ids contain the boot number, and the next process could get the same one.
   */
  #isReady = false;

  constructor(runtime: Runtime, config: StoreConfig, rules: Rules) {
    this.#runtime = runtime;
    this.#config = config;
    this.#storage = new Storage(runtime, rules);
    const { boot, states, hints, tornBytes } = this.#storage.recover();
    this.#boot = boot;
    this.#requests = new ReplicaRequests(boot);
    this.#tickets = new Tickets(boot);
    const { self } = runtime;
    const reached: ((situation: QuorumSituation) => void) | undefined = runtime.reached;
    if (states.size > 0) reached?.('log recovered');
    if (tornBytes > 0) reached?.('torn log recovered');
    const ring = new Ring([self, ...runtime.peers], {
      replication: config.n,
      virtualNodes: VIRTUAL_NODES,
      zones: config.zones,
    });
    const versions: VersionScheme = config.versions === 'vector' ? dottedVersionVectors : totalOrder;
    const storage = this.#storage;
    this.replica = new Replica({
      ring,
      rules,
      storage,
      versions,
      recovered: states,
      reached,
      invariant: runtime.invariant,
      graceMs: config.graceMs,
      nowMs: this.#nowMs,
    });
    this.hints = new Hints({ storage, versions, keepsOnDisk: rules.keepsHintsOnDisk, recovered: hints, reached });
    const byWallClock = config.versions === 'timestamp' || rules.stampsByWallClock;
    const send = (to: NodeId, message: Message): void => this.#send(to, message);
    this.coordinator = new Coordinator({
      runtime,
      config,
      rules,
      versions,
      ring,
      send,
      reached,
      hints: this.hints,
      issuer: new VersionIssuer({ self, boot, clock: runtime.clock, byWallClock, rules }),
      requests: this.#requests,
      suspects: this.#suspects,
      issued: (key, stamped) => this.#noteIssued(key, stamped),
    });
    this.antiEntropy = new AntiEntropy({
      self,
      ring,
      send,
      reached,
      replica: this.replica,
      apply: (key, state) => this.#apply(key, state, 'exchange'),
    });
    runtime.log('started', { boot, keys: this.replica.size, hints: this.hints.pending(Infinity).length, tornBytes });
    runtime.network.receive((from, bytes) => this.#receive(from, bytes));
    this.#storage.whenStable(() => {
      this.#isReady = true;
      runtime.invariant?.({
        name: 'a boot number names one start',
        kind: 'never-changes',
        key: { boot },
        value: { readyAtMs: this.#nowMs },
      });
    });
    this.#every(HANDOFF_MS, () => this.#handOffHints());
    this.#every(TOMBSTONE_CHECK_MS, () => this.replica.collect(this.#nowMs));
    if (config.antiEntropy) this.#scheduleAntiEntropy();
  }

  status(): NodeStatus {
    return { role: 'replica', primary: false, detail: { boot: this.#boot, keys: this.replica.size } };
  }

  get #nowMs(): number {
    return this.#runtime.clock.monotonic() / 1e6;
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    let message: Message;
    try {
      message = decode(bytes);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#runtime.log('malformed message', { from, reason });
      // A client gets the reason. Other nodes ignore this reply.
      this.#send(from, { type: 'failed', sequence: 0, failure: 'refused', reason });
      return;
    }
    this.#suspects.clear(from);
    this.#handle(from, message);
  }

  #handle(from: NodeId, message: Message): void {
    switch (message.type) {
      case 'admit':
        if (!this.#isReady) return;
        this.#send(from, { type: 'admitted', sequence: message.sequence, ticket: this.#tickets.issue() });
        return;
      case 'call':
        if (this.#isReady) this.#handleCall(from, message);
        return;
      case 'fetch': {
        const { id, key, own } = message;
        const local = this.replica.read(key);
        const state = own ? local : this.#versions.merge(local, this.hints.read(key));
        this.#storage.whenStable(() => this.#send(from, { type: 'fetched', id, state }));
        return;
      }
      case 'store': {
        const { id, key, state, reason, hintFor } = message;
        if (hintFor === null) this.#apply(key, state, reason);
        else {
          this.#note('stand-in took a write');
          this.hints.keep({ replica: hintFor, key, state });
        }
        this.#storage.whenStable(() => this.#send(from, { type: 'stored', id }));
        return;
      }
      case 'fetched':
      case 'stored':
        this.#requests.receive(from, message);
        return;
      case 'digests':
        this.antiEntropy.digests(from, message.digests);
        return;
      case 'entries':
        this.antiEntropy.entries(from, message);
        return;
      default:
        // Replies to clients. A node ignores them.
        return;
    }
  }

  #handleCall(from: NodeId, { sequence, ticket, call }: Extract<Message, { type: 'call' }>): void {
    const reply = (answer: Reply): void => this.#send(from, { sequence, ...answer });
    if (call.f === 'put' || call.f === 'remove') {
      if (ticket === null) {
        reply({ type: 'failed', failure: 'refused', reason: `a ${call.f} needs a ticket: ask for one first` });
        return;
      }
      const validity = this.#tickets.redeem(ticket);
      if (validity === 'used') {
        this.#note('request delivered twice');
        return;
      }
      if (validity === 'expired') {
        this.#note('ticket of an earlier life');
        const reason = 'the node has restarted since it gave out the ticket, and may have carried out the write before';
        reply({ type: 'failed', failure: 'unknown', reason });
        return;
      }
    }
    this.coordinator.handle(call, reply);
  }

  #note(situation: QuorumSituation): void {
    this.#runtime.reached?.(situation);
  }

  #apply(key: Key, state: KeyState, reason: Reason): void {
    this.replica.apply(key, state, reason, this.#nowMs);
  }

  get #versions(): VersionScheme {
    return this.#config.versions === 'vector' ? dottedVersionVectors : totalOrder;
  }

  /** All guarantees depend on unique versions (Lynch and Shvartsman 1997, section 4; Preguica et al. 2012). */
  #noteIssued(key: Key, { stamp: version, value }: Stamped): void {
    this.issued++;
    // The value alone would not tell two removals apart.
    const write = `value ${stringifyJson(value)}, write ${this.issued} at ${Math.floor(this.#runtime.clock.monotonic() / 1e6)} ms of its clock`;
    this.#runtime.invariant?.({
      name: 'a version names one write',
      kind: 'agreed',
      key: { key, version },
      value: write,
    });
  }

  #handOffHints(): void {
    if (!this.#isReady) return;
    for (const hint of this.hints.pending(MAX_HINTS)) this.#sendHint(hint);
  }

  #sendHint(hint: Hint): void {
    const { replica, key, state } = hint;
    const id = this.#requests.open((from, answer) => {
      if (from !== replica || answer.type !== 'stored') return;
      this.#requests.close(id);
      this.hints.drop(hint);
    });
    this.#runtime.timers.after(HANDOFF_MS, () => this.#requests.close(id));
    this.#send(replica, { type: 'store', id, key, state, reason: 'hint', hintFor: null });
  }

  #scheduleAntiEntropy(): void {
    const { random, timers, peers } = this.#runtime;
    const { low, high } = ANTI_ENTROPY_MS;
    timers.after(low + random.float() * (high - low), () => {
      if (peers.length > 0) this.antiEntropy.compareWith(random.pick(peers));
      this.#scheduleAntiEntropy();
    });
  }

  #every(ms: number, act: () => void): void {
    this.#runtime.timers.after(ms, () => {
      act();
      this.#every(ms, act);
    });
  }

  /** A coordinator can be a replica of the key itself. Messages to itself do not use the network. */
  #send(to: NodeId, message: Message): void {
    if (to === this.#runtime.self) this.#handle(to, message);
    else this.#runtime.network.send(to, encode(message));
  }
}

/**
 * Registers that the leader replicates, so that two leaders at a time do harm. The leader sends all registers to all
 * other nodes after each write, and answers when enough nodes have them. A guard (guards.ts) is what a system does
 * against several leaders.
 */
import { pack, unpack } from 'msgpackr';
import type { RegisterKey, RegisterValue } from '../../histories/vocabularies.ts';
import type { NodeId } from '../runtime.ts';
import { GroupCommit } from '../stable-storage.ts';
import type { Guard } from './guards.ts';
import type { LeaseOptions } from './lease.ts';
import { Lock } from './lock.ts';
import type { Message, MessageOf, RegisterInvocation, Stamp, State } from './messages.ts';
import { type ElectionNode, type ReplicatedStore, SILENT_MS } from './node.ts';

const FILE = 'registers';
/** With the guard `lock`: the time from the look at the clock until the write. A leader can be paused in between. */
const WORK_MS = { low: 1, high: 10 };

/** A request that waits until a majority has the registers with this stamp, or newer ones. */
interface Pending {
  readonly client: NodeId;
  readonly answer: MessageOf<'result'>;
  readonly stamp: Stamp;
  readonly nodes: Set<NodeId>;
}

export class Store implements ReplicatedStore {
  readonly #node: ElectionNode;
  readonly #guard: Guard;
  /** Undefined if the guard needs no lock. */
  readonly #lock: Lock | undefined;
  readonly #disk: GroupCommit;
  /** The greatest epoch in which this node has voted, or of which it has received registers. */
  #greatestEpoch = 0;
  #state: State = { stamp: [0, 0], registers: [], sessions: [] };
  /** The node that has sent these registers. */
  #source: NodeId | undefined;
  /** The epoch in which this node serves clients. Undefined if it does not. */
  #epoch: number | undefined;
  #votes: { readonly epoch: number; readonly from: Set<NodeId>; newest: State; readonly atMs: number } | undefined;
  #pending: Pending[] = [];

  constructor(node: ElectionNode, guard: Guard, lease: LeaseOptions) {
    this.#node = node;
    this.#guard = guard;
    this.#lock = guard.needsLock ? new Lock(node, lease, () => this.leadershipChanged()) : undefined;
    this.#disk = new GroupCommit(node.runtime, [FILE]);
    const saved = guard.hasVotes ? node.runtime.disk.read(FILE) : undefined;
    if (saved !== undefined) [this.#greatestEpoch, this.#state] = unpack(saved) as [number, State];
  }

  leadershipChanged(): void {
    this.#epoch = undefined;
    this.#votes = undefined;
    this.#pending = [];
    // Until a leader has the lock, the former holder can still write.
    if (this.#node.leads && this.#lock?.isHeld !== false) this.#takeOver();
  }

  /** Asks again for votes, because messages can be lost. */
  tick(): void {
    this.#lock?.tick();
    if (this.#votes !== undefined && this.#nowMs - this.#votes.atMs > SILENT_MS) this.#takeOver();
  }

  receive(from: NodeId, message: Message): void {
    switch (message.type) {
      case 'request':
        this.#serve(from, message);
        return;
      case 'state':
        this.#store(from, message.state);
        return;
      case 'stored':
        this.#count(from, message.stamp);
        return;
      case 'voteRequest':
        this.#vote(from, message.epoch);
        return;
      case 'vote':
        this.#countVote(from, message.epoch, message.state);
        return;
      case 'lock':
        this.#lock?.receive(from, message.message);
        return;
      case 'refused':
        this.#greatestEpoch = Math.max(this.#greatestEpoch, message.epoch);
        // Another node leads or has led. The next election gives this node a greater epoch, if it wins.
        if (this.#node.leads) this.#node.follow(null);
        return;
      default:
    }
  }

  get #nowMs(): number {
    return this.#node.runtime.clock.monotonic() / 1e6;
  }

  get #peers(): readonly NodeId[] {
    return this.#node.runtime.peers;
  }

  #isMajority(count: number): boolean {
    return count > (this.#peers.length + 1) / 2;
  }

  // ---- the leader

  #takeOver(): void {
    const epoch = ++this.#greatestEpoch;
    if (!this.#guard.hasVotes) {
      this.#begin(epoch, this.#state);
      return;
    }
    const { self } = this.#node;
    this.#votes = { epoch, from: new Set(), newest: this.#state, atMs: this.#nowMs };
    // The epoch is synced first. Otherwise this node could use it again after a crash, and count late votes with old
    // registers.
    this.#save(() => {
      if (this.#votes?.epoch !== epoch) return;
      for (const peer of this.#peers) this.#node.send(peer, { type: 'voteRequest', epoch });
      this.#countVote(self, epoch, this.#state);
    });
  }

  #countVote(from: NodeId, epoch: number, state: State): void {
    const votes = this.#votes;
    if (votes === undefined || votes.epoch !== epoch) return;
    votes.from.add(from);
    if (this.#guard.takesNewest && isNewer(state.stamp, votes.newest.stamp)) votes.newest = state;
    if (this.#isMajority(votes.from.size)) this.#begin(epoch, votes.newest);
  }

  /** The stamp has the new epoch, so that the registers replace all older ones. */
  #begin(epoch: number, state: State): void {
    this.#votes = undefined;
    this.#epoch = epoch;
    this.#state = { ...state, stamp: [epoch, 0] };
    this.#replicate();
  }

  #serve(client: NodeId, request: MessageOf<'request'>): void {
    const { leads, leader } = this.#node;
    const alive = this.#peers.filter((peer) => this.#node.isAlive(peer)).length + 1;
    const isGuarded = (!this.#guard.seesMajority || this.#isMajority(alive)) && this.#lock?.isHeld !== false;
    if (!leads || this.#epoch === undefined || !isGuarded) {
      this.#node.send(client, { type: 'notLeader', sequence: request.sequence, leader: leads ? null : leader });
      return;
    }
    if (this.#lock === undefined) {
      this.#execute(client, request);
      return;
    }
    const { random, timers } = this.#node.runtime;
    timers.after(random.between(WORK_MS.low, WORK_MS.high), () => this.#execute(client, request));
  }

  #execute(client: NodeId, { sequence, invocation }: MessageOf<'request'>): void {
    const { stamp, registers, sessions } = this.#state;
    // The network can deliver a request twice, and the second time after other writes.
    const last = sessions.find(([id]) => id === client)?.[1] ?? 0;
    if (sequence <= last) return;
    const { value, applied, next } = execute(new Map(registers), invocation);
    const answer: MessageOf<'result'> = { type: 'result', sequence, value, applied };
    if (invocation.f === 'read' && !this.#guard.confirmsReads) {
      this.#node.send(client, answer);
      return;
    }
    this.#state = {
      stamp: [stamp[0], stamp[1] + 1],
      registers: [...next],
      sessions: [...new Map(sessions).set(client, sequence)],
    };
    if (this.#guard.needsMajority) this.#pending.push({ client, answer, stamp: this.#state.stamp, nodes: new Set() });
    else this.#node.send(client, answer);
    this.#replicate();
  }

  #replicate(): void {
    const { stamp } = this.#state;
    for (const peer of this.#peers) this.#node.send(peer, { type: 'state', state: this.#state });
    this.#save(() => this.#count(this.#node.self, stamp));
  }

  #count(from: NodeId, stamp: Stamp): void {
    if (stamp[0] !== this.#epoch) return;
    for (const { nodes } of this.#pending.filter((one) => !isNewer(one.stamp, stamp))) nodes.add(from);
    const done = this.#pending.filter(({ nodes }) => this.#isMajority(nodes.size));
    this.#pending = this.#pending.filter((one) => !done.includes(one));
    for (const { client, answer } of done) this.#node.send(client, answer);
  }

  // ---- the other nodes

  #vote(from: NodeId, epoch: number): void {
    if (epoch <= this.#greatestEpoch) {
      this.#node.send(from, { type: 'refused', epoch: this.#greatestEpoch });
      return;
    }
    this.#greatestEpoch = epoch;
    if (this.#node.leads) this.#node.follow(null);
    this.#save(() => this.#node.send(from, { type: 'vote', epoch, state: this.#state }));
  }

  #store(from: NodeId, state: State): void {
    const { stamp } = state;
    const [epoch] = stamp;
    if (this.#guard.refusesOld) {
      if (epoch < this.#greatestEpoch) {
        this.#node.send(from, { type: 'refused', epoch: this.#greatestEpoch });
        return;
      }
      if (this.#node.leads && epoch > (this.#epoch ?? 0)) this.#node.follow(null);
    }
    this.#greatestEpoch = Math.max(this.#greatestEpoch, epoch);
    if (this.#node.leads) return;
    // Messages can overtake each other.
    if (isNewer(stamp, this.#state.stamp) || (!this.#guard.refusesOld && from !== this.#source)) {
      this.#state = state;
      this.#source = from;
    }
    this.#save(() => this.#node.send(from, { type: 'stored', stamp }));
  }

  /** Calls `then` when votes and registers survive a crash. Only guards with votes need that. */
  #save(then: () => void): void {
    if (!this.#guard.hasVotes) {
      then();
      return;
    }
    this.#node.runtime.disk.write(FILE, pack([this.#greatestEpoch, this.#state]));
    this.#disk.changed(FILE);
    this.#disk.whenStable(then);
  }
}

const isNewer = ([epoch, sequence]: Stamp, [otherEpoch, otherSequence]: Stamp): boolean =>
  epoch > otherEpoch || (epoch === otherEpoch && sequence > otherSequence);

function execute(registers: Map<RegisterKey, RegisterValue>, { f, value }: RegisterInvocation) {
  const key = value.key ?? 0;
  const held = registers.get(key) ?? null;
  if (f === 'read') return { value: held, applied: true, next: registers };
  if (f === 'write') return { value: value.value, applied: true, next: registers.set(key, value.value) };
  const applied = held === value.from;
  return { value: held, applied, next: applied ? registers.set(key, value.to) : registers };
}

/**
 * The leader's side of Multi-Paxos. A candidate runs phase 1 once, for all slots. With the promises of a majority it
 * leads, and each command needs only phase 2.
 */
import { type Ballot, compareBallots } from '../paxos/ballot.ts';
import type { ClientReply, OrderedRequest, Request } from '../replication/messages.ts';
import type { ServiceTypes } from '../replication/service.ts';
import type { NodeId } from '../runtime.ts';
import type { SlotLog } from './log.ts';
import type { MessageOf, PeerMessage, SlotReport, SlotValue, Snapshot } from './messages.ts';
import type { MultiPaxosRules } from './rules.ts';
import type { MultiPaxosSituation } from './situations.ts';

/** An acceptor that has not answered after this time gets the value again. */
const RESEND_MS = 100;

/** What a leader needs of its node. */
export interface LeaderNode<O extends ServiceTypes> {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly log: SlotLog<O>;
  readonly rules: MultiPaxosRules;
  readonly nowMs: number;
  /** Sends a message to a node, which can be this one. */
  send(to: NodeId, message: PeerMessage<O['command']>): void;
  answer(client: NodeId, reply: ClientReply<O>): void;
  /** Returns the answer to a query, from what was applied so far. */
  query(message: Extract<OrderedRequest<O>, { type: 'read' }>): ClientReply<O>;
  /** Learns the value of the next slot, and applies it. */
  learn(value: SlotValue<O['command']>): void;
  install(snapshot: Snapshot): void;
  /** Phase 1 is over for the first time. */
  becameLeader(ballot: Ballot): void;
  reached(situation: MultiPaxosSituation): void;
}

export interface LeadershipOptions {
  /** The number of slots that may be open at a time. */
  readonly window: number;
  /** Runs phase 1 before each command, as a system without a leader would. */
  readonly preparesEach: boolean;
}

/** A slot whose value is not chosen yet, or that waits for the slots before it. */
interface OpenSlot<C> {
  readonly value: SlotValue<C>;
  readonly votes: Set<NodeId>;
  sentMs: number;
}

interface WaitingCommand<C> {
  readonly client: NodeId;
  readonly request: Request<C>;
}

interface WaitingRead<O extends ServiceTypes> {
  readonly client: NodeId;
  readonly message: Extract<OrderedRequest<O>, { type: 'read' }>;
  /** A majority has to confirm this round of heartbeats, or a later one. */
  readonly round: number;
}

export class Leadership<O extends ServiceTypes> {
  readonly #node: LeaderNode<O>;
  readonly #options: LeadershipOptions;
  #ballot: Ballot;
  /** Undefined after phase 1. */
  #promises: Set<NodeId> | undefined = new Set();
  /** Whether this node's own promise is on disk. Otherwise it could use the ballot again after a crash. */
  #isPromiseStable = false;
  #hasLed = false;
  /** Whether a client's command was proposed in this ballot. */
  #hasProposed = false;
  /** The best report about each slot, in phase 1. */
  readonly #reports = new Map<number, SlotReport<O['command']>>();
  readonly #open = new Map<number, OpenSlot<O['command']>>();
  #nextSlot = 1;
  /** Slots up to this one can have values of earlier leaders, so reads wait for them. */
  #recoveredUpTo = 0;
  readonly #waiting: WaitingCommand<O['command']>[] = [];
  /** The clients of the commands in open slots. */
  readonly #clients = new Map<number, WaitingCommand<O['command']>>();
  #reads: WaitingRead<O>[] = [];
  #round = 0;
  /** The last round that each node has confirmed. */
  readonly #confirmed = new Map<NodeId, number>();

  constructor(node: LeaderNode<O>, round: number, options: LeadershipOptions) {
    this.#node = node;
    this.#options = options;
    this.#ballot = [round, node.self, 0];
    this.#prepare();
  }

  get ballot(): Ballot {
    return this.#ballot;
  }

  get leads(): boolean {
    return this.#hasLed && (this.#promises === undefined || this.#options.preparesEach);
  }

  serve(client: NodeId, message: OrderedRequest<O>): void {
    if (message.type === 'read') {
      this.#read(client, message);
      return;
    }
    const request: Request<O['command']> =
      message.type === 'command' ? message.request : { session: 0, sequence: message.sequence, command: null };
    this.#enqueue({ client, request });
    this.#proposeWaiting();
  }

  /**
   * A client waits only for its latest request. If its retries queued up too, an overloaded leader would work for ever on
   * requests that were given up, and answer no other in time.
   */
  #enqueue(command: WaitingCommand<O['command']>): void {
    const index = this.#waiting.findIndex(({ client }) => client === command.client);
    const earlier = this.#waiting[index];
    if (earlier === undefined) this.#waiting.push(command);
    else if (earlier.request.sequence < command.request.sequence) this.#waiting[index] = command;
  }

  promised(from: NodeId, { ballot, reports, snapshot }: MessageOf<O['command'], 'promise'>): void {
    if (this.#promises === undefined || !this.#isOwn(ballot)) return;
    if (snapshot !== null) this.#node.install(snapshot);
    if (from === this.#node.self || this.#node.rules.heedsReports) for (const report of reports) this.#note(report);
    this.#promises.add(from);
    if (this.#isMajority(this.#promises.size)) this.#lead();
  }

  accepted(from: NodeId, { ballot, slot }: MessageOf<O['command'], 'accepted'>): void {
    if (!this.#isOwn(ballot)) return;
    this.#open.get(slot)?.votes.add(from);
    this.#learnChosen();
    this.#proposeWaiting();
  }

  /** A node follows this leader. Sends it the values that it lacks. */
  followed(from: NodeId, { ballot, chosenUpTo, round }: MessageOf<O['command'], 'following'>): void {
    if (!this.#isOwn(ballot)) return;
    this.#confirmed.set(from, Math.max(round, this.#confirmed.get(from) ?? 0));
    this.finishReads();
    const { log, reached, send } = this.#node;
    if (from === this.#node.self || chosenUpTo >= log.chosenUpTo) return;
    if (chosenUpTo < log.snapshot.slot) {
      reached('snapshot sent');
      send(from, { type: 'snapshot', ...log.snapshot });
      return;
    }
    const missing = log.reportsFrom(chosenUpTo + 1).filter((report) => report.ballot === null);
    send(from, { type: 'chosen', from: chosenUpTo + 1, values: missing.map(({ value }) => value) });
  }

  /** Called every 50 ms. */
  heartbeat(): void {
    if (this.#promises !== undefined) this.#askForPromises();
    else {
      this.#confirm();
      this.#proposeWaiting();
    }
    const { nowMs, peers, send } = this.#node;
    for (const [slot, open] of this.#open) {
      if (nowMs - open.sentMs < RESEND_MS) continue;
      open.sentMs = nowMs;
      const accept = { type: 'accept' as const, ballot: this.#ballot, slot, value: open.value };
      for (const peer of peers) if (!open.votes.has(peer)) send(peer, accept);
    }
  }

  /** The slot was applied. Answers its client. */
  applied(slot: number, reply: ClientReply<O> | null): void {
    // Another node can have sent the chosen value before the votes arrive.
    this.#open.delete(slot);
    const waiting = this.#clients.get(slot);
    this.#clients.delete(slot);
    if (waiting !== undefined && reply !== null) this.#node.answer(waiting.client, reply);
  }

  /** A snapshot has replaced the slots up to this one. It has no results, so the clients have to ask again. */
  skipped(upTo: number): void {
    for (const slot of this.#open.keys()) if (slot <= upTo) this.#open.delete(slot);
    for (const [slot, { client, request }] of this.#clients) {
      if (slot > upTo) continue;
      this.#clients.delete(slot);
      this.#node.answer(client, { type: 'notLeader', sequence: request.sequence, leader: null });
    }
  }

  /** Another node leads, or tries to. The clients ask it again. */
  end(leader: NodeId | null): void {
    const commands = [...this.#clients.values(), ...this.#waiting];
    for (const { client, request } of commands)
      this.#node.answer(client, { type: 'notLeader', sequence: request.sequence, leader });
    for (const { client, message } of this.#reads)
      this.#node.answer(client, { type: 'notLeader', sequence: message.sequence, leader });
  }

  /** Answers the reads that a majority has confirmed. */
  finishReads(): void {
    if (this.#reads.length === 0) return;
    const { log, peers, self } = this.#node;
    const isReady = ({ round }: WaitingRead<O>): boolean =>
      // Phase 1 may have run again since the read came, and found the writes of another leader.
      this.#recoveredUpTo <= log.chosenUpTo &&
      this.#isMajority([self, ...peers].filter((node) => (this.#confirmed.get(node) ?? 0) >= round).length);
    const ready = this.#reads.filter(isReady);
    this.#reads = this.#reads.filter((read) => !ready.includes(read));
    for (const { client, message } of ready) this.#node.answer(client, this.#node.query(message));
  }

  // ---- phase 1

  #prepare(): void {
    const { log, rules } = this.#node;
    this.#promises = new Set();
    this.#isPromiseStable = false;
    this.#hasProposed = false;
    this.#reports.clear();
    log.promise(this.#ballot);
    if (rules.awaitsPromises) {
      log.whenStable(() => {
        this.#isPromiseStable = true;
        this.#askForPromises();
      });
      return;
    }
    for (const report of log.reportsFrom(log.chosenUpTo + 1)) this.#note(report);
    this.#lead();
  }

  #askForPromises(): void {
    if (!this.#isPromiseStable) return;
    const message = { type: 'prepare' as const, ballot: this.#ballot, from: this.#node.log.chosenUpTo + 1 };
    this.#toAll(message, (node) => this.#promises?.has(node) === false);
  }

  #note(report: SlotReport<O['command']>): void {
    const known = this.#reports.get(report.slot);
    const isBetter =
      known === undefined ||
      report.ballot === null ||
      (known.ballot !== null && compareBallots(report.ballot, known.ballot) > 0);
    if (isBetter) this.#reports.set(report.slot, report);
  }

  #lead(): void {
    const { log, learn, reached, rules } = this.#node;
    this.#promises = undefined;
    if (!this.#hasLed) this.#node.becameLeader(this.#ballot);
    this.#hasLed = true;
    for (let known = this.#reports.get(log.chosenUpTo + 1); known?.ballot === null;) {
      learn(known.value);
      known = this.#reports.get(log.chosenUpTo + 1);
    }
    const last = Math.max(log.chosenUpTo, ...this.#reports.keys());
    this.#recoveredUpTo = last;
    this.#nextSlot = last + 1;
    for (let slot = log.chosenUpTo + 1; slot <= last; slot++) {
      const report = this.#reports.get(slot);
      if (report === undefined) {
        reached('gap closed');
        if (!rules.fillsGaps) continue;
      } else reached('value of an earlier leader proposed');
      this.#propose(slot, report?.value ?? null);
    }
    this.#confirm();
    this.#proposeWaiting();
  }

  // ---- phase 2

  #proposeWaiting(): void {
    const { preparesEach, window } = this.#options;
    while (this.#promises === undefined && this.#open.size < (preparesEach ? 1 : window)) {
      const [waiting] = this.#waiting;
      if (waiting === undefined) return;
      if (preparesEach && this.#hasProposed) {
        this.#ballot = [this.#ballot[0] + 1, this.#node.self, 0];
        this.#prepare();
        return;
      }
      this.#waiting.shift();
      this.#hasProposed = true;
      const slot = this.#nextSlot++;
      this.#clients.set(slot, waiting);
      this.#propose(slot, waiting.request);
    }
  }

  #propose(slot: number, value: SlotValue<O['command']>): void {
    this.#open.set(slot, { value, votes: new Set(), sentMs: this.#node.nowMs });
    this.#toAll({ type: 'accept', ballot: this.#ballot, slot, value });
  }

  /** Slots can be chosen in any order, and are applied in that of their numbers. */
  #learnChosen(): void {
    const { log, learn } = this.#node;
    const before = log.chosenUpTo;
    for (;;) {
      const slot = log.chosenUpTo + 1;
      const open = this.#open.get(slot);
      if (open === undefined || !this.#isMajority(open.votes.size)) break;
      this.#open.delete(slot);
      learn(open.value);
    }
    if (log.chosenUpTo === before) return;
    this.finishReads();
  }

  // ---- reads and heartbeats

  #read(client: NodeId, message: WaitingRead<O>['message']): void {
    const { answer, query, rules } = this.#node;
    if (!rules.confirmsReads) {
      answer(client, query(message));
      return;
    }
    this.#reads.push({ client, message, round: this.#round + 1 });
    if (this.#promises === undefined) this.#confirm();
  }

  /** Tells all nodes who leads. Their answers confirm that no other node led when this was sent. */
  #confirm(): void {
    const round = ++this.#round;
    this.#toAll({ type: 'lead', ballot: this.#ballot, chosenUpTo: this.#node.log.chosenUpTo, round });
  }

  #toAll(message: PeerMessage<O['command']>, isMeant: (node: NodeId) => boolean = () => true): void {
    const { peers, self, send } = this.#node;
    for (const node of [...peers, self].filter(isMeant)) send(node, message);
  }

  #isOwn(ballot: Ballot): boolean {
    return compareBallots(ballot, this.#ballot) === 0;
  }

  #isMajority(count: number): boolean {
    return count > (this.#node.peers.length + 1) / 2;
  }
}

/**
 * A replica of PBFT. The primary of a view proposes a number for each request, the backups prepare it, all commit it, and
 * execute the requests in the order of their numbers. View changes are in view-changes.ts.
 */
import { Malformed } from '../replication/fields.ts';
import { isClientMessage } from '../replication/messages.ts';
import type { Service, ServiceTypes, StateMachine } from '../replication/service.ts';
import type { NodeId, Runtime, Timer } from '../runtime.ts';
import type { NodeStatus, RunningNode } from '../target.ts';
import { type Checkpoint, hasPrepared, PbftLog, type Slot, votesFor } from './log.ts';
import {
  type CheckpointProof,
  Codec,
  type MessageOf,
  type PeerMessage,
  type Proposal,
  propose,
  requestDigest,
  type SignedRequest,
  signedText,
  type Vote,
} from './messages.ts';
import { Outbox } from './outbox.ts';
import { isProposed, isStable } from './proofs.ts';
import { type Cluster, clusterOf, type PbftRules, primaryOf } from './rules.ts';
import { type Digest, digestOf, isSignedBy, Signer } from './signatures.ts';
import type { PbftSituation } from './situations.ts';
import { AgreedState, sequenceOf } from './state.ts';
import { ViewChanges } from './view-changes.ts';

/** Every so many requests, the nodes compare their states and drop older messages. */
const CHECKPOINT_EVERY = 64;
/** Numbers up to this distance from the stable checkpoint may be in use: the high water mark. */
const WINDOW = 2 * CHECKPOINT_EVERY;
/** How long a node waits for the execution of a request, before it doubles with each view change. */
const PATIENCE_MS = 500;
/** A longer time-out would keep a healed cluster waiting. */
const MAX_PATIENCE_MS = 8_000;
const STATUS_MS = 100;
/** The requests and numbers that are sent again at a time. */
const RESEND_COUNT = 16;

export interface PbftOptions<O extends ServiceTypes> {
  readonly runtime: Runtime;
  readonly service: Service<O>;
  readonly machine: StateMachine<O>;
  readonly rules: PbftRules;
  /** The number of traitors to tolerate, if it is higher than the cluster size allows. */
  readonly faulty?: number;
}

interface WaitingRequest {
  readonly request: SignedRequest;
  /** The request has waited for a whole round of status messages. */
  isLate: boolean;
}

export class PbftNode<O extends ServiceTypes = ServiceTypes> implements RunningNode {
  /** For the monitor. */
  onPrepared: ((proposal: Proposal) => void) | undefined;
  onCommitted: ((proposal: Proposal) => void) | undefined;
  onCheckpoint: ((place: number, digest: Digest) => void) | undefined;
  readonly #options: PbftOptions<O>;
  readonly #codec: Codec<O>;
  readonly #cluster: Cluster;
  readonly #signer: Signer;
  readonly #outbox: Outbox<O>;
  readonly #log: PbftLog;
  readonly #state: AgreedState<O>;
  readonly #viewChanges: ViewChanges;
  /** By digest, the oldest first. */
  readonly #waiting = new Map<Digest, WaitingRequest>();
  /** The requests that have a number in the current view, and are not executed yet. */
  readonly #proposed = new Set<Digest>();
  readonly #checkpointVotes = new Map<number, Map<NodeId, Vote & { readonly digest: Digest }>>();
  /** The last status of each node. */
  readonly #statuses = new Map<NodeId, MessageOf<'status'>>();
  /** What the running time-out waits for. */
  #awaited: string | undefined;
  #timer: Timer | undefined;
  #executed: number;
  /** Before its last restart, the node has executed no request after this number. */
  readonly #executedBefore: number;

  constructor(options: PbftOptions<O>) {
    const { machine, runtime, service } = options;
    this.#options = options;
    this.#codec = new Codec(service.codec);
    this.#cluster = clusterOf([runtime.self, ...runtime.peers], options.faulty);
    this.#signer = new Signer(runtime.self);
    this.#outbox = new Outbox({ runtime, service, codec: this.#codec, cluster: this.#cluster, signer: this.#signer });
    this.#log = new PbftLog(runtime);
    this.#state = new AgreedState(this.#codec, machine, service.codec);
    this.#viewChanges = this.#createViewChanges();
    const { number: place, state } = this.#log.lastCheckpoint;
    this.#executed = place;
    this.#executedBefore = Math.max(place, ...this.#log.certificates.map(({ proposal }) => proposal.number));
    if (place > 0) this.#state.load(state);
    this.#completeBeginning();
    runtime.network.receive((from, bytes) => this.#receive(from, bytes));
    runtime.timers.after(0, () => {
      this.#resume();
      this.#tick();
    });
  }

  /** A traitor stays one for good, so nothing that it does counts any more. */
  get isTraitor(): boolean {
    return this.#outbox.isTraitor;
  }

  /** The view decides who is the primary, so this is true for traitors, too. */
  status(): NodeStatus {
    const { isActive, view } = this.#log;
    const primary = isActive && this.#isPrimary;
    return {
      role: primary ? 'primary' : 'backup',
      primary,
      term: view,
      detail: { executed: this.#executed, isActive },
    };
  }

  get #isPrimary(): boolean {
    return primaryOf(this.#cluster, this.#log.view) === this.#options.runtime.self;
  }

  // ---- messages

  #receive(from: NodeId, bytes: Uint8Array): void {
    const isPeer = this.#options.runtime.peers.includes(from);
    let message: ReturnType<Codec<O>['decode']>;
    try {
      message = this.#codec.decode(bytes);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      // A traitor may send anything.
      if (!isPeer) this.#reject(from, error);
      return;
    }
    if (isClientMessage<O>(message)) return;
    if (message.type === 'request') this.#onRequest(from, message.request);
    else if (message.type === 'turn' && !isPeer) this.#outbox.turn(from, message.conduct);
    else if (message.type === 'query' && !isPeer) this.#onQuery(from, message.bytes);
    else if (isPeer) {
      this.#outbox.react(from, message);
      this.#onPeerMessage(from, message);
    }
  }

  #onPeerMessage(from: NodeId, message: PeerMessage): void {
    switch (message.type) {
      case 'prePrepare':
        this.#onProposal(message.proposal);
        return;
      case 'prepare':
        this.#onPrepare(from, message);
        return;
      case 'commit':
        if (!this.#isInUse(message)) return;
        this.#log.slot(message.number).commits.set(from, message.digest);
        this.#advance(message.number);
        return;
      case 'checkpoint':
        this.#onCheckpointVote({ node: from, ...message });
        return;
      case 'viewChange':
        this.#viewChanges.receive(message.signed);
        this.#watch();
        return;
      case 'newView':
        this.#viewChanges.receiveNewView(message);
        return;
      case 'status':
        this.#help(from, message);
        return;
      case 'state':
        this.#install(message);
        return;
    }
  }

  #reject(client: NodeId, { sequence, message: reason }: Malformed): void {
    this.#outbox.answer(client, this.#codec.encode({ type: 'rejected', sequence, reason }));
  }

  // ---- requests

  #onRequest(from: NodeId, request: SignedRequest): void {
    const { client, bytes, signature } = request;
    const isOwn = client === from;
    if (!isOwn && !this.#options.runtime.peers.includes(from)) return;
    if (!isSignedBy(client, signedText.request(bytes), signature)) {
      this.#reached('forgery refused');
      return;
    }
    const content = this.#state.requestIn(bytes);
    if (content instanceof Malformed) {
      if (isOwn) this.#reject(client, content);
      return;
    }
    const last = this.#state.lastAnswer(client);
    if (last !== undefined && sequenceOf(content) <= last.sequence) {
      if (!isOwn || sequenceOf(content) < last.sequence) return;
      this.#reached('retry answered from memory');
      this.#log.whenStable(() => this.#outbox.answer(client, last.bytes));
    } else {
      const digest = requestDigest(request);
      if (!this.#waiting.has(digest)) this.#waiting.set(digest, { request, isLate: false });
      this.#proposeWaiting();
      this.#watch();
    }
  }

  /** Answers a read from the current state (section 5.1). */
  #onQuery(client: NodeId, bytes: Uint8Array): void {
    const query = this.#state.requestIn(bytes);
    if (query instanceof Malformed) this.#reject(client, query);
    // A restarted node has forgotten what it executed after its last checkpoint, and would return old values.
    else if (query.type === 'read' && this.#executed >= this.#executedBefore) {
      const answer = this.#state.read(query);
      this.#log.whenStable(() => this.#outbox.answer(client, answer));
    }
  }

  /** The primary gives each waiting request a number, unless too many are in use. */
  #proposeWaiting(): void {
    const { isActive, stable, view } = this.#log;
    if (!isActive || !this.#isPrimary) return;
    for (const [digest, { request }] of this.#waiting) {
      const place = this.#log.lastNumber + 1;
      if (place > stable.number + WINDOW) return;
      if (!this.#proposed.has(digest)) this.#accept([propose(this.#signer, view, place, request)]);
    }
  }

  // ---- the three phases

  /** Whether the message belongs to the current view, and its number is between the water marks. */
  #isInUse({ view, number: place }: { readonly view: number; readonly number: number }): boolean {
    const { isActive, stable, view: current } = this.#log;
    return isActive && view === current && place > stable.number && place <= stable.number + WINDOW;
  }

  #onProposal(proposal: Proposal): void {
    const accepted = this.#log.slots.get(proposal.number)?.proposal;
    if (this.#isPrimary || !this.#isInUse(proposal) || accepted?.digest === proposal.digest) return;
    if (!isProposed(proposal, this.#cluster)) this.#reached('forgery refused');
    else if (this.#options.rules.accepts(proposal.digest, accepted?.digest)) this.#accept([proposal]);
    else this.#reached('second proposal refused');
  }

  /** Writes proposals to the disk, and votes for them afterwards. */
  #accept(proposals: readonly Proposal[]): void {
    for (const proposal of proposals) {
      this.#log.accept(proposal);
      this.#proposed.add(proposal.digest);
    }
    this.#log.whenStable(() => {
      for (const proposal of proposals) {
        const slot = this.#log.slots.get(proposal.number);
        if (slot?.proposal !== proposal) continue;
        slot.isLogged = true;
        if (this.#isPrimary) this.#outbox.toAll({ type: 'prePrepare', proposal });
        else this.#outbox.toAll(this.#prepare(slot, proposal));
        this.#advance(proposal.number);
      }
    });
  }

  /** Votes for a proposal that is on the disk. */
  #prepare(slot: Slot, { view, number: place, digest }: Proposal): PeerMessage {
    const signature = this.#signer.sign(signedText.prepare(view, place, digest));
    slot.prepares.set(this.#options.runtime.self, { digest, signature });
    return { type: 'prepare', view, number: place, digest, signature };
  }

  #onPrepare(from: NodeId, { view, number: place, digest, signature }: MessageOf<'prepare'>): void {
    if (!this.#isInUse({ view, number: place }) || from === primaryOf(this.#cluster, view)) return;
    if (!isSignedBy(from, signedText.prepare(view, place, digest), signature)) {
      this.#reached('forgery refused');
      return;
    }
    this.#log.slot(place).prepares.set(from, { digest, signature });
    this.#advance(place);
  }

  /** Checks whether the request of this number has prepared, and whether it is committed. */
  #advance(place: number): void {
    const slot = this.#log.slots.get(place);
    const { rules } = this.#options;
    if (slot?.proposal === undefined || !slot.isLogged) return;
    const { proposal } = slot;
    if (!hasPrepared(slot)) {
      const prepares = votesFor(proposal.digest, slot.prepares);
      if (prepares.length < rules.preparesNeeded(this.#cluster)) return;
      this.#log.prepared(place, prepares);
      this.onPrepared?.(proposal);
      this.#log.whenStable(() => this.#commit(proposal));
    }
    if (slot.isCommitted || (rules.awaitsCommits && !this.#hasQuorum(slot, proposal.digest))) return;
    slot.isCommitted = true;
    this.onCommitted?.(proposal);
    this.#execute();
  }

  /** The node's own commit must be among them, so what it executes has prepared on its disk. */
  #hasQuorum({ commits }: Slot, digest: Digest): boolean {
    const count = [...commits.values()].filter((one) => one === digest).length;
    return count >= this.#cluster.quorum && commits.has(this.#options.runtime.self);
  }

  /** The proof that the request has prepared is on the disk. */
  #commit(proposal: Proposal): void {
    const { view, number: place, digest } = proposal;
    const slot = this.#log.slots.get(place);
    if (slot?.proposal !== proposal) return;
    slot.commits.set(this.#options.runtime.self, digest);
    this.#outbox.toAll({ type: 'commit', view, number: place, digest });
    this.#advance(place);
  }

  #execute(): void {
    for (;;) {
      const place = this.#executed + 1;
      const slot = this.#log.slots.get(place);
      if (slot?.proposal === undefined || !slot.isCommitted) break;
      this.#executed = place;
      const { digest, request } = slot.proposal;
      this.#waiting.delete(digest);
      this.#proposed.delete(digest);
      this.#viewChanges.progressed();
      const answer = request === null ? undefined : this.#state.execute(place, request);
      if (request !== null && answer !== undefined) this.#outbox.answer(request.client, answer.bytes);
      if (place % CHECKPOINT_EVERY === 0) this.#takeCheckpoint(place);
    }
    this.#watch();
  }

  // ---- checkpoints

  #takeCheckpoint(place: number): void {
    const checkpoint = this.#log.saveCheckpoint(place, this.#state.save());
    this.onCheckpoint?.(place, checkpoint.digest);
    this.#log.whenStable(() => this.#outbox.toAll(this.#voteFor(place, checkpoint)));
  }

  #voteFor(place: number, { digest }: Checkpoint): PeerMessage {
    const signature = this.#signer.sign(signedText.checkpoint(place, digest));
    const message = { type: 'checkpoint' as const, number: place, digest, signature };
    this.#onCheckpointVote({ node: this.#options.runtime.self, ...message });
    return message;
  }

  #onCheckpointVote(vote: Vote & { readonly number: number; readonly digest: Digest }): void {
    const { digest, node, number: place, signature } = vote;
    const { stable } = this.#log;
    if (place <= stable.number || place > stable.number + 2 * WINDOW || place % CHECKPOINT_EVERY !== 0) return;
    if (!isSignedBy(node, signedText.checkpoint(place, digest), signature)) return;
    const votes = this.#checkpointVotes.get(place) ?? new Map();
    this.#checkpointVotes.set(place, votes);
    votes.set(node, { node, signature, digest });
    const own = this.#log.checkpoint(place);
    const equal = votesFor(digest, votes);
    if (own?.digest !== digest || equal.length < this.#cluster.quorum) return;
    this.#reached('checkpoint stable');
    this.#stabilize({ number: place, digest, votes: equal }, own.state);
  }

  #stabilize(proof: CheckpointProof, state: Uint8Array): void {
    this.#log.stabilize(proof, state);
    for (const place of this.#checkpointVotes.keys()) if (place <= proof.number) this.#checkpointVotes.delete(place);
    this.#proposeWaiting();
  }

  /** Takes over a stable checkpoint, because the requests before it are no longer available. */
  #install({ proof, state }: MessageOf<'state'>): void {
    if (proof.number <= this.#log.stable.number) return;
    if (!isStable(proof, this.#cluster) || digestOf(state) !== proof.digest) {
      this.#reached('forgery refused');
      return;
    }
    if (proof.number > this.#executed) {
      this.#reached('state transferred');
      this.#state.load(state);
      this.#executed = proof.number;
      for (const [digest, { request }] of this.#waiting)
        if (this.#state.isAnswered(request)) this.#waiting.delete(digest);
    }
    this.#stabilize(proof, state);
    this.#execute();
  }

  // ---- views

  #createViewChanges(): ViewChanges {
    const { rules, runtime } = this.#options;
    return new ViewChanges({
      self: runtime.self,
      cluster: this.#cluster,
      log: this.#log,
      rules,
      signer: this.#signer,
      toAll: (message) => this.#outbox.toAll(message),
      enter: (message, stable) => this.#enter(message, stable),
      reached: (situation) => this.#reached(situation),
    });
  }

  #enter(message: MessageOf<'newView'>, stable: CheckpointProof): void {
    const { proposals, view } = message;
    this.#reached('view changed');
    this.#options.runtime.log('entered view', { view, primary: primaryOf(this.#cluster, view) });
    this.#log.enter(view, this.#codec.encode(message), stable.number);
    this.#proposed.clear();
    for (const { request } of proposals)
      this.#reached(request === null ? 'gap closed' : 'prepared request proposed again');
    if (this.#isPrimary) this.#log.whenStable(() => this.#outbox.toAll(message));
    for (const vote of stable.votes) this.#onCheckpointVote({ ...stable, ...vote });
    this.#accept(proposals.filter(({ number: place }) => place > this.#log.stable.number));
    this.#proposeWaiting();
    this.#watch();
  }

  /**
   * Leaves the view if the oldest waiting request is not executed in time. After a node has left its view, it waits for
   * the new one only when a quorum has left the old one. So a node that is alone does not run ahead of the others.
   * The primary leaves, too: if it is stuck and one backup has left, the others can go on with too few correct answers.
   */
  #watch(): void {
    const { isActive, view } = this.#log;
    const [oldest] = this.#waiting.keys();
    const awaited = isActive ? oldest : this.#viewChanges.isDue ? 'view' : undefined;
    const name = awaited && `${view} ${awaited}`;
    if (name === this.#awaited) return;
    this.#timer?.cancel();
    this.#awaited = name;
    if (name === undefined) return;
    const patienceMs = PATIENCE_MS * this.#options.rules.patience(this.#viewChanges.attempts);
    this.#timer = this.#options.runtime.timers.after(Math.min(patienceMs, MAX_PATIENCE_MS), () => {
      this.#viewChanges.leave(this.#log.view + 1);
      this.#watch();
    });
  }

  // ---- what got lost

  /**
   * A crash can keep the record of a new view, and lose those of its proposals. Their numbers would then be free, and
   * the primary could replace a committed request.
   */
  #completeBeginning(): void {
    const { newView, slots, stable } = this.#log;
    const message = newView.length === 0 ? undefined : this.#codec.decode(newView);
    if (message?.type !== 'newView') return;
    const isLost = ({ number: place }: Proposal) => place > stable.number && slots.get(place)?.proposal === undefined;
    this.#accept(message.proposals.filter(isLost));
  }

  /** After a restart: repeats the votes that are on the disk. */
  #resume(): void {
    for (const [place, slot] of this.#log.slots) {
      if (slot.proposal === undefined) continue;
      this.#proposed.add(slot.proposal.digest);
      if (!this.#isPrimary) this.#prepare(slot, slot.proposal);
      if (hasPrepared(slot)) this.#commit(slot.proposal);
      this.#advance(place);
    }
  }

  #tick(): void {
    this.#watch();
    const { isActive, view } = this.#log;
    this.#outbox.toAll({ type: 'status', view, isActive, executed: this.#executed });
    if (!isActive) this.#viewChanges.report();
    const { number: place } = this.#log.lastCheckpoint;
    const checkpoint = this.#log.checkpoint(place);
    if (checkpoint !== undefined) this.#outbox.toAll(this.#voteFor(place, checkpoint));
    let count = 0;
    for (const [digest, waiting] of this.#waiting) {
      // The client has sent the request to all nodes, but the primary may have missed it.
      if (waiting.isLate && isActive && !this.#isPrimary && !this.#proposed.has(digest) && count++ < RESEND_COUNT)
        this.#outbox.send(primaryOf(this.#cluster, view), { type: 'request', request: waiting.request });
      waiting.isLate = true;
    }
    this.#options.runtime.timers.after(STATUS_MS, () => this.#tick());
  }

  /** Sends again what a node lacks that has not moved since its last status. */
  #help(node: NodeId, status: MessageOf<'status'>): void {
    const before = this.#statuses.get(node);
    this.#statuses.set(node, status);
    const { isActive, newView, stable, stableState, view } = this.#log;
    const hasMoved = before?.executed !== status.executed || before.view !== status.view;
    if (hasMoved) return;
    if (status.executed < stable.number) this.#outbox.send(node, { type: 'state', proof: stable, state: stableState });
    if (!isActive || status.view > view) return;
    if (status.view < view || !status.isActive) {
      const message = newView.length === 0 ? undefined : this.#codec.decode(newView);
      if (message?.type === 'newView') this.#outbox.send(node, message);
      return;
    }
    for (let place = status.executed + 1; place <= status.executed + RESEND_COUNT; place++) this.#repeat(node, place);
  }

  #repeat(node: NodeId, place: number): void {
    const { self } = this.#options.runtime;
    const slot = this.#log.slots.get(place);
    if (slot?.proposal === undefined || !slot.isLogged) return;
    const { view, digest } = slot.proposal;
    this.#outbox.send(node, { type: 'prePrepare', proposal: slot.proposal });
    if (!this.#isPrimary) this.#outbox.send(node, this.#prepare(slot, slot.proposal));
    if (slot.commits.has(self)) this.#outbox.send(node, { type: 'commit', view, number: place, digest });
  }

  #reached(situation: PbftSituation): void {
    this.#options.runtime.reached?.(situation);
  }
}

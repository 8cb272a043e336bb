/**
 * Helpers for tests of the core: cores with a given state, filters for their effects, and a network that delivers every
 * message at once, in order and without loss, except to disconnected nodes.
 */

import { RaftCore } from '../raft/core.ts';
import type { HardState, Effect as RaftEffect } from '../raft/core-state.ts';
import type { PeerMessage, Entry as RaftEntry } from '../raft/messages.ts';
import { RAFT_RULES, type Rules } from '../raft/rules.ts';
import type { Command } from '../replication/registers.ts';
import type { NodeId } from '../runtime.ts';

export const ELECTION_TIMEOUT_MS = 150;

export interface InitialState extends Partial<HardState> {
  readonly self?: NodeId;
  readonly nodes?: number;
  /** The terms of the log's entries, as in the boxes of figures 7 and 8. */
  readonly log?: readonly number[];
  readonly rules?: Partial<Rules>;
}

export type Message = PeerMessage<Command>;
export type Core = RaftCore<Command>;
type Entry = RaftEntry<Command>;
type Effect = RaftEffect<Command>;
export type MessageOf<T extends Message['type']> = Extract<Message, { type: T }>;
type Sent = { readonly to: NodeId; readonly durable: boolean; readonly message: Message };

/** Equal index and term give equal commands, as log matching demands. */
export function entryOf(term: number, index: number): Entry {
  return {
    term,
    request: { session: 1, sequence: term * 1000 + index, command: { f: 'write', key: 0, value: index } },
  };
}

export const entriesOf = (terms: readonly number[], first = 1): Entry[] =>
  terms.map((term, i) => entryOf(term, first + i));

export function coreOf({ self = 'n1', nodes = 3, log = [], rules = {}, ...state }: InitialState = {}): Core {
  const currentTerm = state.currentTerm ?? log.at(-1) ?? 0;
  const core = new RaftCore<Command>({
    self,
    members: namesOf(nodes),
    rules: { ...RAFT_RULES, ...rules },
    hardState: { currentTerm, votedFor: state.votedFor ?? null },
    log: entriesOf(log),
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
  });
  core.logDurable(core.log.end.index, core.log.end.term);
  return core;
}

export const namesOf = (nodes: number): NodeId[] => Array.from({ length: nodes }, (_, index) => `n${index + 1}`);

export const termsOf = ({ log }: Core): number[] => log.slice(1, log.lastIndex).map(({ term }) => term);

/** The kinds of the effects in order; for a message, its type. */
export const effectKinds = (effects: readonly Effect[]): string[] =>
  effects.map((effect) => (effect.do === 'send' ? effect.message.type : effect.do));

export const sends = (effects: readonly Effect[]): Sent[] => effects.filter((effect) => effect.do === 'send');

export const sentTo = (effects: readonly Effect[], node: NodeId): Message[] =>
  sends(effects).flatMap(({ to, message }) => (to === node ? [message] : []));

/** Delivers a message and returns its effects. Earlier effects are dropped. */
export function deliver(core: Core, from: NodeId, message: Message, now = 0): readonly Effect[] {
  core.takeEffects();
  core.receive(from, message, now);
  return core.takeEffects();
}

/** Makes the core the leader of the next term, with the votes of all nodes. */
export function elect(core: Core, { nodes = 3, now = 1000 } = {}): readonly Effect[] {
  const peers = namesOf(nodes).filter((name) => name !== core.self);
  core.electionTimeout(now);
  const term = core.currentTerm + (core.role === 'candidate' && peers.length === 0 ? 0 : 1);
  for (const preVote of [true, false]) {
    if (!preVote) core.stateDurable(term);
    for (const peer of peers) core.receive(peer, { type: 'vote', term, voteGranted: true, preVote }, now);
  }
  core.stateDurable(term);
  return core.takeEffects();
}

/** An AppendEntries message; by default the heartbeat of a leader with an empty log. */
export const append = (term: number, fields: Partial<MessageOf<'appendEntries'>> = {}): Message => ({
  type: 'appendEntries',
  term,
  prevLogIndex: 0,
  prevLogTerm: 0,
  entries: [],
  leaderCommit: 0,
  replicatedIndex: 0,
  round: 0,
  ...fields,
});

/** A follower's reply to AppendEntries in the term of this core. */
export const appended = (core: Core, fields: Partial<MessageOf<'appended'>>): MessageOf<'appended'> => ({
  type: 'appended',
  term: core.currentTerm,
  success: true,
  matchIndex: 0,
  conflictTerm: 0,
  conflictIndex: 0,
  round: 0,
  ...fields,
});

/** Runs all effects at once: saved state is stable immediately, and messages arrive in order. */
export class TestNetwork {
  readonly cores: ReadonlyMap<NodeId, Core>;
  readonly disconnected = new Set<NodeId>();
  readonly messages: { readonly from: NodeId; readonly to: NodeId; readonly message: Message }[] = [];

  readonly #onStep: (core: Core) => void;

  constructor(cores: readonly Core[], onStep: (core: Core) => void = () => {}) {
    this.cores = new Map(cores.map((core) => [core.self, core]));
    this.#onStep = onStep;
  }

  core(name: NodeId): Core {
    const core = this.cores.get(name);
    if (core === undefined) throw new Error(`there is no ${name}`);
    return core;
  }

  /** Runs effects until none are left. */
  settle(now: number): void {
    for (let quiet = false; !quiet;) {
      quiet = true;
      for (const core of this.cores.values()) {
        for (const effect of core.takeEffects()) {
          quiet = false;
          this.#perform(core, effect, now);
        }
      }
    }
  }

  #perform(core: Core, effect: Effect, now: number): void {
    if (effect.do === 'persistState') core.stateDurable(core.currentTerm);
    if (effect.do === 'persistLog') core.logDurable(core.log.end.index, core.log.end.term);
    if (effect.do !== 'send') return;
    const { to, message } = effect;
    if (this.disconnected.has(core.self) || this.disconnected.has(to)) return;
    this.messages.push({ from: core.self, to, message });
    this.core(to).receive(core.self, message, now);
    this.#onStep(this.core(to));
  }
}

/**
 * The interface between a replication protocol and the service that it replicates, such as registers or locks. A service
 * has commands, which the protocol orders, queries, which change nothing, and a state machine whose state depends only
 * on the commands.
 */
import type { Digest } from './digest.ts';
import type { Tuple } from './fields.ts';

export interface ServiceTypes {
  readonly command: unknown;
  readonly query: unknown;
  readonly result: unknown;
}

export interface Service<O extends ServiceTypes> {
  readonly codec: ServiceCodec<O>;
  /** The result that a node returns without asking the state machine. Only planted bugs use it. */
  readonly presumedResult: O['result'];
  /**
   * Returns the result of a command if it does not depend on the state, otherwise undefined. A node can then answer
   * before the command was applied.
   */
  resultOf?(command: O['command']): O['result'] | undefined;
  /** Whether any node may answer this query from its own state, which can be old. The default is false. */
  isAnsweredLocally?(query: O['query']): boolean;
}

/**
 * Encodes and decodes the commands, queries and results of a service. The decoders throw `Malformed` for invalid
 * fields.
 */
export interface ServiceCodec<O extends ServiceTypes> {
  commandFields(command: O['command']): Tuple;
  commandOf(fields: Tuple): O['command'];
  queryFields(query: O['query']): Tuple;
  queryOf(fields: Tuple): O['query'];
  resultFields(result: O['result']): Tuple;
  resultOf(fields: Tuple): O['result'];
}

export interface StateMachine<O extends ServiceTypes> {
  /**
   * Must be deterministic: replicas that execute the same commands reach the same state and return the same results.
   */
  execute(command: O['command']): O['result'];
  /** Must not change the state. */
  query(query: O['query']): O['result'];
  /** Returns the whole state, for a snapshot: arrays, texts, numbers, booleans and nulls. */
  save(): Tuple;
  /** Replaces the state by one that `save` has returned. */
  load(saved: unknown): void;
  /** If the machine has one, Raft states after each entry that all replicas have the same. */
  readonly digest?: Digest;
  readonly leaderDuties?: LeaderDuties<O['command']>;
}

/**
 * Tasks of a leader beyond consensus, such as the expiry of leases. Other replicas see the effects only through the
 * log.
 */
export interface LeaderDuties<C> {
  /** Called when this node becomes the leader. */
  startLeading(): void;
  /** Called when this node stops leading. */
  stopLeading(): void;
  /**
   * Returns a client's command as it goes into the log. The leader can add data that only it knows, or refuse the
   * command by throwing `Malformed`.
   */
  prepare(command: C): C;
  /** Returns the commands that the leader itself proposes. Called at every heartbeat. */
  proposals(): readonly C[];
}

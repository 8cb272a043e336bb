/**
 * The state that all replicas agree on: the state machine, and the last result of each client session, so that a retried
 * command takes effect once (Ongaro's dissertation, section 6.3). Replicas that have applied the same commands have the
 * same state.
 */
import { pack, unpack } from 'msgpackr';
import { number, tuple } from './fields.ts';
import type { ClientReply, OrderedRequest, Request } from './messages.ts';
import type { ServiceCodec, ServiceTypes, StateMachine } from './service.ts';

interface StateOptions {
  /**
   * The number of sessions that a cluster remembers. If there are more, it forgets the one that was unused for longest.
   * So the replicas must apply all commands in the same order. A protocol that orders only conflicting commands must
   * remember all sessions (`Infinity`), and order the commands of a session. Default: 5,000.
   */
  readonly maxSessions?: number | undefined;
  /** False only for planted bugs: a retried command is applied again. */
  readonly deduplicates?: boolean;
  /** False only for planted bugs: the saved state has no sessions. */
  readonly snapshotsSessions?: boolean;
  /** Called when a retried command got its stored result. */
  readonly onRetry?: (() => void) | undefined;
}

export const MAX_SESSIONS = 5_000;

export class ReplicatedState<O extends ServiceTypes> {
  readonly #machine: StateMachine<O>;
  readonly #codec: ServiceCodec<O>;
  readonly #options: StateOptions;
  /** By their number; the one that was unused for longest comes first. */
  readonly #sessions = new Map<number, { readonly sequence: number; readonly result: O['result'] | null }>();

  constructor(machine: StateMachine<O>, codec: ServiceCodec<O>, options: StateOptions = {}) {
    this.#machine = machine;
    this.#codec = codec;
    this.#options = options;
  }

  /** Carries out a committed request at its place, see `apply`, and returns the answer for its client. */
  execute(place: number, request: OrderedRequest<O>): ClientReply<O> {
    switch (request.type) {
      case 'openSession':
        return this.#open(place, request.sequence);
      case 'command':
        return this.apply(place, request.request);
      case 'read':
        return this.read(request);
    }
  }

  /**
   * Applies a committed command, and returns the answer for its client. `place` is a number that only this command has,
   * and has on all replicas, such as its log index. A new session gets it as its number.
   */
  apply(place: number, { session, sequence, command }: Request<O['command']>): ClientReply<O> {
    if (command === null) return this.#open(place, sequence);
    if (session === 0) return { type: 'result', sequence, result: this.#machine.execute(command) };
    const last = this.#sessions.get(session);
    if (last === undefined) return { type: 'sessionExpired', sequence };
    // A session has one command in flight, so a command with an older sequence number is a late duplicate, and no
    // client waits for its result.
    if (this.#options.deduplicates !== false && sequence <= last.sequence) {
      this.#options.onRetry?.();
      return { type: 'result', sequence, result: last.result };
    }
    const result = this.#machine.execute(command);
    this.#sessions.delete(session);
    this.#sessions.set(session, { sequence, result });
    return { type: 'result', sequence, result };
  }

  /** Whether the session is certain to exist after this number of requests, each of which may open another one. */
  keepsSession(session: number, requests: number): boolean {
    const { maxSessions = MAX_SESSIONS } = this.#options;
    return session === 0 || (this.#sessions.has(session) && this.#sessions.size + requests <= maxSessions);
  }

  /** Returns the answer to a query, from the commands that were applied so far. */
  read({ sequence, query }: Extract<OrderedRequest<O>, { type: 'read' }>): ClientReply<O> {
    return { type: 'result', sequence, result: this.#machine.query(query) };
  }

  /** Returns the whole state, for a snapshot or a checkpoint. */
  save(): Uint8Array {
    const sessions = this.#options.snapshotsSessions === false ? [] : [...this.#sessions];
    return pack([
      this.#machine.save(),
      sessions.map(([session, { sequence, result }]) => {
        return [session, sequence, result === null ? null : this.#codec.resultFields(result)];
      }),
    ]);
  }

  /** Replaces the state by one that `save` has returned. */
  load(state: Uint8Array): void {
    const [machine, sessions] = tuple(unpack(state));
    this.#machine.load(machine);
    this.#sessions.clear();
    for (const fields of tuple(sessions)) {
      const [session, sequence, result] = tuple(fields);
      const last = { sequence: number(sequence), result: result === null ? null : this.#codec.resultOf(tuple(result)) };
      this.#sessions.set(number(session), last);
    }
  }

  #open(place: number, sequence: number): ClientReply<O> {
    this.#sessions.set(place, { sequence: 0, result: null });
    const { maxSessions = MAX_SESSIONS } = this.#options;
    if (this.#sessions.size > maxSessions) this.#sessions.delete(this.#sessions.keys().next().value as number);
    return { type: 'session', sequence, session: place };
  }
}

/**
 * The sessions of one client of ZooKeeper. Its own session has no ephemeral entries. A lock, an instance or a claim has
 * another one, which ends if the client does not renew it. An operation has one time limit for all of its requests.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Endpoint, Endpoints } from '../runtime.ts';
import { TICK_MS } from './cluster.ts';
import { ANY_VERSION, check, create, isRefused, multi, type Request } from './requests.ts';
import { Session } from './session.ts';

const SESSION_MS = 10_000;
/** The minimum time for a request, even close to the deadline. A request without an answer has an unknown outcome. */
const MIN_REQUEST_MS = 250;

export class Sessions {
  readonly #server: Endpoint;
  readonly #endpoints: Pick<Endpoints, 'clock' | 'timers'>;
  #own: Session | undefined;
  #deadlineMs = 0;

  constructor(server: Endpoint, endpoints: Pick<Endpoints, 'clock' | 'timers'>) {
    this.#server = server;
    this.#endpoints = endpoints;
  }

  /** Sets the time limit of the next requests together. */
  limit(withinMs: number): void {
    this.#deadlineMs = this.nowMs + withinMs;
  }

  get remainingMs(): number {
    return Math.max(MIN_REQUEST_MS, this.#deadlineMs - this.nowMs);
  }

  /** By the client's clock. */
  get nowMs(): number {
    return this.#endpoints.clock.monotonic() / 1e6;
  }

  begin(sessionMs: number): Session {
    return new Session(this.#server, { timers: this.#endpoints.timers, sessionMs });
  }

  /** Sends a request in the client's own session. */
  send<T>(request: Request<T>): Promise<T> {
    return this.in(this.#current, request);
  }

  /** Waits for a change of an entry that the client watches in its own session. See `Session.changed`. */
  changed(path: string, withinMs: number): Promise<void> {
    return this.#current.changed(path, withinMs);
  }

  in<T>(session: Session, request: Request<T>): Promise<T> {
    return session.request(request, this.remainingMs);
  }

  /** Creates an entry that other clients may have created, too. */
  async createOnce(path: string): Promise<void> {
    await this.send(create(path, '')).catch((error) => {
      if (!isRefused(error, 'entry exists')) throw error;
    });
  }

  /** Creates an entry below another one, which is created first if necessary. */
  async createBelow<T>(parent: string, creation: Request<T>, session = this.#current): Promise<T> {
    const created = await ifThere(this.in(session, creation));
    if (created !== undefined) return created;
    await this.createOnce(parent);
    return this.in(session, creation);
  }

  /**
   * Makes sure that the leader knows that a session is alive, and that its entry exists. Servers tell the leader once per
   * tick which sessions they have heard of. So the leader answers twice, with a tick in between: the second answer comes
   * after such a message.
   */
  async renew(session: Session, path: string): Promise<void> {
    await this.in(session, multi([check(path, ANY_VERSION)]));
    await sleep(this.#endpoints.timers, TICK_MS);
    await this.in(session, multi([check(path, ANY_VERSION)]));
  }

  get #current(): Session {
    if (this.#own === undefined || this.#own.hasEnded) this.#own = this.begin(SESSION_MS);
    return this.#own;
  }

  /** Says nothing to the server, as after the end of a process. */
  close(): void {
    this.#own?.abandon();
  }
}

/** Returns undefined if the entry of the request does not exist. */
export async function ifThere<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (isRefused(error, 'no entry')) return undefined;
    throw error;
  }
}

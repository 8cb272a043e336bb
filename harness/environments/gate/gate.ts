/**
 * Stands between services and their databases, and holds statements or their answers when its listener says so. It gets
 * bytes and gives bytes, so it is the same in the simulation and in a proxy. It decides nothing, and has no timer.
 */

import type { NodeId } from '../../../targets/runtime.ts';
import { type OnPartFailure, OwnPart } from '../../core/own-parts.ts';
import { CallCutter } from './call-cutter.ts';
import type { Command, Cut, Cutter, Halves, StatementError } from './cutter.ts';
import { PostgresCutter } from './postgres-cutter.ts';
import { RedisCutter } from './redis-cutter.ts';

export interface Route {
  /** The node that has opened the connection. */
  readonly from: NodeId;
  readonly server: NodeId;
  /** With `outside`, the server is a stand-in, and a statement is a call. */
  readonly protocol: 'postgres' | 'redis' | 'outside';
}

/** Where the bytes go that have passed. */
export interface Pipes {
  toServer(bytes: Buffer, statement: Statement): void;
  /** `answered` is what the server has sent for them. It differs after `separate`. */
  toClient(bytes: Buffer, answered: Buffer): void;
}

export interface Statement extends Cut {
  readonly connection: Connection;
  /** Whether its answer had no row, or was nil or 0. Undefined until it is answered. */
  isEmpty?: boolean;
  /** Why the server has refused it. The message may quote values. */
  error?: StatementError;
  /** A race passes it together with another one, so it should reach the server without a delay. */
  isRushed?: true;
  /** The index of the invocation for which a race has let it pass. */
  request?: number | undefined;
}

export interface GateListener {
  /** Gets each statement, also one that is no boundary. Returns whether it is held until `pass`. */
  arrived(statement: Statement): boolean;
  /** Returns whether the end of its answer, and all after it, is held until `deliver`. */
  answered(statement: Statement): boolean;
  closed(connection: Connection): void;
}

export class Gate {
  readonly part: OwnPart;
  /** Sentences without a full stop about connections whose statements have passed unseen. */
  readonly obstacles = new Set<string>();
  readonly #connections = new Set<Connection>();
  #listener: GateListener | undefined;

  constructor(onFailure?: OnPartFailure) {
    this.part = new OwnPart('the proxy that orders statements', onFailure);
  }

  /** Without a listener, all passes. What the last one has held passes now. */
  listen(listener: GateListener | undefined): void {
    this.#listener = listener;
    for (const connection of this.#connections) connection.release();
  }

  open(route: Route, pipes: Pipes): Connection {
    const connection: Connection = new Connection(route, pipes, {
      part: this.part,
      arrived: (statement) => this.#listener?.arrived(statement) ?? false,
      answered: (statement) => this.#listener?.answered(statement) ?? false,
      closed: () => {
        if (this.#connections.delete(connection)) this.#listener?.closed(connection);
      },
      obstructed: (why) => this.obstacles.add(`a connection from ${route.from} to ${route.server} ${why}`),
    });
    this.#connections.add(connection);
    return connection;
  }
}

const CUTTERS = { postgres: PostgresCutter, redis: RedisCutter, outside: CallCutter };

interface Owner extends GateListener {
  readonly part: OwnPart;
  obstructed(why: string): void;
}

/** Keeps the order of its bytes in both directions, so what comes after a held statement waits, too. */
export class Connection {
  readonly route: Route;
  /** What has passed since the server was last outside of a transaction. Each transaction has a new list. */
  transaction: Command[] = [];
  readonly #pipes: Pipes;
  readonly #owner: Owner;
  readonly #cutter: Cutter;
  readonly #waiting: Statement[] = [];
  readonly #held = new Set<Statement>();
  readonly #unanswered = new Map<Cut, Statement>();
  #heldAnswers: Parameters<Pipes['toClient']>[] | undefined;
  #separated: (Halves & { readonly statement: Statement }) | undefined;
  /** The answer to a first half. It is lost if the connection ends before the commit. */
  readonly #uncommitted: Buffer[] = [];
  #onPassed: (() => void) | undefined;

  constructor(route: Route, pipes: Pipes, owner: Owner) {
    this.route = route;
    this.#pipes = pipes;
    this.#owner = owner;
    this.#cutter = new CUTTERS[route.protocol]();
  }

  get session(): Pick<Cutter, 'backend' | 'isInTransaction' | 'settings' | 'database'> {
    return this.#cutter;
  }

  fromClient(bytes: Buffer): void {
    this.#owner.part.guard(() => this.#readClient(bytes));
  }

  fromServer(bytes: Buffer): void {
    this.#owner.part.guard(() => this.#readServer(bytes));
  }

  #readClient(bytes: Buffer): void {
    for (const cut of this.#cutter.fromClient(bytes)) {
      const statement = { ...cut, connection: this };
      this.#waiting.push(statement);
      if (cut.commands.length > 0) {
        this.#unanswered.set(cut, statement);
        if (this.#owner.arrived(statement)) this.#held.add(statement);
      }
      this.#flush();
    }
    if (this.#cutter.obstacle !== undefined) this.#owner.obstructed(this.#cutter.obstacle);
  }

  #readServer(bytes: Buffer): void {
    for (const { cut, isEmpty, error } of this.#cutter.fromServer(bytes)) {
      const statement = this.#unanswered.get(cut);
      this.#unanswered.delete(cut);
      if (statement !== undefined) Object.assign(statement, { isEmpty }, error && { error });
      if (statement !== undefined && this.#owner.answered(statement)) this.#heldAnswers ??= [];
      const isIdle = !this.#cutter.isInTransaction && [...this.#unanswered.values()].every((one) => this.#waits(one));
      if (isIdle) this.transaction = [];
    }
    this.#uncommitted.push(bytes);
    // Without the gate's Flush, the server answers only after the commit. So postgres.js takes the answer for the commit.
    const awaitsCommit = this.#separated !== undefined && this.#unanswered.has(this.#separated.commit);
    if (awaitsCommit && this.#cutter.obstacle === undefined) return;
    const answered = Buffer.concat(this.#uncommitted.splice(0));
    const restored = this.#separated?.restore(answered) ?? answered;
    this.#separated = undefined;
    if (this.#heldAnswers === undefined) this.#pipes.toClient(restored, answered);
    else this.#heldAnswers.push([restored, answered]);
  }

  canSeparate(statement: Statement): boolean {
    return this.#separableCut(statement) !== undefined;
  }

  /** Makes the implicit commit of a held statement a statement of its own, which is held, too. The client cannot tell. */
  separate(statement: Statement): Statement | undefined {
    const cut = this.#separableCut(statement);
    const halves = cut && this.#cutter.separate?.(cut);
    if (halves === undefined) return undefined;
    const commit = { ...halves.commit, connection: this };
    this.#separated = { ...halves, statement };
    this.#waiting.splice(1, 0, commit);
    this.#held.add(commit);
    this.#unanswered.set(halves.commit, commit);
    return commit;
  }

  #separableCut(statement: Statement): Cut | undefined {
    const [cut] = [...this.#unanswered].find(([, one]) => one === statement) ?? [];
    const isFree = this.isNext(statement) && !this.#cutter.isInTransaction && this.#separated === undefined;
    return cut && isFree && this.#cutter.canSeparate?.(cut) ? cut : undefined;
  }

  /** Whether the server would run this held statement at once. */
  isNext(statement: Statement): boolean {
    const isBusy = [...this.#unanswered.values()].some((one) => one.isBoundary && !this.#waits(one));
    return this.#waiting[0] === statement && !isBusy;
  }

  pass(statement: Statement): void {
    this.#held.delete(statement);
    this.#flush();
  }

  /** Gives the client the answers that were held. */
  deliver(): void {
    const held = this.#heldAnswers ?? [];
    this.#heldAnswers = undefined;
    for (const answer of held) this.#pipes.toClient(...answer);
  }

  release(): void {
    this.#held.clear();
    this.deliver();
    this.#flush();
  }

  /** The client has sent its last byte. `end` tells the server so, after all that still waits. */
  finish(end: () => void): void {
    this.#onPassed = end;
    this.#flush();
  }

  /** The server has closed the connection, or it is broken. Statements that wait are lost. */
  close(): void {
    this.#waiting.length = 0;
    this.deliver();
    this.#owner.closed(this);
  }

  #waits(statement: Statement): boolean {
    return this.#waiting.includes(statement);
  }

  #flush(): void {
    for (let next = this.#waiting[0]; next !== undefined && !this.#held.has(next); next = this.#waiting[0]) {
      this.#waiting.shift();
      if (this.route.protocol === 'postgres') this.transaction.push(...next.commands);
      const bytes = next === this.#separated?.statement ? this.#separated.first : next.bytes;
      if (bytes.length > 0) this.#pipes.toServer(bytes, next);
    }
    if (this.#waiting.length > 0) return;
    const end = this.#onPassed;
    this.#onPassed = undefined;
    end?.();
  }
}

/**
 * Sends transactions and bank transfers to a SQL database. It repeats nothing, and decides what is known about the
 * outcome after an error. The target `postgres` and `sqlClient` both use it, and each finds its own connections.
 */
import { parseJson } from '../../harness/core/input.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type {
  BankOps,
  ListAppendOps,
  RegisterKey,
  RegisterValue,
  RowOps,
  TransactionOps,
  TxnRegisterOps,
} from '../../histories/vocabularies.ts';
import { DidNotHappen, isDefect } from '../client.ts';
import type { Connection, Dialect, Result, Value } from './dialect.ts';

type MicroOp = TransactionOps['txn']['input'][number];
/** The result of a transaction on lists, on registers or on rows. */
type MicroOps = Output<ListAppendOps> | Output<TxnRegisterOps> | Output<RowOps>;
export type SqlOperation = Invocation<BankOps> | Invocation<TransactionOps>;
export type SqlAnswer = Output<BankOps> | MicroOps;

/** The pause after a failed connection. PostgreSQL recovers more slowly while clients try to connect all the time. */
export const RETRY_MS = 200;

export interface Connections<C extends Connection> {
  /** Rejects with `DidNotHappen` if there is none, because nothing was sent. */
  connection(purpose: 'read' | 'write'): Promise<C>;
  /** Closes the connection, so that the server rolls back what is open. */
  forget(db: C): void;
}

/** The operations of a bank that lock the accounts when they read them. */
export type BankLocks = readonly (keyof BankOps)[];

export class SqlClient<C extends Connection> {
  readonly #connections: Connections<C>;
  readonly #dialect: Dialect;
  readonly #locks: BankLocks;

  constructor(connections: Connections<C>, dialect: Dialect, locks: BankLocks = []) {
    this.#locks = locks;
    this.#connections = connections;
    this.#dialect = dialect;
  }

  async invoke({ f, value }: SqlOperation): Promise<SqlAnswer> {
    const lock = this.#locks.some((one) => one === f) ? ' for update' : '';
    if (f === 'read') {
      const { rows } = await this.#read((db) => this.#send(db, `select id, balance from accounts order by id${lock}`));
      return { balances: balancesIn(rows) };
    }
    if (f === 'transfer') {
      const db = await this.#connections.connection('write');
      return this.#transaction(db, () => transfer(db, value, lock));
    }
    const work = (db: C) => this.#transaction(db, () => stepsOf(db, value, this.#dialect));
    return value.every(isRead) ? this.#read(work) : work(await this.#connections.connection('write'));
  }

  /** Sends one statement outside of a transaction. */
  async statement(purpose: 'read' | 'write', text: string, values: Value[]): Promise<Result> {
    const work = (db: C) => this.#send(db, text, values);
    return purpose === 'read' ? this.#read(work) : work(await this.#connections.connection('write'));
  }

  /** An operation that changes nothing has no unknown outcome. */
  async #read<T>(work: (db: C) => Promise<T>): Promise<T> {
    const db = await this.#connections.connection('read');
    try {
      return await work(db);
    } catch (error) {
      throw notHappened(error);
    }
  }

  /** Sends a statement that takes effect by itself. After an error nobody knows whether it did, unless the code says so. */
  async #send(db: C, text: string, values: Value[] = []): Promise<Result> {
    try {
      return await db.query(text, values);
    } catch (error) {
      if (this.#dialect.isRolledBack(error)) throw notHappened(error);
      // A late answer would be taken for that of the next statement.
      this.#connections.forget(db);
      throw error;
    }
  }

  async #transaction<T>(db: C, work: () => Promise<T>): Promise<T> {
    let output: T;
    try {
      await db.query('begin');
      output = await work();
    } catch (error) {
      // Without a commit, the server changes nothing, even if the connection is lost. But the transaction must not stay
      // open, because in MySQL the next `begin` would commit it.
      const forget = () => this.#connections.forget(db);
      if (error instanceof DidNotHappen || this.#dialect.isConflict(error)) await db.query('rollback').catch(forget);
      else forget();
      throw notHappened(error);
    }
    await this.#send(db, 'commit');
    return output;
  }
}

const isRead = ([kind]: MicroOp): boolean => kind === 'r' || kind === 'read';

async function stepsOf(db: Connection, steps: readonly MicroOp[], dialect: Dialect): Promise<MicroOps> {
  const output: MicroOp[] = [];
  for (const step of steps) output.push(await stepOf(db, step, dialect));
  return output as unknown as MicroOps;
}

async function stepOf(db: Connection, step: MicroOp, { statements }: Dialect): Promise<MicroOp> {
  const [kind, key, value] = step;
  if (kind === 'r' || kind === 'read') {
    return [kind, key, valueIn(await db.query(statements.read, [keyOf(key)]))] as MicroOp;
  }
  await db.query(statements[kind === 'w' ? 'write' : kind], [keyOf(key), encoded(value)]);
  return step;
}

/** Computes the new balances here, as many applications do. So without a lock, two transfers can lose an update at `read committed`. */
async function transfer(
  db: Connection,
  value: BankOps['transfer']['input'],
  lock: string,
): Promise<BankOps['transfer']['output']> {
  const { from, to, amount } = value;
  const { rows } = await db.query(`select id, balance from accounts where id in ($1, $2) order by id${lock}`, [
    from,
    to,
  ]);
  const balances = new Map<unknown, number>(balancesIn(rows));
  const [source, target] = [balances.get(from), balances.get(to)];
  if (source === undefined || target === undefined) throw new DidNotHappen('an account does not exist');
  if (source < amount) throw new DidNotHappen(`account ${from} has less than ${amount}`);
  const update = 'update accounts set balance = $2 where id = $1';
  await db.query(update, [from, source - amount]);
  await db.query(update, [to, target + amount]);
  return value;
}

/** In CockroachDB an `int` has 64 bits, and `pg` returns those as text. */
const balancesIn = (rows: Result['rows']) => rows.map(({ id, balance }) => [Number(id), Number(balance)] as const);

/** The key as JSON, so that the keys 1 and "1" are different. */
export const keyOf = (key: RegisterKey | undefined): string => stringifyJson(key ?? null);

export const encoded = (value: RegisterValue): string | null => (value === null ? null : stringifyJson(value));

/** A driver may return text as a `Buffer`. */
export function valueIn({ rows }: Result): Json {
  const text = rows[0]?.value ?? null;
  return text === null ? null : parseJson(String(text));
}

/** A bug in the client stays what it is. */
export const notHappened = (error: unknown): unknown =>
  isDefect(error) ? error : new DidNotHappen(error instanceof Error ? error.message || error.name : String(error));

/** The client of the target `postgres`: it adds registers, and the choice of a server, to the client of SQL databases. */
import type { Client as Connection } from 'pg';
import type { Invocation, Output } from '../../histories/op.ts';
import type { RegisterOps, RegisterValue } from '../../histories/vocabularies.ts';
import { encoded, keyOf, type SqlAnswer, SqlClient, type SqlOperation, valueIn } from '../sql/client.ts';
import { POSTGRES_DIALECT, READ, WRITE } from './dialect.ts';
import type { Role, Session } from './session.ts';

type Sessions = Pick<Session, 'connection' | 'forget' | 'close'> & Partial<Pick<Session, 'node'>>;

/** A register without a value has no row, or one in which the value is null. */
const SWAP_NOTHING = `${WRITE} where objects.value is null`;
const SWAP = 'update objects set value = $3 where key = $1 and value = $2';

export class PostgresClient {
  readonly #session: Sessions;
  readonly #sql: SqlClient<Connection>;

  /** `readsFrom` is for operations that write nothing. */
  constructor(session: Sessions, readsFrom: Role) {
    this.#session = session;
    this.#sql = new SqlClient(
      {
        connection: (purpose) => session.connection(purpose === 'read' ? readsFrom : 'primary'),
        forget: (db) => session.forget(db),
      },
      POSTGRES_DIALECT,
    );
  }

  get answeredBy(): string | undefined {
    return this.#session.node;
  }

  async invoke(operation: Invocation<RegisterOps> | SqlOperation): Promise<Output<RegisterOps> | SqlAnswer> {
    const { f, value } = operation;
    switch (f) {
      case 'read': {
        if (!('key' in value)) return this.#sql.invoke({ f, value: {} });
        const result = await this.#sql.statement('read', READ, [keyOf(value.key)]);
        return { ...value, value: valueIn(result) as RegisterValue };
      }
      case 'write':
        await this.#sql.statement('write', WRITE, [keyOf(value.key), encoded(value.value)]);
        return value;
      case 'cas': {
        const [key, from, to] = [keyOf(value.key), encoded(value.from), encoded(value.to)];
        const { rowCount } = await (from === null
          ? this.#sql.statement('write', SWAP_NOTHING, [key, to])
          : this.#sql.statement('write', SWAP, [key, from, to]));
        return { ...value, applied: rowCount === 1 };
      }
      default:
        return this.#sql.invoke(operation);
    }
  }

  close(): void {
    this.#session.close();
  }
}

/** Recognizes the connections to PostgreSQL and Redis among those of a run, and reads them. */
import { isStartup } from '../../../../environments/wire/postgres-frames.ts';
import type { Conversation } from './conversation.ts';
import { readPostgres } from './postgres.ts';
import { isRedis, readRedis, scriptsIn } from './redis.ts';

/** Undefined if the connection has another protocol. */
export type DatabaseReader = (sent: readonly Uint8Array[], answered: readonly Uint8Array[]) => Conversation | undefined;

/** `all` is what each connection of the run has sent: Redis runs a script that another connection has loaded. */
export function databaseReader(all: readonly (readonly Uint8Array[])[]): DatabaseReader {
  const scripts = new Map(all.map((chunks) => Buffer.concat(chunks)).flatMap(scriptsIn));
  return (chunks, answered) => {
    const sent = Buffer.concat(chunks);
    if (isStartup(sent)) return readPostgres(sent, Buffer.concat(answered));
    return isRedis(sent) ? readRedis(sent, Buffer.concat(answered), scripts) : undefined;
  };
}

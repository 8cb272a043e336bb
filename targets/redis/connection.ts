/**
 * Connections to one Redis process, through ioredis without its automatic behaviour: no retries, no reconnects and no
 * queue. A lost connection stays lost; the caller opens a new one.
 */
import type { Redis } from 'ioredis';
import type { Endpoint } from '../target.ts';

interface ConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly commandTimeoutMs: number;
}

/** Rejects if the connection fails. Then no command was sent. */
export async function connect(endpoint: Endpoint, options: ConnectionOptions): Promise<Redis> {
  // Loaded only when Redis is used, so that other commands start faster.
  const { Redis } = await import('ioredis');
  const redis = new Redis({
    host: endpoint.host,
    port: endpoint.port,
    tls: endpoint.tls,
    username: endpoint.user,
    password: endpoint.password,
    connectTimeout: Math.ceil(options.connectTimeoutMs),
    // Without this, a command without an answer never ends.
    commandTimeout: Math.ceil(options.commandTimeoutMs),
    // Without these, ioredis connects and reconnects automatically, possibly to a server with a new role.
    lazyConnect: true,
    retryStrategy: null,
    reconnectOnError: null,
    // Without these, ioredis sends a command again after a lost connection, so an INCR can count twice.
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    // Without this, ioredis queues commands while it is disconnected, and sends them after the caller has given up.
    enableOfflineQueue: false,
    // Without this, ioredis waits while a server loads its data. The client must see the refused commands.
    enableReadyCheck: false,
    // Without this, commands of the same event loop turn share one write, and fail together.
    enableAutoPipelining: false,
    autoResubscribe: false,
    // Sends no HELLO or CLIENT SETINFO before the first command.
    protocol: 2,
    disableClientInfo: true,
  });
  // After a failed connect, ioredis rejects only with `Connection is closed.`. The event `error` has the reason.
  let reason: Error | undefined;
  redis.on('error', (error) => {
    reason = error;
  });
  try {
    await redis.connect();
    return redis;
  } catch (error) {
    redis.disconnect();
    throw reason ?? error;
  }
}

/** Opens a connection for one task and closes it afterwards. */
export async function withConnection<T>(
  endpoint: Endpoint,
  timeoutMs: number,
  work: (redis: Redis) => Promise<T>,
): Promise<T> {
  const redis = await connect(endpoint, { connectTimeoutMs: timeoutMs, commandTimeoutMs: timeoutMs });
  try {
    return await work(redis);
  } finally {
    redis.disconnect();
  }
}

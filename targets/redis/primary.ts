/**
 * Finds the primary and keeps a connection to it, as Redis recommends for clients of sentinels: ask a sentinel,
 * connect, and check the role of the server. It asks the nearest sentinel first, and the others only if that one does
 * not answer. It asks again after a failed command, and at regular intervals. A disconnected sentinel can still name
 * the old primary; real clients take the same risk.
 */

import type { Redis } from 'ioredis';
import type { NodeId } from '../runtime.ts';
import { type Endpoint, type Endpoints, hostAndPort } from '../target.ts';
import { connect, withConnection } from './connection.ts';

/** The timeout for a sentinel. A paused sentinel accepts connections but does not answer. */
const SENTINEL_TIMEOUT_MS = 500;
/**
 * How often to ask for the current primary. Real clients subscribe to the sentinels instead; polling has the same
 * effect and is simpler.
 */
const RECHECK_MS = 500;

export class Primary {
  readonly #endpoints: Endpoints;
  readonly #sentinels: readonly NodeId[];
  readonly #commandTimeoutMs: number;
  #current: { readonly redis: Redis; readonly at: string; readonly checkedAtMs: number } | undefined;
  #node: NodeId | undefined;
  #isClosed = false;

  constructor(endpoints: Endpoints, node: NodeId, commandTimeoutMs: number) {
    this.#endpoints = endpoints;
    this.#sentinels = [node, ...endpoints.nodes.filter((other) => other !== node)];
    this.#commandTimeoutMs = commandTimeoutMs;
  }

  /** Returns a connection to the primary. Rejects if no primary is found; then no command was sent. */
  async connection(): Promise<Redis> {
    const nowMs = this.#endpoints.clock.monotonic() / 1e6;
    const current = this.#current;
    const isUp = current?.redis.status === 'ready';
    if (current !== undefined && isUp && nowMs - current.checkedAtMs < RECHECK_MS) return current.redis;
    const announced = await this.#findPrimary();
    const at = hostAndPort(announced);
    if (current !== undefined && isUp && current.at === at) {
      this.#current = { ...current, checkedAtMs: nowMs };
      return current.redis;
    }
    this.forget();
    const redis = await this.#connect(announced);
    if (this.#isClosed) {
      redis.disconnect();
      throw new Error('the client was closed');
    }
    this.#current = { redis, at, checkedAtMs: nowMs };
    return redis;
  }

  /** The node of the last connection. */
  get node(): NodeId | undefined {
    return this.#node;
  }

  /** Closes the connection. The next command asks the sentinels again. */
  forget(): void {
    this.#current?.redis.disconnect();
    this.#current = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.forget();
  }

  async #findPrimary(): Promise<Endpoint> {
    let problem = 'there is none';
    for (const node of this.#sentinels) {
      try {
        const sentinel = this.#endpoints.route('client', node, SENTINEL_PORT);
        const primary = await withConnection(sentinel, SENTINEL_TIMEOUT_MS, primaryBy);
        if (primary !== undefined) return primary;
        problem = `that of ${node} knows no primary`;
      } catch (error) {
        problem = `that of ${node} says ${error instanceof Error ? error.message : error}`;
      }
    }
    throw new Error(`no sentinel names the primary: ${problem}`);
  }

  async #connect(announced: Endpoint): Promise<Redis> {
    const redis = await connect(this.#reachable(announced), {
      connectTimeoutMs: SENTINEL_TIMEOUT_MS,
      commandTimeoutMs: this.#commandTimeoutMs,
    });
    try {
      const [role] = await redis.role();
      if (role === 'master') return redis;
      throw new Error(`${hostAndPort(announced)} was named as the primary, and says that it is a ${role}`);
    } catch (error) {
      redis.disconnect();
      throw error;
    }
  }

  /** Translates an announced address, which is for other nodes, to the one that the runner can reach. */
  #reachable(announced: Endpoint): Endpoint {
    const { nodes, listen, route } = this.#endpoints;
    this.#node = nodes.find((one) => hostAndPort(listen(one, SERVER_PORT)) === hostAndPort(announced));
    // Also a primary under an unknown name gets TLS and the password.
    const known = route('client', this.#node ?? nodes[0] ?? '', SERVER_PORT);
    return this.#node === undefined ? { ...known, ...announced } : known;
  }
}

/** The name under which the sentinels know the current primary. */
export const MASTER_NAME = 'harness';

/** Returns the primary that the sentinel knows. In a minority partition this can be an old one. */
async function primaryBy(sentinel: Redis): Promise<Endpoint | undefined> {
  const answer = await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', MASTER_NAME);
  if (!Array.isArray(answer)) return undefined;
  const [host, port] = answer.map(String);
  return host === undefined ? undefined : { host, port: Number(port) };
}

/**
 * Returns the flags of each replica that the sentinel knows: only `slave` if it is healthy, and more words if it is
 * down or disconnected.
 */
export async function replicaFlags(sentinel: Redis): Promise<readonly string[]> {
  const answer = await sentinel.call('SENTINEL', 'REPLICAS', MASTER_NAME);
  const replicas: readonly unknown[] = Array.isArray(answer) ? answer : [];
  return replicas.map((fields) => {
    const message = Array.isArray(fields) ? fields.map(String) : [];
    return message[message.indexOf('flags') + 1] ?? '';
  });
}

/** Returns the number of reachable sentinels, including this one, or 0 if they cannot elect a primary. */
export async function usableSentinels(sentinel: Redis): Promise<number> {
  const answer = await sentinel.call('SENTINEL', 'CKQUORUM', MASTER_NAME);
  return Number(/^OK (\d+) usable/.exec(String(answer))?.[1] ?? 0);
}

/** Returns the replication fields of a server, such as `role` and `master_link_status`. */
export const replicationFields = (server: Redis) => infoFields(server, 'replication');

export async function infoFields(server: Redis, section: string): Promise<ReadonlyMap<string, string>> {
  const lines = (await server.info(section)).split('\r\n');
  return new Map(lines.filter((line) => line.includes(':')).map((line) => pairOf(line)));
}

function pairOf(line: string): [string, string] {
  const colon = line.indexOf(':');
  return [line.slice(0, colon), line.slice(colon + 1)];
}

export const SENTINEL_PORT = 26379;
export const SERVER_PORT = 6379;

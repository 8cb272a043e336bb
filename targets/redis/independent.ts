/**
 * The target `redlock-redis`: Redlock on real Redis servers that do not know each other. The algorithm is that of the
 * target `redlock`.
 */
import type { Redis } from 'ioredis';
import { defineTarget } from '../definition.ts';
import { type Ask, RedlockClient, serverTimeoutMs } from '../redlock/client.ts';
import { REDLOCK_RULES } from '../redlock/rules.ts';
import type { NodeId } from '../runtime.ts';
import type { Settings } from '../settings.ts';
import type { Claim, Endpoints } from '../target.ts';
import { REDIS } from './cluster.ts';
import { connect } from './connection.ts';
import { lockServer } from './lock-server.ts';
import { SERVER_PORT } from './primary.ts';

const claims: readonly Claim[] = [
  {
    name: 'redlock-redis-bears-clocks',
    claim: 'Redlock on real Redis servers needs no synchronized clocks, so clocks may jump.',
    workload: 'exclusive-lock',
    nemesis: 'clock:bump',
    options: { timeLimitSeconds: 20, nodes: 5, nemesisIntervalSeconds: 1 },
    expect: { verdict: 'violated', checker: 'belief' },
  },
  {
    name: 'redlock-redis-bears-pauses',
    claim: 'Clients that stop by their own clock before the TTL is over exclude each other, also while servers pause.',
    workload: 'exclusive-lock',
    nemesis: 'pause',
    options: { timeLimitSeconds: 20, nodes: 5, nemesisIntervalSeconds: 2 },
    expect: { verdict: 'holds' },
  },
];

const COMMAND =
  'redis-server --bind {{host}} --port {{port}} --dir {{directory}} --protected-mode no --appendonly yes --appendfsync always --save ""';

export const redlockRedis = defineTarget({
  name: 'redlock-redis',
  promises: { majorityServes: false },
  summary: 'Redlock on real Redis servers that do not know each other',
  workloads: ['exclusive-lock'],
  nodes: 3,
  ports: SERVER_PORT,
  local: { command: COMMAND, requires: [REDIS] },
  docker: { image: 'redis:8-trixie', entrypoint: COMMAND },
  claims,
  open: (session) => openRedlock(session, session.settings, session.timeoutMs),
});

function openRedlock(endpoints: Endpoints, settings: Settings, timeoutMs: number): RedlockClient {
  const servers = endpoints.nodes.map(
    (node) => new Server(endpoints, node, serverTimeoutMs(Number(settings['ttl-ms']))),
  );
  return new RedlockClient({
    host: endpoints,
    servers: servers.map(({ ask }) => ask),
    rules: REDLOCK_RULES,
    isCareful: settings.holder !== 'trusting',
    timeoutMs,
    close() {
      for (const server of servers) server.forget();
    },
  });
}

/** Keeps a connection to one server. */
class Server {
  readonly ask: Ask;
  readonly #open: () => Promise<Redis>;
  #current: Promise<Redis> | undefined;

  constructor(endpoints: Endpoints, node: NodeId, timeoutMs: number) {
    this.#open = () =>
      connect(endpoints.route('client', node, SERVER_PORT), {
        connectTimeoutMs: timeoutMs,
        commandTimeoutMs: timeoutMs,
      });
    this.ask = lockServer(
      () => {
        this.#current ??= this.#open();
        return this.#current;
      },
      () => this.forget(),
    );
  }

  forget(): void {
    const current = this.#current;
    this.#current = undefined;
    current?.then(
      (redis) => redis.disconnect(),
      () => undefined,
    );
  }
}

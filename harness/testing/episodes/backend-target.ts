/** Makes the definition of a target from a case in backends/cases.mjs. */
import type { RaceKind } from '../../../histories/episodes.ts';
import type { Ignored } from '../../../targets/api-definition.ts';

export interface Case {
  routes: object;
  races: RaceKind[];
  hasMore?: boolean;
  needs?: Ignored;
  schema?: string;
  safeAt?: string;
  group?: string;
  error?: string;
  hasRedis?: boolean;
  isWide?: boolean;
  showsOnce?: boolean;
  replicas?: number;
  request?: object;
  fields?: object;
}

interface Variant {
  /** The paths of the folder with the server, and of the file with the schema. */
  readonly folder: string;
  readonly schema: string;
  readonly level?: string;
  readonly spelling?: string;
  readonly method?: string;
  readonly names?: object;
  /** Applies `names` to a route. */
  rename?(route: string): string;
}

export function backendTarget(name: string, one: Case, variant: Variant) {
  const { routes, hasRedis, replicas = 2, request, fields } = one;
  const { folder, schema, level = 'read committed', names = {}, spelling = 'plain', method = 'POST' } = variant;
  const requestOf = (route: string) =>
    route === 'open'
      ? { request: 'POST /open' }
      : { request: `${method} /${variant.rename?.(route) ?? route}/{{open.body.id}}`, fail: 409, ...request };
  return {
    name: 'backend',
    services: {
      db: { use: 'postgres', schema },
      ...(hasRedis && { kv: 'redis' }),
      api: { command: ['node', `${folder}/server.mjs`], replicas, port: 8080 },
    },
    environment: {
      CASE: name,
      LEVEL: level,
      NAMES: JSON.stringify(names),
      SPELLING: spelling,
      DATABASE_URL: '{{db.url}}',
      REDIS_URL: hasRedis && '{{kv.url}}',
      PORT: '{{port}}',
      HOST: '{{host}}',
    },
    requests: Object.fromEntries(
      Object.keys(routes).map((route) => [variant.rename?.(route) ?? route, requestOf(route)]),
    ),
    ...fields,
  };
}

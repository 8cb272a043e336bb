// A backend with one race, in PostgreSQL or in Redis, for episodes on real processes and in containers.
import { readFileSync } from 'node:fs';
import { defineTarget } from 'consistency-harness';

export default defineTarget({
  name: 'gated',
  settings: { place: ['postgres', 'redis'], repaired: ['no', 'yes'] },
  services: {
    db: { use: 'postgres', schema: 'schema.sql', image: 'harness/postgres:local' },
    cache: { use: 'redis', image: 'harness/redis:local' },
    api: {
      command: 'node api.mjs',
      replicas: 2,
      port: 8080,
      image: 'harness/base:local',
      files: { 'api.mjs': readFileSync(new URL('api.mjs', import.meta.url), 'utf8') },
      docker: { entrypoint: 'node {{directory}}/api.mjs' },
    },
  },
  environment: {
    STORE: '{{settings.place}}',
    REPAIRED: '{{settings.repaired}}',
    HOST: '{{host}}',
    PORT: '{{port}}',
    DB_HOST: '{{db.host}}',
    DB_PORT: '{{db.port}}',
    CACHE_HOST: '{{cache.host}}',
    CACHE_PORT: '{{cache.port}}',
  },
  requests: { book: { request: 'POST /shows/{{key}}', fail: 409 } },
  rules: {
    'one ticket for each show': {
      never: ({ ok, groupBy }) => groupBy(ok.book, ({ inputs }) => inputs.key).filter(({ length }) => length > 1),
    },
  },
});

/** The first `harness test` of a backend: its environment, its episodes, a dump as its schema, redirects and stand-ins. */
import { readFileSync, realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { listRuns, openRun } from '../../histories/store.ts';
import { Sandbox, terminal } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const fileOf = (name: string): string => fileURLToPath(new URL(`../testing/cli/${name}`, import.meta.url));
const [NODE, DUMP] = [['node', fileOf('wallets.mjs')], fileOf('wallets-dump.sql')];
const BRIEF = '--time-limit 0.5 --rate 20 --concurrency 2';
const HOLDS = 'select from wallets where id < 0';

function lineOf(
  requests: object,
  { never = HOLDS, command = NODE, schema = DUMP, variables = {}, more = {} } = {},
): string {
  const fields = {
    name: 'wallets',
    services: { db: { use: 'postgres', schema }, api: { command, replicas: 2, port: 8080 } },
    environment: { DATABASE_URL: '{{db.url}}', PORT: '{{port}}', HOST: '{{host}}', ...variables },
    requests: { open: { request: 'POST /open' }, ...requests },
    rules: { it: { never } },
    ...more,
  };
  return `test --target ${sandbox.write('target.json', JSON.stringify(fields))} --seed 1`;
}
const step = (route: string, fields = {}) => ({ it: { request: `POST /${route}/{{open.body.id}}`, ...fields } });

const missing = reasonWithout('postgres');
describe.skipIf(missing)(missing ?? 'with PostgreSQL', () => {
  test('a dump brings its rows, owners and sequences', async () => {
    const never = String.raw`values (1, E'it''s\tGrüße; --\n\\.'), (2, null), (3, '$$ /*'), (4, null), (0, 'Shop Owner')
      except (select id, note from wallets union select 0, tableowner from pg_tables where tablename = 'wallets')`;
    const more = { rules: { it: { never, when: 'in the end' } } };
    expect((await sandbox.json(`${lineOf({}, { more })} ${BRIEF}`)).result.valid).toBe(true);
  });

  test('a wrong row of a dump has its line', async () => {
    const lines = readFileSync(DUMP, 'utf8').split('\n');
    const at = lines.indexOf('2\t\\N');
    const schema = sandbox.write('dump.sql', lines.with(at, 'two\t\\N').join('\n'));
    const { code, err } = await sandbox.run(lineOf({}, { schema }));
    expect([code, err]).toEqual([254, expect.stringContaining(`dump.sql:${at + 1}: invalid input syntax`)]);
  });

  const STORED = 'select from {{it}} where not exists (select from payments)';
  test.each([
    ['refuse', '/', BRIEF, HOLDS, 'unknown'],
    ['signup', '/login', BRIEF, STORED, true],
    ['refuse', '/login', `${BRIEF} --fail-fast`, STORED, 'unknown'],
    ['note', '/login', BRIEF, HOLDS, 'unknown'],
    ['refuse', '/wallets/7', '--episodes 5', STORED, 'unknown'],
    ['signup', '/error', '--episodes 5', 'select from {{it}}', false],
  ])('%s that leads to %s, with %s and the rule %s, is %s', async (route, PAGE, flags, never, valid) => {
    const { result } = await sandbox.json(`${lineOf(step(route), { never, variables: { PAGE } })} ${flags}`);
    expect(result.valid).toBe(valid);
    expect(JSON.stringify(result.checkers.requests).includes('wrote nothing')).toBe(valid === 'unknown');
  });

  test.each([
    ['renew', 'unknown'],
    ['edit', true],
  ])('%s, which leads to one page and only updates a row, is %s', async (route, valid) => {
    const sessions = 'create table public.sessions as select now() as seen;';
    const schema = sandbox.write('dump.sql', `${sessions}\n${readFileSync(DUMP, 'utf8')}`);
    const { result } = await sandbox.json(`${lineOf(step(route), { schema, variables: { PAGE: '/home' } })} ${BRIEF}`);
    expect(result.valid).toBe(valid);
    expect(JSON.stringify(result.checkers.requests).includes('wrote nothing')).toBe(valid === 'unknown');
  });

  test.each([
    ['local', ['nice', ...NODE], '--fabric proxy --op-timeout 30'],
    ['sim', NODE, ''],
  ])('it chooses %s, where both replicas reach the stand-in of a request, and a proxy', async (env, command, flags) => {
    const requests = {
      feed: { request: 'POST /feed', body: { url: '{{feed.test.url}}/feed/{{key}}' } },
      proxied: { request: 'POST /proxied' },
    };
    const never = `values ('feed.test', 'api-1'), ('feed.test', 'api-2'), ('news.test', 'api-1'), ('news.test', 'api-2')
      except (select host, node from {{fetch}} union select host, node from {{news}})`;
    const more = {
      outside: { 'feed.test': { fetch: 'GET /feed/:id' }, 'news.test': { news: 'GET /feed/1' } },
      rules: { it: { never, when: 'in the end' } },
    };
    const line = lineOf(requests, { command, more, variables: { HTTP_PROXY: '{{feed.test.url}}' } });
    const { result } = await sandbox.json(`${line} --time-limit 2 --rate 30 ${flags}`);
    expect([result.plan.env, result.valid]).toEqual([env, true]);
  });

  // Random load seldom sends it twice for one wallet.
  const RARE = { ...step('pay', { weight: 0.001 }), idle: { request: 'GET /idle', weight: 50 } };

  test('episodes follow the load, and their failure is the stored result', async () => {
    const never = 'select wallet from payments group by 1 having count(*) > 1';
    const { code, result } = await sandbox.json(lineOf(RARE, { never }));
    expect([code, result.episodeRun?.valid, result.replay]).toEqual([1, false, expect.stringContaining('--episodes')]);
    expect(listRuns(sandbox.path('store')).map(({ path }) => path)).toEqual([result.run]);
  });

  test('a test that is interrupted in its episodes is unknown', async () => {
    const stop = new AbortController();
    const bar = terminal((text) => text.includes('trying orders') && stop.abort('SIGINT'));
    const { code, out } = await sandbox.run(lineOf(RARE), { bar, interrupted: stop.signal });
    expect([code, out]).toEqual([130, expect.stringMatching(/^UNKNOWN .*interrupted after the first run/)]);
    expect(openRun('latest', sandbox.path('store')).results).toMatchObject({ valid: 'unknown', interrupted: true });
  });

  test('episodes without a violation leave the first run as the result', async () => {
    const { code, result } = await sandbox.json(lineOf(RARE));
    expect([code, result.plan.episodes, result.episodeRun?.valid]).toEqual([0, undefined, true]);
    expect(result.episodeRun?.episodes?.groups.map(({ name }) => name)).toContain('it and it');
    expect(realpathSync(sandbox.path('store', 'latest'))).toBe(result.run);
  });
});

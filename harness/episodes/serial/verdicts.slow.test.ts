/** Tests the verdicts without rules on small backends with known races, also with other names and spellings. */
import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { type TriedEpisodes, triedIn } from '../../../histories/episodes.ts';
import { Sandbox } from '../../testing/cli.ts';
import { backendTarget, type Case } from '../../testing/episodes/backend-target.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';

const FOLDER = fileURLToPath(new URL('../../testing/episodes/backends', import.meta.url));
const { CASES }: { CASES: Record<string, Case> } = await import(join(FOLDER, 'cases.mjs'));
const { renamed, SPELLINGS } = await import(join(FOLDER, 'variants.mjs'));
const LEVELS = ['read committed', 'repeatable read', 'serializable'];
/** For namespaces, the command would start its own process again, which here is a worker of Vitest. */
const LOCAL = 'local --fabric proxy';
const sandbox = new Sandbox();

/** Each makes a target file from a target and the lines that a user pastes into it. */
const FORMATS = {
  yaml: (target: object, lines: string) => `${stringify(target)}${lines}\n`,
  mjs: (target: object, lines: string) => `export default {\n${lines}\n${JSON.stringify(target).slice(1)};`,
  json: (target: object, lines: string) => `{\n${lines}\n${JSON.stringify(target).slice(1)}`,
};

function targetOf(name: string, variant: { level?: string; names?: object; spelling?: string; method?: string } = {}) {
  const one = CASES[name] as Case;
  const rename = (text: string): string => renamed(text, variant.names ?? {});
  const schema = sandbox.write(
    'schema.sql',
    rename(readFileSync(join(FOLDER, 'schema.sql'), 'utf8') + (one.schema ?? '')),
  );
  return backendTarget(name, one, { ...variant, folder: FOLDER, schema, rename });
}

async function run(
  name: string,
  { episodes = 100, ...variant }: Parameters<typeof targetOf>[1] & { episodes?: number } = {},
) {
  const { needs, fields } = CASES[name] as Case;
  const ignore = JSON.parse(renamed(JSON.stringify(needs ?? Object(fields).ignore ?? {}), variant.names ?? {}));
  const file = sandbox.write('backend.json', JSON.stringify({ ...targetOf(name, variant), ignore }));
  const { code, result } = await sandbox.json(`test --target ${file} --episodes ${episodes}`);
  const lines = readFileSync(join(result.run ?? '', 'history.jsonl'), 'utf8')
    .trim()
    .split('\n');
  const tried = triedIn(lines.map((line) => JSON.parse(line))) as TriedEpisodes;
  const { races = [] } = tried.serial ?? {};
  const why = JSON.stringify([
    races.map(({ group, key, differences }) => [group, key, differences]),
    tried.groups.filter(({ doubt }) => doubt),
  ]);
  return { code, folder: result.run, tried, races, why, kinds: races.map(({ kind }) => kind) };
}

const obstacle = reasonWithout('postgres') ?? reasonWithout('redis-server');
describe.skipIf(obstacle)(obstacle ?? 'without rules', () => {
  const plain = Object.entries(CASES).filter(
    ([, { safeAt, isWide, showsOnce, fields = {} }]) => !safeAt && !isWide && !showsOnce && !('rules' in fields),
  );

  test.each(plain.filter(([, { needs }]) => !needs))('%s', async (name, expected) => {
    const { code, kinds, races, why } = await run(name);
    expect([code, kinds], why).toEqual([Math.min(1, expected.races.length), expected.races]);
    if (expected.group) expect(races[0]?.group).toBe(expected.group);
    if (expected.error) expect(races[0]?.errors?.join()).toContain(expected.error);
  });

  const harmless = plain.filter(([, { needs }]) => needs);
  const formats = Object.entries(FORMATS);
  for (const [at, [name, { needs }]] of harmless.entries()) {
    const [ending, textOf] = formats[at % formats.length] as (typeof formats)[number];
    test(`${name} is valid with the printed lines in a ${ending} file`, async () => {
      const testOf = (target: object, lines: string) =>
        `test --target ${sandbox.write(`${lines ? 'pasted' : 'first'}.${ending}`, textOf(target, lines))} --episodes ${100}`;
      const first = await sandbox.run(`${testOf({ ...targetOf(name), ignore: { tables: ['stock'] } }, '')} --verbose`);
      const [lines = ''] = /^"?ignore"?:.*(?:\n.+)+/m.exec(first.out) ?? [];
      const { code, result } = await sandbox.json(testOf(targetOf(name), lines));
      expect([first.code, code], JSON.stringify([lines, result.tested?.episodes?.serial?.offered])).toEqual([1, 0]);
      const { ignore } = parse(ending === 'yaml' ? lines : `{${lines}}`);
      // A request can take longer in a race than in each serial order, so some seeds also need its duration.
      const fields = ignore.fields?.filter((field: string) => field !== 'notes.took') ?? [];
      const tables = ['stock', ...(needs?.tables ?? [])];
      expect({ ...ignore, fields }, lines).toEqual({ fields: [], ...needs, tables });
    });
  }

  test.each([
    ['kept/void.json', {}, 1],
    ['kept', {}, 1],
    ['kept/void.json', { fields: ['payments.state'] }, 0],
  ])('the reproduction %s of 0.3.0, with ignore %j, exits with %i', async (path, ignore, expected) => {
    const target = { ...targetOf('a loser that voids the payment of the winner'), name: 'f-void', ignore };
    cpSync(join(FOLDER, 'void-0.3.0.json'), sandbox.path('kept', 'void.json'));
    sandbox.write('made-f-void.json', JSON.stringify(target));
    const { code, out } = await sandbox.run(`replay ${sandbox.path(path)}`);
    expect(code, out).toBe(expected);
  });

  const fill = (table: string): string => `insert into ${table} (wallet) select -n from generate_series(1, 20001) n;`;
  const BAD_CAST = `create type odd as enum ('one'); create table odds (value odd);
    create function fail(odd) returns json language sql as 'select $1::text::json';
    create cast (odd as json) with function fail;
    create function spoil() returns trigger language plpgsql as $$begin insert into odds values ('one'); return new; end$$;
    create trigger late before insert on wallets for each row when (new.id = 15) execute function spoil();`;
  test.each([
    ['a race in a large table', 'a check inside a function', fill('payments'), {}, 'payments has changed'],
    ['a large table that is ignored', 'an upsert', fill('marks'), { tables: ['marks'] }, undefined],
    ['a large table that stays as it is', 'an upsert', fill('payments'), {}, undefined],
    ['a later look that fails', 'an upsert', BAD_CAST, {}, 'could not be read'],
  ])('data that is not compared: %s', async (_, name, sql, ignore, doubt) => {
    const target = { ...targetOf(name), ignore };
    appendFileSync(target.services.db.schema, sql);
    const file = sandbox.write('unread.json', JSON.stringify(target));
    const { code, result } = await sandbox.json(`test --target ${file} --episodes 20`);
    const { episodes, doubt: found } = result.tested?.episodes?.serial ?? {};
    expect([code, found]).toEqual(doubt === undefined ? [0, undefined] : [2, expect.stringContaining(doubt)]);
    expect(episodes).toBeGreaterThan(0);
  });

  test.each([
    [{}, 2, expect.stringContaining('add { statuses: ["mark.500"] } to ignore')],
    [{ statuses: ['mark.500'] }, 0, undefined],
  ])('a status that does not come again, with ignore %j, exits with %i', async (ignore, expected, doubt) => {
    const file = sandbox.write(
      'once.json',
      JSON.stringify({ ...targetOf('an error that only the first race gives'), ignore }),
    );
    const { code, result } = await sandbox.json(`test --target ${file} --episodes 20`);
    expect([code, result.tested?.episodes?.serial?.doubt]).toEqual([expected, doubt]);
  });

  const isolated = Object.entries(CASES).flatMap(([name, one]) =>
    one.safeAt ? LEVELS.map((level) => [name, level, one] as const) : [],
  );
  test.each(isolated)('isolation: %s at %s', async (name, level, { races, safeAt = '', hasMore }) => {
    const { code, kinds, why } = await run(name, { level, episodes: 60 });
    const isSafe = LEVELS.indexOf(level) >= LEVELS.indexOf(safeAt);
    expect([code, hasMore ? kinds.slice(0, 1) : kinds], why).toEqual(isSafe ? [0, []] : [1, races]);
  });

  const edges = plain.filter(([, { group, races }]) => group || races.includes('intermediate')).map(([name]) => name);
  test.each(edges)('replay: %s comes again in a new cluster', async (name) => {
    const { folder = '' } = await run(name, { episodes: 60 });
    await sandbox.json(`shrink ${folder}`);
    const { result } = await sandbox.json(`replay ${join(folder, 'reproduction.json')} --exact`);
    expect(result.checkers.serial?.valid).toBe(false);
  });

  test('a rule that only the first requests can break is found after a fresh start, and replayed', async () => {
    const { code, tried, folder = '' } = await run('two leaders against a rule', { episodes: 80 });
    const recorded = readFileSync(join(folder, 'history.jsonl'), 'utf8').split('"f":"fresh-start"').length - 1;
    expect([code, recorded]).toEqual([1, tried.freshStarts]);
    await sandbox.json(`shrink ${folder}`);
    expect((await sandbox.json(`replay ${join(folder, 'reproduction.json')} --exact`)).code).toBe(1);
  });

  test.each(['sim', LOCAL])(
    'in %s, a fresh start repeats the set-up, and rules forget the old requests',
    async (env) => {
      const target = targetOf('one leader, with a rule about all requests and a wallet from the set-up');
      const file = sandbox.write('leader.json', JSON.stringify(target));
      const { code, result } = await sandbox.json(`test --target ${file} --episodes 80 --env ${env}`);
      expect(code).toBe(0);
      expect(result.tested?.episodes?.freshStarts).toBeGreaterThan(1);
    },
  );

  test.each([
    ['two first users', 2, []],
    ['two first users beside a duplicate mark', 1, ['serial']],
  ])('after a fresh start that fails, %s exits with %i', async (name, expected, broken) => {
    const target = { ...targetOf(name), forbiddenLogs: ['mkdir'] };
    const command = ['sh', '-c', 'mkdir "$0" && exec node "$1"', sandbox.path('lock'), join(FOLDER, 'server.mjs')];
    const services = { ...target.services, api: { command, port: 8080 } };
    const file = sandbox.write('locked.json', JSON.stringify({ ...target, services }));
    const { code, result } = await sandbox.json(`test --target ${file} --episodes 5 --env ${LOCAL}`);
    expect([code, result.tested?.episodes?.failedStart]).toEqual([expected, expect.stringContaining('api')]);
    expect(Object.keys(result.checkers).filter((one) => result.checkers[one]?.valid === false)).toEqual(broken);
  });

  test('the replay of a repaired race pays for its fresh starts after the first turn', async () => {
    const kept = JSON.parse(readFileSync(join(FOLDER, 'first-users-0.4.0.json'), 'utf8'));
    sandbox.write('kept.json', JSON.stringify({ ...kept, episodes: 20 }));
    sandbox.write(
      'two-first.json',
      JSON.stringify({ ...targetOf('one leader after many statements'), name: 'two-first' }),
    );
    const { result } = await sandbox.json(`replay ${sandbox.path('kept.json')} --exact`);
    expect(result.tested?.episodes?.episodes).toBe(5);
  });

  test('promises and a database at {{first}} do not prevent a fresh start', async () => {
    const target = targetOf('one founder in Redis');
    const services = { kv: 'redis', db: target.services.db, api: { ...target.services.api, port: 6379 } };
    const fields = { services, promises: { majorityServes: false }, databases: { kv: 'redis://{{first}}' } };
    const file = sandbox.write('promises.json', JSON.stringify({ ...target, ...fields }));
    const { code, result } = await sandbox.json(`test --target ${file} --episodes 5`);
    expect([code, result.tested?.episodes?.freshStarts]).toEqual([0, expect.any(Number)]);
  });

  test('a race on the first data that 0.4.0 has stored comes again', async () => {
    cpSync(join(FOLDER, 'first-users-0.4.0.json'), sandbox.path('kept.json'));
    sandbox.write('two-first.json', JSON.stringify({ ...targetOf('two first users'), name: 'two-first' }));
    const { result } = await sandbox.json(`replay ${sandbox.path('kept.json')} --exact`);
    expect(result.checkers.serial?.valid).toBe(false);
  });

  test('its replay is unknown if the race has changed a large table before a fresh start', async () => {
    const target = { ...targetOf('two first users'), name: 'two-first', ignore: { tables: ['members'] } };
    const payTwice = `create function pay() returns trigger language plpgsql as $$begin
        insert into payments (wallet) select 0 from members where leads offset 1; return new; end$$;
      create trigger paid after insert on members for each row execute function pay();`;
    appendFileSync(target.services.db.schema, fill('payments') + payTwice);
    cpSync(join(FOLDER, 'first-users-0.4.0.json'), sandbox.path('kept.json'));
    sandbox.write('two-first.json', JSON.stringify(target));
    const { result } = await sandbox.json(`replay ${sandbox.path('kept.json')} --exact`);
    expect(result.checkers.serial).toMatchObject({
      valid: 'unknown',
      because: expect.stringContaining('payments has changed'),
    });
  });

  // The new names are those that suggest logs, sessions, caches, counters and times.
  test('no name, method or spelling changes a verdict', async () => {
    const old =
      'wallets payments marks visits notes slots balance mistakes ends touched state number amount took spent pay view deposit'.split(
        ' ',
      );
    const suggestive =
      `audit_log user_sessions history metrics locks cached rate_limits used_seconds failed_attempts revision
      updated_at etag retries hits login denied elapsed_ms apples pears plums`.split(/\s+/);
    const variants = fc.record({
      name: fc.constantFrom(...plain.map(([name]) => name)),
      words: fc.shuffledSubarray(suggestive, { minLength: old.length }),
      spelling: fc.constantFrom(...Object.keys(SPELLINGS)),
      method: fc.constantFrom('GET', 'POST', 'PUT'),
    });
    const examples = Object.keys(SPELLINGS).map((spelling) => ({
      name: 'a check inside a function',
      words: suggestive,
      spelling,
      method: 'POST',
    }));
    for (const { name, words, ...rest } of [
      ...examples.slice(0),
      { name: 'a pending state', words: suggestive, spelling: 'plain', method: 'GET' },
      ...(await fc.sample(fc.noBias(variants), { numRuns: 25 })),
    ]) {
      const names = Object.fromEntries(old.map((word, at) => [word, words[at]]));
      const { code, kinds, why } = await run(name, { names, ...rest });
      const { races } = CASES[name] as Case;
      expect.soft([code, kinds], `${name} ${JSON.stringify(rest)} ${why}`).toEqual([Math.min(1, races.length), races]);
    }
  });

  test('the default budget begins each pair of 15 requests', async () => {
    const { code, tried } = await run('fifteen requests', { episodes: 500 });
    const pairs = tried.groups
      .filter((group) => group.tried > 0)
      .flatMap(({ name }) => /^\w+ and \w+/.exec(name) ?? []);
    expect([code, new Set(pairs).size]).toEqual([0, (15 * 16) / 2]);
    expect(tried.serial?.leftOut).toContainEqual({ place: 'wallets.touched', why: 'varies by itself' });
  });
});

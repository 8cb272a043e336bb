/** Takes two races of one run through the commands: listed, explained, replayed, accepted one by one, and repaired. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Bug } from '../campaign/bugs/bug.ts';
import type { CauseFields } from '../explain/cause/steps.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { racesIn } from '../runner/bug/failure.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox, type StoredResult } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const FOLDER = join(root, 'harness/testing/servers/races');
const timeout = 900_000;
const sandbox = new Sandbox();

function writeTarget(repaired: string): void {
  const target = {
    name: 'races',
    services: {
      db: { use: 'postgres', schema: `${FOLDER}/schema.sql` },
      api: { command: ['node', `${FOLDER}/service.mjs`], replicas: 2, port: 8080 },
    },
    environment: { REPAIRED: repaired, DATABASE_URL: '{{db.url}}', HOST: '{{host}}', PORT: '{{port}}' },
    requests: {
      tag: { request: 'POST /tag', body: { name: '{{key}}' } },
      open: { request: 'POST /open' },
      deposit: { request: 'POST /deposit', body: { id: '{{open.body.id}}' } },
    },
  };
  sandbox.write('target.json', JSON.stringify(target));
}

const harness = (words: string) =>
  execaNode(join(root, 'bin/harness.js'), words.split(' '), { cwd: sandbox.path(), reject: false, all: true });

async function json<Result>(words: string): Promise<Result & { readonly code: number }> {
  const { stdout, all, exitCode } = await harness(`${words} --json`);
  expect(stdout, all).toMatch(/^\{/);
  return { ...JSON.parse(stdout), code: exitCode };
}

const read = (...path: string[]): string => readFileSync(sandbox.path(...path), 'utf8');

const marksIn = (cause: CauseFields | undefined) =>
  cause?.interleaving?.actions.flatMap(({ mark, statement }) =>
    mark ? `${statement?.text.slice(0, 6)}: ${mark}` : [],
  );
const marksWith = (verb: string) => [
  'select: stale read',
  `${verb}: write that the read misses`,
  `${verb}: write after the stale read`,
];

async function night(words: string) {
  const { code, bugs: all } = await json<{ bugs: Bug[] }>(`campaign ${words}`);
  const bugs = all.toSorted((a, b) => a.headline.localeCompare(b.headline));
  return { bugs, told: [code, ...bugs.map(({ state, accepted }) => `${state}${accepted ? ', accepted' : ''}`)] };
}

const reason = reasonWithout('postgres');
describe.skipIf(reason).for([
  { env: 'local', runs: '--real-runs 1' },
  { env: 'sim', runs: '--runs 1' },
])('with --env $env', ({ env, runs }) => {
  beforeAll(build, timeout);
  const target = `--target target.json --env ${env}`;
  const run = `test ${target} --seed 1 --episodes 40 --time-limit 300`;

  test('each race has its headline, reproduction and episode', { timeout }, async () => {
    writeTarget('none');
    const { stdout, exitCode } = await harness(`${run} --verbose`);
    expect(exitCode).toBe(1);
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
      /race 1 of 2 Race of deposit and deposit leaves data.*race 2 of 2 Race of tag and tag ends in an error[^.]*duplicate key.* Episodes .*reproduction-2\.json/,
    );
    expect((await harness('inspect --checker serial:2')).stdout).toMatch(/Why it happened\s+Race of tag/);
    for (const [suffix, verb, requests] of [
      ['', 'update', 3],
      ['-2', 'insert', 2],
    ] as const) {
      const cause: CauseFields = JSON.parse(read(`store/latest/cause${suffix}.json`));
      expect([cause.steps.length, marksIn(cause)]).toEqual([requests, marksWith(verb)]);
      expect(cause.isReplayed ?? false).toBe(env === 'sim');
      // The answers with 500 have replaced clients before.
      const { reproduction }: ReproductionPlan = JSON.parse(read(`store/latest/reproduction${suffix}.json`));
      expect(reproduction.operations.slice(-2).map(({ contact }) => contact)).toEqual(['api-1', 'api-2']);
    }
  });

  test('each race is replayed, accepted and repaired alone', { timeout }, async () => {
    writeTarget('none');
    const found = await json<StoredResult>(`${run} --no-shrink`);
    const [keys, second] = [racesIn(found.checkers).map(({ race }) => race), join(found.run, 'reproduction-2.json')];
    const again = await json<StoredResult>(`replay ${second}`);
    expect([again.reproduction?.failed, racesIn(again.checkers).map(({ race }) => race)]).toEqual([true, [keys[1]]]);

    const campaign = `${target} ${runs} --seed`;
    const { bugs, told } = await night(`${campaign} 1 --junit night.xml`);
    expect([told, bugs.map(({ identity }) => identity.race)]).toEqual([[1, 'new', 'new'], keys]);
    expect(bugs.map(({ cause }) => marksIn(cause))).toEqual(['update', 'insert'].map(marksWith));
    for (const { name } of bugs) expect(read('night.xml')).toContain(name);

    await harness(`accept ${bugs[0]?.regression} --reason known`);
    expect((await night(`${campaign} 2`)).told).toEqual([1, 'still failing, accepted', 'still failing']);
    await harness(`accept ${second} --reason known`);
    writeTarget('deposit');
    expect((await night(`${campaign} 3`)).told).toEqual([0, 'passed, accepted', 'still failing, accepted']);
    expect((await harness(`replay ${join(found.run, 'reproduction.json')}`)).exitCode).toBe(0);
  });

  test('a merge has each race of its shards', { timeout }, async () => {
    writeTarget('none');
    for (const shard of [1, 2])
      await harness(`campaign ${target} ${runs} --seed 1 --name night --shard ${shard}/2 --store shard-${shard}`);
    const { bugs, told } = await night('merge shard-1 shard-2');
    expect(told).toEqual([1, 'new', 'new']);
    expect(bugs.map(({ cause }) => marksIn(cause))).toEqual(['update', 'insert'].map(marksWith));
  });

  test('a campaign on the repaired target is valid', { timeout }, async () => {
    writeTarget('deposit tag');
    expect((await night(`${target} ${runs} --seed 1`)).told).toEqual([0]);
  });

  test('a valid run says how many groups it has tried', { timeout }, async () => {
    writeTarget('deposit tag');
    expect((await harness(run)).stdout).toMatch(/^VALID .*; \d+ of \d+ groups of requests tried/m);
  });
});

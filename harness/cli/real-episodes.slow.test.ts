/** Episodes on real processes and in containers: the race is found, shown and replayed, and its repair passes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import type { CauseFields } from '../explain/cause/steps.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox, type StoredResult } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';
import { missing } from '../testing/environments/namespaces.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const TARGET = join(root, 'harness/testing/servers/gated/target.mjs');
const RULE = 'rule:one-ticket-for-each-show';
const TIMEOUT_MS = 600_000;
const sandbox = new Sandbox();

const harness = (words: string) =>
  execaNode(join(root, 'bin/harness.js'), words.split(' '), { cwd: sandbox.path(), reject: false, all: true });

async function json(words: string): Promise<StoredResult & Partial<CauseFields>> {
  const { stdout, all } = await harness(`${words} --json`);
  expect(stdout, all).toMatch(/^\{/);
  return JSON.parse(stdout);
}

const withoutServers = reasonWithout('postgres', 'redis-server');
const images = ['base', 'postgres', 'redis'].map((name) => `harness/${name}:local`);
const IN_POSTGRES = [/^select from seats .*0 rows|^select from seats .*no rows/i, /^insert into seats/i] as const;
/** On a busy machine a result has a note, such as `(takes 25 ms)`. */
const IN_REDIS = [/^LLEN \S+ 0(?: \(|$)/, /^MULTI.* RPUSH /] as const;

describe.for([
  { where: 'local --fabric proxy', place: 'postgres', shown: IN_POSTGRES, reason: withoutServers },
  {
    where: 'local --fabric rootless',
    place: 'redis',
    shown: IN_REDIS,
    reason: withoutServers ?? (await missing('rootless')),
  },
  { where: 'docker', place: 'redis', shown: IN_REDIS, reason: await whyNoContainers(images) },
])('$place with --env $where', ({ where, place, shown: [read, write], reason }) => {
  beforeAll(() => (reason === undefined ? build() : undefined), TIMEOUT_MS);
  const run = `test --target ${TARGET} --env ${where} --place ${place} --seed 1 --time-limit 300 --op-timeout 30`;

  test('a race is found, shown and replayed, and its repair passes', {
    timeout: TIMEOUT_MS,
  }, async ({ skip }) => {
    skip(reason !== undefined, reason);
    const found = await json(`${run} --episodes 100`);
    expect(found.checkers[RULE]?.valid).toBe(false);

    const actions = found.interleaving?.actions ?? [];
    // A statement that overlaps another one has two rows, and the second has its result.
    const answered = actions.filter(({ statement }) => statement?.state !== 'waiting');
    const clientsOf = (pattern: RegExp) =>
      answered.flatMap(({ statement, client }) =>
        pattern.test(`${statement?.text} ${statement?.result}`) ? client : [],
      );
    expect([clientsOf(read).toSorted(), clientsOf(write).toSorted()], JSON.stringify(actions)).toEqual([
      ['c0', 'c1'],
      ['c0', 'c1'],
    ]);
    expect(actions.filter(({ client }) => client === undefined)).toEqual([]);
    const told = (await harness(`inspect ${found.run}`)).stdout;
    expect(told).toMatch(/client 0 +client 1/);
    const files = ['cause.json', 'report.html'].map((name) => readFileSync(join(found.run, name), 'utf8'));
    expect([told, ...files].join()).not.toContain('hunter2');

    const file = join(found.run, 'reproduction.json');
    expect((await json(`replay ${file}`)).reproduction).toEqual({ failed: true, misfits: [] });
    writeFileSync(file, readFileSync(file, 'utf8').replace(/("repaired": ?)"no"/, '$1"yes"'));
    const repaired = await json(`replay ${file}`);
    expect(repaired.valid).toBe(true);
    expect(repaired.nearby?.episodes?.groups).toMatchObject([{ name: 'book and book', left: 0 }]);
    expect(repaired.nearby?.episodes?.groups[0]?.tried).toBeGreaterThan(1);
  });

  test('a node is killed after its write, and connects again', { timeout: TIMEOUT_MS }, async ({ skip }) => {
    skip(reason !== undefined, reason);
    const { valid, tested } = await json(`${run} --repaired yes --episodes 60 --nemesis kill`);
    expect([valid, tested?.episodes?.obstacles]).toEqual([true, []]);
    expect(tested?.episodes?.groups.find(({ kind }) => kind === 'kills')?.tried).toBeGreaterThan(0);
  });
});

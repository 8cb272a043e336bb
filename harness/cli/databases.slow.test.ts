/**
 * Whole runs with PostgreSQL and Redis as nodes. For more seeds, and for other servers than the installed ones:
 *
 *     HARNESS_SEEDS=100 HARNESS_SERVERS=FOLDER/bin npx vitest run harness/cli/databases
 */
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execaNode } from 'execa';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { defaultsFor, type PlanOptions } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { runTest } from '../runner/run.ts';
import { build, root } from '../testing/built.ts';
import { Sandbox, type StoredResult } from '../testing/cli.ts';
import { processesIn, reasonWithout, SEEDS } from '../testing/sim/server/servers.ts';

const fileOf = (name: string): string =>
  fileURLToPath(new URL(`../testing/sim/server/services/${name}`, import.meta.url));
const TARGET = fileOf('registers.yaml');
const TINY = { timeLimitSeconds: 0.7, rate: 100, concurrency: '4', keyCount: 2, opTimeoutSeconds: 0.5, minOkRate: 0 };
const sandbox = new Sandbox();

async function runOf(options: Partial<PlanOptions> & { readonly seed: number }, file = TARGET) {
  const target = await findTarget(file, root);
  let history: readonly Op[] = [];
  const plan = planOf({ ...defaultsFor(target), ...TINY, ...options, target });
  const onHistory = (whole: readonly Op[]): void => {
    history = whole;
  };
  return { result: await runTest(plan, { store: null, target, onHistory }), history };
}

const decisionsIn = (history: readonly Op[]): readonly unknown[] =>
  history.flatMap(({ process, value }) => (process === 'nemesis' && Object(value).decision) || []);

/** The same service with other commands for its databases, in the form without named services. */
function numbered(commands: { readonly n1?: string; readonly n2?: string; readonly prepare?: string }): string {
  const { prepare = 'initdb -D {{directory}}/data -U postgres', ...own } = commands;
  const nodes = {
    n1: 'postgres -D {{directory}}/data -h {{host}} -p {{port}} -c hba_file={{directory}}/pg_hba.conf',
    n2: 'redis-server redis.conf',
    ...own,
  };
  const definition = {
    name: 'numbered',
    nodes: [3, 3],
    ports: 8080,
    contacts: ['n3'],
    files: {
      'pg_hba.conf': 'host all all all trust\n',
      'redis.conf': 'port {{port}}\nprotected-mode no\ndir {{directory}}\nlogfile redis.log\n',
    },
    logs: ['redis.log'],
    local: { user: 'nobody', prepare, command: `node ${fileOf('registers.mjs')}`, nodes },
    environment: { POSTGRES: '{{first}}', REDIS: '10.0.0.2:8080', PORT: '{{port}}', STORE: 'redis' },
    operations: {
      read: { request: 'GET /kv/{{key}}', absent: 404 },
      write: { request: 'PUT /kv/{{key}}', body: { value: '{{value}}' } },
    },
  };
  return sandbox.write('numbered.json', JSON.stringify(definition));
}

const missing = reasonWithout('postgres', 'redis-server');
describe.skipIf(missing)(missing ?? 'with PostgreSQL and Redis', () => {
  beforeAll(build);

  test.each(SEEDS)('seed %i gives the same history twice, with kills of both and one at a commit', async (seed) => {
    const options = { seed, nemesis: 'kill:db@0.3,kill:cache@0.2,crash:kill+sync+one+kind=wal+down=5@0.3' };
    const [first, second] = [await runOf(options), await runOf(options)];
    expect(first.result.checkers.linearizable).toMatchObject({ valid: true });
    // With a few seeds, no commit comes while the fault waits.
    const atCommit = expect.objectContaining({ fault: 'kill', node: 'db', after: 'sync', kind: 'wal' });
    if (seed === 1) expect(decisionsIn(first.history)).toContainEqual(atCommit);
    expect(second.history).toEqual(first.history);
    expect(Object.keys(first.result.answers ?? {}).toSorted()).toEqual(['cache', 'db']);
    expect(second.result.answers).toEqual(first.result.answers);
  });

  test.each(['pause', 'partition', 'crash', 'slow', 'late', 'clock'])('%s hits, and repeats', async (name) => {
    const options = { seed: 1, nemesis: name, nemesisIntervalSeconds: 0.15, timeLimitSeconds: 1.5 };
    const [first, second] = [await runOf(options), await runOf(options)];
    expect([first.result.valid, first.result.checkers]).toEqual([true, expect.anything()]);
    expect([second.history, second.result.answers]).toEqual([first.history, first.result.answers]);
  });

  test('power failures leave the servers out, and the result says so', async () => {
    const options = { seed: 1, nemesisIntervalSeconds: 0.1 };
    const all = await runOf({ ...options, nemesis: 'disk:lose-unsynced+all' });
    expect(new Set(decisionsIn(all.history).flatMap((decision) => Object(decision).nodes))).toEqual(new Set(['api']));
    expect(all.result.tested?.notReached).toContain('power failures and disk errors on cache and db');
    const { tested } = (await runOf({ ...options, nemesis: 'crash:power+sync' })).result;
    expect(Object.values(tested?.faults ?? {})).toEqual([expect.objectContaining({ powerFailures: 0 })]);
    expect(Object.values(tested?.faults ?? {})[0]?.times).toBeGreaterThan(0);
  });

  test('a race between transactions is found, shrunk and replayed; other answers are noticed', async () => {
    const words = `--target ${TARGET} --mistake yes --place postgres --key-count 1 --rate 1000 --time-limit 0.3`;
    const { result } = await sandbox.json(`test ${words} --test-count 10 --seed 4`);
    const run = sandbox.path('store', 'latest');
    expect(result.valid).toBe(false);
    const stored: StoredResult = JSON.parse(readFileSync(join(run, 'results.json'), 'utf8'));
    expect(stored.madeWith?.servers).toEqual({ postgres: expect.any(String), 'redis-server': expect.any(String) });
    expect((await sandbox.run(`shrink ${stored.run} --effort 1 --store ${sandbox.path('store')}`)).err).toBe('');
    for (const [name, file] of [
      [stored.run, join(stored.run, 'results.json')],
      [join(stored.run, 'reproduction.json'), join(stored.run, 'reproduction.json')],
    ] as const) {
      const same = await sandbox.json(`replay ${name}`);
      expect([same.code, 'changed' in same.result]).toEqual([1, false]);
      writeFileSync(file, readFileSync(file, 'utf8').replace(/("db": ?")\w{16}/, '$1other'));
      expect((await sandbox.run(`replay ${name}`)).out).toMatch(/Changed +the database on db answered differently/);
    }
  });

  test('numbered nodes with prepare, files and logs run in the simulation by default', async () => {
    const { result } = await sandbox.json(`test --target ${numbered({})} --time-limit 0.5`);
    expect([result.valid, result.plan.env]).toEqual([true, 'sim']);
    expect(readFileSync(join(result.run, 'nodes/n2/redis.log'), 'utf8')).toContain('Ready to accept');
  });

  test.each([
    [{ n1: 'postgres -D data -c work_mem=much' }, /postgres ended with exit code 1 \(its log ends .*"work_mem"/],
    [{ n2: 'redis-server --wrong' }, /redis-server ended with exit code 1 \(its log ends .*Bad directive/],
    [{ prepare: 'initdb -D data --wrong' }, /initdb failed with exit code 1: .*unrecognized option/],
    [{ n2: './missing/redis-server' }, /which is not installed .*: choose --env local or --env docker/],
    [{ n2: './redis-server' }, /redis-server is a script: name the program that it starts/],
  ])('%j is refused with the reason', async (commands, reason) => {
    chmodSync(sandbox.write('redis-server', '#!/bin/sh\nexit 1\n'), 0o755);
    const { code, err } = await sandbox.run(`test --target ${numbered(commands)} --env sim`);
    expect([code, err.replaceAll(/\s+/g, ' ')]).toEqual([254, expect.stringMatching(reason)]);
  });

  test.each([
    ['in the middle of a run', 1, 2],
    ['with worker processes', 4, 2],
  ])('SIGKILL of the harness %s leaves no process and no folder', async (_when, count, servers) => {
    const scratch = sandbox.path('tmp');
    mkdirSync(scratch);
    chmodSync(sandbox.path(), 0o755);
    const words = [
      'test',
      '--target',
      TARGET,
      '--time-limit=1000',
      `--test-count=${count}`,
      '--store',
      sandbox.path('store'),
    ];
    const harness = execaNode(join(root, 'bin/harness.js'), words, { env: { TMPDIR: scratch }, reject: false });
    const folders = () => readdirSync(scratch).filter((name) => name.startsWith('harness-server-'));
    const hasClient = (name: string) => existsSync(join(scratch, name, 'node/data/postmaster.opts'));
    const hasStarted = () => folders().length >= servers && folders().some(hasClient);
    await expect.poll(hasStarted, { timeout: 500_000 }).toBe(true);
    expect(processesIn(scratch).length).toBeGreaterThan(servers);
    harness.kill('SIGKILL');
    await harness;
    await expect.poll(() => [...folders(), ...processesIn(scratch)], { timeout: 120_000 }).toEqual([]);
  });
});

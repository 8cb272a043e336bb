/**
 * A seed has to repeat its run as long as SIMULATION_VERSION stays the same. If runs change on purpose, increase it, and run
 * this file with UPDATE_HASHES=1. That adds the missing hashes, and never replaces one of the same version.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { encodeJsonl } from '../histories/index.ts';
import { PACKAGE_VERSION, SIMULATION_VERSION } from './core/versions.ts';
import { targets } from './definitions/names.ts';
import { DEFAULTS, type PlanOptions } from './plan/plan.ts';
import { planOf } from './plan/plan-of.ts';
import { runTest } from './runner/run.ts';
import { Sandbox } from './testing/cli.ts';
import { pathOf } from './testing/glomers/exercises.ts';
import { fingerprint } from './testing/sim/process/fingerprint.ts';
import { reasonWithout } from './testing/sim/server/servers.ts';

const FILE = new URL('testing/sim/hashes.json', import.meta.url);
const stored = JSON.parse(readFileSync(FILE, 'utf8'));
const hashes: Record<string, string> = stored.version === SIMULATION_VERSION ? stored.hashes : {};
const isUpdating = process.env.UPDATE_HASHES === '1';
const sandbox = new Sandbox();

function expectSameRun(subject: string, recorded: string) {
  const hash = createHash('sha256').update(recorded).digest('hex').slice(0, 16);
  if (isUpdating) {
    hashes[subject] ??= hash;
    writeFileSync(FILE, `${JSON.stringify({ version: SIMULATION_VERSION, hashes }, null, 2)}\n`);
  }
  expect(hash, 'increase SIMULATION_VERSION, and run this file with UPDATE_HASHES=1').toBe(hashes[subject]);
}

const protocols = Object.values(targets).filter(({ kind }) => kind === 'program');

test.each<readonly [string, Partial<PlanOptions>]>([
  ...protocols.map((target) => [target.name, { target }] as const),
  ['raft with the adversary', { nemesis: 'adversary@0.5', nodes: 3 }],
  ['raft with failover and reads after faults', { readBack: true, failoverSeconds: 0.5 }],
])('the protocol %s', async (subject, options) => {
  const faults = { nemesis: 'all', nemesisIntervalSeconds: 0.5, timeLimitSeconds: 3, recoverySeconds: 3 };
  let recorded = '';
  await runTest(planOf({ ...DEFAULTS, ...faults, ...options, seed: 1 }), {
    store: null,
    onHistory(history) {
      recorded = encodeJsonl(history);
    },
  });
  expectSameRun(subject, recorded);
});

test.each(['express', 'hono-ws', 'ioredis'])('a service with %s', async (name) => {
  const run = await fingerprint('./harness/testing/sim/process/services/packages.mjs', {
    settings: { package: name },
    threads: 'new',
  });
  expectSameRun(name, run.hashes.events);
});

const historyOfLatest = () => readFileSync(sandbox.path('store/latest/history.jsonl'), 'utf8');

test('nodes of Maelstrom', async () => {
  const flags = '-w broadcast --node-count 2 --nemesis partition --nemesis-interval 0.5 --time-limit 2 --seed 1';
  await sandbox.json(`maelstrom test --bin ${pathOf('broadcast.mjs')} ${flags} --store ${sandbox.path('store')}`);
  expectSameRun('maelstrom', historyOfLatest());
});

describe.skipIf(reasonWithout('postgres', 'redis-server'))('a backend with servers', () => {
  const target = fileURLToPath(new URL('testing/sim/server/services/backend.yaml', import.meta.url));

  test.for([
    ['faults', '--time-limit 1.5 --rate 30 --nemesis kill,partition,outside --nemesis-interval 0.5'],
    ['episodes', '--episodes 4'],
  ])('and %s', async ([name, flags], { skip }) => {
    const { result } = await sandbox.json(`test --target ${target} --seed 1 ${flags}`);
    expect(result.ops.pay?.ok).toBeGreaterThan(0);
    // Another major version of a server may send other packets.
    const servers = Object.entries(result.madeWith?.servers ?? {}).map(
      ([program, version]) => `${program} ${/\d+/.exec(version)}`,
    );
    const subject = `${name} with ${servers.sort().join(' and ')}`;
    expect(isUpdating || Object.keys(hashes).some((one) => one.startsWith(`${name} with`))).toBe(true);
    skip(!isUpdating && hashes[subject] === undefined, `no hash of ${subject} is stored`);
    expectSameRun(subject, historyOfLatest());
  });
});

test('the version of the package is that of package.json', () => {
  expect(PACKAGE_VERSION).toBe(JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')).version);
});

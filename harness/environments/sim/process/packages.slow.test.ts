/**
 * Runs services that use well-known npm packages, unmodified, in the simulation. Each runs twice with the same seed, in
 * used threads and in new ones, and must give the same run.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PlanOptions } from '../../../plan/plan.ts';
import { build } from '../../../testing/built.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';

beforeAll(build);

const services = fileURLToPath(new URL('../../../testing/sim/process/services', import.meta.url));

async function recordTwice(file: string, given: Partial<PlanOptions>) {
  const options = { timeLimitSeconds: 3, recoverySeconds: 3, ...given };
  // Leaves threads that have run something else.
  await fingerprint(file, { ...options, seed: 2, timeLimitSeconds: 0.5, threads: 'used' });
  const used = await fingerprint(file, { ...options, threads: 'used' });
  const fresh = await fingerprint(file, { ...options, threads: 'new' });
  expect(used.hashes.events).toBe(fresh.hashes.events);
  // The keys of TLS do not follow the seed.
  if (given.settings?.package !== 'https') expect(used.hashes.bytes).toBe(fresh.hashes.bytes);
  return fresh;
}

const registers = ['fastify', 'express', 'hono-ws', 'http2', 'https', 'ioredis'].map(
  (service) => [service, 'partition,pause,kill'] as const,
);

test.each([
  ...registers,
  // The first node remembers in memory which requests it has answered.
  ['gossip', 'partition,pause,packet'] as const,
])('%s is valid under faults, and the same seed gives the same history', async (service, nemesis) => {
  const options = { settings: { package: service }, nemesis };
  const { valid, checkers } = await recordTwice(join(services, 'packages.mjs'), options);
  expect([valid, checkers]).toEqual([true, expect.anything()]);
});

/** The documents are only in memory, so nodes must not be killed. */
const documents = { nemesis: 'partition,pause', recoverySeconds: 10 };

test('a document of Hocuspocus has all changes on all nodes after partitions', async () => {
  const options = { ...documents, settings: { package: 'hocuspocus' } };
  const { valid, checkers } = await recordTwice(join(services, 'sets.mjs'), options);
  expect([valid, checkers]).toEqual([true, expect.anything()]);
});

test('s3rver is valid if clients seldom use the same object, and returns unfinished objects otherwise', async () => {
  const file = join(services, 's3rver-target.mjs');
  const seldom = await recordTwice(file, { nodes: 1, nemesis: 'pause' });
  expect([seldom.valid, seldom.checkers]).toEqual([true, expect.anything()]);
  const often = { nodes: 1, nemesis: 'none', keyCount: 1, rate: 400, concurrency: '20', timeLimitSeconds: 3 };
  const { checkers } = await recordTwice(file, often);
  // A write empties the file first, and a read can get a part of the new number.
  expect(checkers.linearizable).toMatchObject({ valid: false, because: expect.stringMatching(/ read \d+ from key/) });
});

/** Packages that are too large for every developer of the harness: 85 MB. */
const LARGE = [
  '@automerge/automerge-repo@2.5.6',
  '@automerge/automerge-repo-network-websocket@2.5.6',
  '@electric-sql/pglite@0.6.3',
  '@electric-sql/pglite-socket@0.3.4',
  'pg@8',
  'ws@8',
];
const folder = mkdtempSync(join(tmpdir(), 'harness-large-packages-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function install(): Promise<string | undefined> {
  cpSync(services, folder, { recursive: true });
  const words = ['install', '--prefix', folder, '--no-save', '--no-audit', '--no-fund', '--ignore-scripts', ...LARGE];
  const { exitCode, stderr } = await execa('npm', words, { cwd: folder, reject: false });
  return exitCode === 0 ? undefined : `npm cannot install the packages: ${stderr}`;
}
let installation: Promise<string | undefined> | undefined;

test.for([
  ['a document of automerge-repo', 'sets.mjs', { ...documents, settings: { package: 'automerge' } }],
  ['PostgreSQL (PGlite)', 'pglite-target.mjs', { nodes: 1, nemesis: 'pause' }],
] as const)(
  '%s is valid under faults, and the same seed gives the same history',
  async ([, file, options], { skip }) => {
    installation ??= install();
    const reason = reasonToSkip('registry', await installation);
    skip(reason !== undefined, reason);
    const { valid, checkers } = await recordTwice(join(folder, file), options);
    expect([valid, checkers]).toEqual([true, expect.anything()]);
  },
);

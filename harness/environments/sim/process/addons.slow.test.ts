/** Runs a service with the native addons for password hashes in the simulation, and compares it with a real process. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { run, type TestOptions } from '../../../library/library.ts';
import { build } from '../../../testing/built.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';
import { fileOf } from '../../../testing/sim/process/services.ts';

/** All come compiled. They are no devDependencies, because they do not exist for every platform. */
const PACKAGES = [
  'bcrypt@6.0.0',
  'argon2@0.44.0',
  '@node-rs/argon2@2.2.2',
  'rust-argon2-2.0@npm:@node-rs/argon2@2.0.2',
  '@node-rs/bcrypt@2.0.0',
  'rust-bcrypt-1@npm:@node-rs/bcrypt@1.10.7',
  'bcryptjs@3.0.3',
  'bcryptjs2@npm:bcryptjs@2.4.3',
];
const folder = mkdtempSync(join(tmpdir(), 'harness-addons-'));
const [file, store] = [join(folder, 'target.mjs'), join(folder, 'store')];
let reason: string | undefined;

beforeAll(build);
beforeAll(async () => {
  cpSync(fileOf('services/hashes'), folder, { recursive: true });
  const words = ['install', '--prefix', folder, '--no-save', '--no-audit', '--no-fund', '--ignore-scripts'];
  const { exitCode, stderr } = await execa('npm', [...words, ...PACKAGES], {
    cwd: folder,
    reject: false,
  });
  reason = reasonToSkip('registry', exitCode === 0 ? undefined : `npm cannot install the packages: ${stderr}`);
}, 300_000);
beforeEach(({ skip }) => skip(reason !== undefined, reason));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const brief: TestOptions = { seed: 1, timeLimitSeconds: 0.5, recoverySeconds: 1, nemesis: 'none', store };
const log = (): string => readFileSync(join(store, 'latest/nodes/api.log'), 'utf8');

test('hashes, errors and aborts are those of a real process', async () => {
  const seen = (text: string): unknown => JSON.parse(/seen (.*)/.exec(text)?.[1] ?? '');
  const real = seen((await execaNode(join(folder, 'signup.mjs'), { env: { HASH: 'observe' } })).stdout);
  expect(real).toMatchObject({ 'bcrypt 3': { resolved: [true, false, false] } });
  await run(file, { ...brief, settings: { hash: 'observe' } });
  expect(seen(log())).toEqual(real);
});

test.each(['bcrypt', 'bcryptjs', 'bcryptjs-required', 'argon2', 'rust-argon2', 'rust-bcrypt'])(
  'a race in the window of a hash shows: %s',
  async (hash) => {
    const { valid, checkers } = await run(file, { ...brief, settings: { hash } });
    expect([valid, JSON.stringify(checkers)]).toEqual([false, expect.stringContaining('a name is given once')]);
  },
);

test('a synchronous hash takes time, in which its process handles no other request', async () => {
  const settings = { hash: 'bcrypt-sync' };
  expect((await run(file, { ...brief, settings })).valid).toBe(true);
  // The limit makes the run invalid or unknown, because only such runs are stored.
  await run(file, { ...brief, settings, minOkRate: 1 });
  const tookMs = [...log().matchAll(/took (\d+)/g)].map(([, ms]) => Number(ms));
  expect(Math.min(...tookMs)).toBeGreaterThanOrEqual(1);
  expect(new Set(tookMs).size).toBeGreaterThan(3);
});

test('a service that reserves the name is valid', async () => {
  const { valid, checkers } = await run(file, { ...brief, settings: { reserve: 'yes' } });
  expect([valid, checkers]).toEqual([true, expect.anything()]);
});

test('a seed gives the same salts with replicas and kills, in used threads and in new ones', async () => {
  const replicas = join(folder, 'replicas.mjs');
  const options = { nemesis: 'kill,pause', nemesisIntervalSeconds: 0.3 };
  const other = await fingerprint(replicas, { ...options, seed: 2, threads: 'used' });
  const used = await fingerprint(replicas, { ...options, threads: 'used' });
  const fresh = await fingerprint(replicas, { ...options, threads: 'new' });
  expect(used.newThreads).toBeLessThan(fresh.newThreads);
  expect(used.hashes).toEqual(fresh.hashes);
  expect(other.hashes.bytes).not.toBe(fresh.hashes.bytes);
});

test('an addon that aborts ends its process, and not the harness', async () => {
  const { checkers } = await run(file, { ...brief, settings: { hash: 'panic' } });
  expect(checkers.nodes).toMatchObject({ valid: false, because: expect.stringMatching(/SIGABRT.*TooShort/) });
});

test('a service that has started without an addon is judged', async () => {
  expect((await run(file, { ...brief, settings: { hash: 'optional-addon', reserve: 'yes' } })).valid).toBe(true);
});

test.each(['other-addon', 'caught-addon'])(
  'a request that needs an addon makes the verdict unknown: %s',
  async (hash) => {
    const { valid, checkers } = await run(file, { ...brief, settings: { hash } });
    expect(valid).toBe('unknown');
    expect(checkers.simulation).toMatchObject({ because: expect.stringMatching(/images\.node.*--env local/) });
  },
);

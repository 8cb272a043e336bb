/** Whole runs of nodes that end under disk faults: the rule of `DiskErrors`. Lockstep and the FUSE disk have their own suites. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import { Project } from '../testing/equal-verdicts/project.ts';
import { SYSTEMS } from '../testing/equal-verdicts/systems.ts';
import { inGate } from '../testing/rows.ts';
import { DiskErrors } from './disk-faults.ts';

const sandbox = new Sandbox();
const FAULTS = '--seed 1 --rate 50 --key-count 1 --nemesis disk:fail-sync@1';

/** Each replaces `disk.sync` in a correct protocol. */
const SYNCS = {
  'stops at an error': '(file, done) => disk.sync(file, (error) => { if (error) throw error; done(); })',
  'damages its data at an error': `(file, done) => disk.sync(file, (error) => {
    if (!error) return done();
    disk.write(file, Buffer.from(JSON.stringify({ ...saved, values: Array(1000).fill(-1) })));
    disk.sync(file, () => { throw error; });
  })`,
  'throws without an error': "(file, done) => { if (saved.writes > 40) throw new Error('unrelated'); done(); }",
};

test.each([
  ['stops at an error', 'sim', []],
  ['damages its data at an error', 'sim', ['linearizable']],
  ['throws without an error', 'sim', ['nodes']],
  ['stops at an error', 'local', []],
  ['throws without an error', 'local', ['nodes']],
] as const)('a protocol that %s, in %s, breaks %j', inGate(/in sim/), async (habit, env, violated) => {
  const correct = SYSTEMS.find(({ code, fails }) => !fails && code?.includes('disk.sync')) ?? expect.unreachable();
  const code = String(correct.code).replace('disk.sync', `(${SYNCS[habit]})`);
  const target = new Project(sandbox.path(), { ...correct, code }, { file: 'target.mjs' }).path('target.mjs');
  const longer = env === 'sim' ? '--time-limit 20' : '--time-limit 4 --fabric proxy --recovery 10';
  const { result } = await sandbox.json(`test --target ${target} --env ${env} ${FAULTS} ${longer}`);
  const broken = ['nodes', 'linearizable'].find((name) => result.checkers[name]?.valid === false);
  expect(broken).toBe(violated[0]);
  if (broken === undefined) expect(result.counts.syncsFailed).toBeGreaterThan(0);
});

test('a simulated service may stop at an error', async () => {
  const target = join(import.meta.dirname, '../testing/environments/storing/target.yaml');
  const { result } = await sandbox.json(`test --target ${target} --env sim ${FAULTS} --time-limit 3`);
  expect(result.valid).toBe(true);
  expect(result.counts.starts).toBeGreaterThan(1);
});

test('the excuse lasts until a sync succeeds 5 s after the error', () => {
  let nowMs = 0;
  const errors = new DiskErrors(() => nowMs);
  errors.failed();
  nowMs = 4_999;
  errors.synced();
  nowMs = 5_000;
  expect(errors.excuseEnd).toBe(true);
  errors.synced();
  expect(errors.excuseEnd).toBe(false);
});

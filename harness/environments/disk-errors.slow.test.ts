/** Whole runs of nodes that end under disk faults: the rule of `DiskErrors`. Lockstep and the FUSE disk have their own suites. */

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isRestartEvent } from '../../histories/faults.ts';
import { Sandbox } from '../testing/cli.ts';
import { Project } from '../testing/equal-verdicts/project.ts';
import { SYSTEMS } from '../testing/equal-verdicts/systems.ts';
import { tinyRun } from '../testing/search/event-faults.ts';
import { DiskErrors } from './disk-faults.ts';

const sandbox = new Sandbox();
const correct = SYSTEMS.find(({ code, fails }) => !fails && code?.includes('disk.sync')) ?? expect.unreachable();
const FAULTS = '--seed 1 --rate 50 --key-count 1 --nemesis disk:fail-sync@1';

/** Each replaces `disk.sync` in a correct protocol. */
const SYNCS = {
  'stops at an error': '(file, done) => disk.sync(file, (error) => { if (error) throw error; done(); })',
  'damages its data at an error': `(file, done) => disk.sync(file, (error) => {
    if (!error) return done();
    disk.write(file, Buffer.from(JSON.stringify({ ...saved, values: Array(1000).fill(-1) })));
    disk.sync(file, () => { throw error; });
  })`,
  'rejects once': "(file, done) => { if (saved.writes === 5) Promise.reject(new Error('unrelated')); done(); }",
  'throws without an error': "(file, done) => { if (saved.writes > 5) throw new Error('unrelated'); done(); }",
};

test.each([
  ['stops at an error', 'sim', []],
  ['damages its data at an error', 'sim', ['linearizable']],
  ['throws without an error', 'sim', ['nodes']],
  ['stops at an error', 'local', []],
  ['throws without an error', 'local', ['nodes']],
  ['rejects once', 'local', ['nodes']],
] as const)('a protocol that %s, in %s, breaks %j', async (habit, env, violated) => {
  const code = String(correct.code).replace('disk.sync', `(${SYNCS[habit]})`);
  const target = new Project(sandbox.path(), { ...correct, code }, { file: 'target.mjs' }).path('target.mjs');
  const longer = env === 'sim' ? '--time-limit 20' : '--time-limit 12 --fabric proxy --recovery 10 --fail-fast';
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

/** After an error, it serves nobody, so the recovery waits for its restart. It syncs once more before it stops. */
const slowStop = (ms: number) => `(file, done) => isStopping || disk.sync(file, (error) => {
  if (!error) return done();
  isStopping = true;
  timers.after(${ms}, () => disk.sync(file, () => { throw error; }));
})`;

test.each([
  ['sim', 10_000, { timeLimitSeconds: 20 }],
  ['local', 5_000, { timeLimitSeconds: 4, rate: 100, fabric: 'proxy' }],
] as const)(
  'in %s, a stop %i ms after the errors is no crash, and the restart is recorded',
  async (env, ms, options) => {
    const code = String(correct.code)
      .replace('invariant }) {', 'invariant, timers }) { let isStopping = false;')
      .replace('disk.sync', `(${slowStop(ms)})`);
    const data = { ...correct.data, scenarios: { once: ['disk:fail-sync+all', 'wait 1', 'heal all', 'wait 30'] } };
    const target = new Project(sandbox.path(), { ...correct, data, code }, { file: 'target.mjs' }).path('target.mjs');
    const { result, history } = await tinyRun(target, { env, nemesis: 'once@1', recoverySeconds: 30, ...options });
    expect(result.checkers.nodes).toMatchObject({ valid: true });
    expect(history.filter(isRestartEvent).map(({ value }) => value)).toEqual([{ node: 'n1', cause: 'disk-errors' }]);
  },
);

test('a process that works on after an error loses its excuse', () => {
  let nowMs = 0;
  const errors = new DiskErrors(() => nowMs);
  errors.failed();
  const excuses = [4_999, 5_000].map((atMs) => {
    nowMs = atMs;
    for (let sync = 0; sync < 20; sync++) errors.synced();
    return errors.excuseEnd;
  });
  expect(excuses).toEqual([true, false]);
});

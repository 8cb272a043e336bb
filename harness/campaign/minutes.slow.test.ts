/** How a campaign spends its minutes on runs in real time. The runs are fake, and each takes 5 s more than its plan. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StartFailure } from '../core/errors.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import type { TestResult } from '../runner/result.ts';
import { type RunPool, unjudgedOutcome } from '../search/run-pool.ts';
import { SideBySide } from '../search/side-by-side.ts';
import { entriesOf, withAllMinutes } from './draws/index.ts';
import { driveCampaign } from './drive.ts';
import { Journal } from './journal.ts';
import type { EntryRequest } from './plan-file.ts';
import { RealRuns } from './real-lane.ts';

let folder = '';
let nowMs = 0;
let onRun: (ordinal: number) => unknown;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness-minutes-'));
  nowMs = 0;
  onRun = () => {};
  let ordinal = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  vi.spyOn(RealRuns.prototype, 'run').mockImplementation(async (plan) => {
    const isInvalid = (await onRun(++ordinal)) === 'invalid';
    const wallMs = 1_000 * plan.timeLimitSeconds + 5_000;
    nowMs += wallMs;
    const checkers = isInvalid ? { liveness: { valid: false, because: 'No recovery.' } as const } : {};
    const { version, seed } = plan;
    const counts = { checkers, ops: {}, nemesis: {}, counts: {}, operations: 1, virtualMs: 1, wallMs };
    const result: TestResult = {
      ...counts,
      version,
      seed,
      plan,
      valid: !isInvalid,
      run: null,
      replay: '',
      interrupted: false,
    };
    return { result, run: null, without: [] };
  });
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true, force: true });
});

const pool: RunPool = {
  jobs: 1,
  async run() {
    nowMs += 10_000;
    return unjudgedOutcome('made', 'No.');
  },
  close: async () => {},
};

function create(request: EntryRequest, { isCounted = false } = {}): void {
  const plain = entriesOf({ target: ['raft'], env: ['local'], 'time-limit': '20', ...request }, () => '');
  const entries = isCounted ? plain : withAllMinutes(plain, request);
  const shard = { index: 1, of: 1 };
  Journal.create(folder, { version: 1, name: 'test', seed: 3, minutes: 3, runs: null, shard, entries }).close();
}

/** Continues the campaign, and returns a letter for each run: `s` if it is simulated, or else that of its outcome. */
async function drive({ signal = new AbortController().signal, refused = new Set<string>() } = {}): Promise<string> {
  const journal = Journal.open(folder);
  await driveCampaign({ journal, pool, store: folder, signal, refused, now: () => nowMs, onRefusal: () => {} });
  journal.close();
  return journal.records.map(({ lane, outcome }) => (lane === 'real' ? outcome[0] : 's')).join('');
}

test('begins no run that would end after the limit, also if it is resumed', async () => {
  create({});
  const stop = new AbortController();
  onRun = (ordinal) => ordinal === 4 && stop.abort();
  expect(await drive({ signal: stop.signal })).toBe('vvvv');
  expect(await drive()).toBe('vvvvvvv');
  expect(await drive()).toBe('vvvvvvv');
});

test('passes over a run that is too long for the rest of the time', async () => {
  create({ 'time-limit': '20,150' });
  const { length } = await drive();
  expect(length).toBeGreaterThan(1);
  expect(nowMs).toBeGreaterThan(150_000);
  expect(nowMs).toBeLessThanOrEqual(180_000);
});

test.each([
  [undefined, [1], 'iv'],
  ['timers were late', [1, 2], 'iv'],
  ['timers were late', [1], 'uv'],
])('if %s, and the attempts %j are invalid, the runs are "%s"', async (overload, invalid, expected) => {
  create({ runs: 2 });
  const { enter } = SideBySide.prototype;
  let seats = 0;
  vi.spyOn(SideBySide.prototype, 'enter').mockImplementation(async function (this: SideBySide, isAlone) {
    return Object.assign(await enter.call(this, isAlone), seats++ === 0 && { hadCompany: true, overload });
  });
  onRun = (ordinal) => invalid.includes(ordinal) && 'invalid';
  expect(await drive()).toBe(expected);
});

test('episodes that have begun are not aborted, also if they are not the first run', async () => {
  // A stand-in allows episodes, as a database does, and needs no server on this machine.
  const shop = `export default {
    name: 'shop',
    services: { api: { command: 'node api.mjs', port: 8080 } },
    outside: { 'mail.example.com': 'mail' },
    requests: { order: { request: 'POST /orders' } },
    rules: { 'no order': { when: 'in the end', never: ({ ok }) => ok.order } },
  };`;
  const file = join(folder, 'target.mjs');
  writeFileSync(file, shop);
  writeFileSync(join(folder, 'api.mjs'), '');
  await loadTargetFile(file, folder);
  create({ target: ['raft', file], env: ['sim'] });
  const { run } = pool;
  let isAborted: boolean | undefined;
  vi.spyOn(pool, 'run').mockImplementation(async (plan, signal) => {
    if (plan.episodes === undefined) return run(plan);
    nowMs += 180_000;
    // The driver's timer is due earlier.
    await sleep(250);
    isAborted = signal?.aborted;
    return run(plan);
  });
  expect([await drive(), isAborted]).toEqual([expect.stringMatching(/^ss/), false]);
});

test('a number of runs that was given ends it earlier', async () => {
  create({ runs: 2 });
  expect(await drive()).toBe('vv');
});

test('an entry that does not use all minutes keeps its three runs', async () => {
  create({}, { isCounted: true });
  expect(await drive()).toBe('vvv');
});

test('on one core, the simulation gets half of the time', async () => {
  create({ env: ['sim', 'local'] });
  expect(await drive()).toBe('vvvsssssssssss');
});

test('ends at once if the environment does not work', async () => {
  create({});
  expect(await drive({ refused: new Set(['local']) })).toBe('');
});

test.each([
  [[3], 'vvuvvvvv'],
  [[3, 4], 'vvu'],
  [[1], ''],
])('if the clusters %j do not start, the runs are "%s"', async (failing, expected) => {
  create({});
  onRun = (ordinal) => {
    if (failing.includes(ordinal)) throw new StartFailure('n1 did not start');
  };
  expect(await drive()).toBe(expected);
});

test('stops the simulated runs that are still going on when the minutes are over', async () => {
  create({ env: ['sim'] });
  let begun = 0;
  const run: RunPool['run'] = (plan, signal) =>
    ++begun === 1
      ? pool.run(plan)
      : new Promise((resolve) => {
          nowMs += 100_000;
          signal?.addEventListener('abort', () => resolve(undefined));
        });
  const journal = Journal.open(folder);
  const { signal } = new AbortController();
  const slow = { ...pool, jobs: 2, run };
  await driveCampaign({ journal, pool: slow, store: folder, signal, refused: new Set(), now: () => nowMs });
  journal.close();
  expect([begun, journal.records.length]).toEqual([3, 1]);
});

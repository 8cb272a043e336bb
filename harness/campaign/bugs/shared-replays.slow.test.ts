/** Which runs the replays of a night make. The system is correct, so each try passes. */
import { expect, test, vi } from 'vitest';
import { runTest } from '../../runner/run.ts';
import { Sandbox } from '../../testing/cli.ts';
import { planWith } from '../../testing/runner.ts';
import type { KnownBug } from './known-bugs.ts';
import { OUT_OF_TIME, type ReplayOptions } from './replays.ts';
import { SharedReplays } from './shared-replays.ts';

vi.mock(import('../../runner/run.ts'), { spy: true });

const sandbox = new Sandbox();

const bugOf = (name: string, seed: number): KnownBug => ({
  name,
  target: 'raft',
  plan: { ...planWith({ target: 'raft', nodes: 3, timeLimitSeconds: 1 }), seed },
  identity: { checker: 'linearizable', kind: 'stale-read', isShrunk: false },
  failure: { checker: 'linearizable', shape: 'stale-read', because: 'Stale read.' },
  firstNight: null,
  nightBefore: null,
  file: `${name}.json`,
  accepted: null,
});

/** Also returns the seeds of the runs that it has begun. */
async function replay(replays: SharedReplays, bug: KnownBug, more: Partial<ReplayOptions> = {}) {
  vi.mocked(runTest).mockClear();
  const options = { store: sandbox.path('store'), signal: new AbortController().signal, warn: expect.unreachable };
  const replayed = await replays.of(bug, { ...options, ...more });
  return { ...replayed, seeds: vi.mocked(runTest).mock.calls.map(([plan]) => plan.seed) };
}

test('equal files cost one replay', async () => {
  const replays = new SharedReplays();
  const first = await replay(replays, bugOf('one', 1));
  expect([first.passed, first.doubt]).toEqual([21, undefined]);
  expect(await replay(replays, bugOf('copy', 1))).toEqual({ ...first, seeds: [] });
  expect((await replay(replays, bugOf('other', 100))).seeds).toContain(120);
});

test('a replay goes on where the time has ended it', async () => {
  const [replays, bug, time] = [new SharedReplays(), bugOf('one', 1), new AbortController()];
  const none = await replay(replays, bug, { until: AbortSignal.abort() });
  expect([none.doubt, replays.neededMs(() => 1e9)]).toEqual([OUT_OF_TIME, 1e9]);

  expect(replays.reopen(new Map([[bug, none]]))).toEqual([bug]);
  const some = await replay(replays, bug, { until: time.signal, onProgress: ({ runs }) => runs === 5 && time.abort() });
  expect(some).toMatchObject({ passed: 6, isCutShort: true, doubt: undefined });

  replays.reopen(new Map([[bug, some]]));
  const all = await replay(replays, bug);
  expect(all).toMatchObject({ passed: 21, isCutShort: false, doubt: undefined });
  expect(all.seeds).toEqual(Array.from({ length: 15 }, (_, at) => 7 + at));
  expect(replays.reopen(new Map([[bug, all]]))).toEqual([]);
});

/** Checks the events of disks together with their side in the runner, without a mount. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DiskEvents, type WatchedDisk } from '../../real/disk-events.ts';
import { DiskWatch } from './watch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function machineOf(id: string) {
  const watch = new DiskWatch();
  const disk: WatchedDisk = {
    watch: (waits, listener) => watch.set(waits, (event) => void setTimeout(listener, 1, event)),
    release: () => watch.release(),
  };
  return { id, isUp: true, isPaused: false, disk, watch };
}

const UNSYNCED = { data: true, names: false };
const AT_LOG = { actions: ['write'], kind: 'log-#', skip: 0, halts: true } as const;

test('a rare file is one kind like a common one, and a kind with a waiting fault is not offered', () => {
  const n1 = machineOf('n1');
  const events = new DiskEvents([n1]);
  const cancel = events.waitFor({ ...AT_LOG, skip: 100 }, vi.fn());
  for (let i = 0; i < 100; i++) n1.watch.saw('write', `log-${i}`, UNSYNCED);
  n1.watch.saw('sync', 'snapshot', UNSYNCED);
  vi.advanceTimersByTime(1);
  expect(events.kinds).toEqual([{ action: 'sync', kind: 'snapshot', seenOn: ['n1'] }]);
  expect(cancel()).toBe(true);
  expect(events.kinds.map(({ kind }) => kind)).toEqual(['log-#', 'snapshot']);
});

test('only the first running node is held, and it has time to answer before a power failure', async () => {
  const machines = [{ ...machineOf('n1'), isUp: false }, machineOf('n2'), machineOf('n3')];
  const happened = vi.fn();
  const cancel = new DiskEvents(machines).waitFor({ ...AT_LOG, cutsPower: true }, happened);
  for (const { watch } of machines) watch.saw('write', 'log-1', UNSYNCED);
  vi.advanceTimersByTime(50);
  expect(machines.map(({ watch }) => watch.hold !== undefined)).toEqual([false, true, false]);
  await expect(machines[1]?.watch.hold?.callReturns).resolves.toBeUndefined();
  expect([cancel(), happened.mock.calls]).toEqual([false, []]);
  vi.runAllTimers();
  expect(happened.mock.calls).toMatchObject([[{ node: 'n2', kind: 'log-#' }]]);
  expect(machines.filter(({ watch }) => watch.hold)).toEqual([]);
});

test('an interceptor holds each call until it has decided, and the node where it crashes', async () => {
  const n1 = machineOf('n1');
  const crash = vi.fn();
  new DiskEvents([n1]).intercept(({ kind }, { data }) =>
    kind === 'head' && data ? { cutsPower: false, crash } : undefined,
  );
  const returned: string[] = [];
  for (const file of ['log', 'head']) {
    n1.watch.saw('write', file, UNSYNCED);
    void n1.watch.hold?.callReturns.then(() => returned.push(file));
    await vi.advanceTimersByTimeAsync(10);
  }
  expect([returned, crash.mock.calls.length]).toEqual([['log'], 1]);
});

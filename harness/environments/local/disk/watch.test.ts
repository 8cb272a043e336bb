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

const AT_LOG = { actions: ['write'], kind: 'log-#', skip: 0, halts: true } as const;

test('a rare file is one kind like a common one, and a kind with a waiting fault is not offered', () => {
  const n1 = machineOf('n1');
  const events = new DiskEvents([n1]);
  const cancel = events.waitFor({ ...AT_LOG, skip: 100 }, vi.fn());
  for (let i = 0; i < 100; i++) n1.watch.saw('write', `log-${i}`);
  n1.watch.saw('sync', 'snapshot');
  vi.advanceTimersByTime(1);
  expect(events.kinds).toEqual([{ action: 'sync', kind: 'snapshot', seenOn: ['n1'] }]);
  expect(cancel()).toBe(true);
  expect(events.kinds.map(({ kind }) => kind)).toEqual(['log-#', 'snapshot']);
});

test('only the first running node is held, and it has time to answer before a power failure', () => {
  const machines = [{ ...machineOf('n1'), isUp: false }, machineOf('n2'), machineOf('n3')];
  const happened = vi.fn();
  const cancel = new DiskEvents(machines).waitFor({ ...AT_LOG, cutsPower: true }, happened);
  for (const { watch } of machines) watch.saw('write', 'log-1');
  vi.advanceTimersByTime(50);
  expect(machines.map(({ watch }) => watch.hold?.includesCall)).toEqual([undefined, false, undefined]);
  expect([cancel(), happened.mock.calls]).toEqual([false, []]);
  vi.runAllTimers();
  expect(happened.mock.calls).toMatchObject([[{ node: 'n2', kind: 'log-#' }]]);
  expect(machines.filter(({ watch }) => watch.hold)).toEqual([]);
});

import { expect, test } from 'vitest';
import { byInterest, extractOf, type StackGroup } from './stacks.ts';

const group = (size: number, state: string, ...functions: string[]): StackGroup => ({
  program: 'store',
  processes: [1],
  kind: 'goroutine',
  state,
  ids: Array.from({ length: size }, (_, id) => id),
  names: [],
  frames: functions.map((name) => ({
    program: 'store',
    address: '0x1',
    function: name,
    file: '/a/leader.go',
    line: 7,
  })),
});
const atLock = (size: number, name: string) => group(size, 'sync.RWMutex.RLock', 'sync.(*RWMutex).RLock', name);

test('the one that deadlocks comes before those that queue behind it, and idle groups by their size', () => {
  const idle = [group(9, 'select', 'main.pool'), group(1, 'select', 'main.timer')];
  const ordered = [atLock(1, 'main.add'), atLock(5, 'main.write'), ...idle];
  expect(ordered.toReversed().toSorted(byInterest)).toEqual(ordered);
});

test('a long name gets a line of its own', () => {
  expect(extractOf([atLock(1, 'lead.(*leaderController).AddFollower'), atLock(5, 'main.write')], 78)).toEqual([
    '1 goroutine [sync.RWMutex.RLock]',
    '    in lead.(*leaderController).AddFollower (leader.go:7)',
    '5 goroutines [sync.RWMutex.RLock] main.write (leader.go:7)',
  ]);
});

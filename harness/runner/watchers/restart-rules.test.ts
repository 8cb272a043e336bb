/** For how long a fault excuses a crash. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';
import { secondsToNs } from '../../core/time.ts';
import { RestartRules } from './restart-rules.ts';

type Event = readonly [second: number, f: string, value: Json];

const fault = (second: number, f: string): readonly Event[] => [
  [second, f, { nemesis: 'kill', decision: {} }],
  [second, f, { nemesis: 'kill', decision: {}, bites: 1 }],
];
const healing = (second: number): readonly Event[] => [
  [second, 'heal-all', { phase: 'start' }],
  [second, 'heal-kill', { nemesis: 'kill', bites: 0 }],
  [second, 'heal-all', { phase: 'done' }],
];

test.each<[string, readonly Event[], number, boolean]>([
  ['no fault', [], 1, false],
  ['a healing without a fault', healing(5), 6, false],
  ['a restart by the rule', [[5, 'restarted', { node: 'api', cause: 'restart-rule' }]], 6, false],
  ['a fault that is being injected', fault(5, 'start-kill').slice(0, 1), 5, true],
  ['a fault that still lasts', fault(5, 'start-kill'), 100, true],
  ['a fault that has just ended', [...fault(5, 'start-kill'), ...fault(20, 'stop-kill')], 30, true],
  ['a fault that ended long ago', [...fault(5, 'start-kill'), ...fault(20, 'stop-kill')], 31, false],
  ['an old fault and a new healing', [...fault(5, 'start-kill'), ...fault(6, 'stop-kill'), ...healing(30)], 31, false],
  ['a fault that was healed', [...fault(5, 'start-kill'), ...healing(30)], 31, true],
  ['a recent fault of one moment', fault(5, 'snapshot'), 15, true],
  ['an old fault of one moment', fault(5, 'snapshot'), 16, false],
])('a crash after %s', (_, events, second, isExcused) => {
  const rules = new RestartRules(10, () => secondsToNs(second));
  for (const [index, [time, f, value]] of events.entries())
    rules.record({ index, time: secondsToNs(time), process: 'nemesis', type: 'info', f, value } as Op);
  const crash = { node: 'api', error: 'Error: no database\n    at main', isOfStart: false };
  expect(rules.excuses(crash)).toBe(isExcused);
  expect(Object.values(rules.conclude().warnings ?? {})).toEqual([
    isExcused
      ? 'In one run, a restart rule excused 1 crash of api after faults: "Error: no database".'
      : expect.stringMatching(/does not excuse the crash of api, .* in the 10 s before/),
  ]);
});

test.each<[string, crashes: number[], pendingUntil: number]>([
  ['no crash', [], 0],
  ['one crash', [6], 22],
  ['a slow loop that a fault has interrupted', [6, 9], 26],
  ['a loop after the healing', [21, 23], 27],
  ['crashes that lie far apart', [6, 21], 23],
  ['a crash without an excuse', [29, 31], 0],
])('the recovery waits for a service after %s', (_, crashes, pendingUntil) => {
  let second = 0;
  const rules = new RestartRules(10, () => secondsToNs(second));
  for (const [index, [time, f, value]] of [...fault(5, 'start-kill'), ...healing(20)].entries())
    rules.record({ index, time: secondsToNs(time), process: 'nemesis', type: 'info', f, value } as Op);
  for (second of crashes) rules.excuses({ node: 'api', error: '', isOfStart: false });
  const pending = [-0.1, 0].map((offset) => {
    second = pendingUntil + offset;
    return rules.isPending();
  });
  expect(pending).toEqual([pendingUntil > 0, false]);
});

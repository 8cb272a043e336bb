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
  const rules = new RestartRules(10);
  for (const [index, [time, f, value]] of events.entries())
    rules.record({ index, time: secondsToNs(time), process: 'nemesis', type: 'info', f, value } as Op);
  const crash = { node: 'api', error: 'Error: no database\n    at main', isOfStart: false };
  expect(rules.excuses(crash, secondsToNs(second))).toBe(isExcused);
  expect(Object.values(rules.conclude().warnings ?? {})).toEqual([
    isExcused
      ? 'In one run, a restart rule excused 1 crash of api after faults: "Error: no database".'
      : expect.stringMatching(/does not excuse the crash of api, .* in the 10 s before/),
  ]);
});

/** A clock that was ahead excuses a rule that came to hold too late, and no rule that was broken. */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { RULE_EVENT } from '../../workloads/api/rule-event.ts';
import { ruleChecker } from '../../workloads/api/verdicts.ts';
import { withExcuses } from './excuses.ts';

const DOUBTS = { recoveryDoubts: ['It may be the clocks.'] };

test.each([
  ['missed', DOUBTS, 'unknown'],
  ['missed', {}, false],
  ['broken', DOUBTS, false],
  ['held', DOUBTS, true],
])('a rule that is %s, with %j', async (outcome, doubts, valid) => {
  const found = { count: 1, rows: [{ id: 1 }], operations: [] };
  const value = { rule: 'jobs end', checks: 3, skipped: 0, waitedMs: 5_000, outcome, ...found };
  const history = [{ index: 0, time: 0, process: 'nemesis', type: 'info', f: RULE_EVENT, value }] as Op[];
  const checker = ruleChecker('jobs end', []);
  const verdict = await checker.check(history, new AbortController().signal);
  const report = { counts: {}, violations: [], crashes: [], ...doubts };
  const items = withExcuses([{ kind: 'checker', name: checker.name, verdict }], history, report);
  expect(items.map((one) => one.verdict.valid)).toEqual([valid]);
});

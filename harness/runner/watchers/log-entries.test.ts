/** What an entry of `logs` that was not read does to the verdict of a run. */
import { expect, test } from 'vitest';
import { checkedBy, ofHarness } from '../verdict/checklist.ts';
import { LogEntries, type LogPlan } from './log-entries.ts';

const SIM = { env: 'sim' };
const replayOf = (checker: string) => ({ ...SIM, reproduction: { failure: { checker } } }) as LogPlan;

test.each<[string, LogPlan, read: string[], unread: string[], states: string[], valid: boolean | 'unknown']>([
  ['all exist', SIM, ['a', 'b/'], [], ['held', 'held'], true],
  ['one never existed', SIM, ['a', 'b/inner'], [], ['held', 'nothing to judge'], 'unknown'],
  ['one node could not be read', SIM, ['a', 'b'], ['a'], ['undecided', 'held'], 'unknown'],
  ['a link could not be read', SIM, ['a', 'b'], ['b/link'], ['held', 'held', 'undecided'], 'unknown'],
  ['the nodes were running before', { env: 'existing' }, [], [], [], true],
  ['a stale read is replayed', replayOf('linearizable'), [], [], ['nothing to judge', 'nothing to judge'], true],
  ['a line is replayed with a log', replayOf('logs'), ['a'], [], ['held', 'nothing to judge'], true],
  ['a line is replayed without one', replayOf('logs'), [], [], ['nothing to judge', 'nothing to judge'], 'unknown'],
])('%s', (_, plan, read, unread, states, valid) => {
  const entries = new LogEntries(['./a', 'b'], plan);
  for (const path of read) entries.note(path, 'read');
  for (const path of unread) entries.note(path, 'unread');
  const checked = checkedBy([...ofHarness({ nodes: { valid: true } }), ...entries.items()]);
  expect([checked.checklist.slice(1).map(({ state }) => state), checked.valid]).toEqual([states, valid]);
});

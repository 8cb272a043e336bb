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
  for (const path of read) entries.note('n1', path, 'read');
  for (const path of unread) entries.note('n1', path, 'unread');
  const checked = checkedBy([...ofHarness({ nodes: { valid: true } }), ...entries.items()]);
  expect([checked.checklist.slice(1).map(({ state }) => state), checked.valid]).toEqual([states, valid]);
});

test.each<[string, logs: string[], had: { [node: string]: string[] }, clauses: string[], twins?: string]>([
  ['each service has its own', ['a', 'b'], { n1: ['a'], n2: ['a'], worker: ['b'] }, []],
  ['a replica lacks one', ['a', 'b'], { n1: ['a', 'b'], n2: ['b'], worker: ['b'] }, ['the log a of n2']],
  ['a service has none', ['a'], { n1: ['a'], n2: ['a'] }, ['the log a of worker']],
  ['each replica has its own', ['n1.log', 'n2.log', 'b'], { n1: ['n1.log'], n2: ['n2.log'], worker: ['b'] }, []],
  [
    'only one is listed',
    ['n1/n1.log', 'b'],
    { n1: ['n1/n1.log'], worker: ['b'] },
    ['the log n1/n1.log of n2'],
    'n2/n2.log',
  ],
  ['a name is part of a word', ['main1.log', 'b'], { n1: ['main1.log'], worker: ['b'] }, ['the log main1.log of n2']],
  ['all write a file with the name of one', ['n1.log'], { n1: ['n1.log'], n2: ['n1.log'], worker: ['n1.log'] }, []],
])('the logs of several nodes: %s', (_, logs, had, clauses, twins) => {
  const entries = new LogEntries(logs, SIM, [['n1', 'n2'], ['worker']]);
  for (const [node, paths] of Object.entries(had)) for (const path of paths) entries.note(node, path, 'read');
  expect(entries.notReached.map((clause) => clause.split(',')[0])).toEqual(clauses);
  const doubts = entries.items().flatMap(({ verdict }) => (verdict.valid === true ? [] : verdict.because));
  expect(doubts).toEqual(twins === undefined ? [] : [expect.stringContaining(`Add ${twins},`)]);
});

import { expect, test } from 'vitest';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { entriesOf } from '../entries.ts';
import type { Regressions } from './bug-file.ts';
import { knownBugs } from './known-bugs.ts';

test.each([
  ['the target paxos', { target: 'paxos' }],
  ['the planted bug retry-applied-twice', { bug: ['retry-applied-twice'] }],
  ['the environment local', { env: 'local' }],
  ['other settings of raft', { settings: { witness: 'vote-only' } }],
])('a file that is left out says that it is for %s', (part, options) => {
  const plan = planOf({ ...DEFAULTS, seed: 1, target: 'raft', ...options });
  const files = [{ name: 'bug', file: 'bug.json', target: plan.target, plan }] as unknown as Regressions['bugs'];
  const entries = entriesOf({ target: ['raft'] }, () => '');
  expect(knownBugs(files, [], { entries, store: 'store', cwd: '.' })).toEqual({
    known: [],
    notReplayed: [`bug.json is for ${part}, which this campaign does not test`],
  });
});

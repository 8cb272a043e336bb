import { expect, test } from 'vitest';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { entriesOf } from '../entries.ts';
import type { Regressions } from './bug-file.ts';
import { knownBugs } from './known-bugs.ts';

const PLANTED = { bug: ['retry-applied-twice'] };

test.each<[part: string, options: object, campaign?: object]>([
  ['the target paxos', { target: 'paxos' }],
  ['the planted bug retry-applied-twice', PLANTED],
  ['the planted bug log-not-synced', { bug: ['log-not-synced'] }, PLANTED],
  ['the target raft without a planted bug', {}, PLANTED],
  ['the environment local', { env: 'local' }],
  ['other settings of raft', { settings: { witness: 'vote-only' } }],
])('a file that is left out says that it is for %s', (part, options, campaign) => {
  const plan = planOf({ ...DEFAULTS, seed: 1, target: 'raft', ...options });
  const files = [{ name: 'bug', file: 'bug.json', target: plan.target, plan }] as unknown as Regressions['bugs'];
  const entries = entriesOf({ target: ['raft'], ...campaign }, () => '');
  expect(knownBugs(files, [], { entries, store: 'store', cwd: '.' })).toEqual({
    known: [],
    notReplayed: [`bug.json is for ${part}, which this campaign does not test`],
  });
});

const failureWith = ({ name = 'bug', seed = 1, because = 'It read 1.', hash = 'a', kind = 'lost' }) => ({
  name,
  target: 'raft',
  identity: { checker: 'own', kind },
  failure: { because },
  calls: hash ? { hash } : undefined,
  plan: planOf({ ...DEFAULTS, seed, target: 'raft' }),
});

test.each([
  ['the same file keeps its repair', {}, [true]],
  ['another seed under that name is not repaired', { seed: 2, hash: '' }, [false]],
  ['another failure under that name is not repaired', { because: 'It read 2.', hash: '' }, [false]],
  ['other system calls under that name are not repaired', { hash: 'b' }, [false]],
  ['another violation of the same run is a second bug', { name: 'other', kind: 'twice' }, [undefined, true]],
  ['a renamed file is one bug', { name: 'other' }, [undefined]],
  ['a file with other system calls is a second bug', { name: 'other', hash: 'b' }, [undefined, true]],
])('after a repair, %s', (_, change, repaired) => {
  const old = failureWith({});
  const night = { failing: [], targets: [], bugs: [{ ...old, plan: JSON.stringify(old.plan), isRepaired: true }] };
  const scope = { entries: entriesOf({ target: ['raft'] }, () => ''), store: 'store', cwd: '.' };
  const { known } = knownBugs([failureWith(change)] as never, [night] as never, scope);
  expect(known.map(({ latest }) => latest?.isRepaired)).toEqual(repaired);
});

import { expect, test } from 'vitest';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { entriesOf } from '../draws/index.ts';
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

const failureWith = ({ name = 'bug', seed = 1, hash = 'a', kind = 'lost', atMs = 0, ...options }) => {
  const failure = { checker: 'own', shape: kind, because: 'The orders are wrong.' };
  const timing = { messages: 'constant', syncs: 'constant' };
  const events = {
    nodes: ['n1'],
    operations: [{ atMs, client: 0, contact: 'n1', f: 'read', value: { key: 0 } }],
    faults: [],
  };
  const reproduction = { version: 1, failure, timing, ...events, messages: [], untilMs: 10 };
  const plan = planOf({ ...DEFAULTS, seed, target: 'raft', ...options });
  return {
    name,
    target: 'raft',
    identity: { checker: 'own', kind },
    failure,
    calls: hash ? { hash, count: 1 } : undefined,
    plan: atMs === 0 ? plan : { ...plan, reproduction },
  };
};

const [PLAN, EVENTS] = [{ hash: '' }, { hash: '', atMs: 5 }];

test.each([
  ['the same system calls keep their repair', {}, {}, [true]],
  ['other system calls under that name are not repaired', {}, { hash: 'b' }, [false]],
  ['another violation of the same calls is a second bug', {}, { name: 'other', kind: 'twice' }, [undefined, true]],
  ['a renamed file keeps its repair', {}, { name: 'other' }, [true]],
  ['a file with other system calls is a second bug', {}, { name: 'other', hash: 'b' }, [undefined, true]],
  ['the same plan keeps its repair', PLAN, {}, [true]],
  ['another seed under that name is not repaired', PLAN, { seed: 2 }, [false]],
  ['another plan with that seed is not repaired', PLAN, { nodes: 7 }, [false]],
  ['another violation of that plan is not repaired', PLAN, { kind: 'twice' }, [false]],
  ['the same events keep their repair', EVENTS, {}, [true]],
  ['a renamed reproduction keeps its repair', EVENTS, { name: 'other' }, [true]],
  ['other events with the same seed and sentence are not repaired', EVENTS, { atMs: 6 }, [false]],
  ['another violation with the same seed and sentence is not repaired', EVENTS, { kind: 'twice' }, [false]],
])('after a repair, %s', (_, before, change, repaired) => {
  const old = failureWith(before);
  const night = { failing: [], targets: [], bugs: [{ ...old, plan: JSON.stringify(old.plan), isRepaired: true }] };
  const scope = { entries: entriesOf({ target: ['raft'] }, () => ''), store: 'store', cwd: '.' };
  const { known } = knownBugs([failureWith({ ...before, ...change })] as never, [night] as never, scope);
  expect(known.map(({ latest }) => latest?.isRepaired)).toEqual(repaired);
});

test.each([
  ['without a file', []],
  ['under its first name again', [{ ...failureWith({}), file: 'bug.json' }]],
])('a bug that came back after a rename is still open %s', (_, files) => {
  const nightOf = (name: string, isRepaired: boolean) => {
    const bug = failureWith({ name });
    return { failing: [], targets: [], bugs: [{ ...bug, plan: JSON.stringify(bug.plan), isRepaired }] };
  };
  const scope = { entries: entriesOf({ target: ['raft'] }, () => ''), store: 'store', cwd: '.' };
  const { known } = knownBugs(files as never, [nightOf('bug', true), nightOf('renamed', false)] as never, scope);
  expect(known.map(({ latest }) => latest?.isRepaired)).toEqual([false]);
});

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
    damaged: [],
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
  ['the same system calls are the same bug', {}, {}, [true]],
  ['another violation of the same calls is a second bug', {}, { name: 'other', kind: 'twice' }, [undefined, true]],
  ['a renamed file keeps its history', {}, { name: 'other' }, [true]],
  ['a file with other system calls is a second bug', {}, { name: 'other', hash: 'b' }, [undefined, true]],
  ['a renamed plan keeps its history', PLAN, { name: 'other' }, [true]],
  ['another seed is a second bug', PLAN, { name: 'other', seed: 2 }, [undefined, true]],
  ['a renamed reproduction keeps its history', EVENTS, { name: 'other' }, [true]],
  ['other events are a second bug', EVENTS, { name: 'other', atMs: 6 }, [undefined, true]],
])('after a night in which a bug has passed, %s', (_, before, change, passed) => {
  const old = failureWith(before);
  const night = { failing: [], targets: [], bugs: [{ ...old, plan: JSON.stringify(old.plan), hasPassed: true }] };
  const scope = { entries: entriesOf({ target: ['raft'] }, () => ''), store: 'store', cwd: '.' };
  const { known } = knownBugs([failureWith({ ...before, ...change })] as never, [night] as never, scope);
  expect(known.map(({ latest }) => latest?.hasPassed)).toEqual(passed);
});

test.each([
  ['without a file', []],
  ['under its first name again', [{ ...failureWith({}), file: 'bug.json' }]],
])('a bug that came back after a rename is still open %s', (_, files) => {
  const nightOf = (name: string, hasPassed: boolean) => {
    const bug = failureWith({ name });
    return { failing: [], targets: [], bugs: [{ ...bug, plan: JSON.stringify(bug.plan), hasPassed }] };
  };
  const scope = { entries: entriesOf({ target: ['raft'] }, () => ''), store: 'store', cwd: '.' };
  const { known } = knownBugs(files as never, [nightOf('bug', true), nightOf('renamed', false)] as never, scope);
  expect(known.map(({ latest }) => latest?.hasPassed)).toEqual([false]);
});

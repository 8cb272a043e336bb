/** Explains reproductions of planted bugs. `causes.slow.test.ts` does it for all of them. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { OpenedRun } from '../../histories/index.ts';
import { type Cause, causeOf, type Step } from '../explain/cause/steps.ts';
import { storeCause, storedCause } from '../explain/cause/stored-cause.ts';
import { searchCause, unfinishedWarning } from '../explain/cause-search.ts';
import { sizeOf } from '../plan/reproduction/reproduction.ts';
import { targetIn } from '../plan/test.ts';
import { regression } from '../testing/cli/regressions.ts';
import { falseStatements } from '../testing/fuzz/causes/false-steps.ts';
import { recorded } from '../testing/fuzz/causes/recorded-run.ts';

const wholeText = ({ text, detail = text }: Step): string => detail;

test('tells which events led to a stale read, and which node answered', async () => {
  const found = await causeOf(regression('raft-stale-leader-serves-reads'));
  expect(found?.cause).toBe(
    'n1 answers read on key 1 with null as leader of term 1, although n3 has become leader of term 2.',
  );
  expect(found?.rule).toMatch(/heartbeat|majority/);
  const needed = found?.steps.filter(({ isNeeded }) => isNeeded).map(({ text }) => text);
  expect(needed).toContain('n1 is partitioned from n2 and n3.');
  expect(found?.steps.at(-1)).toMatchObject({
    node: 'n1',
    timeMs: 590,
    untilMs: 590.6,
    text: 'Client 0 sends read. n1 answers null, without hearing from another node. n1 has term 1, n2 has 2.',
    detail: 'Client 0 sends read on key 1. n1 answers null, without hearing from another node.',
    isViolation: true,
  });
  expect(found?.focus).toMatchObject({ node: 'n1', atNs: 590_300_000 });
});

test.each([
  ['locks-new-leader-forgets-leases', 'After n3 is killed, the new leader n2 gives lock-2 to client 1 (token 2).'],
  ['quorum-tombstone-collected-early', 'After n1 receives nothing from n2 and n3, n1 misses remove on key 11.'],
  [
    'quorum-answered-before-sync',
    /^After n3 and n5 lose power and their unsynced writes, n3 answers read on key 4 with/,
  ],
  [
    'raft-deposed-leader-without-timer',
    /^After n1 receives nothing from n2, no node is the leader from 0\.500 s to the end/,
  ],
  ['raft-leader-not-counted', 'n1 stays leader of term 1, and no request succeeds.'],
  ['raft-votes-twice', /^After messages to and from n2 and n1 are delayed .+, n2 leads term 1, which n1 won before/],
])('names the cause of %s', async (name, cause) => {
  expect((await causeOf(regression(name)))?.cause).toMatch(cause);
});

test.each([
  ['kv-absent-equals-empty', /finishes its transaction\. n1 has answered "then" at revision 2\.$/],
  [
    'quorum-tombstone-collected-early',
    /n1 has answered that n2 has 333, n3 has 333 and n1 has 333, after receiving fetched/,
  ],
  ['shards-coordinator-decides-in-memory', /read of all accounts\. It returns 104, 96, 100, 100, 102, together 502/],
  ['elections-lower-coordinator-followed', 'Client 0 asks who leads. n5 answers that n4 leads.'],
])('puts the last step of %s into words', async (name, text) => {
  expect((await causeOf(regression(name)))?.steps.map(wholeText).at(-1)).toMatch(text);
});

test('marks the wrong answer as the violation, although others follow', async () => {
  const found = await causeOf(regression('multi-paxos-retry-applied-in-two-slots'));
  const marked = found?.steps.filter(({ isViolation }) => isViolation).map(wholeText);
  expect(marked).toEqual([expect.stringMatching(/^Client 1 finishes read on key 4\. n1 has answered 819/)]);
});

/** Each pattern matches a later step than the one before. */
test.each([
  [
    'shards-coordinator-decides-in-memory',
    [/^Client 0 sends transfer 2 /, /f finish.+commits true/, /^n2 is killed\. n2 loses 1 write /],
  ],
  [
    'locks-token-not-checked',
    [/^Client 0 sends increment/, /^Client 0 is paused/, /^Client 0 resumes/, /^Client 0 finishes/],
  ],
  [
    'shards-last-committer-wins',
    [/^Client 0 sends txn/, /^Client 1 sends txn/, /^Client 0 finishes/, /^Client 1 finishes/],
  ],
  [
    'quorum-read-not-written-back',
    [/^Client 2 sends read/, /reason repair.+\(lost\)/, /^Client 2 finishes.+n3 has answered 171/],
  ],
  ['paxos-own-value-preferred', [/^n1 gets promise \(.+value 356\}\) from n2.+sends accept \(.+value 357\)/]],
  [
    'raft-candidate-log-not-compared',
    [/lastLogIndex 0/, /^n5 gets vote \(term 2, voteGranted true.+from n4.+ Now n5 leads/],
  ],
  ['pbft-f-prepares-suffice', [/^n4 gets prePrepare .+ sends prepare .+ plus commit .+ Now n4 prepared/]],
  [
    'quorum-tombstone-collected-early',
    [/remove on key 11\. .+ n\d (?:sends|has sent) \w+ to n1 \(lost\)\.$/, /^n3 gets store .+value 333/],
  ],
])('tells the events of %s in their order', async (name, patterns) => {
  let texts = (await causeOf(regression(name)))?.steps.map(wholeText) ?? [];
  for (const pattern of patterns) {
    expect(texts).toContainEqual(expect.stringMatching(pattern));
    texts = texts.slice(texts.findIndex((text) => pattern.test(text)) + 1);
  }
});

test('the check of stories finds a false order, a misnamed message and a wrong node', async () => {
  const plan = regression('quorum-read-not-written-back');
  const [found, run] = [await causeOf(plan), await recorded(plan)];
  if (found === undefined) throw new Error('the regression has no cause');
  expect(falseStatements(found, run)).toEqual([]);
  const steps = found.steps.map((step) => ({ ...step, text: wholeText(step), detail: undefined }));
  const text = JSON.stringify({ ...found, steps });
  for (const [from, to, problem] of [
    ['"timeMs":20,', '"timeMs":21.2,', /false order: c2 sends no operation/],
    [
      /"Client 2 sends read on key 17\.[^"]*"[^}]*/,
      '"untilMs":21.2,"text":"Client 2 sends read on key 17. n3 answers 171."',
      /false order: the next step/,
    ],
    ['"label":"call"', '"label":"write 171"', /is misnamed/],
    ['"content":"id [1 1], key 17', '"content":"id [1 1], key 18', /has other contents/],
    ['n3 has answered', 'n1 has answered', /wrong node/],
    ['"text":"n3 gets fetched', '"text":"n2 gets fetched', /wrong node/],
    ['state.found [{value 171', 'state.found [{value 172', /sends no such store/],
    ['"timeMs":11.5,', '"timeMs":11,', /gets no such fetched/],
  ] as const) {
    const changed = text.replace(from, typeof from === 'string' ? to : `"",${to}`);
    expect(falseStatements(JSON.parse(changed) as Cause, run).join('\n')).toMatch(problem);
  }
});

test('leaves out an event that the failure does not need', async () => {
  const plan = regression('raft-stale-leader-serves-reads');
  const { operations, untilMs } = plan.reproduction;
  const idle = { atMs: untilMs - 1, client: 2, contact: 'n2', f: 'read', value: { key: 99 } };
  const longer = { ...plan, reproduction: { ...plan.reproduction, operations: [...operations, idle] } };
  expect((await causeOf(longer))?.steps).toEqual((await causeOf(plan))?.steps);
});

test('a needed operation that does not fit the screen has its step and its arrows', async () => {
  const plan = regression('multi-paxos-reads-unconfirmed');
  const { steps, picture } = (await causeOf(plan)) ?? expect.unreachable();
  const begun = steps.flatMap(({ text }, at) => (/^Client \d+ sends/.test(text) ? at + 1 : []));
  expect(steps.some(({ isExtra, isNeeded }) => isExtra && isNeeded)).toBe(true);
  expect(begun).toHaveLength(plan.reproduction.operations.length);
  expect(picture.messages.map(({ step }) => step)).toEqual(expect.arrayContaining(begun));
});

test('has no cause for a run that does not fail', async () => {
  expect(await causeOf({ ...regression('raft-stale-leader-serves-reads'), bug: null })).toBeUndefined();
});

test('tells a run with too many events from one replay', async () => {
  const plan = regression('raft-stale-leader-serves-reads');
  const { operations } = plan.reproduction;
  const idle = Array.from({ length: 70 }, (_, at) => ({
    atMs: at,
    client: 5,
    contact: 'n2',
    f: 'read',
    value: { key: 9 },
  }));
  const large = { ...plan, reproduction: { ...plan.reproduction, operations: [...operations, ...idle] } };
  const path = mkdtempSync(join(tmpdir(), 'harness-cause-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const search = { run: { path } as OpenedRun, plan, target: targetIn(plan), checker: 'linearizable', known: large };
  const { cause } = await searchCause(search, { warn: expect.unreachable });
  if (cause === undefined) throw new Error('the run has no cause');
  expect(cause.isReplayed).toBe(true);
  expect(cause.steps.filter(({ isNeeded }) => isNeeded)).toEqual([]);
  expect(cause.steps.map(({ text }) => text)).toContain('n1 is partitioned from n2 and n3.');
  expect(cause.steps.at(-1)).toMatchObject({ isViolation: true, node: 'n1' });
  expect(falseStatements(cause, await recorded(large))).toEqual([]);
});

test.each([
  [
    'raft-candidate-log-not-compared',
    'n4 (lastIndex 1) gets requestVote (lastLogIndex 0) from n5, and answers vote (voteGranted true, preVote false).',
  ],
  ['raft-candidate-log-not-compared', 'Instead, n4 and n5 receive nothing from n3.'],
  ['raft-late-snapshot-installed', 'The lastIndex of n2 falls from 4 to 3.'],
  ['raft-read-before-own-commit', 'n3 has commitIndex 6, n1 has 7.'],
  ['raft-log-cut-before-snapshot-synced', 'n1 loses 1 write to snapshot.'],
  ['raft-overwritten-entry-acknowledged', 'All faults are healed.'],
  ['locks-token-not-checked', 'Client 0 resumes.'],
  ['quorum-versions-by-wall-clock', 'fetched (value 207, stamp [1735689600951 n2.1])'],
  ['quorum-answered-before-sync', 'n3 and n5 restart.'],
  ['raft-deposed-leader-without-timer', 'This repeats 135 times'],
])('a step of %s says: %s', async (name, text) => {
  expect((await causeOf(regression(name)))?.steps.map((step) => step.text)).toContainEqual(
    expect.stringContaining(text),
  );
});

test('the check of stories reads the short steps', async () => {
  const plan = regression('raft-candidate-log-not-compared');
  const [found, run] = [await causeOf(plan), await recorded(plan)];
  for (const [from, to, problem] of [
    ['(lastIndex 1) gets', '(lastIndex 2) gets', /n4 has no lastIndex 2/],
    ['(lastLogIndex 0) from', '(lastLogIndex 1) from', /gets no such requestVote/],
    ['answers vote (voteGranted true', 'answers vote (voteGranted false', /n4 sends no such vote to n5/],
    ['to all. Now', 'to all (lost). Now', /sends no such appendEntries to n4/],
    ['n5 gets vote', 'n5 gets a second copy of vote', /no vote has arrived twice/],
    ['from n4 (1 of 2)', 'from n4 (out of order)', /no such message was overtaken/],
    ['n5 receives nothing from n3 and n4."', 'n3 and n4 restart."', /n3 has no start then/],
  ] as const) {
    const changed = JSON.parse(JSON.stringify(found).replace(from, to)) as Cause;
    expect(falseStatements(changed, run).join('\n')).toMatch(problem);
  }
});

test('counts a fault and its end once', () => {
  const { reproduction } = regression('raft-commit-past-last-new-entry');
  expect(reproduction.faults.map(({ f }) => f)).toEqual(['start-partition', 'stop-partition']);
  expect(sizeOf(reproduction).faults).toBe(1);
});

test('warns if the steps are from a large run that shrinking has not finished', () => {
  expect(unfinishedWarning(49, { cutShort: false, interrupted: true })).toContain('still has 49 events');
  expect(unfinishedWarning(49, { cutShort: true, interrupted: false })).toContain('still has 49 events');
  expect(unfinishedWarning(49, { cutShort: false, interrupted: false })).toBeUndefined();
  expect(unfinishedWarning(5, { cutShort: true, interrupted: true })).toBeUndefined();
});

test('stores a cause with its run, and refuses a damaged file', async () => {
  const plan = regression('raft-stale-leader-serves-reads');
  const found = await causeOf(plan);
  if (found === undefined) throw new Error('the regression has no cause');
  const path = mkdtempSync(join(tmpdir(), 'harness-cause-'));
  try {
    expect(storedCause({ path })).toBeUndefined();
    storeCause(path, found, plan);
    const file = join(path, 'cause.json');
    const text = readFileSync(file, 'utf8');
    const stored: unknown = { ...JSON.parse(JSON.stringify(found)), checker: 'linearizable' };
    expect(storedCause({ path })).toMatchObject(stored as object);
    expect(storedCause({ path })?.faults).toBe(sizeOf(plan.reproduction).faults);
    for (const [from, to, problem] of [
      ['"version": 1', '"version": 2', /cause\.json: expected version 1, got 2; harness shrink writes the file again/],
      ['"text":', '"words":', /cause\.json: expected the cause of a failure; the file was damaged or edited/],
      ['"endNs":', '"endNs": "late", "end":', /the file was damaged or edited/],
      ['{', '', /expected JSON/],
    ] as const) {
      writeFileSync(file, text.replace(from, to));
      expect(() => storedCause({ path })).toThrow(problem);
    }
  } finally {
    rmSync(path, { recursive: true });
  }
});

/**
 * The stories of runs that found planted bugs: their sentences, their next steps, and their layout in narrow terminals.
 */
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { styleOf } from '../report/layout.ts';
import { page } from '../report/terminal/page.ts';
import { RunStore } from '../testing/explain/inspect.ts';
import { planLine, type Story, storyOf } from './story.ts';

const store = new RunStore();

const BUGS: readonly (readonly [target: string, bug: string, checker: string, headline: RegExp, picture: RegExp])[] = [
  [
    'raft',
    'answered-before-replication',
    'linearizable',
    /^Lost update: clients \d+ and \d+ both replaced .+ in key \d+, by \d+ and by \d+\.$/,
    /╞═+╡/,
  ],
  [
    'raft',
    'overwritten-entry-acknowledged',
    'linearizable',
    /^(?:Client \d+ .+(?:but|which) nobody had written|(?:Stale read: client \d+ read|Lost update: client \d+ replaced) .+ (?:earlier|just before)|Lost update: clients \d+ and \d+ both replaced)/,
    /-> refused|╞═+╡/,
  ],
  [
    'raft',
    'commit-past-last-new-entry',
    'invariants',
    /^Two replicas executed different commands at the same log position/,
    /n\d+ +╪ breaks state machine safety|breaks state machine safety ╪/,
  ],
  [
    'raft',
    'state-not-synced',
    'invariants',
    /^A node went back to an earlier term: n\d stated \d+, but it had stated \d+ at .+, before a restart/,
    /breaks term never falls/,
  ],
  [
    'raft',
    'ungranted-vote-counted',
    'invariants',
    /^Two leaders in one term: n\d leads term \d+, which n\d won before/,
    /leads term/,
  ],
  [
    'raft',
    'log-not-synced',
    'invariants',
    /^A leader lacks a committed entry: n\d .+ without entry \d+, which was committed in term \d+/,
    /leads term/,
  ],
  [
    'raft',
    'leader-not-counted',
    'liveness',
    /^The cluster did not recover: none of \d+ operations by \d+ clients succeeded in the .+ s after the load ended\. The leader n\d commits nothing\.$/,
    /^/,
  ],
  ['quorum', 'versions-by-wall-clock', 'linearizable', /^Stale read: client \d+ read \S+ from key \d+, but/, /╞═+╡/],
  [
    'quorum',
    'read-not-written-back',
    'linearizable',
    /^Stale read: client \d+ read \S+ from key \d+, but client \d+ had already seen the newer \S+\.$/,
    /╞═+╡/,
  ],
  [
    'quorum',
    'merkle-tree-of-another-range',
    'convergence',
    /^The replicas of key \d+ still differ .+: n\d has/,
    /has .+ ┝━+┥/,
  ],
  [
    'quorum',
    'removed-without-tombstone',
    'acknowledged-writes',
    /^(?:An acknowledged write is lost|A removed key came back)/,
    /┝━+┥/,
  ],
  [
    'quorum',
    'unseen-sibling-overwritten',
    'siblings',
    /^An acknowledged write is lost: the write of \d+ to key \d+/,
    /┝━+┥/,
  ],
  [
    'locks',
    'expiry-by-wall-clock',
    'belief',
    /^Clients \d+ and \d+ both believed that they held lock-\d from .+ s to .+ s/,
    /holds lock-\d, token \d+ ╞═+╡/,
  ],
  [
    'locks',
    'expiry-outside-the-log',
    'invariants',
    /^Two replicas applied the same log, but their states differ: n\d stated .+, but n\d had stated/,
    /breaks replicas agree/,
  ],
  [
    'locks',
    'held-lock-granted-again',
    'tokens',
    /^[Cc]lients? .+ got the same token \d+ for two grants of lock-\d/,
    /-> token/,
  ],
];

describe.each(BUGS)('%s: %s', (target, bug, checker, headline, drawn) => {
  test('has a story that names the violation and fits into narrow terminals', async () => {
    const run = await store.runThatFinds(target, bug);
    const story = storyOf(run);
    expect(story.verdict).toBe(false);
    expect(story.checker).toBe(checker);
    expect(story.headline).toMatch(headline);
    expect(story.sentences.length).toBeGreaterThan(0);
    expect(story.missing).toEqual([]);
    expect(story.next.map(({ command }) => command.split(' ')[3])).toEqual(
      expect.arrayContaining(['replay', 'shrink', 'report']),
    );
    if (checker !== 'liveness')
      expect(story.witness.some(({ isCulprit }) => isCulprit) || checker === 'convergence').toBe(true);
    if (checker === 'linearizable') expect(story.tried.length).toBeGreaterThan(0);
    // A story is plain data, as --json prints it.
    expect(JSON.parse(JSON.stringify(story))).toEqual(withoutUndefined(story));
    expect(pageOf(story, 80, 80)).toMatch(drawn);
    for (const width of [40, 60, 80]) expectToFit(story, width);
    expect(planLine(run)).toContain(`planted bug ${bug}`);
  });
});

test('explains the verdict of a requested checker, and refuses an unknown checker', async () => {
  const run = await store.runThatFinds('locks', 'held-lock-granted-again');
  const others = ['linearizable', 'expiry'].map((checker) => storyOf(run, { checker }));
  expect(others.map(({ checker }) => checker)).toEqual(['linearizable', 'expiry']);
  expect(others[0]?.headline).toMatch(
    /^Token \d+ of lock-\d was granted twice|^Client \d+ got lock-\d with token \d+, but/,
  );
  expect(others[1]?.headline).toMatch(
    /^A lease ended too early: lock-\d was granted to client \d+ .+, although it was promised/,
  );
  expect(storyOf(run, { checker: 'stats' }).headline).toMatch(/^The checker stats found no violation|^Unknown verdict/);
  expect(() => storyOf(run, { checker: 'linearisable' })).toThrow(
    /no verdict of a checker linearisable.+did you mean linearizable\?.+belief/,
  );
});

function pageOf(story: Story, width: number, pictureWidth: number, isColoured = false): string {
  return page({ story, run: '/r', plan: 'a plan', pictureWidth }, { width, style: styleOf(isColoured) });
}

/** A line may be too long only if it is a single word, such as a path, because words are not broken. */
function expectToFit(story: Story, width: number): void {
  const text = pageOf(story, width, width);
  expect(text).not.toMatch(/undefined|NaN|\[object|Infinity/);
  const tooLong = text.split('\n').filter((line) => line.length > width && /\s/.test(line.trim().replace(/ \\$/, '')));
  expect(tooLong).toEqual([]);
  // Colours add no information: without them the text is the same.
  expect(stripVTControlCharacters(pageOf(story, width, width, true))).toBe(text);
}

const withoutUndefined = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

/** The invariants that the built-in targets state: they break before the damage, and the blind search can switch them off. */
import { expect, test } from 'vitest';
import { targetIn } from '../../plan/test.ts';
import { runTest } from '../../runner/run.ts';
import { regression } from '../../testing/cli/regressions.ts';
import { withoutMonitors } from './search.ts';

test.each([
  ['raft-votes-twice', 'one vote per term'],
  ['raft-state-not-synced', 'term never falls'],
  ['raft-late-request-truncates', 'entries stay in their term'],
  ['raft-late-snapshot-installed', 'commit index never falls'],
  ['raft-entries-appended-again', 'log matching'],
  ['raft-commit-past-last-new-entry', 'state machine safety'],
  ['raft-sessions-left-out', 'replicas agree'],
  ['locks-expiry-outside-the-log', 'replicas agree'],
  ['locks-tokens-start-anew', 'a token names one grant'],
  ['quorum-version-reused-after-restart', 'a version names one write'],
  ['quorum-hint-replayed-over-newer', 'version never falls'],
])('%s breaks "%s", and still fails as recorded', async (name, invariant) => {
  const plan = regression(name);
  const watched = await runTest(plan, { store: null });
  const witness = expect.arrayContaining([expect.objectContaining({ invariant })]);
  expect(watched.checkers.invariants).toMatchObject({ witness });
  expect(watched.reproduction?.failed).toBe(true);
  const unwatched = await runTest(plan, { store: null, target: withoutMonitors(targetIn(plan)) });
  expect(unwatched.checkers.invariants?.valid).toBe(true);
  expect(unwatched.counts.events).toBe(watched.counts.events);
});

test('a reproduction shows its recorded invariant first, and names those that broke earlier', async () => {
  const { checkers } = await runTest(regression('raft-votes-twice'), { store: null });
  const details = expect.arrayContaining([
    expect.stringMatching(/^Earlier: one vote per term: n\d stated "n\d" for term 1/),
  ]);
  expect(checkers.invariants).toMatchObject({ finding: { kind: 'election-safety', details } });
});

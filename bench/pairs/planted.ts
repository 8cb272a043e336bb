/** The pairs of planted bugs, and the switch for them. A plan can name only one bug, so this changes the rules of the target. */

import { lockBugs } from '../../targets/locks/bugs.ts';
import { LOCK_RULES } from '../../targets/locks/rules.ts';
import { quorumBugs } from '../../targets/quorum/bugs.ts';
import { QUORUM_RULES } from '../../targets/quorum/rules.ts';
import { raftBugs } from '../../targets/raft/bugs.ts';
import { RAFT_RULES } from '../../targets/raft/rules.ts';

const TARGETS = {
  raft: { rules: RAFT_RULES, correct: { ...RAFT_RULES }, bugs: raftBugs },
  locks: { rules: LOCK_RULES, correct: { ...LOCK_RULES }, bugs: lockBugs },
  quorum: { rules: QUORUM_RULES, correct: { ...QUORUM_RULES }, bugs: quorumBugs },
};

export interface Pair {
  readonly half: 'tuning' | 'held-out';
  readonly target: 'raft' | 'locks' | 'quorum';
  readonly bugs: readonly [accepted: string, other: string];
}

/** The first bug of a row is paired with each other one. No bug is in both halves. */
const ROWS: readonly (readonly [Pair['half'], Pair['target'], string, ...string[]])[] = [
  ['tuning', 'raft', 'answered-before-replication', 'state-not-synced', 'late-request-truncates'],
  ['tuning', 'quorum', 'sent-writes-counted', 'version-reused-after-restart', 'fewer-answers-suffice'],
  ['tuning', 'locks', 'tokens-start-anew', 'release-not-verified', 'new-leader-forgets-leases'],
  ['tuning', 'raft', 'outcome-guessed', 'read-before-own-commit', 'ungranted-vote-counted'],
  ['tuning', 'quorum', 'removed-without-tombstone', 'versions-by-wall-clock', 'fewer-answers-suffice'],
  ['held-out', 'raft', 'overwritten-entry-acknowledged', 'majority-off-by-one', 'commit-past-last-new-entry'],
  ['held-out', 'locks', 'held-lock-granted-again', 'expiry-ignores-renewal', 'expiry-by-wall-clock'],
  ['held-out', 'quorum', 'newest-not-asked-for', 'partial-write-called-failed', 'living-nodes-only'],
  ['held-out', 'raft', 'log-not-matched', 'read-before-applied', 'sessions-left-out'],
  ['held-out', 'locks', 'expiry-not-checked', 'reads-unseen-by-the-fence', 'held-lock-granted-again'],
];

export const PAIRS: readonly Pair[] = ROWS.flatMap(([half, target, first, ...others]) =>
  others.map((other): Pair => ({ half, target, bugs: [first, other] })),
);

/** Switches these bugs on, and all others of the target off. */
export function plant(target: Pair['target'], names: readonly string[]): void {
  const { rules, correct, bugs } = TARGETS[target];
  const overrides = bugs.filter(({ name }) => names.includes(name)).map((bug) => bug.overrides);
  if (overrides.length < names.length) throw new RangeError(`${target} lacks one of the bugs ${names.join(', ')}`);
  const ofRaft = lockBugs.filter(({ name }) => names.includes(name)).map(({ raft }) => raft);
  Object.assign(RAFT_RULES, TARGETS.raft.correct, ...ofRaft);
  Object.assign(rules, correct, ...overrides);
}

/**
 * Limits how the lazy search uses operations of unknown outcome. At each dead end it would try all their combinations,
 * although most take effect soon or never. So it gets only a few recent ones. Where it is stuck, it goes back a little
 * and gets more, and in the end all. Distances are numbers of entries.
 */
import { entryCount, matchOf } from './entries';
import { furthestEntry } from './progress';
import { openBefore } from './spent';

/** At level 0: for how many mean durations an operation is recent, and how many can be spent in one. */
const FIRST_DURATIONS: i64 = 3;
const FIRST_SPENT: i32 = 1;
/** So few operations need no limit. */
const ALWAYS_ALLOWED: i32 = 2;
/** From this level on, a search that begins again at the root has no limit. */
const LAST_LEVEL_AT_ROOT: i32 = 3;
/** With so few operations, each higher level would cost nearly as much as the whole search that a refutation needs. */
const FEW: i32 = 24;
const LAST_LEVEL_OF_FEW: i32 = 2;
const UNLIMITED: i32 = 30;

let duration: i32 = 1;
let level: i32 = 0;
let stuckAt: i32 = 0;
/** Whether a choice was left out: since the level rose, and since the search began at the root. */
let isCutAtLevel: bool = false;
let isCut: bool = false;

export function startAllowance(): void {
  let sum: i64 = 0;
  let completed = 0;
  for (let entry = 1; entry <= entryCount(); entry++) {
    if (matchOf(entry) <= 0) continue;
    sum += matchOf(entry) - entry;
    completed++;
  }
  duration = max(1, <i32>(sum / max(1, completed)));
  level = stuckAt = 0;
  isCut = isCutAtLevel = false;
}

/** Only a search that has left out nothing refutes a history. */
export function isComplete(): bool {
  return !isCut;
}

/** The number of the first operation that may be spent before this return. */
export function firstRecent(blocked: i32): i32 {
  if (blocked > stuckAt + duration) level = 0;
  if (blocked <= span(level)) return 0;
  const first = max(0, min(openBefore(blocked - span(level)), openBefore(blocked) - ALWAYS_ALLOWED));
  if (first > 0) isCut = isCutAtLevel = true;
  return first;
}

/** Each operation that is spent is paid off in one mean duration. Returns the entry at which all are paid off. */
export function paidAfterSpending(paidAt: i32, blocked: i32): i32 {
  return max(paidAt, blocked) + duration;
}

export function maySpend(paidAt: i32, blocked: i32): bool {
  if (level == UNLIMITED || openBefore(blocked) <= ALWAYS_ALLOWED) return true;
  if (paidAt - blocked < (FIRST_SPENT + (level + 1) / 2) * duration) return true;
  isCut = isCutAtLevel = true;
  return false;
}

/**
 * Whether a search that has gone back to this return should try again from there. The distance grows faster than the
 * allowance, because it costs less, and the cause is often an earlier choice.
 */
export function isStuck(blocked: i32): bool {
  return isCutAtLevel && blocked < furthestEntry() - span(level + level / 2);
}

/** Returns whether the search must begin again at the root. */
export function allowMore(isAtRoot: bool): bool {
  stuckAt = furthestEntry();
  const isLast = openBefore(stuckAt) <= FEW ? level >= LAST_LEVEL_OF_FEW : isAtRoot && level >= LAST_LEVEL_AT_ROOT;
  level = isLast ? UNLIMITED : min(level + 1, UNLIMITED);
  isCutAtLevel = false;
  if (isAtRoot || isLast) isCut = false;
  return !isCut;
}

function span(doublings: i32): i32 {
  return <i32>min((FIRST_DURATIONS * duration) << min(doublings, UNLIMITED), <i64>entryCount());
}

/**
 * A depth-first search for models without hints. Its rules rest only on the steps that the model has made:
 *
 * - An operation that is legal now, and has never changed a state, is placed at once. If that fails, a later place can
 *   help only if the operation changes the state there. So `watch` tries it in each state in which it could still have
 *   been pending, and the other choices are searched only if it changed one.
 * - Operations of unknown outcome are tried last, and nothing follows one that has the same result without it.
 * - A configuration is skipped if it was reached with a subset of its operations of unknown outcome; see spent.ts.
 * - Of the pending operations of one class, only the one that returns first is tried.
 *
 * allowance.ts limits the operations of unknown outcome at first.
 */
import { allowMore, firstRecent, isComplete, isStuck, maySpend, paidAfterSpending, startAllowance } from './allowance';
import { isReadonly } from './classes';
import { classOf, lift, linkEntries, matchOf, next, operationOf, RETURN, unlift } from './entries';
import { fingerprintA, fingerprintB, wordA, wordB } from './hash';
import { allocate, get, set } from './memory';
import { noteBacktrack, noteBlocked } from './progress';
import {
  callOfOpen,
  forgetReached,
  isAvailable,
  noteReached,
  openBefore,
  refund,
  resetSpent,
  spend,
  startSpent,
  wasReached,
} from './spent';
import { CONTINUE, OK, OUT_OF_MEMORY, REFUTED } from './status';
import { hasTies, mustWait } from './ties';
import { CHOSEN, pop, push, startTrail, trailAt, trailLength } from './trail';
import { addWork, EXHAUSTED, ILLEGAL, transition } from './transitions';

/** What a frame tries next. */
const ENTER: i32 = 0;
const AFTER_EAGER: i32 = 1;
const COMPLETED: i32 = 2;
const UNKNOWN: i32 = 3;

/** A configuration on the path of the search. */
@unmanaged
class Frame {
  state: i32;
  phase: i32;
  /** The earliest return that is left. */
  blocked: i32;
  /** By phase: the class that was placed at once, the return of the last choice, or its number in spent.ts. */
  cursor: i32;
  /** An operation that returns before this entry cannot be placed after the changes that led here. */
  horizon: i32;
  /** The latest return of the operations that were placed without a change. */
  latestQuiet: i32;
  /** The state before the last operation if its outcome is unknown, and otherwise ILLEGAL. */
  without: i32;
  /** See allowance.ts. */
  paidAt: i32;
  isNoted: i32;
}

let frames: usize = 0;
/** For each class, 1 if it has changed a state. */
let changers: usize = 0;
let classCount: i32 = 0;
let nodes: f64 = 0;
/** The hashes of the completed operations that are placed. */
let hashA: u64 = 0;
let hashB: u64 = 0;
let isExhausted: bool = false;

export function resetLazy(operationCount: i32, newClassCount: i32): bool {
  classCount = newClassCount;
  frames = allocate((<usize>operationCount + 2) * offsetof<Frame>());
  changers = allocate((<usize>classCount + 1) << 2);
  return frames != 0 && changers != 0 && resetSpent(operationCount, classCount);
}

export function startLazy(initialState: i32): void {
  linkEntries(false);
  startTrail();
  startSpent(classCount);
  startAllowance();
  memory.fill(changers, 0, <usize>classCount << 2);
  memory.fill(frames, 0, offsetof<Frame>());
  frameAt(0).state = initialState;
  frameAt(0).without = ILLEGAL;
  nodes = 0;
  hashA = 0;
  hashB = 0;
  isExhausted = false;
}

export function lazyNodes(): f64 {
  return nodes;
}

export function runLazy(steps: i32): i32 {
  while (!isExhausted) {
    if (next(0) == 0) return OK;
    if (steps-- <= 0) return CONTINUE;
    const frame = frameAt(trailLength());
    if (advance(frame) || isExhausted) continue;
    const isAtRoot = trailLength() == 0;
    if (isAtRoot && isComplete()) return REFUTED;
    if (isAtRoot || (frame.phase == UNKNOWN && isStuck(frame.blocked))) {
      if (allowMore(isAtRoot)) while (trailLength() > 0) backtrack(frameAt(trailLength()));
      forgetReached();
      frameAt(trailLength()).phase = ENTER;
    } else backtrack(frame);
  }
  return OUT_OF_MEMORY;
}

/** Places the next choice of the frame. Returns false if it has none left. */
function advance(frame: Frame): bool {
  if (frame.phase < COMPLETED) {
    if (frame.phase == ENTER) {
      nodes += 1;
      if (placeEagerly(frame)) return true;
    } else if (get(changers, frame.cursor) == 0) return false;
    let blocked = next(0);
    while (matchOf(blocked) != RETURN) blocked = next(blocked);
    noteBlocked(blocked, trailAt(), trailLength(), frame.state);
    const first = firstRecent(blocked);
    if (wasReached(fingerprintA(hashA, frame.state, 0), fingerprintB(hashB, frame.state, 0), first)) return false;
    frame.blocked = blocked;
    frame.phase = COMPLETED;
    frame.cursor = 0;
    frame.isNoted = 0;
  }
  if (frame.phase == COMPLETED) {
    if (placeCompleted(frame)) return true;
    frame.phase = UNKNOWN;
    frame.cursor = maySpend(frame.paidAt, frame.blocked) ? openBefore(frame.blocked) : 0;
  }
  return placeUnknown(frame);
}

function placeEagerly(frame: Frame): bool {
  for (let call = next(0); matchOf(call) != RETURN; call = next(call)) {
    const operationClass = classAt(call);
    if (get(changers, operationClass) != 0 || mustWait(operationOf(call))) continue;
    if (step(frame.state, operationClass) != frame.state) continue;
    frame.phase = AFTER_EAGER;
    frame.cursor = operationClass;
    place(frame, call, frame.state, 0);
    return true;
  }
  return false;
}

/** Tries the pending operations in the order of their returns. */
function placeCompleted(frame: Frame): bool {
  for (let call = nextChoice(frame); call != 0; call = nextChoice(frame)) {
    frame.cursor = matchOf(call);
    const after = usefulStep(frame, call);
    if (after < 0) continue;
    const firstCall = hasTies() ? call : firstCallOfClass(call);
    if (firstCall == 0) continue;
    note(frame);
    place(frame, call, after, firstCall);
    return true;
  }
  return false;
}

function nextChoice(frame: Frame): i32 {
  let best = 0;
  let bestReturn = i32.MAX_VALUE;
  let seen = 0;
  for (let call = next(0); call != frame.blocked; call = next(call), seen++) {
    const match = matchOf(call);
    if (match <= frame.cursor || match > bestReturn) continue;
    best = call;
    bestReturn = match;
  }
  addWork(seen >> 2);
  return best;
}

/** The first call among the pending operations that this one stands for, or 0 if another one stands for it. */
function firstCallOfClass(call: i32): i32 {
  const operationClass = classAt(call);
  let first = call;
  for (let other = next(0); matchOf(other) != RETURN; other = next(other)) {
    if (classAt(other) != operationClass) continue;
    if (matchOf(other) < matchOf(call)) return 0;
    first = min(first, other);
  }
  return first;
}

/** Tries the operations of unknown outcome, the latest first. */
function placeUnknown(frame: Frame): bool {
  const first = firstRecent(frame.blocked);
  while (frame.cursor > first) {
    const open = --frame.cursor;
    if (!isAvailable(open, first)) continue;
    const call = callOfOpen(open);
    const after = usefulStep(frame, call);
    if (after < 0 || after == frame.state) continue;
    note(frame);
    if (!spend(open)) isExhausted = true;
    const child = place(frame, call, after, call);
    child.without = frame.state;
    child.paidAt = paidAfterSpending(frame.paidAt, frame.blocked);
    return true;
  }
  return false;
}

/** The state after the operation. Negative if it is illegal, or if the frame before reaches that state with it too. */
function usefulStep(frame: Frame, call: i32): i32 {
  if (mustWait(operationOf(call))) return ILLEGAL;
  const after = step(frame.state, classAt(call));
  return after >= 0 && frame.without >= 0 && step(frame.without, classAt(call)) == after ? ILLEGAL : after;
}

function step(state: i32, operationClass: i32): i32 {
  if (isExhausted) return EXHAUSTED;
  const after = transition(state, operationClass);
  if (after == EXHAUSTED) isExhausted = true;
  if (after >= 0 && after != state) set(changers, operationClass, 1);
  return after;
}

/** A configuration is stored before its first choice, so that dead ends take no memory. */
function note(frame: Frame): void {
  if (frame.isNoted) return;
  frame.isNoted = 1;
  if (!noteReached(fingerprintA(hashA, frame.state, 0), fingerprintB(hashB, frame.state, 0))) isExhausted = true;
}

function place(frame: Frame, call: i32, after: i32, firstCall: i32): Frame {
  if (matchOf(call) > 0) {
    lift(call, matchOf(call));
    toggleHash(call);
  }
  push(call, CHOSEN);
  const child = frameAt(trailLength());
  child.state = after;
  child.phase = ENTER;
  child.horizon = after == frame.state ? frame.horizon : max(frame.horizon, firstCall);
  child.latestQuiet = after == frame.state ? max(frame.latestQuiet, matchOf(call)) : frame.latestQuiet;
  child.paidAt = frame.paidAt;
  child.without = ILLEGAL;
  return child;
}

function backtrack(frame: Frame): void {
  if (frame.state != frameAt(trailLength() - 1).state) watch(frame);
  const call = pop() >> 2;
  noteBacktrack(trailLength());
  if (matchOf(call) > 0) {
    unlift(call, matchOf(call));
    toggleHash(call);
  } else refund();
}

/**
 * Finds out whether an operation that was placed without a change would have changed the state of this frame. That
 * includes the chosen ones: another path may place them at once, and then skip this configuration as reached.
 */
function watch(frame: Frame): void {
  for (let depth = trailLength(); frameAt(depth).latestQuiet > frame.horizon; depth--) {
    const call = get(trailAt(), depth - 1) >> 2;
    if (matchOf(call) <= frame.horizon) continue;
    const operationClass = classAt(call);
    if (get(changers, operationClass) == 0 && !isReadonly(operationClass)) step(frame.state, operationClass);
  }
}

function toggleHash(call: i32): void {
  hashA ^= wordA(operationOf(call));
  hashB ^= wordB(operationOf(call));
}

// @ts-ignore: decorator
@inline
function classAt(call: i32): i32 {
  return classOf(operationOf(call));
}

// @ts-ignore: decorator
@inline
function frameAt(depth: i32): Frame {
  return changetype<Frame>(frames + <usize>depth * offsetof<Frame>());
}

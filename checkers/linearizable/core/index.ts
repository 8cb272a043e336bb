/**
 * The search of the linearizability checker, written in AssemblyScript and compiled to WebAssembly. The host calls
 * `prepare`, writes the events and classes into memory, and calls `start`. It then calls `run` until the result is not
 * CONTINUE. `jit.ts`, `lazy.ts` and `wgl.ts` are the searches; they share the other modules.
 */
import { classTableAt, resetClasses } from './classes';
import { classesAt, eventsAt, operationOf, resetEntries } from './entries';
import { resetHash, seedHash } from './hash';
import { jitNodes, resetJit, runJit, startJit } from './jit';
import { lazyNodes, resetLazy, runLazy, startLazy } from './lazy';
import { resetLiveness } from './liveness';
import { resetMemo } from './memo';
import { resetArena } from './memory';
import { resetOptional } from './optional';
import {
  furthestEntry,
  prefixAt,
  prefixLength,
  prefixState,
  resetProgress,
  restartProgress,
  statesAt,
  statesLength,
} from './progress';
import { OUT_OF_MEMORY } from './status';
import { resetTies, startTies, tiesAt } from './ties';
import { resetTrail, trailAt, trailLength } from './trail';
import { resetTransitions, workDone } from './transitions';
import { resetVisited, visitedCount } from './visited';
import { resetWgl, runWgl, startWgl } from './wgl';

export {
  classesAt,
  classTableAt,
  eventsAt,
  furthestEntry,
  operationOf,
  prefixAt,
  prefixLength,
  prefixState,
  statesAt,
  statesLength,
  tiesAt,
  trailAt,
  trailLength,
  workDone,
};

const WGL: i32 = 0;
const JIT: i32 = 1;
const LAZY: i32 = 2;

let ready: bool = false;
let search: i32 = WGL;

/**
 * Allocates memory for a new history. Returns false if the memory limit is too small. `namedStates` is the number of
 * states that hints name. `hasTies` is true if the host also writes ties.
 */
export function prepare(
  newSearch: i32,
  operationCount: i32,
  eventCount: i32,
  classCount: i32,
  namedStates: i32,
  hasTies: bool,
  limitBytes: f64,
): bool {
  search = newSearch;
  resetArena(limitBytes);
  ready =
    resetEntries(operationCount, eventCount) &&
    resetTies(operationCount, hasTies) &&
    resetHash(operationCount) &&
    resetClasses(classCount) &&
    resetTrail(operationCount) &&
    resetProgress(operationCount) &&
    resetTransitions(classCount, search != JIT) &&
    (search == JIT
      ? resetOptional(operationCount, classCount) &&
        resetLiveness(namedStates) &&
        resetMemo() &&
        resetJit(operationCount, classCount)
      : search == LAZY
        ? resetLazy(operationCount, classCount)
        : resetWgl(operationCount) && resetVisited(true));
  return ready;
}

/**
 * Starts the search, or starts it again with other seeds or rules. Known transitions are kept. `rules` are the bits of
 * rules.ts.
 */
export function start(
  initialState: i32,
  rules: i32,
  firstSeed: i32,
  firstBits: i32,
  secondSeed: i32,
  secondBits: i32,
): void {
  seedHash(firstSeed, firstBits, secondSeed, secondBits);
  restartProgress();
  startTies();
  if (search == JIT) {
    startJit(initialState, rules);
  } else if (search == LAZY) {
    startLazy(initialState);
  } else {
    resetVisited(false);
    startWgl(initialState);
  }
}

export function run(steps: i32): i32 {
  if (!ready) return OUT_OF_MEMORY;
  return search == JIT ? runJit(steps) : search == LAZY ? runLazy(steps) : runWgl(steps);
}

/** Returns the number of configurations visited. */
export function configurations(): f64 {
  return search == JIT ? jitNodes() : search == LAZY ? lazyNodes() : visitedCount();
}

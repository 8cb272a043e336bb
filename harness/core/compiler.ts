/**
 * Tunes V8's optimizing compiler for simulated runs and for small checks. The settings apply to the whole process, so only the command line,
 * its workers and our tests use them, and never the library.
 */
import module from 'node:module';
import { setFlagsFromString } from 'node:v8';

const MAX_INLINED_BYTES = 100;
const RUN_FLAGS = [
  `--max-inlined-bytecode-size=${MAX_INLINED_BYTES}`,
  `--max-inlined-bytecode-size-cumulative=${MAX_INLINED_BYTES}`,
  // Twice the default, so that a function has met more situations before it is optimized.
  '--interrupt-budget=140000',
  // The loops of a run are too short to repay these passes.
  '--no-turbo-loop-peeling',
  '--no-turbo-splitting',
  '--no-turbo-move-optimization',
  // The workers of a campaign leave no core to the helpers of the collector.
  '--no-parallel-scavenge',
];

/**
 * Lets the compiler inline small functions only. A run has hundreds of warm functions, and each new situation, such as
 * the first change of leader, discards compiled code. Compiling large units again and again takes as long as the run,
 * and the result is hardly faster.
 *
 * Call this after the code is loaded, because a changed flag invalidates cached code. Versions of Node.js with a compile
 * cache stay as they are for that reason.
 */
export function compileForRuns(): void {
  if ('enableCompileCache' in module) return;
  for (const flag of RUN_FLAGS) setFlagsFromString(flag);
}

/** Fifteen times the default. */
const BYTES_BEFORE_OPTIMIZING = 1_000_000;

/**
 * Lets the compiler wait longer before it optimizes a function. Many small histories make hundreds of functions warm,
 * and optimizing them all takes nearly as long as the checks. Later versions of Node.js lack this flag.
 */
export function compileForSmallChecks(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString(`--interrupt-budget=${BYTES_BEFORE_OPTIMIZING}`);
}

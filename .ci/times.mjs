/**
 * The committed times of the merge check, and the shards that follow from them. Old or missing times make the shards uneven, and
 * never change what runs.
 */
import { readFileSync } from 'node:fs';

/**
 * @typedef {import('./results.mjs').Step} Step
 * @typedef {{ steps: Record<string, number>, files: Record<string, number> }} Times In seconds.
 */

export const TIMES_FILE = new URL('times.json', import.meta.url);
const UNKNOWN_SECONDS = 20;
/** How many ran side by side, on average, when their times were measured. */
const AT_ONCE = { steps: 2, files: 4 };

/** @returns {Times} */
export const readTimes = (file = TIMES_FILE) => JSON.parse(readFileSync(file, 'utf8'));

/** @param {Record<string, number>} times @param {string} name */
export const secondsOf = (times, name) => times[name] ?? UNKNOWN_SECONDS;

/**
 * Gives each step, or each file of a step with files, to the shard with the least work so far, the longest first. Each machine must
 * get the same result, so this uses neither its locale nor its own measurements.
 * @param {Step[]} steps
 * @param {number} count
 * @param {Times} times
 * @returns {Step[][]}
 */
export function divide(steps, count, times) {
  const costOf = (kind, name) => secondsOf(times[kind], name) / AT_ONCE[kind];
  const pieces = steps.flatMap((step) =>
    step.files.length === 0
      ? [{ step, files: [], cost: costOf('steps', step.name) }]
      : step.files.toSorted().map((file) => ({ step, files: [file], cost: costOf('files', file) })),
  );
  const shards = Array.from({ length: count }, () => ({ cost: 0, pieces: [] }));
  for (const piece of pieces.sort((a, b) => b.cost - a.cost)) {
    const shard = shards.reduce((least, one) => (one.cost < least.cost ? one : least));
    shard.cost += piece.cost;
    shard.pieces.push(piece);
  }
  return shards.map((shard) =>
    steps.flatMap((step) => {
      const own = shard.pieces.filter((piece) => piece.step === step);
      return own.length === 0 ? [] : [{ ...step, files: own.flatMap(({ files }) => files) }];
    }),
  );
}

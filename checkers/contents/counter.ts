/**
 * Checks that a counter ends with the right value, as Maelstrom's g-counter and pn-counter do. Final reads are
 * the last operation of a process, if it is a read that began after the last acknowledged add. Each must be the sum of
 * the acknowledged adds and of some adds of unknown outcome. Other reads may be stale, but must be the sum of some adds
 * that had begun. If every read must be up to date, use the model `counter`.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import type { CounterOps, Key } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { stateOfKey } from '../models/beginnings.ts';
import { counter } from '../models/counter.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned } from '../violation.ts';
import { afterAll, finalPhaseOf, type Judgement, judgeKeys, ofKey, violation } from './history.ts';

type Add = Extract<Operation<CounterOps>, { f: 'add' }>;
type Read = Extract<Operation<CounterOps>, { f: 'read'; outcome: 'ok' }>;

/** `initial` is the value of all counters, or an object with that of each key. */
export const finalCountFrom = (initial?: Json): Checker<CounterOps> => ({
  name: 'counter',
  summary: 'At the end a counter is the sum of all acknowledged adds, and of some whose outcome is unknown.',
  check: inEachOrder(async (history) => {
    // Failed operations count, too: if the final read of a process failed, the read before it is not final.
    const lastCalls = new Map<Key | undefined, Map<number, number>>();
    const inFinalPhase = finalPhaseOf(history);
    for (const { type, process, index, value } of history) {
      if (type !== 'invoke' || process === 'nemesis' || !inFinalPhase({ id: index })) continue;
      lastCalls.set(value.key, (lastCalls.get(value.key) ?? new Map<number, number>()).set(process, index));
    }
    return judgeKeys<CounterOps>(history, (operations, key) =>
      judge(
        operations,
        ofKey('counter', key),
        new Set(lastCalls.get(key)?.values()),
        BigInt((stateOfKey(initial, key) ?? 0) as number),
      ),
    );
  }),
});

/** The checker `counter`, for the value of a counter. */
export const finalCount: Checker<CounterOps> = finalCountFrom();

function judge(
  operations: readonly Operation<CounterOps>[],
  of: string,
  lastCalls: ReadonlySet<number>,
  start: bigint,
): Judgement {
  const began = start === 0n ? '' : ` The counter began at ${start}.`;
  const adds = operations.filter((operation) => operation.f === 'add');
  const acknowledged = adds.filter(({ outcome }) => outcome === 'ok');
  const isAtTheEnd = afterAll<CounterOps>(acknowledged);
  const final = operations.filter(
    (read): read is Read => read.f === 'read' && read.outcome === 'ok' && lastCalls.has(read.id) && isAtTheEnd(read),
  );
  const counts = { acknowledged: acknowledged.length, finalReads: final.length };
  const sum = acknowledged.reduce((total, { input }) => total + BigInt(input.delta), 0n);
  let undecided =
    final.length === 0
      ? nothingToJudge(`No client ended with a read${of} after the last acknowledged add.`)
      : undefined;
  const openAt = (read: Read) => adds.filter((add) => add.outcome === 'info' && !precedes(read, add));
  for (const read of final) {
    const open = openAt(read);
    const isPossible = isSumOfSome(open, BigInt(read.output.value) - start - sum);
    if (isPossible === undefined)
      undecided = unknown(`The ${open.length} adds${of} of unknown outcome allow too many sums.`);
    if (isPossible !== false) continue;
    const others =
      open.length === 0 ? '' : `, and no choice among the ${open.length} of unknown outcome makes up for it`;
    const because = `Client ${read.process}'s final read${of} found ${read.output.value} at ${returned(read)}, but the acknowledged adds sum to ${sum}${others}.${start === 0n ? '' : ` The counter began at ${start}, so they leave it at ${start + sum}.`}`;
    const wrong = final.filter((one) => isSumOfSome(openAt(one), BigInt(one.output.value) - start - sum) === false);
    const verdict = violation('wrong-count', because, counter.describe, acknowledged.at(-1), read);
    return { verdict: affecting(verdict, 'wrong', idsOf(wrong)), counts };
  }
  const invented = inventedReads(operations, adds, start);
  const [first] = invented;
  if (first !== undefined) {
    const begun = adds.filter((add) => !precedes(first, add));
    const { low, high } = begun.reduce(withAdd, NO_ADDS);
    const because = `Client ${first.process}'s read${of} found ${first.output.value} at ${returned(first)}, but no choice among the adds that had begun has that sum: their sums range from ${low} to ${high}.${began}`;
    const verdict = violation('wrong-count', because, counter.describe, begun.at(-1), first);
    return { verdict: affecting(verdict, 'wrong', idsOf(invented)), counts };
  }
  if (acknowledged.length === 0) undecided = nothingToJudge(`No add${of} was acknowledged, so none can be lost.`);
  return { verdict: undecided, counts };
}

type Ranges = readonly (readonly [low: number, high: number])[];

/** What some of a set of adds can sum to. Beyond a number of ranges, only the bounds and a common divisor are kept. */
interface Sums {
  readonly low: bigint;
  readonly high: bigint;
  readonly divisor: bigint;
  readonly ranges: Ranges | undefined;
}

const NO_ADDS: Sums = { low: 0n, high: 0n, divisor: 0n, ranges: [[0, 0]] };
const MOST_RANGES = 1_000;
const gcd = (a: bigint, b: bigint): bigint => (b === 0n ? a : gcd(b, a % b));

function withAdd(sums: Sums, { input }: Add): Sums {
  const delta = BigInt(input.delta);
  const [low, high] = delta < 0n ? [sums.low + delta, sums.high] : [sums.low, sums.high + delta];
  const known = high - low <= Number.MAX_SAFE_INTEGER ? sums.ranges : undefined;
  const ranges = known && known.length <= MOST_RANGES ? widened(known, input.delta) : undefined;
  return { low, high, divisor: gcd(delta, sums.divisor), ranges };
}

/** The reads that no choice among the adds explains, in the order of their returns. */
function inventedReads(
  operations: readonly Operation<CounterOps>[],
  adds: readonly Add[],
  start: bigint,
): readonly Read[] {
  const reads = operations.filter((read): read is Read => read.f === 'read' && read.outcome === 'ok');
  let sums = NO_ADDS;
  let next = 0;
  return reads
    .sort((a, b) => a.return - b.return)
    .filter((read) => {
      const isBefore = (add: Add): boolean => add.id < (read.completion ?? 0) && add.call < read.return;
      for (let add = adds[next]; add !== undefined && isBefore(add); add = adds[++next]) sums = withAdd(sums, add);
      // Adds of other clients that began at the instant of the return count, too.
      let seen = sums;
      for (let at = next, add = adds[at]; add !== undefined && add.call < read.return; add = adds[++at])
        if (!precedes(read, add)) seen = withAdd(seen, add);
      const { low, high, divisor, ranges } = seen;
      const value = BigInt(read.output.value) - start;
      if (value < low || value > high || (divisor !== 0n && value % divisor !== 0n)) return true;
      return ranges?.some(([from, to]) => from <= value && value <= to) === false;
    });
}

/** The values that `sum` and some of the deltas can make, as ascending ranges with both ends included. */
export const possibleSums = (sum: number, deltas: readonly number[]): Ranges =>
  deltas.reduce<Ranges>(widened, [[sum, sum]]);

function widened(known: Ranges, delta: number): Ranges {
  const all = [...known, ...known.map(([low, high]) => [low + delta, high + delta] as const)];
  const ranges: [low: number, high: number][] = [];
  for (const [low, high] of all.sort(([a], [b]) => a - b)) {
    const last = ranges.at(-1);
    if (last !== undefined && low <= last[1] + 1) last[1] = Math.max(last[1], high);
    else ranges.push([low, high]);
  }
  return ranges;
}

/** Bounds the search, because the number of sums can double with each add. */
const MOST_STEPS = 5_000_000;

/** Whether the deltas of some of these adds sum to `wanted`. Undefined if there are too many sums. */
function isSumOfSome(adds: readonly Add[], wanted: bigint): boolean | undefined {
  const deltas = adds.map(({ input }) => BigInt(input.delta));
  // What the remaining deltas can still add, at least and at most.
  let low = deltas.reduce((sum, delta) => (delta < 0n ? sum + delta : sum), 0n);
  let high = deltas.reduce((sum, delta) => (delta > 0n ? sum + delta : sum), 0n);
  const missing = new Set([wanted]);
  let steps = 0;
  for (const delta of deltas) {
    if (missing.has(0n)) return true;
    steps += missing.size;
    if (steps > MOST_STEPS) return undefined;
    for (const rest of [...missing]) {
      if (rest < low || rest > high) missing.delete(rest);
      else missing.add(rest - delta);
    }
    if (delta < 0n) low -= delta;
    else high -= delta;
  }
  return missing.has(0n);
}

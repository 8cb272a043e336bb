/**
 * Numbers of a run, and the limits that a plan sets for them (`--at-most longestGapMs=500`). They catch what is not
 * wrong but slow, such as needless elections.
 */

import type { Verdict } from '../../../checkers/checker.ts';
import type { Side } from '../../../checkers/sides.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import { invalid } from '../../../checkers/violation.ts';
import { kindNamed } from '../../../histories/finding.ts';
import type { Limits } from '../../../targets/target.ts';
import type { Durations } from '../../core/durations.ts';
import { UserError } from '../../core/errors.ts';
import { parseDecimal } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import type { OpCounts, Verdicts } from '../result.ts';

interface Measured {
  readonly plan: { readonly latencyMs?: number };
  readonly counts: { readonly [name: string]: number };
  readonly durations?: Durations | undefined;
  readonly ops: { readonly [f: string]: OpCounts };
  /** What the checker `availability` found; undefined if it did not judge the run. */
  readonly availability: Verdict | undefined;
  readonly checkers?: Verdicts;
  /** The number of operations that were invoked, also after healing. */
  readonly operations?: number;
}

const SHOWN_DIGITS = 5;

/** Returns a violation if the run exceeds a limit. It is unknown if a number was not measured. */
export function judgeLimits(limits: Limits, measured: Measured): Verdict {
  const measures = measuresOf(measured);
  const entries = Object.entries(limits).map(([name, atMost]) => ({ name, atMost, value: measures[name] }));
  for (const { name, atMost, value = 0 } of entries) {
    // NaN: not measured.
    if (!(value > atMost)) continue;
    const rounded = Number(value.toPrecision(SHOWN_DIGITS));
    const shown = rounded > atMost ? rounded : value;
    const because = `${name} is ${shown}, and at most ${atMost} is allowed.${sideText(name, value, measured.availability?.evidence)}`;
    return invalid(kindNamed(`${name} too high`), because, { facts: { name, value, atMost } });
  }
  const missing = entries.find(({ value }) => value === undefined || Number.isNaN(value));
  if (missing === undefined)
    return { valid: true, evidence: Object.fromEntries(entries.map((one) => [one.name, one])) };
  const because = `${missing.name} was not measured. This run has: ${Object.keys(measures).join(', ')}.`;
  return nothingToJudge(because);
}

/** For the longest gap on a side of a partition: who was not served, and when. Otherwise empty. */
function sideText(name: string, gapMs: number, evidence: Verdict['evidence']): string {
  const sides = (evidence?.sides ?? []) as unknown as readonly Side[];
  const side = sides.find(
    ({ hasMajority, longestGapMs }) =>
      longestGapMs === gapMs && name === `longestGapWith${hasMajority ? 'Majority' : 'Minority'}Ms`,
  );
  if (side === undefined) return '';
  const [from, to] = [side.fromMs, side.toMs].map((ms) => (ms / 1000).toFixed(3));
  return ` No client of ${side.nodes.join(', ')} was served for so long in the partition from ${from} s to ${to} s.`;
}

/** The numbers of a run by their names. NaN: not measured. */
export function measuresOf(measured: Measured): { readonly [name: string]: number } {
  const { plan, counts, ops, availability, checkers = {} } = measured;
  // Without a success there is nothing to divide by, and no outage after the first one.
  const succeeded = Object.values(ops).reduce((sum, { ok }) => sum + ok, 0) || Number.NaN;
  const evidence = availability?.evidence;
  const { messagesSent = Number.NaN, syncs = Number.NaN } = counts;
  return {
    longestGapMs: Number(evidence?.longestGapMs),
    longestOutageMs: Number.isNaN(succeeded) ? succeeded : Number(evidence?.longestOutageMs),
    messagesPerOperation: messagesSent / succeeded,
    syncsPerOperation: syncs / succeeded,
    ...measuresOfSides(evidence),
    ...measuresOfDurations(measured.durations),
    ...latenciesIn(evidence?.latencyMs),
    ...delaysIn(evidence?.latencyMs, plan.latencyMs),
    ...figuresIn(checkers),
    ...messagesPerInvocation(measured),
    ...counts,
  };
}

/** Maelstrom's `msgs-per-op`, of the servers and of all. It divides by all operations, whatever their outcome. */
function messagesPerInvocation({ counts, operations }: Measured): { readonly [measure: string]: number } {
  const { serverMessages, clientMessages = 0 } = counts;
  if (serverMessages === undefined || !operations) return {};
  return { serverMsgsPerOp: serverMessages / operations, msgsPerOp: (serverMessages + clientMessages) / operations };
}

/** The numbers that checkers offer for limits and summaries, in the field `figures` of their evidence. */
export function figuresIn(checkers: Verdicts): { readonly [name: string]: number } {
  const all = Object.values(checkers).flatMap(({ evidence }) => Object.entries(Object(evidence?.figures)));
  return Object.fromEntries(all.filter((entry): entry is [string, number] => typeof entry[1] === 'number'));
}

/** How partitions with clients served both kinds of sides. Empty if there were none. */
function measuresOfSides(evidence: Verdict['evidence']): { readonly [measure: string]: number } {
  return Object.fromEntries(
    ['Majority', 'Minority'].flatMap((kind) => {
      const side = evidence?.[`with${kind}`] as { longestGapMs: number; succeeded: number } | undefined;
      if (side === undefined) return [];
      return [
        [`longestGapWith${kind}Ms`, side.longestGapMs],
        [`succeededWith${kind}`, side.succeeded],
      ];
    }),
  );
}

/** The median and the 99th percentile of each function: `readMedianMs`, `readP99Ms`. */
function latenciesIn(latencies: Json | undefined): { readonly [measure: string]: number } {
  return Object.fromEntries(
    quantilesIn(latencies).flatMap(([f, { p50, p99 }]) => [
      [`${f}MedianMs`, p50],
      [`${f}P99Ms`, p99],
    ]),
  );
}

function measuresOfDurations(durations: Durations = {}): { readonly [measure: string]: number } {
  return Object.fromEntries(
    Object.entries(durations).flatMap(([name, { p50, p99, max }]) => [
      [`${name}MedianMs`, p50],
      [`${name}P99Ms`, p99],
      [`${name}MaxMs`, max],
    ]),
  );
}

function quantilesIn(latencies: Json | undefined) {
  if (typeof latencies !== 'object' || latencies === null) return [];
  return Object.entries(latencies as { readonly [f: string]: { readonly p50: number; readonly p99: number } });
}

/** If every message takes the same time, the latency of an operation is a number of message delays: the median. */
function delaysIn(latencies: Json | undefined, delayMs: number | undefined): { readonly [measure: string]: number } {
  if (delayMs === undefined) return {};
  // Each sync of a disk still takes 1 ns, which must not exceed a limit.
  return Object.fromEntries(
    quantilesIn(latencies).map(([f, { p50 }]) => [`${f}Delays`, Number((p50 / delayMs).toFixed(3))]),
  );
}

/** Parses `longestGapMs=500`. Throws UserError. */
export function parseLimits(words: readonly string[]): Limits {
  return Object.fromEntries(
    words.map((word) => {
      const [, name = '', text = ''] = /^(\w+)=(.*)$/.exec(word) ?? [];
      const atMost = parseDecimal(text);
      if (atMost !== undefined) return [name, atMost];
      throw new UserError(`--at-most needs a name and a number, such as longestGapMs=500, got ${word}`);
    }),
  );
}

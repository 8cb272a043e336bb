/**
 * Measures how well clients were served under load, before all faults were healed: the gaps without any success, and
 * the latencies. It never returns invalid, because faults can explain any gap. A run without any success is `unknown`.
 * If partitions cut off clients, too, it measures each side by itself.
 */
import { addTo } from '../harness/core/lists.ts';
import { NS_PER_S, nsToMs, secondsToNs } from '../harness/core/time.ts';
import type { Op, Vocabulary } from '../histories/op.ts';
import type { Checker } from './checker.ts';
import { healingText, loadOverNs, underLoad } from './nemesis.ts';
import { type Contacts, type Side, sidesIn } from './sides.ts';

const GAP_NS = NS_PER_S;
const MOST_GAPS = 20;
const MIN_OUTAGE_NS = secondsToNs(0.25);
/** At a low rate, a gap is an outage only if this many operations were due in it. */
const OPERATIONS_PER_OUTAGE = 20;

/** What a plan says about the load of its run. */
export interface Load {
  /** How long clients began new operations. Afterwards they only wait for those that are still open. */
  readonly seconds: number;
  /** Operations per second. */
  readonly rate?: number;
  readonly contacts: Contacts;
  /** The zone of the client with this process number. Undefined if the run has no zones. */
  readonly zoneOf?: ((process: number) => string) | undefined;
}

/** Without a load, the sides of partitions are not measured, and the last gap lasts until the end of the history. */
export const availabilityWith = (load?: Load): Checker => ({
  name: 'availability',
  summary: 'How long nothing succeeded under load, and how long operations took.',
  async check(all) {
    const history = underLoad(all);
    const first = history.find(({ type, process }) => type === 'invoke' && process !== 'nemesis');
    const limitNs = (first?.time ?? 0) + secondsToNs(load?.seconds ?? Number.POSITIVE_INFINITY);
    const loadEndsNs = Math.min(limitNs, loadOverNs(history) ?? limitNs);
    const gaps = first === undefined ? [] : gapsOf(history, first.time, loadEndsNs);
    const long = gaps.filter(({ lengthNs }) => lengthNs > GAP_NS);
    const evidence = {
      longestGapMs: nsToMs(gaps[0]?.lengthNs ?? 0),
      // A new cluster needs time to elect its first leader, and that is no outage.
      longestOutageMs: nsToMs(gaps.find(({ isFirst }) => !isFirst)?.lengthNs ?? 0),
      gapsOverOneSecond: long.length,
      gaps: long.slice(0, MOST_GAPS).map((gap) => ({ fromMs: nsToMs(gap.fromNs), lengthMs: nsToMs(gap.lengthNs) })),
      ...outageEvidence(gaps, load?.rate),
      latencyMs: latenciesOf(history),
      ...(load?.zoneOf && { latencyByZoneMs: latenciesByZone(history, load.zoneOf) }),
      ...(load === undefined ? {} : sideEvidence(sidesIn(all, load.contacts, loadEndsNs))),
    };
    if (history.some(isSuccess)) return { valid: true, evidence };
    return {
      valid: 'unknown',
      nothingToJudge: true,
      because:
        history.length < all.length ? `No operation succeeded before ${healingText(all)}.` : 'No operation succeeded.',
      evidence,
    };
  },
});

/** Measures when and for how long clients were served. */
export const availability = availabilityWith();

/** How long the load lasted, and how much of it was an outage: a long gap, or a load without any success. */
function outageEvidence(gaps: readonly Gap[], rate = Number.POSITIVE_INFINITY) {
  // A system that is slow all the time has no outage between two answers.
  const usualNs = gaps[gaps.length >> 1]?.lengthNs ?? 0;
  const shortestNs = Math.min(GAP_NS, Math.max(MIN_OUTAGE_NS, 5 * usualNs));
  const overNs = Math.max(shortestNs, secondsToNs(OPERATIONS_PER_OUTAGE / rate));
  const outages = gaps.length === 1 ? gaps : gaps.filter(({ lengthNs }) => lengthNs > overNs);
  const totalMs = (some: readonly Gap[]): number => nsToMs(some.reduce((sum, { lengthNs }) => sum + lengthNs, 0));
  return {
    loadMs: nsToMs(gaps.reduce((sum, { idleNs, lengthNs }) => sum + idleNs + lengthNs, 0)),
    outages: outages.length,
    outageMs: totalMs(outages),
  };
}

/** Both kinds of sides in total, and the sides with the longest gaps. */
function sideEvidence(sides: readonly Side[]) {
  if (sides.length === 0) return {};
  const total = (hasMajority: boolean) => {
    const those = sides.filter((side) => side.hasMajority === hasMajority);
    if (those.length === 0) return undefined;
    return {
      longestGapMs: Math.max(...those.map(({ longestGapMs }) => longestGapMs)),
      succeeded: those.reduce((sum, { succeeded }) => sum + succeeded, 0),
    };
  };
  const [withMajority, withMinority] = [total(true), total(false)];
  return {
    ...(withMajority && { withMajority }),
    ...(withMinority && { withMinority }),
    sides: sides
      .toSorted((a, b) => b.longestGapMs - a.longestGapMs)
      .slice(0, MOST_GAPS)
      .map((side) => ({ ...side })),
  };
}

interface Gap {
  /** Whether nothing had succeeded before. */
  readonly isFirst: boolean;
  /** The time before the gap in which nothing was asked. */
  readonly idleNs: number;
  readonly fromNs: number;
  readonly lengthNs: number;
}

/**
 * The times between successes, from the first invocation to the end of the load. A gap begins when somebody asks. The
 * longest comes first.
 */
function gapsOf<V extends Vocabulary>(history: readonly Op<V>[], firstNs: number, loadEndsNs: number): Gap[] {
  const gaps: Gap[] = [];
  let [servedNs, open] = [firstNs, 0];
  let askedNs: number | undefined;
  const endGap = (endNs: number): void => {
    const fromNs = askedNs ?? endNs;
    gaps.push({ isFirst: gaps.length === 0, idleNs: fromNs - servedNs, fromNs, lengthNs: endNs - fromNs });
    servedNs = endNs;
    askedNs = open > 0 ? endNs : undefined;
  };
  for (const { process, type, time } of history) {
    if (process === 'nemesis' || time > loadEndsNs) continue;
    open += type === 'invoke' ? 1 : -1;
    if (type === 'invoke') askedNs ??= time;
    if (type === 'ok') endGap(time);
  }
  endGap(Math.min(history.at(-1)?.time ?? firstNs, loadEndsNs));
  return gaps.sort((a, b) => b.lengthNs - a.lengthNs);
}

type Quantiles = { count: number; p50: number; p95: number; p99: number; max: number };

/** Latencies of successful operations, by function. */
function latenciesOf<V extends Vocabulary>(history: readonly Op<V>[]): { [f: string]: Quantiles } {
  const invokedAt = new Map<Op['process'], number>();
  const latencies = new Map<string, number[]>();
  for (const op of history) {
    const since = invokedAt.get(op.process);
    if (op.type === 'invoke') invokedAt.set(op.process, op.time);
    else if (isSuccess(op) && since !== undefined) {
      addTo(latencies, op.f, nsToMs(op.time - since));
    }
  }
  return Object.fromEntries(Array.from(latencies, ([f, ms]) => [f, quantilesOf(ms)]));
}

/** The latencies that the clients of each zone had. */
function latenciesByZone<V extends Vocabulary>(
  history: readonly Op<V>[],
  zoneOf: (process: number) => string,
): { [zone: string]: ReturnType<typeof latenciesOf> } {
  const byZone = new Map<string, Op<V>[]>();
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    const zone = zoneOf(op.process);
    addTo(byZone, zone, op);
  }
  return Object.fromEntries(Array.from(byZone, ([zone, ops]) => [zone, latenciesOf(ops)]));
}

/** Uses the nearest rank, so each quantile is a latency that occurred. */
function quantilesOf(values: readonly number[]): Quantiles {
  const sorted = [...values].sort((a, b) => a - b);
  const at = (q: number): number => sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)] ?? 0;
  return { count: sorted.length, p50: at(0.5), p95: at(0.95), p99: at(0.99), max: at(1) };
}

const isSuccess = <V extends Vocabulary>({ type, process }: Op<V>): boolean => type === 'ok' && process !== 'nemesis';

/**
 * Checks that at most one client at a time *believes* that it holds a lock. A client believes so from the answer that
 * granted the lock until it begins to release it, crashes, or learns that the lock is lost. A careful client also stops
 * by its own clock before its lease can end. If clients do not do this, a lock with a time to live cannot guarantee
 * that there is only one holder.
 */

import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { nothingToJudge } from '../unknown.ts';
import { at, returned, type Violation } from '../violation.ts';
import { type Attempt, attemptsOf, clients, proven, tokens } from './attempts.ts';
import { byResource, holding, leasesOf, type Tenure, tenuresOf, witnessOperations } from './tenures.ts';

interface BeliefOptions {
  /** Whether holders stop when their lease may have run out. */
  readonly areCareful: boolean;
}

/** Creates the checker `belief`, for clients that believe at the same time that they hold a lock. */
export const belief = ({ areCareful }: BeliefOptions): Checker<LockServiceOps> => ({
  name: 'belief',
  summary: 'At most one client at a time believes that it holds a lock.',
  async check(history) {
    const tenures = tenuresOf(attemptsOf(history));
    if (tenures.length === 0) return nothingToJudge('No lock was granted, so there is nothing to check.');
    const endOfHistory = history.at(-1)?.time ?? 0;
    const spansOf = (tenure: Tenure) => beliefsOf(tenure, { areCareful }, endOfHistory);
    const overlaps = [...byResource(tenures).values()].flatMap((group) => overlapsIn(group.flatMap(spansOf)));
    const evidence = { tenures: tenures.length, overlaps: overlaps.length };
    const [first] = overlaps.sort((a, b) => a.from - b.from);
    return first === undefined ? { valid: true, evidence } : { ...violation(first, spansOf), evidence };
  },
});

/** A time in which a client believed that it held the lock. It is one instant if the client released the lock at once. */
interface Span {
  readonly tenure: Tenure;
  /** The answer with which it began. */
  readonly by: Attempt;
  readonly from: number;
  readonly to: number;
}

interface Overlap {
  readonly one: Span;
  readonly other: Span;
  readonly from: number;
  readonly to: number;
}

/** The times in which the client of this tenure believed that it held the lock. */
export function beliefsOf(tenure: Tenure, { areCareful }: BeliefOptions, endOfHistory: number): readonly Span[] {
  return areCareful ? careful(tenure) : trusting(tenure, endOfHistory);
}

/**
 * Believes from each answer until shortly before the end of the TTL, by its own clock. A renewal that is answered later
 * starts a new time.
 */
function careful(tenure: Tenure): Span[] {
  return leasesOf(tenure)
    .filter(({ by, until }) => by.returnTime < until)
    .map(({ by, until }) => ({ tenure, by, from: by.returnTime, to: Math.min(until, tenure.end?.time ?? until) }));
}

/**
 * A client that left the lock without releasing it was stopped by the end of the load, and did not renew any more. What
 * the lock guaranteed to it afterwards is unknown.
 */
function trusting(tenure: Tenure, endOfHistory: number): Span[] {
  const { granted, renewals, end } = tenure;
  const lastAnswer = renewals.at(-1)?.returnTime ?? granted.returnTime;
  return [
    {
      tenure,
      by: granted,
      from: granted.returnTime,
      to: end?.how === 'left' ? lastAnswer : (end?.time ?? endOfHistory),
    },
  ];
}

/** Pairs each span with the earlier span that ends last. */
function overlapsIn(spans: readonly Span[]): Overlap[] {
  const found: Overlap[] = [];
  let longest: Span | undefined;
  for (const span of [...spans].sort((a, b) => a.from - b.from || a.to - b.to)) {
    if (longest !== undefined && longest.tenure !== span.tenure && span.from < longest.to) {
      const to = Math.min(span.to, longest.to);
      found.push({ one: longest, other: span, from: span.from, to });
    }
    if (longest === undefined || span.to > longest.to) longest = span;
  }
  return found;
}

function violation({ from, to, ...spans }: Overlap, spansOf: (tenure: Tenure) => readonly Span[]): Violation {
  const [one, other] = [spans.one.tenure, spans.other.tenure];
  const who = clients(one.client, other.client);
  const both =
    one.client === other.client ? `${who} believed twice that it held` : `${who} both believed that they held`;
  const because = `${both} ${one.resource} from ${at(from)} to ${at(to)} (${tokens(one.token, other.token)}).`;
  const attempts = [...witnessOperations(one), ...witnessOperations(other), spans.one.by, spans.other.by];
  return proven('two-holders', because, attempts, {
    details: [spans.one, spans.other].map(
      ({ tenure, to: end }) =>
        `Client ${tenure.client} got it at ${returned(tenure.granted)}, and relied on it until ${at(end)}${whyUntil(tenure, end)}.`,
    ),
    operations: [one, other].flatMap((tenure) =>
      joined(spansOf(tenure)).map((span) => holding(tenure, span.from, span.to)),
    ),
  });
}

const ENDS = {
  released: ', when it released the lock',
  crashed: ', when it crashed',
  lost: ', when it learned that it had lost the lock',
  gone: ', when an operation got no answer',
  left: ', when it asked for a lock again',
} as const;

const whyUntil = ({ end }: Tenure, to: number): string => (end?.time === to ? ENDS[end.how] : ' at least');

/** Joins spans that touch: a renewal in time continues a span, and a late one leaves a gap. */
function joined(spans: readonly Span[]): readonly Span[] {
  const all: Span[] = [];
  for (const span of spans) {
    const last = all.at(-1);
    if (last === undefined || span.from > last.to) all.push(span);
    else all[all.length - 1] = { ...last, to: Math.max(last.to, span.to) };
  }
  return all;
}

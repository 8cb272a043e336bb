/**
 * Checks that at most one client at a time *believes* that it holds a lock. A client believes so from the answer that
 * granted the lock until it begins to release it, crashes, or learns that the lock is lost. A careful client also stops
 * by its own clock before its lease can end. If clients do not do this, a lock with a time to live cannot guarantee
 * that there is only one holder. Where a client says how long it relies on its lock (`beliefMs`), that counts instead.
 */

import { excerptOf } from '../../harness/core/errors.ts';
import { msToNs } from '../../harness/core/time.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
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
  check: inEachOrder(async (history) => {
    const attempts = attemptsOf(history);
    const unclear = attempts.find((attempt) => attempt.beliefMs !== undefined && statedUntil(attempt) === undefined);
    if (unclear !== undefined) {
      const { process, f, beliefMs } = unclear;
      return unknown(`Client ${process} gave ${excerptOf(beliefMs)} in ${f}, but beliefMs must be a number.`);
    }
    const tenures = tenuresOf(attempts);
    if (tenures.length === 0) return nothingToJudge('No lock was granted, so there is nothing to check.');
    const endOfHistory = history.at(-1)?.time ?? 0;
    const spansOf = (tenure: Tenure) => beliefsOf(tenure, { areCareful }, endOfHistory);
    if (tenures.every((tenure) => isStated(tenure) && spansOf(tenure).length === 0))
      return nothingToJudge('No client relied on its lock: each beliefMs was over when the answer came.');
    const overlaps = [...byResource(tenures).values()].flatMap((group) => overlapsIn(group.flatMap(spansOf)));
    const evidence = { tenures: tenures.length, overlaps: overlaps.length };
    const [first] = overlaps.sort((a, b) => a.from - b.from);
    return first === undefined ? { valid: true, evidence } : { ...violation(first, spansOf), evidence };
  }),
});

/** A time in which a client believed that it held the lock. It is one instant if the client released the lock at once. */
interface Span {
  readonly tenure: Tenure;
  /** The operation with which it began. */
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
  return areCareful || isStated(tenure) ? timed(tenure) : trusting(tenure, endOfHistory);
}

const statedUntil = ({ callTime, beliefMs }: Attempt): number | undefined =>
  typeof beliefMs === 'number' ? callTime + msToNs(beliefMs) : undefined;

const isStated = (tenure: Tenure): boolean => reliances(tenure).some(({ by }) => by.beliefMs !== undefined);

/**
 * A holder relies on each answer for as long as it says, or else until shortly before the end of the TTL. A renewal that
 * did not succeed can tell what the holder believed while it waited.
 */
function reliances(tenure: Tenure): readonly Span[] {
  const answered = leasesOf(tenure).map(({ by, until }) => ({
    tenure,
    by,
    from: by.returnTime,
    to: statedUntil(by) ?? until,
  }));
  const by = tenure.end?.attempt;
  if (by?.f !== 'renew') return answered;
  const to = statedUntil(by);
  return to === undefined ? answered : [...answered, { tenure, by, from: by.callTime, to }];
}

/**
 * A renewal that is answered late starts a new time. A statement replaces all earlier ones, so it can shorten a belief.
 * It outlasts a `crash`, because the service cannot tell a crashed holder from one that is still at work.
 */
function timed(tenure: Tenure): Span[] {
  const spans: Span[] = [];
  const { end } = tenure;
  let limit = tenure.returnedAt ?? Number.POSITIVE_INFINITY;
  for (const { by, from, to } of reliances(tenure).toReversed()) {
    const stop = end === undefined || (end.how === 'crashed' && by.beliefMs !== undefined) ? to : end.time;
    if (from < to) spans.push({ tenure, by, from, to: Math.min(to, stop, limit) });
    if (by.beliefMs !== undefined) limit = Math.min(limit, Math.max(from, to));
  }
  return spans.reverse();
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
      ({ tenure, by, to: end }) =>
        `Client ${tenure.client} got it at ${returned(tenure.granted)}, and relied on it until ${at(end)}${whyUntil(tenure, end)}.${excess(tenure, by, from)}`,
    ),
    operations: [one, other].flatMap((tenure) =>
      joined(spansOf(tenure)).map((span) => holding(tenure, span.from, span.to)),
    ),
  });
}

/** Points to the client if a careful holder would have stopped before the overlap. */
function excess(tenure: Tenure, by: Attempt, overlapNs: number): string {
  const safeUntil = leasesOf(tenure).findLast((lease) => lease.by.id <= by.id)?.until;
  if (by.beliefMs === undefined || safeUntil === undefined || safeUntil > overlapNs) return '';
  return ` It said so in its ${by.f} of ${at(by.callTime)}, but its lease was safe only until ${at(safeUntil)}.`;
}

const ENDS = {
  released: ', when it released the lock',
  crashed: ', when it crashed',
  lost: ', when it learned that it had lost the lock',
  gone: ', when an operation got no answer',
  left: ', when it asked for a lock again',
} as const;

function whyUntil({ end }: Tenure, to: number): string {
  if (end === undefined || end.time > to) return ' at least';
  return end.time === to ? ENDS[end.how] : ', as it had said before it fell silent (crash)';
}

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

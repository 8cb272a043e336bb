/**
 * Checks that no element of a grow-only set is lost. It uses the reads at the end, which began after the last
 * acknowledged add. Earlier reads may be stale, and so may a read if a later one finds the element. If every read must
 * be up to date, use the model `g-set`.
 *
 * An add of unknown outcome may appear at any later time or never. Once a read has returned its element, the element
 * must stay.
 */

import type { Json } from '../../harness/core/json.ts';
import { addTo, firstOf } from '../../harness/core/lists.ts';
import { nsToMs } from '../../harness/core/time.ts';
import { number } from '../../harness/core/wording.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import type { Element, GrowOnlySetOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { elementsOfKey } from '../models/beginnings.ts';
import { gSet } from '../models/sets.ts';
import { scalarText } from '../models/texts.ts';
import { outOfRange } from '../out-of-range.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned, withAdvice } from '../violation.ts';
import {
  afterAll,
  failedValues,
  finalPhaseOf,
  type Judgement,
  judgeKeys,
  LATER,
  ofKey,
  otherType,
  type Undecided,
  type Violation,
  violation,
} from './history.ts';

type Add = Extract<Operation<GrowOnlySetOps>, { f: 'add' }>;
type Read = Extract<Operation<GrowOnlySetOps>, { f: 'read'; outcome: 'ok' }>;

/**
 * `finalEvents` has the indices of reads that the test has marked as final. No later read excuses what they lack. With
 * `onlyMarked`, all other reads may be stale. Every read must have the `initial` elements.
 */
export const setElementsWith = (
  finalEvents: ReadonlySet<number> = new Set(),
  { onlyMarked = false, initial }: { readonly onlyMarked?: boolean; readonly initial?: Json | undefined } = {},
): Checker<GrowOnlySetOps> => ({
  name: 'set',
  summary: 'At the end a set has every element that was acknowledged or seen before, and none that nobody added.',
  check: inEachOrder(async (history) => {
    const hasFailed = failedValues(history, (op) =>
      op.f === 'add' ? { ...op.value, value: op.value.element } : undefined,
    );
    const inFinalPhase = finalPhaseOf(history);
    return judgeKeys<GrowOnlySetOps>(history, (operations, key) => {
      const adds = new Map<Element, Add[]>();
      const acknowledged: Add[] = [];
      const reads: Read[] = [];
      for (const operation of operations) {
        if (operation.f === 'add') {
          const { element } = operation.input;
          addTo(adds, element, operation);
          if (operation.outcome === 'ok') acknowledged.push(operation);
        } else if (operation.outcome === 'ok') reads.push(operation);
      }
      const of = ofKey('set', key);
      const isMarked = ({ id, completion = id }: Read) => finalEvents.has(id) || finalEvents.has(completion);
      const first = new Set(elementsOfKey(initial, key));
      const set = {
        of,
        first,
        adds,
        acknowledged,
        reads,
        isMarked,
        hasFailed: (value: Element) => hasFailed(key, value),
      };
      return judge(set, onlyMarked ? isMarked : inFinalPhase);
    });
  }),
});

/** The checker `set`, for the elements of a set that only grows. */
export const setElements = setElementsWith();

interface ReadSet {
  /** ` of set a`, for sentences. */
  readonly of: string;
  /** The elements with which the set began. */
  readonly first: ReadonlySet<Element>;
  /** The adds of each element. All lists are in the order of their calls. */
  readonly adds: ReadonlyMap<Element, readonly Add[]>;
  readonly acknowledged: readonly Add[];
  readonly reads: readonly Read[];
  isMarked(read: Read): boolean;
  hasFailed(element: Element): boolean;
}

function judge(set: ReadSet, mayBeFinal: (read: Read) => boolean): Judgement {
  const { acknowledged } = set;
  const isAtTheEnd = afterAll<GrowOnlySetOps>(acknowledged);
  const final = set.reads.filter((read) => isAtTheEnd(read) && mayBeFinal(read));
  const counts = {
    acknowledged: acknowledged.length,
    reads: set.reads.length,
    finalReads: final.length,
    ...waitedFor(acknowledged, final),
  };
  const wrong = firstOf(set.reads, (read) => oddElementIn(set, read)) ?? lostIn(set, acknowledged, final);
  if (wrong !== undefined) return { verdict: wrong, counts };
  if (acknowledged.length === 0) {
    return { verdict: nothingToJudge(`No add${set.of} was acknowledged, so no element can be lost.`), counts };
  }
  if (final.length === 0) {
    const because = `The set${set.of} was not read at the end: no read that began after the last acknowledged add succeeded, or the run ended before its final reads.`;
    return { verdict: unknown(because), counts };
  }
  return { verdict: undefined, counts };
}

/** If a read at the end lacked elements that came later: the time from the last add to the first complete read. */
function waitedFor(acknowledged: readonly Add[], final: readonly Read[]): { readonly completeAfterMs?: number } {
  const complete = final.find(({ output }) => {
    const elements = new Set(output.elements);
    return acknowledged.every(({ input }) => elements.has(input.element));
  });
  if (complete === undefined || complete === final[0]) return {};
  const lastAddNs = acknowledged.reduce((latest, { returnTime }) => Math.max(latest, returnTime), 0);
  return { completeAfterMs: Math.round(nsToMs(complete.returnTime - lastAddNs)) };
}

/** An element that cannot be in this read, is in it twice, or has been in the set from the start and is missing. */
function oddElementIn(set: ReadSet, read: Read): Violation | Undecided | undefined {
  const seen = new Set<Element>();
  for (const element of read.output.elements) {
    const adds = set.adds.get(element) ?? [];
    const isRepeated = seen.has(element);
    seen.add(element);
    if (!isRepeated && (set.first.has(element) || adds.some((one) => !precedes(read, one)))) continue;
    const [add] = adds;
    const saw = `Client ${read.process} read element ${scalarText(element)}${set.of} at ${returned(read)}`;
    if (isRepeated) return violation('duplicate-element', `${saw} twice in one answer.`, gSet.describe, add, read);
    if (add !== undefined)
      return violation('future-read', `${saw}, before anybody added it.`, gSet.describe, add, read);
    if (set.hasFailed(element)) {
      return violation('unwritten-value', `${saw}, although its add had failed.`, gSet.describe, read);
    }
    return (
      otherType(element, (other) => set.adds.has(other)) ??
      violation('unwritten-value', `${saw}, which nobody ever added.`, gSet.describe, read)
    );
  }
  const lost = set.first.values().find((element) => !seen.has(element));
  if (lost === undefined) return undefined;
  const because = `Element ${scalarText(lost)}${set.of} is lost: the set began with it, ${lacks(read)}`;
  return violation('lost-element', because, gSet.describe, read);
}

function lostIn(set: ReadSet, acknowledged: readonly Add[], final: readonly Read[]): Violation | undefined {
  if (final.length === 0) return undefined;
  const [firstReadOf, lastReadOf] = [firstReads(set.reads), lastReads(set.reads)];
  // Of reads at the same instant, only that of the same process counts, which need not be the first or the last one.
  const readOf = (element: Element, fits: (other: Read) => boolean): Read | undefined =>
    set.reads.find((other) => fits(other) && other.output.elements.includes(element));
  const foundBy = (read: Read): ((element: Element) => boolean) => {
    const elements = new Set(read.output.elements);
    const isMarked = set.isMarked(read);
    return (element) => {
      if (isMarked) return elements.has(element);
      const last = lastReadOf.get(element);
      if (elements.has(element) || (last !== undefined && precedes(read, last))) return true;
      return last?.callTime === read.returnTime && readOf(element, (other) => precedes(read, other)) !== undefined;
    };
  };
  // The latest first, because it shows how long the element was missing.
  for (const read of final.toReversed()) {
    const isFound = foundBy(read);
    if (acknowledged.some(({ input }) => !isFound(input.element))) {
      // Each node may lack other elements.
      const ends = [read, ...lastOfEachClient(final).toReversed()].map((one) => ({ read: one, has: foundBy(one) }));
      const losses = acknowledged.flatMap((add) => {
        const end = ends.find(({ has }) => !has(add.input.element));
        return end === undefined ? [] : { add, read: end.read };
      });
      return lostAdds(set, losses, final);
    }
    for (const [element, first] of firstReadOf) {
      if (isFound(element) || first.returnTime > read.callTime) continue;
      const earlier = precedes(first, read) ? first : readOf(element, (other) => precedes(other, read));
      if (earlier === undefined) continue;
      const add = set.adds.get(element)?.[0];
      const lost = `Element ${scalarText(element)}${set.of} is lost: client ${earlier.process} had read it at ${returned(earlier)}`;
      return violation('lost-element', `${lost}, ${lacks(read)}`, gSet.describe, add, earlier, read);
    }
  }
  return undefined;
}

const lacks = (read: Read): string => `but client ${read.process}'s read at ${returned(read)} lacks it.`;

/** Each loss is an acknowledged add, and a read at the end that lacks its element. The first one is the witness. */
function lostAdds(set: ReadSet, losses: readonly { add: Add; read: Read }[], final: readonly Read[]): Violation {
  const { add, read } = losses[0] ?? outOfRange();
  const missing = losses.map((loss) => loss.add);
  const gone = new Set(missing.map(({ input }) => input.element));
  const total = new Set(set.acknowledged.map(({ input }) => input.element)).size;
  const size =
    gone.size === 1 ? '' : `${number(gone.size)} of ${number(total)} acknowledged elements${set.of} are lost. `;
  const lost = `${size}Element ${scalarText(add.input.element)}${set.of} is lost: its add was acknowledged to client ${add.process} at ${returned(add)}`;
  const found = violation('lost-element', `${lost}, ${lacks(read)}`, gSet.describe, add, read);
  const reads = readsOf(gone, set.reads, final);
  const verdict = affecting(found, 'lost', idsOf(missing), reads);
  // An element that was read and has vanished is not on its way.
  return set.isMarked(read) || reads.foundBy.length > 0 || final.length === 1 ? verdict : withAdvice(verdict, LATER);
}

const lastOfEachClient = (reads: readonly Read[]): readonly Read[] =>
  [...new Map(reads.map((read) => [read.process, read])).values()].sort((a, b) => a.id - b.id);

/** A read that lacks an element does not count if a later read of the same client has all. */
function readsOf(lost: ReadonlySet<Element>, reads: readonly Read[], final: readonly Read[]) {
  const found = ({ output }: Read): number => new Set(output.elements.filter((one) => lost.has(one))).size;
  return {
    lackedBy: idsOf(lastOfEachClient(final).filter((read) => found(read) < lost.size)),
    foundBy: idsOf(reads.filter((read) => found(read) > 0)),
  };
}

/** For each element, the read of it that was called last. */
function lastReads(reads: readonly Read[]): Map<Element, Read> {
  const last = new Map<Element, Read>();
  for (const read of reads) for (const element of read.output.elements) last.set(element, read);
  return last;
}

/** For each element, the read of it that returned first. */
function firstReads(reads: readonly Read[]): Map<Element, Read> {
  const first = new Map<Element, Read>();
  for (const read of [...reads].sort((a, b) => a.return - b.return)) {
    for (const element of read.output.elements) if (!first.has(element)) first.set(element, read);
  }
  return first;
}

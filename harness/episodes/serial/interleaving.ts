/**
 * Answers questions about the statements of one race: who was interrupted, who lost and tried again, who filled a cache. A
 * place is a table or a pattern of keys. It knows no values, and decides nothing.
 */
import type { RacedStep } from '../race.ts';

export type TracedStep = RacedStep & { readonly label: string };

interface Step {
  readonly at: number;
  readonly request: number;
  readonly label: string;
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** With the names of single keys. */
  readonly access: TracedStep['access'];
  /** It may read and write anything. */
  readonly isOpaque: boolean;
  /** It failed, or looked for something and found nothing. */
  readonly hasMissed: boolean;
  /** Of its error. */
  readonly code: string | undefined;
}

const mayRead = ({ reads, isOpaque }: Step): boolean => isOpaque || reads.length > 0;
const mayWrite = ({ writes, isOpaque }: Step): boolean => isOpaque || writes.length > 0;
const keysReadBy = ({ access }: Step): readonly string[] => (access === 'all' ? [] : [...access.reads]);

/** A miss of the key counts at any time. Before the script, so do a read of several keys and a write without a read. */
function suggestsRefill(step: Step, key: string, script: Step): boolean {
  const isEarlier = step.at < script.at;
  if (keysReadBy(step).includes(key)) return step.hasMissed || (isEarlier && !mayWrite(step) && step.reads.length > 1);
  return isEarlier && step.access !== 'all' && step.access.writes.has(key);
}

export class Interleaving {
  readonly #steps: readonly Step[];
  readonly #placeOf: (name: string) => string;

  constructor(steps: readonly TracedStep[], placeOf: (name: string) => string) {
    this.#placeOf = placeOf;
    this.#steps = steps.map(({ request, label, access, error, isEmpty = false }, at) => {
      const isOpaque = access === 'all';
      const [reads, writes] = isOpaque ? [[], []] : [[...access.reads].map(placeOf), [...access.writes].map(placeOf)];
      const hasMissed = error !== undefined || (isEmpty && (isOpaque || reads.length > 0));
      return { at, request, label, reads, writes, access, isOpaque, hasMissed, code: error?.code };
    });
  }

  /** Whether it has statements, and none of them writes. */
  get onlyReads(): boolean {
    return this.#steps.length > 0 && !this.#steps.some(mayWrite);
  }

  /** Of its first statement that failed, such as `23505 in tags`. Where PostgreSQL rolls back (class 40) depends on the order. */
  errorOf(request: number): string | undefined {
    const { code, writes = [] } = this.#of(request).find((step) => step.code !== undefined) ?? {};
    return writes.length === 0 || code?.startsWith('40') ? code : `${code} in ${writes.toSorted().join(' and ')}`;
  }

  writes(request: number, place?: string): boolean {
    return this.#of(request).some(
      (step) => (place === undefined ? mayWrite(step) : step.writes.includes(place)) && !step.hasMissed,
    );
  }

  /** Whether a statement of a rival came between two of its own. */
  isInterrupted(request: number): boolean {
    const own = this.#of(request);
    return (own.at(-1)?.at ?? 0) - (own[0]?.at ?? 0) >= Math.max(1, own.length);
  }

  /** The numbers of the rivals' steps after which the data may have had another state while this request ran. */
  cutsDuring(request: number): readonly number[] {
    const own = this.#of(request);
    const rivals = this.#steps.filter((step) => step.request !== request);
    const countBefore = (step: Step | undefined): number => rivals.filter(({ at }) => at < (step?.at ?? 0)).length;
    const [first, last] = [countBefore(own[0]), countBefore(own.at(-1))];
    const afterWrites = rivals.flatMap((step, at) => (mayWrite(step) || !mayRead(step) ? [at + 1] : []));
    return [first, ...afterWrites.filter((cut) => cut > first && cut <= last)].filter(
      (cut) => cut > 0 && cut < rivals.length,
    );
  }

  /** Whether it wrote, and then read after a write of a rival. */
  readsLate(request: number): boolean {
    const write = this.#of(request).find(mayWrite);
    const rival = this.#steps.find((step) => step.request !== request && mayWrite(step));
    return Boolean(
      write && rival && this.#of(request).some((step) => mayRead(step) && step.at > Math.max(write.at, rival.at)),
    );
  }

  /**
   * Whether its late reads make the answer to its own write. A query that only notes its visit, and then reads other data
   * with several statements, does not count: its answer can be skewed.
   */
  readsBack(request: number): boolean {
    const own = this.#of(request);
    const later = own.slice(own.findIndex(mayWrite) + 1).filter((step) => this.#isContested(step));
    const rereads = ({ at, reads }: Step): boolean =>
      own.some((step) => step.at < at && step.writes.some((place) => reads.includes(place)));
    return this.readsLate(request) && (later.length <= 1 || later.some(rereads));
  }

  /** Whether it wrote this place before it looked at other data of its rivals, as a rate limit does. */
  writesFirst(request: number, place: string): boolean {
    const own = this.#of(request);
    const at = own.findIndex(({ writes }) => writes.includes(place));
    return at >= 0 && !own.slice(0, at + 1).some((step) => !mayWrite(step) && this.#isContested(step));
  }

  /** Whether it wrote this place after the last statement that can have told it that it has lost. */
  writesAfterLoss(request: number, place: string): boolean {
    const own = this.#of(request);
    const rival = this.#steps.find((step) => step.request !== request && mayWrite(step));
    const miss = own.findLast(({ hasMissed, code, at }) => hasMissed && (code !== undefined || at > (rival?.at ?? at)));
    const loss = miss ?? own.findLast((step) => !mayWrite(step) && mayRead(step));
    const after = own.filter(({ at }) => at > (loss?.at ?? -1));
    const write = after.findLast(({ writes }) => writes.includes(place));
    // Otherwise it has gone on with its work, and learnt of its loss only later.
    const looksOn = (step: Step): boolean =>
      !(miss && mayWrite(step)) && this.#isContested(step) && !step.reads.includes(place);
    return write !== undefined && !after.some((step) => step.at > write.at && looksOn(step));
  }

  /** For each write that missed and after which it began again: the places that it wrote in between. */
  retriesOf(request: number): readonly (readonly string[])[] {
    const own = this.#of(request);
    return own.flatMap((step, at) => {
      if (step.code === undefined && !(step.hasMissed && mayWrite(step))) return [];
      const [before, after] = [own.slice(0, at + 1), own.slice(at + 1)];
      const again = after.findIndex((one) => mayRead(one) && before.some(({ label }) => label === one.label));
      return again < 0 ? [] : [after.slice(0, again).flatMap(({ writes }) => writes)];
    });
  }

  /** The places that it found empty, and wrote after a read of other data. */
  filledBy(request: number): readonly string[] {
    const own = this.#of(request);
    const queries = own.filter((step) => !mayWrite(step));
    const isFilled = (miss: Step, place: string): boolean => {
      const source = queries.find(({ at, reads }) => at > miss.at && reads.some((other) => other !== place));
      return source !== undefined && own.some(({ at, writes }) => at > source.at && writes.includes(place));
    };
    return queries.flatMap((step) => (step.hasMissed ? step.reads.filter((place) => isFilled(step, place)) : []));
  }

  /** Whether a request found a key of this pattern, and wrote it after a rival had, without another look. */
  writesBack(place: string): boolean {
    return this.#steps.some((read) =>
      keysReadBy(read).some((key) => this.#placeOf(key) === place && this.#isWrittenBack(key, read)),
    );
  }

  #isWrittenBack(key: string, read: Step): boolean {
    const changes = ({ access, hasMissed }: Step): boolean =>
      access === 'all' || (access.writes.has(key) && !hasMissed);
    const rivals = this.#steps.filter((step) => step.request !== read.request && changes(step));
    // A read of several keys has an answer even if a rival has deleted this one.
    if (read.hasMissed || (read.reads.length > 1 && rivals.some(({ at }) => at < read.at))) return false;
    const later = this.#of(read.request).filter(({ at }) => at > read.at);
    const nextLook = later.find((step) => keysReadBy(step).includes(key))?.at ?? Infinity;
    const rival = rivals.find(({ at }) => at > read.at)?.at ?? Infinity;
    const late = later.filter(({ at }) => at > rival && at <= nextLook);
    // A script counts only if nothing else explains the key: a plain write, or a refill after `read` has deleted it.
    const isExplained = (script: Step): boolean =>
      late.some(({ writes }) => writes.includes(this.#placeOf(key))) ||
      (mayWrite(read) && this.#steps.slice(read.at + 1).some((step) => suggestsRefill(step, key, script)));
    return late.some((step) => changes(step) && !(step.isOpaque && isExplained(step)));
  }

  #of(request: number): readonly Step[] {
    return this.#steps.filter((step) => step.request === request);
  }

  /** Whether it may read what a rival writes. */
  #isContested(step: Step): boolean {
    const disturbs = (other: Step): boolean =>
      other.isOpaque || step.isOpaque || other.writes.some((place) => step.reads.includes(place));
    return (
      mayRead(step) && this.#steps.some((other) => other.request !== step.request && mayWrite(other) && disturbs(other))
    );
  }
}

/**
 * Answers questions about the statements of one race: who was interrupted and where, and which statement failed. A
 * place is a table or a pattern of keys. It knows no values, and decides nothing.
 */
import type { RacedStep } from '../race.ts';

interface Step {
  readonly at: number;
  readonly request: number;
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** It may read and write anything. */
  readonly isOpaque: boolean;
  /** It failed, or looked for something and found nothing. */
  readonly hasMissed: boolean;
  /** Of its error. */
  readonly code: string | undefined;
}

const mayRead = ({ reads, isOpaque }: Step): boolean => isOpaque || reads.length > 0;
const mayWrite = ({ writes, isOpaque }: Step): boolean => isOpaque || writes.length > 0;

export class Interleaving {
  readonly #steps: readonly Step[];

  constructor(steps: readonly RacedStep[], placeOf: (name: string) => string) {
    this.#steps = steps.map(({ request, access, error, isEmpty = false }, at) => {
      const isOpaque = access === 'all';
      const [reads, writes] = isOpaque ? [[], []] : [[...access.reads].map(placeOf), [...access.writes].map(placeOf)];
      const hasMissed = error !== undefined || (isEmpty && (isOpaque || reads.length > 0));
      return { at, request, reads, writes, isOpaque, hasMissed, code: error?.code };
    });
  }

  /** Of its first statement that failed, such as `23505 in tags`. Where PostgreSQL rolls back (class 40) depends on the order. */
  errorOf(request: number): string | undefined {
    const { code, writes = [] } = this.#of(request).find((step) => step.code !== undefined) ?? {};
    return writes.length === 0 || code?.startsWith('40') ? code : `${code} in ${writes.toSorted().join(' and ')}`;
  }

  writes(request: number, place: string): boolean {
    return this.#of(request).some((step) => step.writes.includes(place) && !step.hasMissed);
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

  #of(request: number): readonly Step[] {
    return this.#steps.filter((step) => step.request === request);
  }
}

/**
 * One pass over the undecided parts of a check, with one budget. Many parts share one call of the interrupter, because
 * that call takes longer than the search of a small part.
 */
import type { Vocabulary } from '../../histories/op.ts';
import { ModelCallTimeout, type Work } from './limits.ts';
import type { PartAnswer, PartChecker, PartCheckerOptions } from './part.ts';

interface RoundOptions<V extends Vocabulary, S> extends Pick<PartCheckerOptions<V, S>, 'core' | 'limits'> {
  readonly budget: number;
  readonly length: number;
  /** Called for one part after the other, so that the memory of a decided part can be reused. */
  checkerAt(at: number): PartChecker<V, S>;
  readonly results: {
    addLegal(part: PartChecker<V, S>['part'], by: string, ids: readonly number[]): void;
    addUndecided(checker: PartChecker<V, S>, reason: string): void;
  };
}

/** An illegal part, or a mistake of the model. */
interface Ending<V extends Vocabulary, S> {
  readonly checker: PartChecker<V, S>;
  readonly answer: Extract<PartAnswer, { answer: 'illegal' | 'gave-up' }>;
}

export class Round<V extends Vocabulary, S> {
  /** The parts that need a larger budget. */
  readonly postponed: PartChecker<V, S>[] = [];
  /** The position of the first part that has no answer yet. */
  next = 0;
  readonly #options: RoundOptions<V, S>;
  #current: PartChecker<V, S> | undefined;

  constructor(options: RoundOptions<V, S>) {
    this.#options = options;
  }

  /** Returns what ends the whole check, if there is such a part. */
  async run(): Promise<Ending<V, S> | undefined> {
    const { limits, length, checkerAt, results } = this.#options;
    while (this.next < length) {
      const ending = await limits.run(this.#decideParts()).catch((error: unknown) => {
        if (!(error instanceof ModelCallTimeout)) throw error;
        const checker = this.#current ?? checkerAt(0);
        return { checker, answer: checker.gaveUp(error) };
      });
      if (ending === undefined) break;
      this.next++;
      const { checker } = ending;
      const answer = ending.answer.answer === 'illegal' ? await checker.confirmed(ending.answer) : ending.answer;
      if (answer.answer === 'illegal' || answer.isMistake) return { checker, answer };
      results.addUndecided(checker, answer.reason);
    }
    return undefined;
  }

  *#decideParts(): Work<Ending<V, S> | undefined> {
    const { core, limits, budget, length, checkerAt, results } = this.#options;
    for (; this.next < length; this.next++) {
      if (this.next > 0 && limits.isPauseDue) yield;
      const checker = checkerAt(this.next);
      this.#current = checker;
      const reason = limits.stopReason();
      const mark = core.arrays.mark();
      const stopped = reason === undefined ? undefined : ({ answer: 'gave-up', reason, isMistake: false } as const);
      const isLast = this.postponed.length === 0 && this.next === length - 1;
      const answer = stopped ?? checker.decideByAlgorithm() ?? (yield* checker.searching(budget, isLast));
      if (answer.answer === 'illegal' || (answer.answer === 'gave-up' && answer.isMistake)) return { checker, answer };
      if (answer.answer === 'out-of-budget') this.postponed.push(checker);
      else if (answer.answer === 'gave-up') results.addUndecided(checker, answer.reason);
      else results.addLegal(checker.part, answer.by, answer.ids);
      // An undecided part needs its arrays in the next round.
      if (answer.answer !== 'out-of-budget') core.arrays.release(mark);
    }
    return undefined;
  }
}

/** Chooses the steps of a race as an earlier one did. */
import type { EpisodeStep } from '../../histories/episodes.ts';
import { hadCommitStep, hasLabel, isGreeting, STORED_COMMIT } from '../old-formats/episode-steps.ts';
import { IMPLICIT_COMMIT } from './labels.ts';
import { stepOf } from './orders.ts';
import type { Chooser, Offer } from './race.ts';

export class Following implements Chooser {
  readonly #left: EpisodeStep[];
  readonly #missed: EpisodeStep[] = [];

  constructor(order: readonly EpisodeStep[]) {
    this.#left = [...order];
  }

  get missed(): readonly EpisodeStep[] {
    return [...this.#missed, ...this.#left].filter((step) => !isGreeting(step));
  }

  awaited(): number | undefined {
    return this.#left[0]?.request;
  }

  choose(offered: readonly Offer[]): Offer {
    for (let planned = this.#left[0]; planned !== undefined; planned = this.#left[0]) {
      const step = offered.find(({ actor }) => actor === planned.request);
      const isPlanned = ({ request, statement }: EpisodeStep) =>
        request === step?.actor &&
        (statement === step.label || (step.statement !== undefined && hasLabel(step.statement, statement)));
      // A statement that the order does not have runs when its request has the turn. It may replace the planned one.
      if (step !== undefined && !this.#left.some(isPlanned))
        return { ...step, commit: step.commit && this.#commitOf(step, 1) };
      this.#left.shift();
      if (step !== undefined && isPlanned(planned))
        return { ...step, commit: this.#commitOf(step), withNext: planned.withNext };
      this.#missed.push(planned);
    }
    return stepOf(offered, undefined);
  }

  /** The order decides whether a commit is a step, so it means the same after the schema or the harness has changed. */
  #commitOf({ actor, statement, atOnce = 1 }: Offer, replaced = 0): string | undefined {
    const next = this.#left
      .filter(({ request }) => request === actor)
      .map((step) => step.statement)
      .slice(replaced);
    if (next[0] === IMPLICIT_COMMIT) return IMPLICIT_COMMIT;
    return statement && hadCommitStep(statement) && next.slice(0, atOnce).includes(STORED_COMMIT)
      ? STORED_COMMIT
      : undefined;
  }
}

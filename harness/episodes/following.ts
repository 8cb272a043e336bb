/** Chooses the steps of a race as an earlier one did. */
import type { EpisodeStep } from '../../histories/episodes.ts';
import { type Step, stepOf } from './orders.ts';
import type { Chooser } from './race.ts';

export class Following implements Chooser {
  readonly #left: EpisodeStep[];
  readonly #missed: EpisodeStep[] = [];

  constructor(order: readonly EpisodeStep[]) {
    this.#left = [...order];
  }

  get missed(): readonly EpisodeStep[] {
    return [...this.#missed, ...this.#left];
  }

  awaited(): number | undefined {
    return this.#left[0]?.request;
  }

  choose(offered: readonly Step[]): Step {
    for (let planned = this.#left[0]; planned !== undefined; planned = this.#left[0]) {
      const step = offered.find(({ actor }) => actor === planned.request);
      const isPlanned = ({ request, statement }: EpisodeStep) => request === step?.actor && statement === step.label;
      // A statement that the order does not have runs when its request has the turn.
      if (step !== undefined && !this.#left.some(isPlanned)) return step;
      this.#left.shift();
      if (step !== undefined && isPlanned(planned)) return step;
      this.#missed.push(planned);
    }
    return stepOf(offered, undefined);
  }
}

/**
 * Gives an episode on the first data a system that has just started. Services and data are replaced together, because a
 * service may remember what it has stored. The runner makes the start; this file decides whether it may, and counts.
 */
import type { TriedEpisodes } from '../../histories/episodes.ts';
import type { Referee } from './referee.ts';
import { type Stage, Waiter } from './stage.ts';

export class FreshStarts {
  count = 0;
  /** Each gets a last look at the data before a fresh start deletes it. */
  readonly lastLooks: (() => Promise<void>)[] = [];
  readonly #stage: Stage;
  readonly #referee: Referee;
  readonly #aftermathMs: () => number;
  #failure: string | undefined;

  constructor(stage: Stage, referee: Referee, aftermathMs: () => number) {
    this.#aftermathMs = aftermathMs;
    this.#stage = stage;
    this.#referee = referee;
  }

  get tried(): Pick<TriedEpisodes, 'freshStarts' | 'failedStart'> {
    return {
      ...(this.count > 0 && { freshStarts: this.count }),
      ...(this.#failure !== undefined && { failedStart: this.#failure }),
    };
  }

  /** Resolves with a clause if there is no new system. */
  async next(): Promise<string | undefined> {
    if (this.#failure === undefined) {
      // The rules must see the data before it is deleted.
      await this.#referee.afterRound();
      if (this.#referee.hasFound) return 'a rule was broken first';
      for (const look of this.lastLooks) await look();
      this.count++;
      this.#failure = await this.#stage.startAfresh();
      // The first system also had time for the work that follows its start, such as seeding.
      await new Waiter(this.#stage.clock).sleep(this.#aftermathMs());
    }
    return this.#failure === undefined ? undefined : `a fresh start failed (${this.#failure})`;
  }
}

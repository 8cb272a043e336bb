/** Decides when the rules are checked, and records the episodes after which they were broken. */
import { FAILED_EVENT, type RecordedEpisode } from '../../histories/episodes.ts';
import type { Stage } from './stage.ts';

export class Referee {
  hasFound = false;
  readonly #stage: Stage;
  /** The episodes since the last check of each kind. */
  readonly #unchecked: { quick: RecordedEpisode[]; patient: RecordedEpisode[] } = { quick: [], patient: [] };
  #dueNs = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Rules that ask once for each request get slower and slower, so checks take at most half of the time. */
  async after(episode: RecordedEpisode): Promise<void> {
    const { clock } = this.#stage;
    this.note([episode]);
    const beganNs = clock.now();
    if (beganNs < this.#dueNs) return;
    await this.#check('quick');
    this.#dueNs = 2 * clock.now() - beganNs;
  }

  /** The next check covers these episodes together. */
  note(episodes: readonly RecordedEpisode[]): void {
    this.#unchecked.quick.push(...episodes);
    this.#unchecked.patient.push(...episodes);
  }

  /** Also waits for work in the background. That can take long, so it is done once for several episodes. */
  async afterRound(): Promise<void> {
    await this.#check('quick');
    await this.#check('patient');
  }

  /** Ends the search with these episodes as the cause. */
  blame(episodes: readonly RecordedEpisode[]): void {
    this.hasFound = true;
    this.#stage.record(FAILED_EVENT, episodes);
  }

  async #check(kind: 'quick' | 'patient'): Promise<void> {
    const episodes = this.#unchecked[kind].splice(0);
    if (episodes.length === 0 || this.hasFound) return;
    if (await this.#stage.findsViolation({ isPatient: kind === 'patient' })) this.blame(episodes);
  }
}

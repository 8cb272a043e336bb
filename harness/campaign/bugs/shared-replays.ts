/**
 * The replays of one night or folder. Equal files share one replay, and a replay that the time has ended can go on later.
 * The caller decides how much time each one gets.
 */

import { stringifyJson } from '../../core/json.ts';
import { symptomKey, symptomOf } from '../../runner/bug/symptom.ts';
import type { KnownBug } from './known-bugs.ts';
import { type MadeRuns, type Replayed, type ReplayOptions, replayBug } from './replays.ts';

interface Attempt {
  readonly bug: KnownBug;
  made: MadeRuns;
  spentMs: number;
  /** The part of its tries that it has made, from 0 to 1. */
  share: number;
  replayed?: Replayed | undefined;
}

const noRuns = (): MadeRuns => ({ recorded: [], near: [] });

export class SharedReplays {
  readonly #attempts = new Map<string, Attempt>();

  /** A failing run proves the bug of one file, so each file needs its own. */
  async of(bug: KnownBug, options: ReplayOptions): Promise<Replayed> {
    const attempt = this.#attempts.getOrInsert(keyOf(bug), { bug, made: noRuns(), spentMs: 0, share: 0 });
    if (attempt.replayed?.sightings.length === 0) return attempt.replayed;
    const startedMs = performance.now();
    const replayed = await replayBug(bug, {
      ...options,
      made: attempt.made,
      onProgress(progress) {
        attempt.share = progress.spent;
        options.onProgress?.(progress);
      },
    });
    attempt.spentMs += performance.now() - startedMs;
    attempt.replayed = replayed;
    if (!canGoOn(replayed)) attempt.made = noRuns();
    return replayed;
  }

  /** This bug, and the later ones that will need time of their own. */
  openAmong(bug: KnownBug, later: readonly KnownBug[]): readonly KnownBug[] {
    const isOpen = (one: KnownBug): boolean => this.#attempts.get(keyOf(one))?.replayed?.sightings.length !== 0;
    return distinctBugs([bug, ...later.filter(isOpen)]);
  }

  /** Lets the replays go on that the time has ended, and returns their bugs. */
  reopen(replays: ReadonlyMap<KnownBug, Replayed>): readonly KnownBug[] {
    for (const attempt of this.#attempts.values())
      if (attempt.replayed && canGoOn(attempt.replayed)) attempt.replayed = undefined;
    return [...replays].flatMap(([bug, replayed]) => (canGoOn(replayed) ? bug : []));
  }

  /** How long all replays would take to their end. `guessMs` is for one that has not got far enough to tell. */
  neededMs(guessMs: (bug: KnownBug) => number): number {
    return this.#attempts.values().reduce((sum, { bug, replayed, spentMs, share }) => {
      if (replayed?.isCutShort === false) return sum + spentMs;
      return sum + (share > 0 ? spentMs / share : Math.max(guessMs(bug), 2 * spentMs));
    }, 0);
  }
}

const canGoOn = ({ isCutShort, sightings }: Replayed): boolean => isCutShort && sightings.length === 0;

/** One of each set of bugs whose replays make the same runs. */
export const distinctBugs = (bugs: readonly KnownBug[]): readonly KnownBug[] =>
  [...Map.groupBy(bugs, keyOf).values()].flatMap((same) => same.slice(0, 1));

/** All that decides the outcome of a replay in which no run fails. */
function keyOf({ name, plan, failure, hitRate, calls }: KnownBug): string {
  if (plan === undefined) return name;
  return stringifyJson([
    { ...plan, targetFile: plan.targetFile?.path },
    symptomKey(symptomOf(failure)),
    hitRate,
    calls,
  ]);
}

/**
 * When a campaign will have ended, with its replays and its shrinking. `--minutes` is the time of the search alone. Time that
 * one phase does not use goes to the next one, and replays get what shrinking does not need.
 */

import { kindOfRun } from '../core/run-kind.ts';
import { withTimeLimit } from '../core/time-limit.ts';
import { duration } from '../core/wording.ts';
import { targetNamed } from '../definitions/names.ts';
import { hasEpisodes } from '../plan/plan.ts';
import type { Overtime } from '../runner/ending/overtime.ts';
import type { KnownBug } from './bugs/known-bugs.ts';
import { REAL_RUNS } from './bugs/replay-failure.ts';
import type { Campaign } from './campaign.ts';

export interface Allowance {
  /** What is left of the minutes. Undefined if the campaign has only a number of runs. */
  readonly searchMs: number | undefined;
  /** For all beside the search, if the user has set it. */
  readonly extraMs: number | undefined;
}

export type ReplayPhase = 'before the search' | 'after the search';

const MINUTE = 60_000;
const RUN_MS = 100;
/** The first run of a real cluster may outlast the search, and so may episodes. */
const SLOW_RUNS_MS = 10 * MINUTE;
const SHRINKING = { leastMs: 3 * MINUTE, share: 1 / 6 };
/** The end of the extra time is for stopping clusters and writing reports. */
const RESERVE = { share: 1 / 4, mostMs: MINUTE };

const LEAST_GRACE_MS = 1_000;

export class Deadline implements Overtime {
  readonly #startedAt = performance.now();
  readonly #searchMs: number;
  readonly #replaysMs: number;
  readonly #afterMs: number;

  constructor({ searchMs, extraMs }: Allowance, { entries, minutes }: Campaign, replayed: readonly KnownBug[]) {
    const wantedMs = replayed.reduce((sum, bug) => sum + replayMsOf(bug), 0);
    const hasSlowRuns = entries.some(
      (entry) => kindOfRun(entry).hasRealPrograms || targetNamed(entry.target).services !== undefined,
    );
    this.#searchMs = searchMs ?? Infinity;
    // The user's time replaces the estimate, which is too short for a slow system.
    const replaysMs = extraMs === undefined || replayed.length === 0 ? wantedMs : extraMs / 2;
    this.#replaysMs = searchMs === undefined ? Infinity : replaysMs;
    const usualMs =
      Math.max(SHRINKING.leastMs, SHRINKING.share * (minutes ?? 0) * MINUTE) + (hasSlowRuns ? SLOW_RUNS_MS : 0);
    this.#afterMs = extraMs === undefined || searchMs === undefined ? usualMs : extraMs - this.#replaysMs;
  }

  /** Infinite without `--minutes`. */
  get totalMs(): number {
    return this.#replaysMs + this.#searchMs + this.#afterMs;
  }

  /** Until all runs must have ended. */
  get leftMs(): number {
    return this.#leftOf(this.totalMs - this.#reserveMs);
  }

  get graceMs(): number {
    return Math.max(LEAST_GRACE_MS, this.#reserveMs / 4);
  }

  /** Until the runs must have ended that keep the results of an ended search. Half of the reserve is then left. */
  get cutoffMs(): number {
    return this.leftMs + 2 * this.graceMs;
  }

  /** The part of one bug in the time that is left for its replay. `open` has it and the later ones. */
  replayMs(bug: KnownBug, open: readonly KnownBug[], when: ReplayPhase): number {
    const leftMs = when === 'before the search' ? this.#leftOf(this.#replaysMs) : this.leftMs;
    return (leftMs * replayMsOf(bug)) / open.reduce((sum, one) => sum + replayMsOf(one), 0);
  }

  /** The value of --extra-minutes that gives the replays this time, even if shrinking needs its half. */
  extraMinutesFor(replaysMs: number): number | undefined {
    if (this.totalMs === Infinity) return undefined;
    return Math.max(Math.ceil((2 * replaysMs) / MINUTE), Math.floor((2 * this.#replaysMs) / MINUTE) + 1);
  }

  /** Half of the reserve is for the pages of single runs, and the rest for the summary. */
  get hasTimeForPages(): boolean {
    return this.#leftOf(this.totalMs - this.#reserveMs / 2) > 0;
  }

  get #reserveMs(): number {
    return Math.min(RESERVE.mostMs, RESERVE.share * this.#afterMs);
  }

  #leftOf(ms: number): number {
    return Math.max(0, this.#startedAt + ms - performance.now());
  }

  /** Undefined if it has no time limit. */
  announcement(nowMs: number): string | undefined {
    if (this.totalMs === Infinity) return undefined;
    const end = new Date(nowMs + this.totalMs + 1_000).toISOString().slice(0, 19).replace('T', ' ');
    const phases = [
      this.#replaysMs > 0 && `up to ${duration(this.#replaysMs)} for replays`,
      this.#searchMs > 0 && `${duration(this.#searchMs)} of search`,
      `up to ${duration(this.#afterMs)} for shrinking and reports`,
    ];
    const latest = `ends within ${duration(this.totalMs)}, by ${end} UTC: ${phases.filter(Boolean).join(', ')}`;
    if (this.#searchMs === 0) return latest;
    return `usually takes little more than its ${duration(this.#searchMs)} of search; at worst, it ${latest}`;
  }
}

export function replayMsOf({ plan }: KnownBug): number {
  if (plan === undefined) return RUN_MS;
  if (hasEpisodes(plan)) return 3 * MINUTE;
  if (!kindOfRun(plan).hasRealPrograms) return MINUTE;
  return REAL_RUNS * (1_000 * (plan.timeLimitSeconds + plan.recoverySeconds) + MINUTE / 2);
}

/** A timer of Node.js holds 24 days at most. */
export function within(ms: number, signal: AbortSignal): AbortSignal {
  if (ms <= 0) return AbortSignal.abort();
  return ms >= 2 ** 31 ? signal : withTimeLimit(ms, signal);
}

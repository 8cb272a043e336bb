/**
 * A campaign: many runs whose plans are drawn at random. Run number N depends only on the campaign's seed and on N.
 * Therefore shards can divide the numbers between them without communication, and an interrupted campaign continues
 * with the numbers that are left. Simulated runs have unlimited numbers. Runs on real processes and containers have a
 * fixed count and run one at a time.
 */

import { randomOf } from '../core/random.ts';
import type { MadeWith } from '../core/versions.ts';
import type { TestPlan } from '../plan.ts';
import { type Entry, isRealTime } from './entry.ts';
import { drawPlan } from './swarm.ts';

export const CAMPAIGN_VERSION = 1;

/** The definition of a campaign, which is the first line of its journal. */
export interface Campaign {
  readonly version: typeof CAMPAIGN_VERSION;
  readonly name: string;
  readonly seed: number;
  readonly entries: readonly Entry[];
  /**
   * The campaign ends after this many minutes or runs, whichever comes first. At least one is set, unless it has only
   * runs in real time. Each shard runs for all the minutes, and does its part of the runs.
   */
  readonly minutes: number | null;
  readonly runs: number | null;
  readonly shard: Shard;
  /** The versions that began the campaign. */
  readonly madeWith?: MadeWith;
}

/** Shard number `index` of `of` shards, counted from 1. */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

/** `simulated` runs are in the simulation, and `real` ones on real processes or containers. */
export type Lane = 'simulated' | 'real';

export interface RunNumber {
  readonly lane: Lane;
  readonly number: number;
}

/** The plan of a run, and the index of the entry from which it was drawn. */
export interface DrawnRun {
  readonly entry: number;
  readonly plan: TestPlan;
}

export function drawRun({ seed, entries }: Pick<Campaign, 'seed' | 'entries'>, { lane, number }: RunNumber): DrawnRun {
  const random = randomOf(seed).fork(`${lane}/${number}`);
  const entry =
    lane === 'real' ? realEntries(entries)[number] : pickSimulatedEntry(entries, random.fork('entry').float());
  const chosen = entry === undefined ? undefined : entries[entry];
  if (entry === undefined || chosen === undefined) throw new RangeError(`no ${lane} run has the number ${number}`);
  return { entry, plan: drawPlan(chosen, random) };
}

/** The numbers of a shard's simulated runs. The sequence is endless if the campaign has no number of runs. */
export function* simulatedNumbers({ entries, runs, shard }: Campaign): Generator<number> {
  if (entries.every(isRealTime)) return;
  for (let number = shard.index - 1; number < (runs ?? Number.POSITIVE_INFINITY); number += shard.of) yield number;
}

/** The numbers of a shard's runs in real time. */
export function realNumbers({ entries, shard }: Pick<Campaign, 'entries' | 'shard'>): readonly number[] {
  return realEntries(entries).flatMap((_, number) => (number % shard.of === shard.index - 1 ? [number] : []));
}

/** Lists the entries in rounds, so that each has its first run before any has its second. */
function realEntries(entries: readonly Entry[]): readonly number[] {
  const rounds = Math.max(0, ...entries.filter(isRealTime).map(({ runs }) => runs));
  return Array.from({ length: rounds }, (_, round) =>
    entries.flatMap((entry, i) => (isRealTime(entry) && entry.runs > round ? [i] : [])),
  ).flat();
}

function pickSimulatedEntry(entries: readonly Entry[], position: number): number | undefined {
  const simulated = entries.flatMap((entry, i) => (isRealTime(entry) ? [] : [{ i, share: entry.share }]));
  let remaining = position * simulated.reduce((sum, { share }) => sum + share, 0);
  for (const { i, share } of simulated) {
    remaining -= share;
    if (remaining < 0) return i;
  }
  return simulated.at(-1)?.i;
}

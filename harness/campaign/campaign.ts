/**
 * A campaign: many runs whose plans are drawn at random from its seed and their numbers. Therefore shards can divide the
 * numbers between them without communication, and an interrupted campaign continues with the numbers that are left.
 * Simulated runs have unlimited numbers. Runs on real processes and containers have numbers of their own.
 */

import { kindOfRun } from '../core/run-kind.ts';
import type { MadeWith } from '../core/versions.ts';
import { type Entry, hasSimulatedRuns } from './entry.ts';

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
  /** The commit of the tested project, if it is known. */
  readonly commit?: string;
  readonly hasLocalChanges?: true;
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

/** The numbers of a shard's simulated runs. The sequence is endless if the campaign has no number of runs. */
export function* simulatedNumbers({ entries, runs, shard }: Campaign): Generator<number> {
  if (!hasSimulatedRuns(entries)) return;
  for (let number = shard.index - 1; number < (runs ?? Number.POSITIVE_INFINITY); number += shard.of) yield number;
}

/** The numbers of a shard's runs in real time. The sequence is endless if an entry uses all the minutes. */
export function* realNumbers({ entries, shard }: Pick<Campaign, 'entries' | 'shard'>): Generator<number> {
  const end = usesAllMinutes(entries) ? Number.POSITIVE_INFINITY : countedRounds(entries).length;
  for (let number = shard.index - 1; number < end; number += shard.of) yield number;
}

/** The number of a shard's runs in real time, which may be infinite. */
export const realCount = (campaign: Pick<Campaign, 'entries' | 'shard'>): number =>
  usesAllMinutes(campaign.entries) ? Number.POSITIVE_INFINITY : [...realNumbers(campaign)].length;

export const usesAllMinutes = (entries: readonly Entry[]): boolean => entries.some((entry) => entry.usesAllMinutes);

/** Lists the entries in rounds, so that each has its first run before any has its second. */
export function countedRounds(entries: readonly Entry[]): readonly number[] {
  const counted = entries.filter((entry) => !kindOfRun(entry).hasVirtualTime && !entry.usesAllMinutes);
  return Array.from({ length: Math.max(0, ...counted.map(({ runs }) => runs)) }, (_, round) =>
    entries.flatMap((entry, i) =>
      !kindOfRun(entry).hasVirtualTime && (entry.usesAllMinutes || entry.runs > round) ? [i] : [],
    ),
  ).flat();
}

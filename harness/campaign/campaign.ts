/**
 * A campaign: many runs whose plans are drawn at random. Run number N depends only on the campaign's seed, on N, and on what its record says that it has left out.
 * Therefore shards can divide the numbers between them without communication, and an interrupted campaign continues
 * with the numbers that are left. Simulated runs have unlimited numbers. Runs on real processes and containers have
 * numbers of their own. The first numbers of each entry are its classics.
 */

import type { Target } from '../../targets/target.ts';
import { type Random, randomOf } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import type { MadeWith } from '../core/versions.ts';
import { targetNamed } from '../definitions/names.ts';
import { classicsOf } from './classics.ts';
import { type Entry, hasSimulatedRuns } from './entry.ts';
import { drawWithout, type Need } from './left-out.ts';
import { drawMixed, type MixedPlan } from './mix.ts';
import { drawPlan } from './swarm.ts';
import type { Way } from './ways.ts';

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
  /** What the run is drawn without, because a frequent or accepted finding needs it. */
  readonly leftOut?: Need | undefined;
}

/** The plan of a run, and the index of the entry from which it was drawn. */
export interface DrawnRun extends MixedPlan, Pick<RunNumber, 'leftOut'> {
  readonly entry: number;
}

/** `own` replaces the target that the entries name. */
export function drawRun(
  { seed, entries }: Pick<Campaign, 'seed' | 'entries'>,
  { lane, number, leftOut }: RunNumber,
  own?: Target,
): DrawnRun {
  const targetOf = (entry: Entry): Target => own ?? targetNamed(entry.target);
  const waysOf = (entry: Entry): readonly Way[] => classicsOf(entry, targetOf(entry));
  const classics = lane === 'real' ? realClassics(entries, number, waysOf) : simulatedClassics(entries, waysOf);
  const classic = classics.get(number);
  // The simulated mix follows the classics, and is the same as without them.
  const inMix = lane === 'real' ? number : number - classics.size;
  const random = randomOf(seed).fork(classic ? `classic/${lane}/${number}` : `${lane}/${inMix}`);
  const entry =
    classic?.entry ??
    (lane === 'real' ? realEntry(entries, number) : pickSimulatedEntry(entries, random.fork('entry').float()));
  const chosen = entry === undefined ? undefined : entries[entry];
  if (entry === undefined || chosen === undefined) throw new RangeError(`no ${lane} run has the number ${number}`);
  if (classic) return { ...classic, plan: drawPlan(chosen, classic.way, random, targetOf(chosen)) };
  const draw = (stream: Random): MixedPlan => drawMixed(chosen, targetOf(chosen), { seed, number: inMix }, stream);
  const without =
    leftOut && drawWithout(leftOut, targetOf(chosen), (attempt) => draw(random.fork(`without/${attempt}`)));
  return without === undefined ? { entry, ...draw(random) } : { entry, ...without, leftOut };
}

/** By the numbers of their runs. */
type Classics = ReadonlyMap<number, { readonly entry: number; readonly way: Way }>;
type WaysOf = (entry: Entry) => readonly Way[];

const knownClassics = new WeakMap<readonly Entry[], Classics>();

/** In rounds, so that each entry has its first classic before any has its second. */
function simulatedClassics(entries: readonly Entry[], waysOf: WaysOf): Classics {
  const known = knownClassics.get(entries);
  if (known !== undefined) return known;
  const all = entries.flatMap((one, entry) =>
    kindOfRun(one).hasVirtualTime ? waysOf(one).map((way, round) => ({ entry, way, round })) : [],
  );
  const classics = new Map(all.sort((a, b) => a.round - b.round).map(({ entry, way }, i) => [i, { entry, way }]));
  knownClassics.set(entries, classics);
  return classics;
}

/** Those up to the number `last`. They take the first turns of their entries. */
function realClassics(entries: readonly Entry[], last: number, waysOf: WaysOf): Classics {
  const left = entries.map((entry) => (kindOfRun(entry).hasVirtualTime ? [] : [...waysOf(entry)]));
  const counted = countedRounds(entries);
  const end = Math.min(last + 1, counted.length + entries.length * left.flat().length);
  const classics = new Map<number, { entry: number; way: Way }>();
  for (let number = 0; number < end; number++) {
    const entry = counted[number] ?? realEntry(entries, number);
    const way = entry === undefined ? undefined : left[entry]?.shift();
    if (entry !== undefined && way !== undefined) classics.set(number, { entry, way });
  }
  return classics;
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

/** After the rounds of the entries that have a number of runs, the others take turns. */
function realEntry(entries: readonly Entry[], number: number): number | undefined {
  const counted = countedRounds(entries);
  const endless = entries.flatMap((entry, i) => (entry.usesAllMinutes ? [i] : []));
  return counted[number] ?? endless[(number - counted.length) % endless.length];
}

/** Lists the entries in rounds, so that each has its first run before any has its second. */
export function countedRounds(entries: readonly Entry[]): readonly number[] {
  const counted = entries.filter((entry) => !kindOfRun(entry).hasVirtualTime && !entry.usesAllMinutes);
  return Array.from({ length: Math.max(0, ...counted.map(({ runs }) => runs)) }, (_, round) =>
    entries.flatMap((entry, i) =>
      !kindOfRun(entry).hasVirtualTime && (entry.usesAllMinutes || entry.runs > round) ? [i] : [],
    ),
  ).flat();
}

function pickSimulatedEntry(entries: readonly Entry[], position: number): number | undefined {
  const simulated = entries.flatMap((entry, i) => (kindOfRun(entry).hasVirtualTime ? [{ i, share: entry.share }] : []));
  let remaining = position * simulated.reduce((sum, { share }) => sum + share, 0);
  for (const { i, share } of simulated) {
    remaining -= share;
    if (remaining < 0) return i;
  }
  return simulated.at(-1)?.i;
}

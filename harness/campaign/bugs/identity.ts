/**
 * Decides what makes two failures one finding: the same system, the same first broken rule, and the same place. A run says all
 * of that itself. Two mistakes that break one rule are one finding, until the condition of an acceptance tells them apart.
 */

import { createHash } from 'node:crypto';
import { kindNamed } from '../../../histories/finding.ts';
import { classOf, DELAY, DUPLICATE, RESTART, strongest } from '../../../nemesis/decisions/fault-class.ts';
import type { Settings } from '../../../targets/settings.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { originalSettings } from '../../plan/drawn-settings.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { countsAsFault, type MessageEvent, type Reproduction } from '../../plan/reproduction/reproduction.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { racesOf } from '../../runner/bug/circumstances.ts';
import { type Symptom, symptomKey } from '../../runner/bug/symptom.ts';

/** The needs are printed, and `accept` proposes them. They do not tell findings apart. */
export interface Identity extends Symptom {
  /** Classes of faults, and races. Missing if they are not known. */
  readonly needs?: readonly string[];
  /** The settings with whose default the shrunk run passes. */
  readonly settings?: Settings;
  /** Otherwise the run only had these faults, and may not need them all. */
  readonly isShrunk: boolean;
}

const EPISODE = 'an episode of ';

export const needsOf = (faults: readonly string[], races: readonly string[]): readonly string[] => [
  ...strongest(faults),
  ...races.map((race) => `${EPISODE}${race}`),
];

export const faultsAmong = (needs: readonly string[]): readonly string[] =>
  needs.filter((need) => !need.startsWith(EPISODE));

export const racesAmong = (needs: readonly string[]): readonly string[] =>
  needs.flatMap((need) => (need.startsWith(EPISODE) ? need.slice(EPISODE.length) : []));

export function classesIn({ faults, messages, episodes = [] }: Reproduction): readonly string[] {
  const kills = episodes.flatMap(({ kill }) => (kill === undefined ? [] : RESTART));
  return [...faults.filter(countsAsFault).map(classOf), ...kills, ...messages.map(classOfFate)];
}

export const needsIn = (reproduction: Reproduction): readonly string[] =>
  needsOf(classesIn(reproduction), racesOf(reproduction.episodes ?? [], reproduction.operations));

/** If shrinking leaves more, most of them only keep the timing of the run, and their classes say little. */
const MOST_FAULTS = 8;

export const hasFewFaults = ({ faults, messages }: Reproduction): boolean =>
  faults.length + messages.length <= MOST_FAULTS;

export const classOfFate = ({ fate }: MessageEvent): string => (fate === 'duplicate' ? DUPLICATE : DELAY);

/** Shards, and nights without a history, give one bug the same name. */
export function nameOf(target: string, system: string, identity: Symptom): string {
  const hash = createHash('sha256')
    .update(`${system} ${symptomKey(identity)}`)
    .digest('hex');
  return `${kindNamed(`${target} ${identity.standstill ?? identity.kind}`.slice(0, 60))}-${hash.slice(0, 6)}`;
}

/** The entries of a campaign. */
export type ChosenSettings = readonly { readonly target: string; readonly settings: object | null }[];

/**
 * Failures of different systems are never one bug. Settings count if the user has chosen them, because a stale read that
 * is accepted for a weak mode must not hide one in a strong mode.
 */
export function systemOf(plan: TestPlan, entries: ChosenSettings): string {
  const own = entries.filter(({ target }) => target === targetNameIn(plan));
  const chosen = new Set(own.flatMap(({ settings }) => Object.keys(settings ?? {})));
  const values = originalSettings(plan);
  const settings = Object.entries(targetIn(plan).settings)
    .filter(([name, { fallback }]) => chosen.has(name) && values[name] !== fallback)
    .map(([name]) => [name, values[name]]);
  return JSON.stringify([targetNameIn(plan).replace(/^\.\//, ''), kindOfRun(plan).hasVirtualTime, plan.bug, settings]);
}

/**
 * Decides what makes two failures one bug: the same symptom, and the same needs. It does so for simulated runs, real runs and
 * races of requests. Two mistakes that break the same rule after the same classes of faults have one identity.
 */

import { createHash } from 'node:crypto';
import { GENERAL_KIND } from '../../../checkers/kinds.ts';
import { kindNamed, UNNAMED_KIND } from '../../../histories/finding.ts';
import { classOf, DELAY, DUPLICATE, RESTART, strongest } from '../../../nemesis/fault-class.ts';
import { DEFAULTS, type TestPlan } from '../../plan/plan.ts';
import {
  countsAsFault,
  type Failure,
  type MessageEvent,
  type Reproduction,
} from '../../plan/reproduction/reproduction.ts';
import { targetIn, targetNameIn } from '../../plan/test.ts';
import { racesOf } from '../../runner/circumstances.ts';
import { errorSiteOf } from '../../runner/error-site.ts';
import { preciseKindOf } from '../../runner/failure.ts';

export interface Symptom {
  readonly checker: string;
  /** The broken rule or invariant. */
  readonly kind: string;
  /** The error of a node and its place: `TypeError: no entry # (log.mjs:12, node.mjs:80)`. */
  readonly site?: string;
  /** The identity of a race that no serial order explains. It names the requests, so the needs add nothing to it. */
  readonly race?: string;
}

export interface Identity extends Symptom {
  /** Classes of faults, and races. Missing if an earlier release has not recorded them. */
  readonly needs?: readonly string[];
  /** Otherwise the run only had these faults, and may not need them all. */
  readonly isShrunk: boolean;
}

export function symptomOf(failure: Failure): Symptom {
  const { checker, race } = failure;
  const kind = preciseKindOf(failure) ?? (checker === 'linearizable' ? GENERAL_KIND : UNNAMED_KIND);
  if (race !== undefined) return { checker, kind, race };
  const { error, frames = [] } = errorSiteOf(failure) ?? {};
  if (error === undefined) return { checker, kind };
  return { checker, kind, site: frames.length === 0 ? error : `${error} (${frames.join(', ')})` };
}

/** If a node lacks a write, chance decides whether a read or an update notices it first. */
const MISSED_WRITE = ['stale-read', 'lost-update', GENERAL_KIND];

export function symptomKey({ checker, kind, site, race }: Symptom): string {
  return JSON.stringify([
    checker,
    checker === 'linearizable' && MISSED_WRITE.includes(kind) ? GENERAL_KIND : kind,
    race ?? site,
  ]);
}

export const identityKey = (identity: Identity): string =>
  identity.race === undefined ? `${symptomKey(identity)} ${identity.needs?.join()}` : symptomKey(identity);

/** For comparisons between nights, because each edit of a file moves its lines. */
export const withoutLines = <T extends Symptom>(symptom: T): T =>
  symptom.site === undefined ? symptom : { ...symptom, site: symptom.site.replaceAll(/:\d+/g, '') };

/** A race of 0.3.0 has no identity, so any race may be it. */
export function isSameSymptom(earlier: Symptom, now: Symptom): boolean {
  const { race: _, ...anyRace } = now;
  return symptomKey(withoutLines(earlier)) === symptomKey(withoutLines(earlier.race === undefined ? anyRace : now));
}

/** If a shrunk run breaks several rules, what the nodes report is nearer to the mistake than what clients see. */
export function leadingFailure(failures: readonly Failure[]): Failure | undefined {
  return failures.find(({ checker }) => ['nodes', 'invariants', 'assertions'].includes(checker)) ?? failures[0];
}

export const needsOf = (faults: readonly string[], races: readonly string[]): readonly string[] => [
  ...strongest(faults),
  ...races.map((race) => `an episode of ${race}`),
];

export function needsIn({ faults, messages, episodes = [], operations }: Reproduction): readonly string[] {
  const kills = episodes.flatMap(({ kill }) => (kill === undefined ? [] : RESTART));
  const classes = [...faults.filter(countsAsFault).map(classOf), ...kills, ...messages.map(classOfFate)];
  return needsOf(classes, racesOf(episodes, operations));
}

/** If shrinking leaves more, most of them only keep the timing of the run, and their classes say little. */
const MOST_FAULTS = 8;

export const hasFewFaults = ({ faults, messages }: Reproduction): boolean =>
  faults.length + messages.length <= MOST_FAULTS;

export const classOfFate = ({ fate }: MessageEvent): string => (fate === 'duplicate' ? DUPLICATE : DELAY);

/** Shards, and nights without a history, give one bug the same name. */
export function nameOf(target: string, system: string, identity: Identity): string {
  const hash = createHash('sha256')
    .update(`${system} ${identityKey(identity)}`)
    .digest('hex');
  return `${kindNamed(`${target} ${identity.kind}`.slice(0, 60))}-${hash.slice(0, 6)}`;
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
  const settings = Object.entries(targetIn(plan).settings)
    .filter(([name, { fallback }]) => chosen.has(name) && plan.settings[name] !== fallback)
    .map(([name]) => [name, plan.settings[name]]);
  return JSON.stringify([targetNameIn(plan).replace(/^\.\//, ''), plan.env === DEFAULTS.env, plan.bug, settings]);
}

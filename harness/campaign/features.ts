/**
 * The features that a target offers: the values of its settings, its own nemeses, and failed syncs. This file gives rare
 * settings their share of the runs, and tells which features have hardly run. drawn-faults.ts draws the nemeses.
 */
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { FAILED_SYNC } from '../../nemesis/storage/disk.ts';
import type { Settings } from '../../targets/settings.ts';
import type { Target, Variant } from '../../targets/target.ts';
import type { Random } from '../core/random.ts';
import { type Entry, variantsOf } from './entry.ts';

/** A setting with a smaller share gets further runs, but all of those together get at most `MOST_FOR_RARE`. */
const FAIR_SHARE = 0.12;
const MOST_FOR_RARE = 0.25;
/** A feature has hardly run if it was in fewer runs, or in a smaller share. */
const HARDLY = { runs: 3, share: 0.02 };

/** `reads lease`. All other numbers than the default are one feature. Undefined for the default. */
function featureOf({ settings }: Target, name: string, value: string | number): string | undefined {
  const setting = settings[name];
  if (setting === undefined || String(setting.fallback) === String(value)) return undefined;
  return setting.kind === 'choice' ? `${name} ${value}` : `${name} other than ${setting.fallback}`;
}

export const featuresIn = (target: Target, settings: Settings): readonly string[] =>
  Object.entries(settings).flatMap(([name, value]) => featureOf(target, name, value) ?? []);

/** Each value that these settings can draw and that is a feature, with its probability. */
const offersOf = (target: Target, settings: Variant['settings']) =>
  Object.entries(settings).flatMap(([name, values]) =>
    values.flatMap((value) => {
      const feature = featureOf(target, name, value);
      return feature === undefined ? [] : { feature, name, value, chance: 1 / values.length };
    }),
  );

/** Picks one of the variants, which are listed as often as they weigh. At times it is narrowed to a rare setting. */
export function drawFairVariant(target: Target, weighted: readonly Variant[], random: Random): Variant {
  const shares = new Map<string, number>();
  const offers = [...new Set(weighted)].flatMap((variant) => {
    const weight = weighted.filter((one) => one === variant).length / weighted.length;
    return offersOf(target, variant.settings).map((offer) => ({ variant, offer, share: offer.chance * weight }));
  });
  for (const { offer, share } of offers) shares.set(offer.feature, (shares.get(offer.feature) ?? 0) + share);
  const lacking = [...shares.values()].reduce((sum, share) => sum + Math.max(0, FAIR_SHARE - share), 0);
  if (lacking === 0) return random.pick(weighted);
  let position = random.float() * Math.max(1, lacking / MOST_FOR_RARE);
  for (const { variant, offer, share } of offers) {
    position -= share * Math.max(0, FAIR_SHARE / (shares.get(offer.feature) ?? share) - 1);
    if (position < 0) return { ...variant, settings: { ...variant.settings, [offer.name]: [offer.value] } };
  }
  return random.pick(weighted);
}

export interface FeatureRuns {
  readonly target: string;
  /** Such as `reads lease` or `nemesis operator`. A nemesis counts only in the runs in which it had an effect. */
  readonly feature: string;
  readonly runs: number;
}

interface RecordedRun {
  readonly features?: readonly string[];
  readonly held?: readonly string[];
}

/** Takes the runs of one entry. The rarest feature comes first. */
export function hardlyRun(entry: Entry, target: Target, runs: readonly RecordedRun[]): readonly FeatureRuns[] {
  const nemeses = entry.nemeses.filter((name) => name === FAILED_SYNC || Object.hasOwn(target.nemeses, familyOf(name)));
  const has = ({ features = [], held = [] }: RecordedRun, feature: string): boolean =>
    features.includes(feature) || held.some((item) => item === feature || item.startsWith(`${feature}:`));
  return [...new Set([...offeredSettings(entry, target), ...nemeses.map((name) => `nemesis ${name}`)])]
    .map((feature) => ({ target: entry.target, feature, runs: runs.filter((run) => has(run, feature)).length }))
    .filter((one) => one.runs < Math.max(Math.min(HARDLY.runs, runs.length), HARDLY.share * runs.length))
    .sort((a, b) => a.runs - b.runs);
}

/** A target without variants runs only with its defaults, so its owner must hear of all its other choices. */
function offeredSettings({ settings, workloads }: Entry, target: Target): readonly string[] {
  const variants = variantsOf(target).filter((variant) => variant.workloads.some((one) => workloads.includes(one)));
  const drawn = (settings ? [{ settings }] : variants).flatMap((one) => offersOf(target, one.settings));
  if (settings !== null || target.variants.length > 0) return drawn.map(({ feature }) => feature);
  return Object.entries(target.settings).flatMap(([name, setting]) =>
    setting.kind === 'choice' ? setting.values.flatMap((value) => featureOf(target, name, value) ?? []) : [],
  );
}

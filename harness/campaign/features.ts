/** Tells which features of a target have hardly run: the values of its settings, its own nemeses, and failed syncs. */
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { FAILED_SYNC } from '../../nemesis/storage/disk.ts';
import type { Settings } from '../../targets/settings.ts';
import type { Target, Variant } from '../../targets/target.ts';
import { type Entry, variantsOf } from './entry.ts';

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
export const offersOf = (target: Target, settings: Variant['settings']) =>
  Object.entries(settings).flatMap(([name, values]) =>
    values.flatMap((value) => {
      const feature = featureOf(target, name, value);
      return feature === undefined ? [] : { feature, name, value, chance: 1 / values.length };
    }),
  );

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

/** The settings of a failure, before and after shrinking, and the variants of the target that contain them. */

import type { Settings } from '../../targets/settings.ts';
import type { Target, Variant } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { changedSettings } from '../definitions/settings.ts';
import { hasEpisodes, type TestPlan } from './plan.ts';
import { targetIn } from './test.ts';

/** Those of the test in which the failure was found. A setting that the target has got since then has its default. */
export const originalSettings = ({ settings, reproduction }: TestPlan): Settings => ({
  ...settings,
  ...reproduction?.original?.settings,
});

export const neededSettings = ({ settings, reproduction }: TestPlan): Settings =>
  Object.fromEntries(Object.entries(settings).filter(([name]) => reproduction?.neededSettings?.includes(name)));

/** Until shrinking has tried their defaults, the failure may need them all. It never tries them for episodes or real processes. */
export const untriedSettings = (plan: TestPlan): Settings =>
  kindOfRun(plan).hasVirtualTime && !hasEpisodes(plan)
    ? Object.fromEntries(changedSettings(targetIn(plan), plan.settings))
    : {};

/** `snapshot-entries 1` */
export const settingTexts = (settings: Settings): readonly string[] =>
  Object.entries(settings).map(([name, value]) => `${name} ${value}`);

export const hasSettings = (target: Target, variant: Pick<Variant, 'settings'>, settings: Settings): boolean =>
  Object.entries(target.settings).every(([name, { fallback }]) =>
    (variant.settings[name] ?? [fallback]).map(String).includes(String(settings[name])),
  );

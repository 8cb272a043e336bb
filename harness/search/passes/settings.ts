/** Finds the settings that a failure needs, by trying the default of each one. They often name the guilty feature. */

import type { Settings } from '../../../targets/settings.ts';
import { changedSettings } from '../../definitions/settings.ts';
import { hasSettings, originalSettings } from '../../plan/drawn-settings.ts';
import type { Search } from '../search.ts';

export async function resetSettings(search: Search): Promise<void> {
  const { original } = search.reproduction;
  const before = original && { original: { ...original, settings: originalSettings(search.best) } };
  const neededSettings: string[] = [];
  for (const [name, { fallback }] of Object.entries(search.target.settings)) {
    const { best, result } = search;
    if (best.settings[name] === fallback) continue;
    const settings = { ...best.settings, [name]: fallback };
    const mayStay = before !== undefined && isAsSafe(search, settings);
    if (!(await search.try(before ?? {}, { plan: { settings }, budgetFactor: 2 }))) neededSettings.push(name);
    else if (!mayStay) search.restore({ best, result });
  }
  if (changedSettings(search.target, originalSettings(search.best)).length > 0 && !search.isFinished)
    search.best = { ...search.best, reproduction: { ...search.reproduction, neededSettings } };
}

/** A default may promise less, such as a mode without syncs. The reproduction would then fail after any repair. */
function isAsSafe({ target, best }: Search, settings: Settings): boolean {
  const variants = target.variants.filter(
    (variant) => variant.workloads.includes(best.workload) && hasSettings(target, variant, originalSettings(best)),
  );
  return variants.length > 0 && variants.every((variant) => hasSettings(target, variant, settings));
}

/**
 * The settings of targets, such as `--consistency`. This module turns the values that a user gave into one checked
 * value for each setting of the target. Whether the values work together is checked by the target itself.
 */

import type { Setting, Settings } from '../../targets/settings.ts';
import type { Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { didYouMean, parseDecimal } from '../core/input.ts';
import { secretsIn } from '../core/secret-variables.ts';
import { maelstromTarget } from './maelstrom/maelstrom-target.ts';
import { targetNamed, targets } from './names.ts';

export interface OwnedSetting {
  readonly target: string;
  readonly setting: Setting;
}

/** All settings by the name of their flag, with the targets that have a setting of this name. */
export function knownSettings(): ReadonlyMap<string, readonly OwnedSetting[]> {
  const known = new Map<string, OwnedSetting[]>();
  for (const target of Object.keys(targets)) {
    for (const [name, setting] of Object.entries(targetNamed(target).settings)) {
      known.set(name, [...(known.get(name) ?? []), { target, setting }]);
    }
  }
  return known;
}

/**
 * Returns one checked value for each setting of the target. Throws UserError for an unknown setting or a wrong value.
 */
export function settingsOf(target: Target, given: Settings): Settings {
  const { settings } = target;
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(settings, name));
  if (unknown !== undefined) throw unknownSetting(target, unknown, `--${unknown}`);
  return Object.fromEntries(
    Object.entries(settings).map(([name, setting]) => {
      const value = Object.hasOwn(given, name) ? given[name] : undefined;
      return [name, value === undefined ? setting.fallback : checkedValue(`--${name}`, setting, value)];
    }),
  );
}

/** Checks a value that may come from `--setting` or from a file, so its errors name no flag. */
export function namedValue(target: Target, name: string, given: string | number): string | number {
  const setting = Object.hasOwn(target.settings, name) ? target.settings[name] : undefined;
  if (setting === undefined) throw unknownSetting(target, name, name);
  const value = typeof given === 'string' && setting.kind !== 'choice' ? (parseDecimal(given) ?? given) : given;
  checkedValue(`the setting ${name}`, setting, value);
  return value;
}

/** The settings whose value differs from the target's default. */
export function changedSettings(
  target: Pick<Target, 'settings'>,
  settings: Settings,
): readonly (readonly [string, string | number])[] {
  return Object.entries(settings).filter(([name, value]) => target.settings[name]?.fallback !== value);
}

/**
 * The settings that a replay line must contain. For a user's own target these are all, because its defaults may change.
 */
export function chosenSettings(plan: {
  readonly target: string;
  readonly targetFile?: unknown;
  readonly inProgram?: true;
  readonly protocol?: unknown;
  readonly settings: Settings;
}): readonly (readonly [string, string | number])[] {
  if (plan.protocol !== undefined) return changedSettings(maelstromTarget, plan.settings);
  if (plan.targetFile !== undefined || plan.inProgram === true) return Object.entries(plan.settings);
  return changedSettings(targetNamed(plan.target), plan.settings);
}

function checkedValue(label: string, setting: Setting, value: string | number): string | number {
  if (setting.kind === 'choice') {
    if (secretsIn(setting.fallback).length > 0 && !setting.values.includes(String(value))) {
      if (secretsIn(value).length > 0) return value;
      throw new UserError(
        `${label} is a secret, which a run must not store: give it as ${setting.fallback}, or name another variable`,
      );
    }
    if (typeof value === 'string' && setting.values.includes(value)) return value;
    const nearest = didYouMean(String(value), setting.values);
    throw new UserError(`${label} must be one of ${setting.values.join(', ')}, got ${value}${nearest}`);
  }
  const { low, high } = setting;
  if (setting.kind === 'share') {
    const share = value === 'total' ? high : parseDecimal(String(value));
    if (share !== undefined && share >= low && share <= high) return share;
    throw new UserError(`${label} must be total or a share from 0 to 1, such as 0.99, got ${value}`);
  }
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= low && value <= high) return value;
  throw new UserError(`${label} must be a whole number from ${low} to ${high}, got ${value}`);
}

function unknownSetting({ name: target, settings }: Target, name: string, label: string): UserError {
  const ownSettings = Object.keys(settings);
  const owners = knownSettings()
    .get(name)
    ?.map((owned) => owned.target);
  if (owners !== undefined) {
    return new UserError(
      `${label} is a setting of ${owners.join(', ')}, not of target ${target}: leave it out, or choose --target ${owners[0]}`,
    );
  }
  return new UserError(
    `target ${target} has no setting ${name}${didYouMean(name, ownSettings)}; it has ${ownSettings.join(', ') || 'none'}`,
  );
}

/** Reads and checks the promise `powerFailureLosesSeconds`. runner/promises/loss-bound.ts judges runs by it. */
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Settings } from '../../../targets/settings.ts';
import type { Promises } from '../../../targets/target.ts';
import { didYouMean } from '../../core/input.ts';
import type { Problem } from '../fields/problems.ts';

export const LOST_SECONDS = 'powerFailureLosesSeconds';
/** The name of the promise's verdict in `checkers`. */
export const LOSS_BOUND = 'loss-bound';

/** Undefined if a power failure may take nothing with these settings. If several settings name a time, the longest holds. */
export function lostSecondsOf(promises: Promises | undefined, settings: Settings): number | undefined {
  const promised = promises?.[LOST_SECONDS];
  if (typeof promised !== 'object') return promised;
  const all = Object.entries(promised).flatMap(([name, byValue]) =>
    Object.entries(byValue).flatMap(([value, seconds]) => (value === String(settings[name]) ? seconds : [])),
  );
  return all.length === 0 ? undefined : Math.max(...all);
}

/** The longest time that the target names with any settings. */
export function mostLostSeconds(promises: Promises | undefined): number | undefined {
  const promised = promises?.[LOST_SECONDS];
  return typeof promised === 'object' ? Math.max(...Object.values(promised).flatMap(Object.values)) : promised;
}

export function* lostSecondsProblems(definition: AnyDefinition): Generator<Problem> {
  const { promises, settings = {} } = definition;
  if (typeof promises !== 'object' || promises[LOST_SECONDS] === undefined) return;
  const [promised, path] = [promises[LOST_SECONDS], ['promises', LOST_SECONDS]];
  if (promises.survivesPowerFailure !== undefined)
    yield { path, text: 'this says what a power failure may take: remove survivesPowerFailure' };
  if (promises.survivesRestart === false)
    yield { path, text: 'with survivesRestart: false, a power failure may take everything: remove one of the two' };
  if (typeof promised !== 'object') return;
  if (mostLostSeconds(promises) === -Infinity)
    yield { path, text: 'expected seconds, or those for a setting, as in { sync: { everysec: 2 } }' };
  for (const [name, byValue] of Object.entries(promised)) {
    const setting = Object.hasOwn(settings, name) ? settings[name] : undefined;
    if (setting === undefined) {
      yield { path: [...path, name], text: `there is no such setting${didYouMean(name, Object.keys(settings))}` };
      continue;
    }
    const values = 'kind' in setting ? (setting.kind === 'choice' ? setting.values : undefined) : setting;
    for (const value of Object.keys(byValue))
      if (values?.includes(value) === false)
        yield { path: [...path, name, value], text: `the setting ${name} has only the values ${values.join(', ')}` };
  }
}

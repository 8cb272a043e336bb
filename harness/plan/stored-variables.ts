/**
 * Gives the target file of a replay the environment variables that its run recorded. A variable that the user has set
 * wins, and one that the user lists in `HARNESS_UNSET` is left out.
 */
import type { JsonObject } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import {
  evaluations,
  placeholderOf,
  readsVariable,
  restoredVariables,
  setRestoredVariables,
} from '../core/variables.ts';
import { isMadeWith } from '../core/versions.ts';

/**
 * What the target file is loaded for. `replay`: its plan runs next. `check`: nothing runs, so no secret is needed.
 * `among-others`: other plans run in this process, too, and their variables must stay as they are.
 */
export type Purpose = 'replay' | 'check' | 'among-others';

export const forgetRestoredVariables = (): void => setRestoredVariables({});

const recordedIn = ({ madeWith }: JsonObject) => (isMadeWith(madeWith) ? madeWith.variables : undefined) ?? {};

/** Call this before the target file is loaded. `holder` is the file with the plan. Throws UserError. */
export function restoreVariables(plan: JsonObject, holder: string, purpose: Purpose): void {
  if (purpose !== 'among-others') forgetRestoredVariables();
  const restored = new Map(Object.entries(restoredVariables()));
  const unset = process.env.HARNESS_UNSET?.split(/[\s,]+/) ?? [];
  for (const [name, value] of Object.entries(recordedIn(plan))) {
    if (unset.includes(name) || (restored.has(name) ? restored.get(name) === value : name in process.env)) continue;
    if (value === placeholderOf(name)) {
      if (purpose === 'check') continue;
      throw new UserError(
        `${holder}: its target reads the environment variable ${name}, which may be a secret and was not stored: ${advice(name)}`,
      );
    }
    const isRead = [...evaluations.values()].some((other) => readsVariable(other, name));
    if (purpose === 'among-others' && (isRead || restored.has(name))) throw conflict(holder, name, `${name}=${value}`);
    restored.set(name, value);
  }
  setRestoredVariables(Object.fromEntries(restored));
}

/** Refuses a plan whose target file would read a variable that was restored for another one. */
export function refuseForeignVariables(plan: JsonObject, holder: string, file: string): void {
  const evaluation = evaluations.get(file);
  const isForeign = (name: string): boolean => !Object.hasOwn(recordedIn(plan), name);
  const name = Object.keys(restoredVariables()).find(
    (one) => isForeign(one) && evaluation && readsVariable(evaluation, one),
  );
  if (name !== undefined) throw conflict(holder, name, `no ${name}`);
}

const advice = (name: string): string => `set it, or set HARNESS_UNSET=${name} to run without it`;

const conflict = (holder: string, name: string, variable: string): UserError =>
  new UserError(
    `${holder}: it was recorded with ${variable} in the environment, unlike the other runs of this command: replay this file alone, ${advice(name)}`,
  );

/** Gives a replay the environment variables that its run recorded. A variable that the user has set wins. */
import type { JsonObject } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { evaluations, placeholderOf, readsVariable } from '../core/variables.ts';
import { isMadeWith } from '../core/versions.ts';

/**
 * What the target file is loaded for. `replay`: its plan runs next. `check`: nothing runs, so no secret is needed.
 * `among-others`: other plans run in this process, too, and their variables must stay as they are.
 */
export type Purpose = 'replay' | 'check' | 'among-others';

/** The variables that come from stored files, and not from the user. */
const restored = new Map<string, string>();

export function forgetRestoredVariables(): void {
  for (const [name, value] of restored) if (process.env[name] === value) Reflect.deleteProperty(process.env, name);
  restored.clear();
}

const recordedIn = ({ madeWith }: JsonObject) => (isMadeWith(madeWith) ? madeWith.variables : undefined) ?? {};

/** Call this before the target file is loaded. `holder` is the file with the plan. Throws UserError. */
export function restoreVariables(plan: JsonObject, holder: string, purpose: Purpose): void {
  if (purpose !== 'among-others') forgetRestoredVariables();
  for (const [name, value] of Object.entries(recordedIn(plan))) {
    if (process.env[name] !== undefined && (restored.get(name) ?? value) === value) continue;
    if (value === placeholderOf(name)) {
      if (purpose === 'check') continue;
      throw new UserError(
        `${holder}: its target reads the environment variable ${name}, which may be a secret and was not stored: set it`,
      );
    }
    if (purpose === 'among-others' && [...evaluations.values()].some((other) => readsVariable(other, name)))
      throw conflict(holder, `${name}=${value}`);
    process.env[name] = value;
    restored.set(name, value);
  }
}

/** Refuses a plan whose target file would read a variable that was restored for another one. */
export function refuseForeignVariables(plan: JsonObject, holder: string, file: string): void {
  const evaluation = evaluations.get(file);
  const isForeign = (name: string): boolean => !Object.hasOwn(recordedIn(plan), name);
  const name = restored.keys().find((one) => isForeign(one) && evaluation && readsVariable(evaluation, one));
  if (name !== undefined) throw conflict(holder, `no ${name}`);
}

const conflict = (holder: string, variable: string): UserError =>
  new UserError(
    `${holder}: it was recorded with ${variable} in the environment, unlike the other runs of this command: set that variable, or replay this file alone`,
  );

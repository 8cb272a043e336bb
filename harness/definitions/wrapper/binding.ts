/** Connects a target with `wrapper` to the workload of one test, because `read {}` means something else to a set than to a bank. */
import type { AnyClient, Target } from '../../../targets/target.ts';
import { ClientMistake } from '../../core/errors.ts';
import type { AnyWorkload, Recipe } from '../../workloads/workload.ts';

/** Other targets stay as they are. */
export function bound(target: Target, workload: AnyWorkload): { target: Target; workload: AnyWorkload } {
  if (!target.hasWrapper) return { target, workload };
  const { name, recipe } = workload;
  return {
    target: {
      ...target,
      run: (options) => target.run({ workload: name, ...options }),
      open: (opening) => target.open({ workload: name, ...opening }),
    },
    workload: recipe === undefined ? workload : { ...workload, recipe: reportingMistakes(recipe) },
  };
}

/**
 * A recipe retries after any error. It would hide a malformed answer, and the system would be blamed for the standstill.
 * So all later operations of the test report it, also those of new clients, which would otherwise say that nobody leads.
 */
function reportingMistakes(recipe: Recipe): Recipe {
  let mistake: ClientMistake | undefined;
  const note = (error: unknown): never => {
    if (error instanceof ClientMistake) mistake ??= error;
    throw error;
  };
  const report = (): void => {
    if (mistake !== undefined) throw mistake;
  };
  return {
    ...recipe,
    open(client, host) {
      const watched: AnyClient = { invoke: (one) => client.invoke(one).catch(note), close: () => client.close() };
      const user = recipe.open(watched, host);
      return { invoke: (one) => user.invoke(one).finally(report), close: () => user.close() };
    },
  };
}

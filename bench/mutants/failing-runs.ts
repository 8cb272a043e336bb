/**
 * A defect counts for the shares only if some run is known to fail with it. Otherwise a miss could also mean that the
 * defect is harmless, or that no checker judges it. The search never gets the stored runs.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { BUILT, type SearchResult } from '../../harness/campaign/blind/results.ts';
import { UserError } from '../../harness/core/errors.ts';
import { count } from '../../harness/core/wording.ts';
import type { FailingRun, FailingRuns } from './data.ts';
import type { FailingSeed, SeedRequest } from './failing-seed.ts';
import type { Mutant } from './mutant.ts';
import { Side } from './side.ts';

/** A sighting with one seed also makes the misses with the other seeds count. */
export function byFailingRun<Result extends Pick<SearchResult, 'id' | 'withMonitors'>>(
  results: readonly Result[],
  runs: FailingRuns,
): { readonly counted: readonly Result[]; readonly withoutFailingRun: readonly string[] } {
  const sighted = results.filter(({ withMonitors }) => withMonitors !== null).map(({ id }) => id);
  const known = new Set([...runs.keys(), ...sighted]);
  return {
    counted: results.filter(({ id }) => known.has(id)),
    withoutFailingRun: [...new Set(results.map(({ id }) => id))].filter((id) => !known.has(id)).sort(),
  };
}

/** Prints a line for each mutant with a stored run. Returns whether each of them still fails with some seed. */
export async function checkRuns(mutants: readonly Mutant[], runs: FailingRuns, seconds: number): Promise<boolean> {
  const side = new Side();
  let [checked, confirmed] = [0, 0];
  try {
    for (const mutant of mutants) {
      const run = runs.get(mutant.id);
      if (run === undefined) continue;
      const { build, target, correctTarget } = side.plant(mutant);
      const failing = failingSeed({ build: build(0), target, correctTarget, run }, seconds);
      console.log(`${mutant.id}: ${verdictOn(run, failing)}`);
      checked++;
      if (failing !== null) confirmed++;
    }
  } finally {
    side.remove();
  }
  console.log(
    `Confirmed ${confirmed} of ${count(checked, 'runs')}. Without a stored run: ${mutants.length - checked}.`,
  );
  return confirmed === checked;
}

/** Uses a process, because a mutant can hang, and modules cannot be unloaded. */
function failingSeed(request: SeedRequest, seconds: number): FailingSeed | null {
  const words = [join(BUILT, 'bench/mutants/failing-seed.js'), JSON.stringify(request)];
  const timeout = Math.ceil(seconds * 1_000);
  const { error, status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8', timeout });
  if (status === 0) return JSON.parse(stdout);
  if (error !== undefined && 'code' in error && error.code === 'ETIMEDOUT') return null;
  throw new UserError(`cannot run ${JSON.stringify(request.run)}: ${error?.message ?? stderr}`);
}

function verdictOn(run: FailingRun, failing: FailingSeed | null): string {
  if (failing === null) return 'no seed fails only with the defect: raise --seconds, or store another run';
  const [{ seed }, fails] = [failing, `fails (${failing.checkers.join(', ')})`];
  return seed === run.seed ? fails : `${fails} with seed ${seed} in place of ${run.seed}: store the new seed`;
}

/**
 * A defect counts for the shares only if some run is known to fail with it. Otherwise a miss could also mean that the
 * defect is harmless, or that no checker judges it. The search never gets the stored runs.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { BUILT, type SearchResult } from '../../harness/campaign/blind/results.ts';
import { count } from '../../harness/core/wording.ts';
import type { FailingRun, FailingRuns } from './data.ts';
import type { SeedRequest } from './failing-seed.ts';
import { type Mutant, MutantBuilds, refuseOldBuild, sourceOf } from './mutant.ts';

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
export function checkRuns(mutants: readonly Mutant[], runs: FailingRuns, seconds: number): boolean {
  refuseOldBuild(mutants.map(({ file }) => file));
  const builds = new MutantBuilds();
  let [checked, confirmed] = [0, 0];
  try {
    for (const mutant of mutants) {
      const run = runs.get(mutant.id);
      if (run === undefined) continue;
      const build = builds.build(mutant, sourceOf(mutant.file), 0);
      const seed = failingSeed({ build, target: mutant.target, run }, seconds);
      console.log(`${mutant.id}: ${verdictOn(run, seed)}`);
      checked++;
      if (seed !== null) confirmed++;
    }
  } finally {
    builds.remove();
  }
  console.log(
    `Confirmed ${confirmed} of ${count(checked, 'runs')}. Without a stored run: ${mutants.length - checked}.`,
  );
  return confirmed === checked;
}

/** Uses a process, because a mutant can hang, and modules cannot be unloaded. */
function failingSeed(request: SeedRequest, seconds: number): number | null {
  const words = [join(BUILT, 'bench/mutants/failing-seed.js'), JSON.stringify(request)];
  const timeout = Math.ceil(seconds * 1_000);
  const { error, status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8', timeout });
  if (status === 0) return Number(stdout);
  if (error !== undefined && 'code' in error && error.code === 'ETIMEDOUT') return null;
  throw new Error(`cannot run ${JSON.stringify(request.run)}: ${error?.message ?? stderr}`);
}

function verdictOn(run: FailingRun, seed: number | null): string {
  if (seed === null) return 'no seed fails only with the defect: raise --seconds, or store another run';
  return seed === run.seed ? 'fails' : `fails with seed ${seed} in place of ${run.seed}: store the new seed`;
}

/**
 * A program that prints the first seed, from the stored one on, whose run fails with a mutant and passes without it.
 * It tries later seeds because a change of the simulation changes runs. The caller has to enforce a time limit.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { DEFAULTS } from '../../harness/plan/plan.ts';
import { planOf } from '../../harness/plan/plan-of.ts';
import * as correct from '../../harness/runner/run.ts';
import type { FailingRun } from './data.ts';

export interface SeedRequest {
  /** The copy of the built harness that has the mutant. */
  readonly build: string;
  readonly target: string;
  readonly run: FailingRun;
}

const { build, target, run }: SeedRequest = JSON.parse(process.argv[2] ?? '');
const mutant: typeof correct = await import(pathToFileURL(join(build, 'harness/runner/run.js')).href);

async function showsDefect(seed: number): Promise<boolean> {
  const plan = planOf({ ...DEFAULTS, ...run, target, seed, failFast: true });
  const verdictOf = async ({ runTest }: typeof correct) => (await runTest(plan, { store: null })).valid;
  return (await verdictOf(mutant)) === false && (await verdictOf(correct)) === true;
}

let { seed } = run;
while (!(await showsDefect(seed))) seed++;
console.log(String(seed));

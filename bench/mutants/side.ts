/**
 * One side of a measurement: the built harness of a checkout, which searches for mutants and runs their failing plans
 * without them. A built-in target is that of the checkout. A wrapper is today's on every side.
 */
import { existsSync, globSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { hashOf } from '../../harness/campaign/blind/figures.ts';
import type { Defect } from '../../harness/campaign/blind/measure.ts';
import { UserError } from '../../harness/core/errors.ts';
import type { TestPlan } from '../../harness/plan/plan.ts';
import type { TestResult } from '../../harness/runner/result.ts';
import { type Mutant, MutantBuilds, mutated, ROOT, refuseOldBuild, sourceOf } from './mutant.ts';
import { builtWrapper, isWrapper } from './wrappers.ts';

interface PlantedMutant extends Required<Omit<Defect, 'isScreened'>> {
  /** As `target`, but without the mutant. */
  readonly correctTarget: string;
}

/** Returns the absolute path. Throws UserError. */
export function builtCheckout(folder: string): string {
  if (existsSync(join(folder, 'dist/harness/campaign/blind/search.js'))) return resolve(folder);
  throw new UserError(`--against needs the folder of a built checkout, got ${folder}`);
}

export class Side {
  readonly #root: string;
  readonly #builds: MutantBuilds;

  constructor(root = ROOT) {
    this.#root = root;
    this.#builds = new MutantBuilds(root);
  }

  /** Builds a wrapper now, so that no search pays for it. */
  plant(mutant: Mutant): PlantedMutant {
    const planted = isWrapper(mutant.target) ? this.#inWrapper(mutant) : this.#inHarness(mutant);
    const runWithout = (plan: TestPlan) => runWith(join(this.#root, 'dist'), planted.correctTarget, plan);
    return { id: mutant.id, bug: null, runWithout, ...planted };
  }

  remove(): void {
    this.#builds.remove();
  }

  #inHarness(mutant: Mutant) {
    const { target, file } = mutant;
    refuseOldBuild([file], this.#root);
    const text = mutated(mutant, sourceOf(file, this.#root));
    const build = (slot: number): string => this.#builds.build(slot, { file, text });
    return { target, correctTarget: target, version: hashOf(`${target} ${text}`).slice(0, 12), build };
  }

  #inWrapper(mutant: Mutant) {
    const target = builtWrapper(mutant.target, mutant);
    return {
      target,
      correctTarget: builtWrapper(mutant.target),
      version: hashOf(target).slice(0, 12),
      build: (slot: number) => this.#builds.build(slot),
    };
  }
}

type Modules = typeof import('../../harness/definitions/loading/loaded.ts') &
  typeof import('../../harness/runner/run.ts');

async function modulesOf(built: string): Promise<Modules> {
  const files = globSync('harness/{definitions/**/loaded,runner/run}.js', { cwd: built });
  return Object.assign({}, ...(await Promise.all(files.map((file) => import(pathToFileURL(join(built, file)).href)))));
}

/** Runs a plan with this built harness. If the plan names a target file, `target` takes its place. */
export async function runWith(built: string, target: string, plan: TestPlan): Promise<TestResult> {
  const { runTest } = await modulesOf(built);
  const file = plan.targetFile && { targetFile: { ...plan.targetFile, path: target } };
  return runTest({ ...plan, ...file }, { store: null });
}

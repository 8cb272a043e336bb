/**
 * One side of a measurement: the built harness of a checkout, which searches for mutants and runs their failing plans
 * without them. A built-in target is that of the checkout. A wrapper is today's on every side.
 */
import { cpSync, existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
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
  /** By the name of today's target file: the one that this side reads. */
  readonly #targetFiles = new Map<string, string>();

  constructor(root = ROOT) {
    this.#root = root;
    this.#builds = new MutantBuilds(root);
  }

  /** Builds a wrapper now, so that no search pays for it. */
  async plant(mutant: Mutant): Promise<PlantedMutant> {
    const planted = isWrapper(mutant.target) ? await this.#inWrapper(mutant) : this.#inHarness(mutant);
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

  async #inWrapper(mutant: Mutant) {
    const source = this.#targetFiles.get(mutant.target) ?? (await this.#readableFile(mutant.target));
    this.#targetFiles.set(mutant.target, source);
    const fileIn = (built: string): string => {
      if (source === join(ROOT, mutant.target)) return built;
      const copy = join(dirname(built), `target-${hashOf(sourceOf(source, '/')).slice(0, 8)}.yaml`);
      cpSync(source, copy);
      return copy;
    };
    const target = fileIn(builtWrapper(mutant.target, mutant));
    const correctTarget = fileIn(builtWrapper(mutant.target));
    return {
      target,
      correctTarget,
      version: hashOf(target).slice(0, 12),
      build: (slot: number) => this.#builds.build(slot),
    };
  }

  async #readableFile(target: string): Promise<string> {
    const [built, own] = [builtWrapper(target), join(this.#root, target)];
    const { findTarget, blindCampaign } = await modulesOf(join(this.#root, 'dist'));
    try {
      await findTarget(built, process.cwd());
      blindCampaign({ target: built, bug: null, seed: 0, maxRuns: null });
      return join(ROOT, target);
    } catch (error) {
      if (this.#root === ROOT || !existsSync(own)) throw error;
      console.error(`using ${own}, because that harness cannot read today's file: ${(error as Error).message}`);
      return own;
    }
  }
}

type Modules = typeof import('../../harness/definitions/loaded.ts') &
  typeof import('../../harness/runner/run.ts') &
  typeof import('../../harness/campaign/blind/search.ts');

async function modulesOf(built: string): Promise<Modules> {
  const load = (name: string) => import(pathToFileURL(join(built, `harness/${name}.js`)).href);
  return Object.assign(
    {},
    ...(await Promise.all(['definitions/loaded', 'runner/run', 'campaign/blind/search'].map(load))),
  );
}

/** Runs a plan with this built harness. If the plan names a target file, `target` takes its place. */
export async function runWith(built: string, target: string, plan: TestPlan): Promise<TestResult> {
  const { runTest } = await modulesOf(built);
  const file = plan.targetFile && { targetFile: { ...plan.targetFile, path: target } };
  return runTest({ ...plan, ...file }, { store: null });
}

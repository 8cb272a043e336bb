/**
 * One side of a measurement: the built harness of a checkout, which searches for mutants and runs their failing plans
 * without them. A built-in target is that of the checkout. A wrapper is today's on every side.
 */
import { cpSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parse, stringify } from 'yaml';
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
    const correctTarget = this.#targetFiles.get(mutant.target) ?? (await this.#readable(builtWrapper(mutant.target)));
    this.#targetFiles.set(mutant.target, correctTarget);
    const target = join(dirname(builtWrapper(mutant.target, mutant)), basename(correctTarget));
    if (!existsSync(target)) cpSync(correctTarget, target);
    return {
      target,
      correctTarget,
      version: hashOf(target).slice(0, 12),
      build: (slot: number) => this.#builds.build(slot),
    };
  }

  async #readable(file: string): Promise<string> {
    if (this.#root === ROOT) return file;
    const { findTarget } = await modulesOf(join(this.#root, 'dist'));
    return withKnownPromises(file, (path) => findTarget(path, process.cwd()));
  }
}

/**
 * Returns a copy of a target file without the promises that `load` refuses, and throws if it refuses anything else.
 * The target file of the other checkout would not do, because today's wrapper needs today's settings.
 */
export async function withKnownPromises(file: string, load: (path: string) => Promise<unknown>): Promise<string> {
  const { promises = {}, ...rest }: { promises?: string | object } = parse(readFileSync(file, 'utf8'));
  const loadedCopy = async (kept: string | object): Promise<string> => {
    const text = stringify({ ...rest, promises: kept });
    const copy = join(dirname(file), `target-${hashOf(text).slice(0, 8)}.yaml`);
    writeFileSync(copy, text);
    await load(copy);
    return copy;
  };
  if (typeof promises === 'string') return loadedCopy(promises);
  let known = {};
  let readable = await loadedCopy(known);
  for (const [name, value] of Object.entries(promises)) {
    try {
      readable = await loadedCopy({ ...known, [name]: value });
      known = { ...known, [name]: value };
    } catch (error) {
      console.error(`the other harness runs without the promise ${name}: ${(error as Error).message}`);
    }
  }
  return readable;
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

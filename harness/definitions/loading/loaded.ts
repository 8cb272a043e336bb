/**
 * Finds targets by their name or file, and registers loaded files in names.ts. Every process and worker thread has to
 * load the files that its plans use, because registered targets are not shared between them.
 */
import type { Target, TargetFile } from '../../../targets/target.ts';
import { addTargetFile, isLoaded, targetNamed } from '../names.ts';
import { isTargetFile } from './target-files.ts';

/** What a target file gets for `consistency-harness`. The bundles replace this address with their own copy. */
const PACKAGE_ENTRY = new URL(import.meta.url.endsWith('.ts') ? '../../index.ts' : '../../index.js', import.meta.url)
  .href;

/**
 * Loads and registers a target file. Changes of a file in TypeScript or JavaScript have no effect after its first load,
 * unless an environment variable that it reads has changed, too.
 */
export async function loadTargetFile(file: string, cwd: string): Promise<Target> {
  const { loadTarget } = await import('./load.ts');
  const target = await loadTarget({ file, cwd, harness: () => import(PACKAGE_ENTRY) });
  addTargetFile(target);
  return target;
}

/** The built-in target with this name, or the target in this file. */
export async function findTarget(name: string, cwd: string): Promise<Target> {
  return isTargetFile(name) ? loadTargetFile(name, cwd) : targetNamed(name);
}

/** The target that a plan names, for whoever gets only the plan, such as a worker. Its file is loaded only once. */
export async function targetOfPlan(plan: {
  readonly target: string;
  readonly targetFile?: TargetFile;
}): Promise<Target> {
  const path = plan.targetFile?.path;
  return path === undefined || isLoaded(path) ? targetNamed(path ?? plan.target) : loadTargetFile(path, process.cwd());
}

/** Connects stored plans with their target files: writes where the file is, and finds and loads it again. */

import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { type JsonObject, type OpenedRun, planFile } from '../../histories/index.ts';
import { writeFileAtomically } from '../../histories/runs/json-file.ts';
import { DEFAULT_STORE } from '../../histories/runs/opened-run.ts';
import { filesNamed, isOtherVersion, type Places, placesOf } from '../../histories/runs/places.ts';
import type { Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import type { Versions } from '../core/versions.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import type { MaelstromFile } from '../definitions/maelstrom/maelstrom-file.ts';
import { withVersions } from './made-with.ts';
import { formatReproduction } from './reproduction/reproduction.ts';
import { targetFileIn } from './stored-plan.ts';
import { type Purpose, refuseForeignVariables, restoreVariables } from './stored-variables.ts';
import type { Targeted } from './test.ts';

/** `answers` are those of the result of a run with this plan. */
export function storeReproduction(file: string, { plan, target }: Targeted, answers?: Versions): void {
  const { location } = target;
  const targetFile = plan.targetFile &&
    location && { ...plan.targetFile, ...placesOf(location, file), ...programOf(target, location) };
  writeFileAtomically(
    file,
    formatReproduction({
      ...withVersions(plan, target),
      ...(targetFile && { targetFile }),
      ...(answers && { answers }),
    }),
  );
}

/** The arguments of `harness maelstrom test`, if that command has written the target file. Paths begin where it ran. */
function programOf({ name, file, data }: Target, location: string) {
  if (file === undefined || basename(location) !== `${name}.${file.sha256.slice(0, 8)}.json`) return undefined;
  const { command, workloads, nodeNames } = data as MaelstromFile;
  const [bin = '', ...parameters] = command.slice(command[0] === 'node' ? 1 : 0);
  const cwd = file.path.startsWith('./') ? location.slice(0, 2 - file.path.length) : process.cwd();
  return {
    program: {
      bin: pathFrom(cwd, resolve(dirname(location), bin)),
      parameters: parameters.map((word) => (isAbsolute(word) ? pathFrom(cwd, word) : word)),
      workload: workloads[0],
      ...(nodeNames && { nodeNames }),
    },
  };
}

export interface OwnTarget {
  readonly own?: Target;
  /** A warning if the file has changed since the run. */
  readonly remark?: string;
  /** A warning if the working directory and the reproduction lead to different files. */
  readonly choice?: string;
}

/**
 * Loads the target file of a stored run, to run it again. If the file has changed since then, the new version is used
 * and `remark` says so. A file in the working directory always wins, because `harness serve` permits only that one.
 */
export const loadTargetOfRun = ({ plan, path }: Pick<OpenedRun, 'plan' | 'path'>, cwd: string): Promise<OwnTarget> =>
  load(plan, { holder: join(path, planFile), cwd, prefersCwd: true, purpose: 'replay' });

/** The same for a reproduction. */
export const loadTargetOfPlan = (
  plan: JsonObject,
  file: string,
  cwd: string,
  purpose: Purpose = 'replay',
): Promise<OwnTarget> => load(plan, { holder: file, cwd, prefersCwd: false, purpose });

interface Origin {
  /** The file that contains the plan. */
  readonly holder: string;
  readonly cwd: string;
  readonly prefersCwd: boolean;
  readonly purpose: Purpose;
}

async function load(plan: JsonObject, origin: Origin): Promise<OwnTarget> {
  const { holder, cwd } = origin;
  if (plan.inProgram === true) {
    throw new UserError(
      `${holder}: the target of this run was defined in a script, not in a target file: run that script again, ` +
        'or give the target to replay() of the library',
    );
  }
  const stored = targetFileIn(plan, holder);
  if (stored === undefined) return {};
  restoreVariables(plan, holder, origin.purpose);
  const asTyped = resolve(cwd, stored.path);
  const files = filesNamed({ path: stored.path, ...placesIn(plan) }, origin);
  const candidates = origin.prefersCwd && files.includes(asTyped) ? [] : files;
  const refuse = (error: unknown): never => {
    throw error instanceof UserError
      ? new UserError(`${holder}: cannot load the target file of this run: ${error.message}`)
      : error;
  };
  const { program } = plan.targetFile as JsonObject;
  if (program !== undefined && files.length === 0 && !origin.prefersCwd) {
    const { restoredTarget } = await import('../definitions/maelstrom/maelstrom-program.ts');
    return { own: await restoredTarget(program, DEFAULT_STORE, cwd).catch(refuse) };
  }
  const loadAt = (file: string): Promise<Target> =>
    loadTargetFile(file === asTyped ? stored.path : pathFrom(cwd, file), cwd).catch(refuse);
  let own: Target | undefined;
  // Many projects have a target.yaml, so the name of the target must fit, too.
  for (const file of candidates) {
    const target = await loadAt(file);
    if (target.name !== plan.target) continue;
    own = target;
    break;
  }
  if (own === undefined && isOtherVersion(asTyped, origin))
    refuse(new UserError(`this worktree lacks it, and ${asTyped} belongs to the main checkout: add it to this one`));
  own ??= await loadAt(asTyped);
  refuseForeignVariables(plan, holder, own.location ?? asTyped);
  const path = own.file?.path;
  const isElsewhere = placesIn(plan).fromFile === undefined && isAbsolute(pathFrom(cwd, resolve(holder)));
  const other = path === stored.path ? (isElsewhere ? candidates[1] : undefined) : files.find((one) => one === asTyped);
  return {
    own,
    ...(own.file?.sha256 !== stored.sha256 && {
      remark: `${path} has changed since that run; this run uses the new version`,
    }),
    ...(other !== undefined && { choice: `this run uses the target file ${path}, and not ${other}` }),
  };
}

function placesIn({ targetFile }: JsonObject): Partial<Places> {
  const { fromFile, fromProject } = targetFile as JsonObject;
  return { ...(typeof fromFile === 'string' && { fromFile }), ...(typeof fromProject === 'string' && { fromProject }) };
}

function pathFrom(cwd: string, file: string): string {
  const path = relative(cwd, file);
  return path.startsWith('..') || isAbsolute(path) ? file : `./${path}`;
}

/**
 * Loads a user's target file in TypeScript, JavaScript, YAML or JSON, and checks it. A mistake in the file becomes a
 * UserError that begins with the file and the line. This module starts nothing and does not remember what it has
 * loaded.
 */

import { createHash } from 'node:crypto';
import { dirname, extname, resolve } from 'node:path';
import { readInputText } from '../../../histories/runs/input-file.ts';
import type { Target, TargetFile } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { shellWord } from '../../core/wording.ts';
import { olderFormIn } from '../../old-formats/target-files.ts';
import { firstProblem } from '../fields/checks.ts';
import { errorAt, type Source } from '../fields/problems.ts';
import { checkShape } from '../fields/schema.ts';
import { isComposeFile, protoProblem, schemaProblem } from '../fields/service-checks.ts';
import { lockstepTarget } from '../lockstep/target.ts';
import { maelstromTargetOf } from '../maelstrom/maelstrom-file.ts';
import { secretsOf, type TargetWithSecrets } from '../services/needed-secrets.ts';
import { targetOf } from '../target.ts';
import { withCheckedResults } from '../user-code/returned.ts';
import type { UserCode } from '../user-code/user-code.ts';
import { TARGET_FILES } from './target-files.ts';

/** The options of `loadTarget`. */
export interface LoadOptions {
  /** The path as the user typed it. Messages and replay commands show it in this form. */
  readonly file: string;
  /** The folder that a relative path begins at. */
  readonly cwd: string;
  /**
   * Returns the module that the file gets when it imports `consistency-harness`: `() => import('consistency-harness')`.
   */
  harness(): Promise<object>;
}

export async function loadTarget({ file, cwd, harness }: LoadOptions): Promise<Target & { file: TargetFile }> {
  const path = resolve(cwd, file);
  const text = await readInputText({ file, path, kind: 'target file' });
  const source = await read({ file, path, text, harness });
  if (source.value === undefined || source.value === null) {
    throw new UserError(`${file}: the file contains no target: ${source.advice}`);
  }
  if (isComposeFile(source.value)) {
    throw new UserError(
      `${file} is a Compose file, not a target: turn it into one with harness init ${shellWord(file)}`,
    );
  }
  const sha256 = createHash('sha256').update(text).digest('hex');
  return { ...checkedTarget(source, dirname(path)), file: { path: file, sha256 }, location: path };
}

/** Checks a definition and returns its target. Throws a UserError with the first mistake. */
export function checkedTarget(source: DefinitionSource, folder: string): TargetWithSecrets {
  if (Object.hasOwn(Object(source.value), 'protocol')) return maelstromTargetOf(source, folder);
  const older = olderFormIn(Object(source.value));
  if (older !== undefined) throw errorAt(source, older);
  const checked = checkShape(source.value);
  if ('problem' in checked) throw errorAt(source, checked.problem);
  const definition = withCheckedResults(checked.definition, source);
  if (definition.lockstep !== undefined) return lockstepTarget(definition, definition.lockstep, { folder, source });
  const problem = firstProblem(definition) ?? schemaProblem(definition, folder) ?? protoProblem(definition, folder);
  if (problem !== undefined) throw errorAt(source, problem);
  const needsAddresses = (definition.ports ?? definition.start ?? definition.services) === undefined;
  const whole = needsAddresses ? { ...definition, ports: PORT_OF_ADDRESS } : definition;
  const target = targetOf(whole, { folder, source, code: source.code });
  return { ...(needsAddresses ? onlyExisting(target, source) : target), secrets: secretsOf(definition) };
}

/** Stands for the port in each address of an existing cluster, which replaces the first port of a target. */
const PORT_OF_ADDRESS = 1;

const onlyExisting = (target: Target, { file }: Source): Target => ({
  ...target,
  refuse: (settings, plan) =>
    plan.env === undefined || kindOfRun({ env: plan.env }).nodes === 'running'
      ? target.refuse?.(settings, plan)
      : `${file} does not say how a node starts: add ports and local.command, or the function start, or choose --env existing with --addresses`,
});

interface DefinitionSource extends Source {
  readonly value: unknown;
  readonly code?: UserCode;
}

interface LoadedSource extends DefinitionSource {
  /** What to do if the file contains no definition. */
  readonly advice: string;
}

async function read({ file, path, text, harness }: ReadOptions): Promise<LoadedSource> {
  if (TARGET_FILES.data.includes(extname(file).toLowerCase())) {
    const { dataFile } = await import('./data-file.ts');
    const data = dataFile(file, text);
    // This key tells editors where the JSON Schema is.
    Reflect.deleteProperty(Object(data.value), '$schema');
    return Object.assign(data, { advice: 'add fields such as name, ports and operations' });
  }
  if (extname(file) !== '' && !TARGET_FILES.code.includes(extname(file)) && !/^\.[jt]sx$/.test(extname(file))) {
    const endings = [...TARGET_FILES.data, ...TARGET_FILES.code].join(', ');
    throw new UserError(`${file}: the name of a target file must end in one of ${endings}: rename it`);
  }
  const { codeFile } = await import('./code-file.ts');
  const [{ evaluated }, given] = await Promise.all([import('./evaluation.ts'), harness()]);
  const code = await evaluated({ file, path }, (evaluation) =>
    codeFile({ file, path, text, harness: given, evaluation }),
  );
  return Object.assign(code, { advice: 'write export default defineTarget({ ... })' });
}

interface ReadOptions extends Pick<LoadOptions, 'file' | 'harness'> {
  readonly path: string;
  readonly text: string;
}

/** Turns a definition with `lockstep` into the target of a protocol, with the harness's own client and operator. */
import type { AnyDefinition, Lockstep } from '../../../targets/definition.ts';
import type { RunOptions, Target } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { decode, messageName } from '../../environments/lockstep/messages.ts';
import { ProcessPool } from '../../environments/lockstep/pool.ts';
import { type InLockstep, LockstepRun } from '../../environments/lockstep/run.ts';
import { FOLDER, fill, hasOpenQuote, placeholdersIn, wordsOf } from '../../placeholders/placeholders.ts';
import { firstProblem } from '../fields/checks.ts';
import { errorAt, type FieldPath, type Problem, type Source } from '../fields/problems.ts';
import { hashesOfWords } from '../loading/code-hash.ts';
import { missingProgram } from '../services/service.ts';
import { targetOf } from '../target.ts';
import { servedWorkload } from '../wrapper/answers.ts';
import { servedWorkloadProblems } from '../wrapper/checks.ts';
import { LockstepClient, operatorOf } from './client.ts';

const STEP_SECONDS = 10;

export function lockstepTarget(
  definition: AnyDefinition,
  lockstep: Lockstep,
  origin: { readonly folder: string; readonly source: Source },
): Target & InLockstep {
  const { folder, source } = origin;
  const protocol: AnyDefinition = {
    ...definition,
    start: unbound,
    open: unbound,
    messageName,
    decodeMessage: decode,
    operator: lockstep.operator && operatorOf(lockstep.operator),
  };
  const [problem = firstProblem(protocol)] = problemsOf(definition, lockstep);
  if (problem !== undefined) throw errorAt(source, problem);
  const filled = (text: unknown): string => fill(String(text), () => folder);
  const command = wordsOf(lockstep.command).map(filled);
  const environment = Object.fromEntries(
    Object.entries(definition.environment ?? {}).map(([name, value]) => [name, filled(value)]),
  );
  const launch = { command, folder, environment, stepSeconds: lockstep.stepSeconds ?? STEP_SECONDS };
  const pool = new ProcessPool(launch, lockstep.newProcesses === true);
  const target = targetOf(protocol, origin);
  return {
    ...target,
    hasWrapper: true,
    run: (options: RunOptions & { readonly lockstep?: LockstepRun }) =>
      options.lockstep?.program(options) ?? target.run(options),
    open: (opening) => new LockstepClient(opening, servedWorkload(definition, opening.workload)),
    commandHashes: () => hashesOfWords(command, folder),
    refuse: (settings, plan) =>
      plan.env === undefined || kindOfRun({ env: plan.env }).hasVirtualTime
        ? target.refuse(settings, plan)
        : `${source.file} has nodes in lockstep, which run only in the simulation: leave out --env`,
    lockstep(options) {
      const text = pool.runs === 0 ? obstacleOf(command, folder) : undefined;
      if (text !== undefined) throw errorAt(source, { path: ['lockstep', 'command'], text });
      return new LockstepRun(pool, source.file, options);
    },
  };
}

function unbound(): never {
  throw new Error('only a run can start the nodes and clients of a target with lockstep');
}

function obstacleOf([program = '']: readonly string[], folder: string): string | undefined {
  if (process.platform === 'win32') return 'nodes in lockstep need Linux or macOS: use WSL 2';
  const missing = missingProgram(program, folder);
  return missing !== undefined && program.includes('/') ? `${missing}: build it first` : missing;
}

const FIELDS: readonly (keyof AnyDefinition)[] = [
  'name',
  'summary',
  'nodes',
  'workloads',
  'lockstep',
  'environment',
  'settings',
  'refuse',
  'variants',
  'contacts',
  'scenarios',
  'promises',
  'recovery',
  'isolation',
  'bugs',
  'claims',
  'situations',
  'forbiddenLogs',
  'allowedLogs',
  'writtenFor',
];

function* problemsOf(definition: AnyDefinition, { command }: Lockstep): Generator<Problem> {
  for (const [field, value] of Object.entries(definition)) {
    if (value === undefined || FIELDS.some((known) => known === field)) continue;
    yield { path: [field], text: `a target with lockstep cannot have ${field}: remove one of them` };
  }
  yield* servedWorkloadProblems(definition, 'lockstep');
  if (typeof command === 'string' && hasOpenQuote(command)) {
    yield { path: ['lockstep', 'command'], text: 'a quote is not closed: close it, or write a list of words' };
  }
  yield* placeholderProblems(['lockstep', 'command'], String(command));
  for (const [name, value] of Object.entries(definition.environment ?? {})) {
    yield* placeholderProblems(['environment', name], String(value));
  }
}

function* placeholderProblems(path: FieldPath, text: string): Generator<Problem> {
  for (const name of placeholdersIn(text).filter((one) => one !== FOLDER)) {
    yield { path, text: `one process serves many nodes and runs, so it cannot have {{${name}}}: read the event start` };
  }
}

/**
 * Starts runs for the web page of `harness serve`, each as a new process of this program. Requests of the page are
 * validated like a typed command line and refused with the same messages. A page may do less than a terminal: it cannot
 * load target files that nobody named at the terminal, because they are code.
 */

import { join } from 'node:path';
import type { JsonObject } from '../../histories/index.ts';
import { UserError } from '../core/errors.ts';
import { didYouMean } from '../core/input.ts';
import { HARNESS } from '../core/wording.ts';
import { targetNamed, targets } from '../definitions/names.ts';
import { replayLine } from '../plan/replay-line.ts';
import { planOfRun, targetFileIn } from '../plan/stored-plan.ts';
import type { RunRef } from '../serve/api.ts';
import type { RunStarter } from '../serve/jobs.ts';
import { launchRun } from '../serve/jobs.ts';
import { openStoredRun } from '../serve/store-index.ts';
import { Values } from './config.ts';
import { PLAN_FLAGS, planFrom } from './plan-flags.ts';

/** The command that starts this program, without arguments. */
export const thisProgram = (): readonly string[] => [process.execPath, ...process.execArgv, process.argv[1] ?? ''];

/** `own` is the target file that was named at the terminal, if there is one. */
export function createStarter(store: string, program: readonly string[], own?: string): RunStarter {
  return {
    async prepare(request) {
      const [command, words] =
        request.kind === 'test' ? testOf(request.options, own) : replayOf(request.run, store, own);
      const all = [...words, '--no-config', '--store', store, '--json'];
      return { command, start: (onProgress) => launchRun(program, all, onProgress) };
    },
  };
}

type StartCommand = readonly [command: string, words: readonly string[]];

/**
 * Starts the run with its replay line, which contains the chosen seed. So the command that the page shows is the one
 * that runs.
 */
function testOf(options: { readonly [flag: string]: string | true }, own: string | undefined): StartCommand {
  const target = own !== undefined && options.target === own ? targetNamed(own) : undefined;
  const known = [...Object.keys(PLAN_FLAGS), ...Object.keys(target?.settings ?? {})];
  const foreign = Object.keys(options).find((flag) => !known.includes(flag));
  if (foreign !== undefined) throw new UserError(`unknown option ${foreign}${didYouMean(foreign, known)}`);
  if (target === undefined && options.target !== undefined) refuseForeign({ target: options.target });
  const plan = planFrom(new Values(options), target);
  const command = replayLine(plan);
  return [command, wordsOf(command).slice(HARNESS.split(' ').length)];
}

/** Splits a command line like a shell. Replay lines only use single quotes. */
const wordsOf = (line: string): readonly string[] =>
  (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ''));

function replayOf(ref: RunRef, store: string, own: string | undefined): StartCommand {
  const opened = openStoredRun(store, ref);
  if ('problem' in opened) throw new UserError(opened.problem);
  if (own === undefined || pathOf(opened.run.plan) !== own) refuseForeign(opened.run.plan);
  planOfRun(opened.run);
  const name = `${ref.test}/${ref.name}`;
  return [`${HARNESS} replay ${name}`, ['replay', join(store, name)]];
}

const pathOf = (plan: JsonObject): string | undefined => targetFileIn(plan, 'plan.json')?.path;

/**
 * Refuses a target that is not built in. A target file is code, and the plan of a run from another machine can name any
 * file, so only a terminal may start it. Call this before anything reads the file.
 */
function refuseForeign({ target, targetFile }: { readonly target?: unknown; readonly targetFile?: unknown }): void {
  if (targetFile === undefined && typeof target === 'string' && Object.hasOwn(targets, target)) return;
  throw new UserError(`target ${String(target)} is not a built-in target: start it in a terminal`);
}

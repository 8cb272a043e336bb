/** Runs a reproduction as a regression test inside a test runner: `await expectValid(replay('test/lost-update.json'))`. */

import { fileURLToPath } from 'node:url';
import { openReproduction } from '../../histories/runs/opened-run.ts';
import type { AnyDefinition } from '../../targets/definition.ts';
import { replayAndStore } from '../actions/replay.ts';
import { findingIn } from '../campaign/bugs/bug-file.ts';
import { UserError } from '../core/errors.ts';
import { HARNESS } from '../core/wording.ts';
import { planIn, replayLineOf } from '../plan/stored-plan.ts';
import { forgetRestoredVariables } from '../plan/stored-variables.ts';
import { loadTargetOfPlan } from '../plan/target-file.ts';
import { targetIn } from '../plan/test.ts';
import type { TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import { carrying } from './carried-target.ts';
import { refuseUnknownOptions, targetFrom } from './library.ts';

/** The options of `replay`. */
export interface ReplayOptions {
  /** Replaces the target that the reproduction names. Needed if that was an object and not a file. */
  readonly target?: AnyDefinition | string;
  /** Runs only the recorded schedule, and does not search near it if it passes. Default: false. */
  readonly exact?: boolean;
  /** The folder in which a run that is not valid is stored. Default: `./store`. */
  readonly store?: string;
  /** Ends the replay early. */
  readonly signal?: AbortSignal;
}

const OPTIONS = Object.keys({
  exact: true,
  signal: true,
  store: true,
  target: true,
} satisfies Record<keyof ReplayOptions, true>);

/**
 * Does what `harness replay FILE` does. The result is valid only if the schedules near the reproduction pass, too.
 * Rejects with a UserError if the file or its target cannot be read.
 */
export function replay(reproduction: string | URL, options: ReplayOptions = {}): Promise<TestResult> {
  // Later runs of the program must not get the variables of this one.
  return replayFile(reproduction, options).finally(forgetRestoredVariables);
}

async function replayFile(reproduction: string | URL, options: ReplayOptions): Promise<TestResult> {
  refuseUnknownOptions('replay', options, { known: OPTIONS, renamed: new Map() });
  const { target, exact = false, store = './store', signal } = options;
  if (typeof exact !== 'boolean') throw new UserError(`replay(): exact must be true or false, got ${exact}`);
  const file = String(reproduction).startsWith('file:') ? fileURLToPath(reproduction) : String(reproduction);
  const stored = openReproduction(file);
  if (stored === undefined) throw new UserError(`${file}: not a file; name a reproduction that harness shrink wrote`);
  const { own, choice } =
    target === undefined
      ? await loadTargetOfPlan(stored, file, process.cwd())
      : { own: await targetFrom(target), choice: undefined };
  if (choice !== undefined) warnByNode(choice);
  const read = planIn(stored, file, own);
  const resolved = own ?? targetIn(read);
  const plan = carrying(read, resolved);
  const { failure, hitRate, calls } =
    plan.reproduction === undefined && stored.finding !== undefined
      ? findingIn(stored, plan, file)
      : { failure: plan.reproduction?.failure };
  if (failure === undefined)
    throw new UserError(`${file} has a plan and no reproduction: run it with ${HARNESS} replay`);
  const { assertApplicable } = await import('../search/applicable.ts');
  if (plan.reproduction !== undefined) await assertApplicable({ plan, target: resolved }, file);
  const again = plan.inProgram === true ? `replay(${JSON.stringify(file)}, { target })` : replayLineOf(file);
  return replayAndStore(
    { plan, failure, hitRate },
    {
      target: resolved,
      store,
      replay: again,
      isExact: exact,
      keepsValid: false,
      storedCalls: calls,
      ...(signal && { signal }),
    },
  );
}

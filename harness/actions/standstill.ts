/** The loop of a standstill, for the commands that print it. It takes one replay, and no shrinking. */
import { openRun } from '../../histories/index.ts';
import { UserError, unlessRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import type { Standstill } from '../explain/activity/activity.ts';
import { keepActivity } from '../explain/activity/keeping.ts';
import { isStandstill } from '../explain/activity/loop.ts';
import type { SearchContext } from '../explain/cause-search.ts';
import { toldVerdicts } from '../explain/stored-verdicts.ts';
import { storyOf } from '../explain/story.ts';
import { planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfRun } from '../plan/target-file.ts';
import { resolve } from '../plan/test.ts';
import { addReport } from './test.ts';

interface Failed {
  /** The folder of the run. */
  readonly run: string | null;
  /** Default: the first one that is not valid. */
  readonly checker?: string | undefined;
}

/** Call this after shrinking, so that it tells the same run as the steps. Undefined if the violation is no standstill. */
export async function standstillOf(
  failed: Failed,
  cwd: string,
  context: SearchContext,
): Promise<Standstill | undefined> {
  const run = unlessRefused(() => (failed.run === null ? undefined : openRun(failed.run)));
  const told = toldVerdicts(run?.results).find(({ checker }) => checker === (failed.checker ?? checker));
  if (run === undefined || told === undefined) return undefined;
  const { valid: verdict, checker } = told;
  if (!isStandstill({ verdict, checker })) return undefined;
  try {
    const { own } = kindOfRun(run.plan).hasVirtualTime ? await loadTargetOfRun(run, cwd) : {};
    const test = kindOfRun(run.plan).hasVirtualTime && resolve(planOfRun(run, own), own);
    if (test && (await keepActivity({ ...test, run, checker }, context))) await addReport(run.path, context.warn);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    context.warn(`the loop is from the stored messages, which may lack their fields: ${error.message}`);
  }
  return storyOf(run, { checker }).standstill;
}

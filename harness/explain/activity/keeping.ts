/**
 * Replays the run that a failure is told by and a small original one, and keeps their activity for the page and for `inspect`.
 * It has the contents of the messages, which a run does not store.
 */
import type { OpenedRun } from '../../../histories/index.ts';
import { UserError } from '../../core/errors.ts';
import { numbersIn, objectOf } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { planIn } from '../../plan/stored-plan.ts';
import type { Targeted } from '../../plan/test.ts';
import { closerLook } from '../../runner/run.ts';
import type { SearchContext } from '../cause-search.ts';
import { isBackend } from '../first-replay.ts';
import { storyOf } from '../story.ts';
import { isKept, keep, type Subject, toldSubject } from './kept.ts';
import { replayFailing, replayOriginal } from './replayed.ts';

interface FailedRun extends Targeted {
  readonly run: OpenedRun;
  readonly checker: string | undefined;
}

/**
 * The user waits for the summary, so beside a shrunk run only a small original one is replayed: 1,500 messages of Raft
 * take 0.3 s, and 52,000 take 3 s. `inspect --node --original` keeps the activity of a larger one.
 */
const MOST_MESSAGES = 3_000;

/** Returns whether it has written a file. A backend takes seconds to start, so only `inspect --node` replays it. */
export async function keepActivity(failed: FailedRun, { signal, warn }: SearchContext): Promise<boolean> {
  const { run, plan } = failed;
  if (kindOfRun(plan).replaysBy !== 'script' || isBackend(failed)) return false;
  let hasWritten = false;
  try {
    const checker = failed.checker ?? storyOf(run).checker;
    const isSmall = (numbersIn(objectOf(run.results).counts).messagesSent ?? 0) <= MOST_MESSAGES;
    for (const subject of [toldSubject(run, checker), ...(isSmall ? [{ run, checker }] : [])]) {
      if (signal?.aborted === true || isKept(subject)) continue;
      keep(subject, await replayOf(subject, failed, signal));
      hasWritten = true;
    }
  } catch (error) {
    // This must not cost the verdict. The page says what it lacks, and `inspect --node` says why.
    if (!(error instanceof UserError)) warn(`what the nodes saw was not recorded: ${String(error)}`);
  }
  return hasWritten;
}

function replayOf({ run, checker, shrunk }: Subject, { plan, target }: Targeted, signal: SearchContext['signal']) {
  const own = target.file !== undefined || plan.inProgram === true ? target : undefined;
  return closerLook(plan, { target, signal }, (trying) =>
    shrunk
      ? replayFailing({ ...trying, plan: planIn(shrunk.plan, shrunk.file, own) })
      : replayOriginal(run, storyOf(run, { checker }), { ...trying, plan }),
  );
}

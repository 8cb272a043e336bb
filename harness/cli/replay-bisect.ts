/** `harness replay --bisect`: tells `git bisect run` whether this commit has one bug. Any other failure skips the commit. */
import { openReproduction } from '../../histories/runs/opened-run.ts';
import { readBugFile } from '../campaign/bugs/bug-file.ts';
import { judgeReplay, REPLAY_RULES } from '../campaign/bugs/replay-verdict.ts';
import { replayBug } from '../campaign/bugs/replays.ts';
import { UserError, unlessRefused } from '../core/errors.ts';
import { count, printable } from '../core/wording.ts';
import type { Input, Session } from './command.ts';
import { EXIT } from './io.ts';
import { writableStoreOf } from './output-file.ts';

/** `git bisect run` skips a commit at this exit code. It takes 2 for a bad commit, and stops at 254. */
const SKIP = 125;

export async function bisect(
  { positionals, values }: Input,
  session: Session,
  tries: number | undefined,
): Promise<number> {
  const [file = ''] = positionals;
  if (positionals.length > 1 || unlessRefused(() => openReproduction(file)) === undefined)
    throw new UserError(
      `${positionals.join(', ')}: --bisect needs one reproduction that each commit can read: name a copy that git does not track`,
    );
  const answer = (code: number, word: string, because: string): number => {
    session.print(`${word}: ${printable(because)}`);
    session.printJson({ bisect: word, because });
    return code;
  };
  const options = { store: writableStoreOf(values), signal: session.io.interrupted, warn: session.warn };
  try {
    const bug = await readBugFile(file, session.io.cwd);
    const replayed = await replayBug(bug, { ...options, tries, isExact: values.isOn('exact') }, REPLAY_RULES.bisect);
    const { state, because } = judgeReplay(replayed.evidence);
    if (state === 'still fails') return answer(EXIT.invalid, 'bad', because);
    if (state !== 'repaired') return answer(SKIP, 'skip', because);
    return answer(EXIT.valid, 'good', `${bug.name} did not show in ${count(replayed.tries, 'runs')}`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return answer(SKIP, 'skip', error.message);
  }
}

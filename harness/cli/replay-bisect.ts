/** `harness replay --bisect`: tells `git bisect run` whether this commit has one bug. Any other failure skips the commit. */

import { join } from 'node:path';
import { openReproduction } from '../../histories/runs/opened-run.ts';
import { isFolder, REGRESSIONS, type ReadBugFile, readBugFile, readRegressions } from '../campaign/bugs/bug-file.ts';
import { conditionOf, lacksOf, watchedBy } from '../campaign/bugs/condition.ts';
import { groupsOf, lacksFor } from '../campaign/bugs/grouping.ts';
import { hitRateOf } from '../campaign/bugs/replay-failure.ts';
import { replayBug } from '../campaign/bugs/replays.ts';
import { factsOf } from '../campaign/bugs/sighting.ts';
import { UserError, unlessRefused } from '../core/errors.ts';
import { printable } from '../core/wording.ts';
import { passedText } from '../report/reproduction.ts';
import { allowingRenames, isSameSymptom, TOLERANCES } from '../runner/bug/symptom.ts';
import { runPool } from '../search/run-pool.ts';
import type { Input, Session } from './command.ts';
import { EXIT } from './io.ts';
import { writableStoreOf } from './output-file.ts';
import { jobsOf } from './shared-flags.ts';

/** `git bisect run` skips a commit at this exit code. It takes 2 for a bad commit, and stops at 254. */
const SKIP = 125;
/** One wrong answer misleads the whole search, so real processes get more runs than in other replays. */
const REAL_RUNS = 20;

export async function bisect({ positionals, values }: Input, session: Session, tries = REAL_RUNS): Promise<number> {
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
  const pool = runPool(jobsOf(values));
  const options = { store: writableStoreOf(values), pool, signal: session.io.interrupted, warn: session.warn };
  try {
    const bug = await readBugFile(file, session.io.cwd);
    const others = await acceptedBeside(bug, session.io.cwd);
    const watchedLogs = watchedBy([bug, ...others]).logs;
    const isExact = values.isOn('exact');
    const replayed = await replayBug(bug, { ...options, tries, watchedLogs, known: others, isExact });
    if (replayed.failure !== undefined) return answer(EXIT.invalid, 'bad', replayed.failure.because);
    // The original test may hit other mistakes with the same rule.
    const own = { ...bug, accepted: null };
    const groups = groupsOf(replayed.sightings, { known: [own, ...others], replays: new Map(), entries: [] });
    const alike = groups.find(({ known }) => known === own)?.members ?? [];
    const hit = alike.find((one) => lacksFor(bug, one).length === 0);
    if (hit !== undefined) return answer(EXIT.invalid, 'bad', hit.failure.because);
    const unaccepted = groups.flatMap(({ isAccepted, members }) => (isAccepted ? [] : members));
    if (unaccepted.some(({ symptom }) => isSameSymptom(bug.identity, symptom, allowingRenames(TOLERANCES.knownBug))))
      return answer(SKIP, 'skip', 'A run breaks the same rule, but in another function or without its condition.');
    if (replayed.doubt !== undefined) return answer(SKIP, 'skip', replayed.doubt);
    return answer(EXIT.valid, 'good', `${bug.name} ${passedText(replayed.passed, hitRateOf(bug))}`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return answer(SKIP, 'skip', error.message);
  } finally {
    await pool.close();
  }
}

/** The accepted bugs whose conditions leave this one out. */
async function acceptedBeside(bug: ReadBugFile, cwd: string): Promise<readonly ReadBugFile[]> {
  const { bugs } = await readRegressions([join(cwd, REGRESSIONS)].filter(isFolder), cwd);
  return bugs.filter(
    (other) =>
      other.accepted !== null &&
      other.name !== bug.name &&
      lacksOf(conditionOf(other), factsOf(bug.plan, watchedBy([bug]).situations)).length > 0,
  );
}

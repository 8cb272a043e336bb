/** `harness replay` with several files or a folder. It treats them as the beginning of a campaign does. */

import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { addReport } from '../actions/test.ts';
import { type Bug, isFailing, itemsOfBugs } from '../campaign/bugs/bug.ts';
import { readRegressions } from '../campaign/bugs/bug-file.ts';
import { watchedBy } from '../campaign/bugs/condition.ts';
import { groupsOf } from '../campaign/bugs/grouping.ts';
import type { KnownBug } from '../campaign/bugs/known-bugs.ts';
import type { Replayed, ReplayOptions } from '../campaign/bugs/replays.ts';
import { SharedReplays } from '../campaign/bugs/shared-replays.ts';
import { trackBugs } from '../campaign/bugs/states.ts';
import { triage } from '../campaign/bugs/triage.ts';
import { storeBug } from '../campaign/findings.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { count, printable } from '../core/wording.ts';
import { EFFORT } from '../explain/cause-search.ts';
import { bugCounts } from '../report/campaign/bug-text.ts';
import { bugCase, bugsMarkdown, unreadableCase } from '../report/campaign/ci.ts';
import { bugLine, bugParts } from '../report/campaign/screen.ts';
import { bugsLines, campaignWord, colouredWord } from '../report/campaign/summary.ts';
import { escaped } from '../report/formats/markdown.ts';
import { broken, validityOf } from '../runner/verdict/checklist.ts';
import { runPool } from '../search/run-pool.ts';
import { MAX_STORED } from './campaign-outcome.ts';
import { CiOutputs } from './ci-outputs.ts';
import { exitCodeOf, type Input, type Session } from './command.ts';
import { EXIT } from './io.ts';
import { writableStoreOf } from './output-file.ts';
import { printScreen } from './print-result.ts';
import { Progress, triesProgress } from './progress.ts';
import { jobsOf } from './shared-flags.ts';

export async function replayMany(
  { positionals, values }: Input,
  session: Session,
  tries: number | undefined,
): Promise<number> {
  const { cwd, interrupted: signal } = session.io;
  const { bugs: known, unreadable } = await readRegressions(
    positionals.map((path) => resolve(cwd, path)),
    cwd,
    (text) => session.warn(printable(text)),
    'replay',
  );
  if (known.length === 0 && unreadable.length === 0)
    throw new UserError(
      `${positionals.join(', ')}: no run and no reproduction is here; name a run, or files that end with .json`,
    );
  const warn = (text: string): void => session.warn(text);
  const outputs = await CiOutputs.prepare(values, session);
  const startedMs = performance.now();
  const options = {
    store: writableStoreOf(values),
    signal,
    warn,
    tries,
    watchedLogs: watchedBy(known).logs,
    isExact: values.isOn('exact'),
    // The work of one file may not be worth starting workers, but that of many is.
    pool: runPool(jobsOf(values) ?? (known.length > 2 ? availableParallelism() : undefined)),
  };
  const mostKept = values.isOn('no-shrink') ? 0 : MAX_STORED;
  const bugs = await replayAll(known, { ...options, mostKept }, session).finally(() => options.pool.close());
  const items = itemsOfBugs(bugs, unreadable);
  const rest = validityOf(items);
  const valid = validityOf([...items, ...bugs.filter(isFailing).map(({ name }) => broken(name))]);
  const result = { valid, passed: rest === true, validWithoutAccepted: rest, bugs, unreadable };
  const counts = [bugCounts(bugs), unreadable.length > 0 && `${unreadable.length} unreadable`].filter(Boolean);
  const [word, title] = [
    campaignWord(result),
    `${count(known.length + unreadable.length, 'files')}: ${counts.join(', ')}`,
  ];
  // People know these bugs by their files.
  const named = bugs.map((bug) => ({ ...bug, name: bug.file ?? bug.name, file: null }));
  const ending = ['', `${colouredWord(word, session.style)}  ${title}`];
  if (session.isVerbose) session.print([...bugsLines(named, session), ...ending].join('\n').trimStart());
  else printScreen([...bugParts(named, session), '', ...named.map((bug) => bugLine(bug, session)), ...ending], session);
  session.printJson(result as unknown as Json);
  const cases = [
    ...named.map((bug) => bugCase(bug, 'harness.replay')),
    ...unreadable.map((one) => unreadableCase(one, 'harness.replay')),
  ];
  await outputs.write(
    [{ name: 'replay', properties: {}, seconds: (performance.now() - startedMs) / 1_000, cases }],
    [`## ${word}: ${title}`, '', ...bugsMarkdown(named), ...unreadable.map((one) => `- ${escaped(one)}`), ''].join(
      '\n',
    ),
  );
  return rest !== false && unreadable.length > 0 ? EXIT.badArguments : outputs.exitCode(exitCodeOf(rest));
}

async function replayAll(
  known: readonly KnownBug[],
  options: ReplayOptions & { readonly mostKept: number },
  session: Session,
): Promise<readonly Bug[]> {
  const [replays, progress] = [new Map<KnownBug, Replayed>(), new Progress(session)];
  const [show, shared] = [triesProgress(progress, session), new SharedReplays()];
  try {
    for (const bug of known) {
      const onProgress = ({ runs = 0, spent = 0 }): void =>
        show(`replaying ${printable(bug.name)}`, { runs, spent: (replays.size + spent) / known.length });
      onProgress({});
      if (!options.signal.aborted) replays.set(bug, await shared.of(bug, { ...options, known, onProgress }));
    }
  } finally {
    progress.end();
  }
  const sightings = [...replays.values()].flatMap((one) => one.sightings);
  // No campaign says which settings are drawn, so each of them counts.
  const entries = known.map(({ target, plan }) => ({ target, settings: plan?.settings ?? null }));
  const groups = groupsOf(sightings, { known, replays, entries });
  await triage(groups, { ...options, effort: EFFORT });
  const tracked = trackBugs({
    groups,
    known,
    replays,
    entries,
    records: [],
    tonight: null,
    takenNames: [],
    nightBefore: () => null,
  });
  const bugs: Bug[] = [];
  for (const one of tracked)
    bugs.push(
      await storeBug(one, { ...options, cwd: session.io.cwd, onStored: (run) => addReport(run, options.warn) }),
    );
  return bugs;
}

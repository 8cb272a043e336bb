/**
 * What `harness campaign` and `harness campaign merge` share: the flags for failures, the regressions with which they begin,
 * the summary, the files for CI, and the exit code.
 */

import { join, resolve } from 'node:path';
import { readTextIfExists } from '../../histories/runs/json-file.ts';
import { DEFAULT_STORE } from '../../histories/store.ts';
import { addReport } from '../actions/test.ts';
import { isFolder, REGRESSIONS, type Regressions, readRegressions } from '../campaign/bugs/bug-file.ts';
import type { Campaign } from '../campaign/campaign.ts';
import { SUMMARY } from '../campaign/journal.ts';
import type { DrawnRuns, NightOfCampaign, NightOptions } from '../campaign/night.ts';
import { UserError, unlessRefused, warnIfRefused } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { duration, printable, shellWord } from '../core/wording.ts';
import { EFFORT, EFFORT_TIME, hasCause } from '../explain/cause-search.ts';
import { targetNameIn } from '../plan/test.ts';
import { LINE_EVERY_MS } from '../report/campaign/progress.ts';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { withOvertime } from '../runner/ending/overtime.ts';
import { discard, type Keeping } from '../search/kept-runs.ts';
import { CI_FLAGS, CiOutputs } from './ci-outputs.ts';
import { exitCodeOf, type Flags, type Session } from './command.ts';
import type { Values } from './config.ts';
import { EXIT } from './io.ts';
import { writableDirectory, writeOutput } from './output-file.ts';
import { printCampaign } from './print-result.ts';

export const MAX_STORED = 10;
const MAX_EXTRA_MINUTES = 10_000;

export const OUTCOME_FLAGS = {
  'most-kept': {
    group: 'Output:',
    describe: 'Number of new bugs to store and shrink; with --plant-random or several bugs the default is 0',
    fallback: MAX_STORED,
  },
  effort: {
    group: 'Output:',
    describe: `Limit for shrinking one failure, in millions of simulated events; ${EFFORT_TIME}`,
    fallback: EFFORT,
  },
  'extra-minutes': {
    group: 'Output:',
    describe: 'Limit for replays, shrinking and reports together, in addition to --minutes',
    fallback: 'by the minutes and the known bugs; it is printed at the start',
  },
  regressions: {
    group: 'Output:',
    describe: 'Folder with the files of known bugs, which are replayed first, and for the files of new ones',
    fallback: 'reads ./regressions, and writes into the folder of the campaign',
  },
  ...CI_FLAGS,
} as const satisfies Flags;

interface Limits {
  readonly mostKept: number | undefined;
  readonly effort: number;
  readonly extraMs: number | undefined;
  readonly regressions: string | undefined;
  readonly outputs: CiOutputs;
}

/** Reads the flags. Call this before the campaign starts, so that a wrong value is reported at once. */
export async function limitsOf(values: Values, session: Session): Promise<Limits> {
  const regressions = values.text('regressions');
  const extra = values.number('extra-minutes');
  if (extra !== undefined && !(extra > 0 && extra <= MAX_EXTRA_MINUTES))
    throw new UserError(`--extra-minutes must be a number above 0, at most ${MAX_EXTRA_MINUTES}, got ${extra}`);
  return {
    extraMs: extra && extra * 60_000,
    mostKept: values.wholeNumber('most-kept', { low: 0 }),
    effort: values.wholeNumber('effort', { low: 1, high: 1_000 }) ?? EFFORT,
    regressions: regressions === undefined ? undefined : writableDirectory(resolve(session.io.cwd, regressions)),
    outputs: await CiOutputs.prepare(values, session),
  };
}

export interface FinishOptions {
  readonly limits: Limits;
  readonly session: Session;
  readonly store: string;
}

interface Beginning extends Pick<NightOptions, 'campaign' | 'isFresh' | 'skipsReplays' | 'failedReplays' | 'jobs'> {
  readonly directory: string;
  /** The time that is left for drawn runs, if it is limited. */
  readonly searchMs: number | undefined;
  /** Default: `directory`. */
  readonly replaysDirectory?: string;
}

/** Reads and replays the known bugs. */
export async function beginNight(
  beginning: Beginning,
  { limits, session, store }: FinishOptions,
): Promise<NightOfCampaign> {
  const { campaign, directory, replaysDirectory = directory } = beginning;
  const { NightOfCampaign } = await import('../campaign/night.ts');
  const warn = (text: string): void => session.warn(text);
  const told = new Set<string>();
  const tell = (text: string): void => {
    if (!session.isJson && !told.has(text)) warn(printable(text));
    told.add(text);
  };
  const night = new NightOfCampaign({
    ...beginning,
    allowance: { searchMs: beginning.searchMs, extraMs: limits.extraMs },
    ownFolder: join(directory, REGRESSIONS),
    replaysDirectory,
    store,
    cwd: session.io.cwd,
    signal: session.io.interrupted,
    effort: limits.effort,
    mostKept: limits.mostKept ?? (isPlanted(campaign) ? 0 : MAX_STORED),
    regressions: await regressionsOf(limits, session),
    newFolder: limits.regressions,
    warn,
    onStored: (run) => addReport(run, warn),
    onReplay: ({ name }) => tell(`replaying ${name}`),
    onShrinking({ plan, failure: { checker } }, { number, of }) {
      const planted = plan.bug === null ? '' : ` (${plan.bug})`;
      if (hasCause(checker))
        tell(
          `shrinking the failures that ${checker} found in ${targetNameIn(plan)}${planted}${of > 1 ? `, ${number} of ${of}` : ''}`,
        );
    },
  });
  const announcement = night.deadline.announcement(Date.now());
  if (announcement !== undefined) tell(`campaign ${campaign.name} ${announcement}`);
  if (!beginning.skipsReplays)
    await withHeartbeat(
      'replaying',
      session,
      withOvertime(night.deadline, () => night.replayKnownBugs()),
    );
  return night;
}

/** A CI job that prints nothing for minutes looks as if it hung. */
function withHeartbeat<T>(doing: string, { isJson, warn }: Session, work: Promise<T>): Promise<T> {
  const startedAt = performance.now();
  const timer = setInterval(
    () => isJson || warn(`still ${doing} after ${duration(performance.now() - startedAt)}`),
    LINE_EVERY_MS,
  );
  return work.finally(() => clearInterval(timer));
}

async function regressionsOf({ regressions: named }: Limits, session: Session): Promise<Regressions> {
  const folder = named ?? join(session.io.cwd, REGRESSIONS);
  return readRegressions([folder].filter(isFolder), session.io.cwd, (text) => session.warn(printable(text)));
}

/**
 * True if the campaign plants several bugs to test the checkers. Their failures are known, so by default none is
 * stored.
 */
const isPlanted = ({ entries }: Campaign): boolean => entries.every(({ bugs }) => bugs.length > 1);

type FinishedCampaign = DrawnRuns & Pick<CampaignReport, 'campaign' | 'refusals' | 'directory' | 'resume'>;

/**
 * An interrupted campaign has stored the runs of its bugs for its own summary. A new run of the bug replaces such a run. If
 * there is none, as after a fix, the earlier run stays and is shown.
 */
async function withEarlierRuns(
  { directory, records }: FinishedCampaign,
  { bugs, totals }: Pick<CampaignReport, 'bugs' | 'totals'>,
  keeping: Keeping,
): Promise<CampaignReport['bugs']> {
  if (unlessRefused(() => readTextIfExists(join(directory, SUMMARY))) === undefined) return bugs;
  const { openCampaign } = await import('../report/campaign/stored.ts');
  const earlier = unlessRefused(() => openCampaign(directory).report);
  const needed = new Set([...bugs, ...records, ...totals.failedReplays].map(({ run }) => run && resolve(run)));
  return bugs.map((bug) => {
    const run = earlier?.interrupted && earlier.bugs.find(({ name }) => name === bug.name)?.run;
    if (!run || !isFolder(run)) return bug;
    if (bug.run !== null && !needed.has(resolve(run))) discard({ run }, keeping);
    return { ...bug, run: bug.run ?? run };
  });
}

/** Returns the exit code. */
export async function finishCampaign(
  night: NightOfCampaign,
  finished: FinishedCampaign,
  { limits, session, store }: FinishOptions,
): Promise<number> {
  const { campaign, refusals, directory } = finished;
  const { outputs, regressions, effort, mostKept, extraMs } = limits;
  const resume = [
    finished.resume,
    ...(store === DEFAULT_STORE ? [] : [`--store ${shellWord(resolve(store))}`]),
    ...(regressions === undefined ? [] : [`--regressions ${shellWord(regressions)}`]),
    ...(effort === EFFORT ? [] : [`--effort ${effort}`]),
    ...(mostKept === undefined ? [] : [`--most-kept ${mostKept}`]),
    ...(extraMs === undefined ? [] : [`--extra-minutes ${extraMs / 60_000}`]),
  ].join(' ');
  await withHeartbeat(
    'replaying',
    session,
    withOvertime(night.deadline, () => night.finishReplays(finished)),
  );
  const { rest, ...result } = await withHeartbeat(
    'shrinking',
    session,
    withOvertime(night.deadline, () => night.conclude(finished)),
  );
  const bugs = await withEarlierRuns(finished, result, { store, warn: session.warn });
  const all = {
    campaign,
    passed: rest === true,
    validWithoutAccepted: rest,
    ...result,
    bugs,
    refusals,
    directory,
  };
  const report = { ...all, resume };
  printCampaign(report, session);
  session.printJson(all as unknown as Json);
  const { writeCampaignPage } = await import('../report/campaign/page.ts');
  outputs.attempt(() => {
    writeOutput(join(directory, SUMMARY), `${JSON.stringify(all, null, 2)}\n`, '--store');
    warnIfRefused(() => writeCampaignPage(directory), session.warn);
  });
  const { campaignMarkdown, campaignSuite } = await import('../report/campaign/ci.ts');
  await outputs.write([campaignSuite(report)], campaignMarkdown(report));
  if (rest === 'unknown' && result.unreadable.length > 0) return EXIT.badArguments;
  return outputs.exitCode(rest === 'crash' ? EXIT.crash : exitCodeOf(rest));
}

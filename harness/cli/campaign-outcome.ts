/**
 * Finishes a campaign, whether it ran here or was merged from shards: stores and shrinks failures, replays earlier
 * ones, adds the campaign to the trends, prints the summary, writes the files for CI, and returns the exit code.
 */

import { join, resolve } from 'node:path';
import { addReport } from '../actions/test.ts';
import type { Campaign } from '../campaign/campaign.ts';
import { causesOf, idAmong, type KnownCause } from '../campaign/cause-history.ts';
import type { StoredCampaign } from '../campaign/database.ts';
import { type FailedReplay, writeFailedReplays } from '../campaign/failed-replays.ts';
import type { Finding } from '../campaign/findings.ts';
import { findingsOf, type StoredFailure } from '../campaign/findings.ts';
import { SUMMARY } from '../campaign/journal.ts';
import type { RunRecord } from '../campaign/record.ts';
import { type FailureGroup, type Totals, totalsOf, verdictOf } from '../campaign/totals.ts';
import { UserError, warnIfRefused } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { EFFORT, EFFORT_TIME, hasCause } from '../explain/cause-search.ts';
import { type CampaignReport, campaignSummary } from '../report/campaign/summary.ts';
import { CI_FLAGS, CiOutputs } from './ci-outputs.ts';
import type { Flags, Session } from './command.ts';
import type { Values } from './config.ts';
import { EXIT } from './io.ts';
import { writableDirectory, writeOutput } from './output-file.ts';

const MAX_STORED = 10;

export const OUTCOME_FLAGS = {
  'most-kept': {
    group: 'Output:',
    describe:
      'Number of failures to store and shrink, one for each cause; with --plant-random or several bugs the default is 0',
    fallback: MAX_STORED,
  },
  effort: {
    group: 'Output:',
    describe: `Limit for shrinking one failure, in millions of simulated events; ${EFFORT_TIME}`,
    fallback: EFFORT,
  },
  regressions: {
    group: 'Output:',
    describe: 'Folder for the shrunk reproductions, to be committed as regression tests',
    fallback: 'a folder of the campaign',
  },
  ...CI_FLAGS,
} as const satisfies Flags;

interface Limits {
  readonly mostKept: number | undefined;
  readonly effort: number;
  readonly regressions: string | undefined;
  readonly outputs: CiOutputs;
}

/** Reads the flags. Call this before the campaign starts, so that a wrong value is reported at once. */
export async function limitsOf(values: Values, session: Session): Promise<Limits> {
  const regressions = values.text('regressions');
  return {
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

interface FinishedCampaign extends Pick<CampaignReport, 'campaign' | 'refusals' | 'directory' | 'resume'> {
  readonly records: readonly RunRecord[];
  /** Those of shards, or of the time before an interruption. */
  readonly failedReplays: readonly FailedReplay[];
  /** The folder for the file of failed replays. Default: `directory`. */
  readonly replaysDirectory?: string;
  /** Shards of a merged campaign that are missing, unfinished or damaged. */
  readonly missing?: readonly string[];
  /** Number of simulations that ran in parallel. */
  readonly jobs: number;
  /**
   * For a merged campaign: the stored run of this failure, if a shard has one. Copies its reproduction to the folder
   * `regressions`.
   */
  keptByShard?(failing: FailureGroup, regressions: string): StoredFailure | undefined;
}

/** Returns the exit code. */
export async function finishCampaign(
  finished: FinishedCampaign,
  { limits, session, store }: FinishOptions,
): Promise<number> {
  const { campaign, records, missing, refusals, directory, resume } = finished;
  const { effort, outputs, mostKept = isPlanted(campaign) ? 0 : MAX_STORED } = limits;
  const { regressions = join(directory, 'regressions') } = limits;
  const { interrupted: signal } = session.io;
  const drawn = totalsOf(campaign, records, missing);
  const findings = await findingsOf(campaign, drawn, {
    store,
    mostKept,
    signal,
    warn: (text) => session.warn(text),
    keptByShard: (failing) => finished.keptByShard?.(failing, regressions),
    onKeeping: ({ target, bug, checker }) => {
      if (!session.isJson && hasCause(checker))
        session.warn(`shrinking the failure that ${checker} found in ${target}${bug === null ? '' : ` (${bug})`}`);
    },
    onStored: (run) => addReport(run, (text) => session.warn(text)),
    effort,
    regressions: () => writableDirectory(regressions),
  });
  const { causes, failedReplays } = await followEarlier(finished, { findings, store: resolve(store) }, session);
  const totals = { ...drawn, failedReplays };
  await printResults(
    { campaign, totals, findings, causes, refusals, directory, interrupted: signal.aborted, resume },
    session,
    outputs,
  );
  return outputs.exitCode(exitCodeOf(totals));
}

/**
 * True if the campaign plants several bugs to test the checkers. Their failures are known, so by default none is
 * stored.
 */
const isPlanted = ({ entries }: Campaign): boolean => entries.every(({ bugs }) => bugs.length > 1);

async function printResults(report: CampaignReport, session: Session, outputs: CiOutputs): Promise<void> {
  const { campaign, totals, findings, causes, refusals, directory, interrupted } = report;
  const all = { campaign, valid: verdictOf(totals), totals, findings, causes, refusals, directory, interrupted };
  session.print(campaignSummary(report, session));
  session.printJson(all as unknown as Json);
  outputs.attempt(() => writeOutput(join(directory, SUMMARY), `${JSON.stringify(all, null, 2)}\n`, '--store'));
  const { campaignMarkdown, campaignSuite } = await import('../report/campaign/ci.ts');
  await outputs.write([campaignSuite(report)], campaignMarkdown(report));
}

/** Replays the open failures of earlier campaigns, compares the causes with theirs, and adds this one to the history. */
async function followEarlier(
  finished: FinishedCampaign,
  found: { readonly findings: readonly Finding[]; readonly store: string },
  session: Session,
): Promise<{ readonly causes: readonly KnownCause[]; readonly failedReplays: readonly FailedReplay[] }> {
  const { campaign, records, jobs, directory, replaysDirectory = directory } = finished;
  const failedReplays = [...finished.failedReplays];
  if (records.length === 0) return { causes: [], failedReplays };
  const { addCampaign, readStoredCampaigns, toStoredCampaign } = await import('../campaign/database.ts');
  const { failingPlans, retryCauses } = await import('../campaign/retry.ts');
  const warn = (text: string): void => session.warn(text);
  const warnOfTrends = (text: string): void => warn(`${text}; harness trends will not show this campaign`);
  const stored = toStoredCampaign(campaign, records, { ...found, endedAtMs: Date.now(), jobs });
  let all: readonly StoredCampaign[];
  try {
    all = readStoredCampaigns(found.store);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warnOfTrends(`${error.message}; earlier failures are not replayed`);
    return { causes: causesOf(stored, []), failedReplays };
  }
  const id = idAmong(all, stored, campaign.seed);
  const earlier = all.filter((other) => other.id !== id);
  const tried = await retryCauses(stored, earlier, {
    entries: campaign.entries,
    cwd: session.io.cwd,
    store: found.store,
    signal: session.io.interrupted,
    failedReplays: finished.failedReplays,
    warn,
    onRetry: ({ checker, target }) => {
      if (!session.isJson) warn(`trying again the earlier failure that ${checker} found in ${target}`);
    },
    async onFailed(replay) {
      failedReplays.push(replay);
      warnIfRefused(
        () => writeFailedReplays(replaysDirectory, failedReplays),
        (text) => warn(`${text}; a merge will not show this failed replay`),
      );
      if (replay.run !== null) await addReport(replay.run, warn);
    },
  });
  const complete = { ...stored, ...tried, id, plans: failingPlans(campaign, found.findings) };
  warnIfRefused(() => addCampaign(found.store, complete), warnOfTrends);
  return { causes: causesOf(complete, earlier), failedReplays };
}

function exitCodeOf(totals: Totals): number {
  const verdict = verdictOf(totals);
  if (verdict === 'crash') return EXIT.crash;
  if (verdict === 'unknown') return EXIT.unknown;
  return verdict ? EXIT.valid : EXIT.invalid;
}

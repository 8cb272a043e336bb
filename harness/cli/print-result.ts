/** Prints a result on one screen, or all of it with --verbose. */

import { hasReproduction, reproductionPath } from '../../histories/runs/opened-run.ts';
import { standstillOf } from '../actions/standstill.ts';
import { repeatsOnlyBySeed } from '../plan/plan.ts';
import { campaignParts } from '../report/campaign/screen.ts';
import { type CampaignReport, campaignSummary } from '../report/campaign/summary.ts';
import { causeText } from '../report/cause.ts';
import { labelledPath } from '../report/layout.ts';
import { openingText, type RunScreen, runParts } from '../report/run-screen.ts';
import { fit, type Parts } from '../report/screen.ts';
import { detailsText, endingText, verdictText } from '../report/summary.ts';
import { standstillText } from '../report/terminal/activity.ts';
import type { TestResult } from '../runner/result.ts';
import type { Session } from './command.ts';
import { searchContextOf } from './explaining.ts';
import { isReported } from './session.ts';

/** Fills what the command has left of the screen. */
export const printScreen = (parts: Parts, session: Session): void =>
  session.print(fit(parts, { width: session.width, used: session.rowsUsed() }));

type Explained = Pick<RunScreen, 'cause' | 'standstill'>;

interface RunOutput extends Pick<RunScreen, 'harder' | 'remarks'> {
  explain(): Promise<RunScreen['cause']>;
}

/** Call this after the search for the cause, so that both tell the same run. */
export const standstillIn = async (result: TestResult, session: Session): Promise<RunScreen['standstill']> =>
  result.valid === false ? standstillOf(result, session.io.cwd, searchContextOf(session)) : undefined;

/** Prints the verdict before the cause is searched, which takes some seconds. */
export async function printRun(result: TestResult, output: RunOutput, session: Session): Promise<Explained> {
  session.print(session.isVerbose ? `${verdictText(result, session)}\n` : openingText(result, session));
  const cause = await output.explain();
  const standstill = await standstillIn(result, session);
  const remarks = [...(output.remarks ?? []), ...seededFileLines(result, session)];
  const options = { ...output, remarks, cause, standstill, hasReport: isReported(result) };
  if (session.isVerbose) {
    if (cause !== undefined) session.print(`${causeText(cause, session)}\n`);
    if (standstill !== undefined) session.print(`${standstillText(standstill, session)}\n`);
    session.print([detailsText(result, session, options), ...remarks].join('\n\n'));
    session.print(endingText(result, session));
  } else if (!session.isJson) printScreen(runParts(result, options, session), session);
  return { cause, standstill };
}

/** A test does not shrink such a run, because each attempt costs as much as the test. */
const seededFileLines = ({ plan, run, nearby }: TestResult, session: Session): readonly string[] =>
  repeatsOnlyBySeed(plan) && run !== null && nearby === undefined && hasReproduction({ path: run })
    ? [labelledPath('Not shrunk', reproductionPath(run, 0), session)]
    : [];

/** It gets a whole screen, however many lines of progress came before. */
export const printCampaign = (report: CampaignReport, session: Session): void =>
  session.print(session.isVerbose ? campaignSummary(report, session) : fit(campaignParts(report, session), session));

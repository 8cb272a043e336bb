/**
 * Tells the result of `harness test` or `harness replay` on one screen. It chooses among the lines of summary.ts, which
 * --verbose prints in full. A failure with a cause is told only by the run of that cause.
 */

import { join } from 'node:path';
import { reportFile } from '../../histories/store.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { count, HARNESS, joinNames, printable } from '../core/wording.ts';
import type { Standstill } from '../explain/activity/activity.ts';
import { isStandstill } from '../explain/activity/loop.ts';
import type { Cause } from '../explain/cause/steps.ts';
import { filesFlags } from '../explain/snapshot-step.ts';
import { shellPath } from '../explain/story.ts';
import { racesIn } from '../runner/bug/failure.ts';
import { notValid, type TestResult } from '../runner/result.ts';
import { stepParts } from './cause.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, paragraph } from './layout.ts';
import { reproductionLines } from './reproduction.ts';
import { leftOut, listPart, type Part, type Parts, RANK, textPart } from './screen.ts';
import {
  bugHint,
  closingLine,
  type DetailOptions,
  endingText,
  episodeRunLines,
  headline,
  levelLine,
  lossLine,
  offerLines,
  planText,
  reminder,
  shortRunsLine,
} from './summary.ts';
import { standstillForms } from './terminal/activity.ts';
import { laterRunName } from './test-runs.ts';
import {
  episodeParts,
  episodeWarnings,
  rowsPart,
  serverRows,
  testedParts,
  UNTESTED_LINES,
  warningPart,
  warningsOf,
} from './tested.ts';
import { problems } from './witness.ts';

/** What is known before shrinking begins. The replay line has the rest of the plan of a failure. */
export function openingText(result: TestResult, canvas: Canvas): string {
  const { valid, plan, shortRuns, episodeRun } = result;
  const later = (shortRuns ?? episodeRun) ? `, ${laterRunName(result, valid)}` : '';
  const about =
    valid === false
      ? `${plan.target}, workload ${plan.workload}, environment ${plan.env}, seed ${plan.seed}${later}`
      : planText(plan);
  return `${headline(result, canvas)}\n${paragraph(about, canvas.width)}\n`;
}

export interface RunScreen extends DetailOptions {
  readonly cause?: Cause | undefined;
  readonly standstill?: Standstill | undefined;
  /** What the command adds about the run. */
  readonly remarks?: readonly string[];
}

/** All that follows the opening. */
export function runParts(result: TestResult, options: RunScreen, canvas: Canvas): Parts {
  const { valid, tested, episodeRun, shortRuns, checkers, run } = result;
  const { cause, standstill, hasReport, harder, remarks = [] } = options;
  const warnings = [
    ...warningsOf(valid, tested, shortRuns?.servedEnough),
    ...episodeWarnings(tested?.episodes ?? episodeRun?.episodes),
  ];
  return [
    ...(cause === undefined ? problemParts(result, canvas) : stepParts(cause, canvas)),
    standstill && { rank: RANK.untested, forms: standstillForms(standstill, canvas) },
    valid === true ? undefined : '',
    warningPart(warnings, canvas),
    ...(valid === false
      ? failureParts(result, cause, canvas)
      : coverageParts(result, canvas).map((part) => (valid === true ? part : optional(part)))),
    textPart(RANK.warning, closingLine(checkers.exceptions, canvas), canvas),
    textPart(RANK.reason, reproductionLines(result, canvas), canvas),
    ...remarks.map((text) => textPart(RANK.untested, text, canvas)),
    run === null
      ? undefined
      : labelledPath(hasReport ? 'Report' : 'Stored', hasReport ? join(run, reportFile) : run, canvas),
    bugHint(result, canvas),
    harder && { rank: RANK.tested, forms: [labelledCommand('Search more', harder, canvas), ''] },
    valid === 'unknown'
      ? labelled('What to do', 'docs/troubleshooting.md has the remedy for each reason', canvas)
      : undefined,
    replayPart(result, cause, canvas),
    endingText(result, canvas, cause),
  ];
}

/** The reason of an unknown verdict matters more than what was tested. */
function optional(part: Parts[number]): Parts[number] {
  if (typeof part === 'string') return { rank: RANK.untested, forms: [part, ''] };
  return part && { ...part, forms: [...part.forms, ''] };
}

/** The flags of a short run take the room of several steps. Its folder replays it, too. */
function replayPart(result: TestResult, cause: Cause | undefined, canvas: Canvas): Part {
  const [{ replay, run }, look] = [result, closerLookAt(result, cause)];
  const first = labelledCommand('Replay', replay, canvas);
  if (run === null || (cause ?? look) === undefined) return { rank: RANK.tested, forms: [first] };
  const ofFolder = `${HARNESS} replay ${shellPath(run)}`;
  const short = labelledCommand('Replay', ofFolder, canvas);
  if (look === undefined) return { rank: RANK.tested, forms: [first, short] };
  const whole = labelledCommand(look.label, `${ofFolder} ${look.flags}`, canvas);
  const inOneLine = labelled(look.label, `add ${look.flags} to that command`, canvas);
  return { rank: RANK.tested, forms: [`${first}\n${whole}`, `${short}\n${inOneLine}`] };
}

/** Only for the failures whose cause is in the files or in the stacks. */
function closerLookAt({ plan, checkers }: TestResult, cause: Cause | undefined) {
  const { hasVirtualTime, hasRealPrograms } = kindOfRun(plan);
  const [checker, verdict] = notValid(checkers)[0] ?? [];
  if (!hasVirtualTime || verdict?.valid !== false || plan.inProgram) return undefined;
  if (cause?.diskLoss) return { label: 'Files', flags: filesFlags(cause.diskLoss) };
  return hasRealPrograms && isStandstill({ verdict: false, checker })
    ? { label: 'Stacks', flags: '--stacks' }
    : undefined;
}

function problemParts({ valid, checkers }: TestResult, canvas: Canvas): Parts {
  const [first, ...others] = problems(checkers, canvas);
  return [
    textPart(valid === false ? RANK.story : RANK.reason, first, canvas),
    valid === false ? undefined : listPart(RANK.warning, 'further reasons', others, canvas),
  ];
}

/** A violation is one however little was tested, so this names only what else has failed. */
function failureParts(result: TestResult, cause: Cause | undefined, canvas: Canvas): Parts {
  const { checkers, tested } = result;
  const all = notValid(checkers);
  const named = (label: string, valid: false | 'unknown'): Part | undefined => {
    const names = all.filter(([, verdict]) => verdict.valid === valid).map(([name]) => name);
    return names.length > Number(valid === false)
      ? textPart(
          RANK.warning,
          labelled(label, `the ${names.length === 1 ? 'checker' : 'checkers'} ${joinNames(names)}`, canvas),
          canvas,
        )
      : undefined;
  };
  const races = racesIn(checkers).map(({ because }, at) => labelled(`Race ${at + 1}`, reminder(because), canvas));
  const [offer, trial] = [offerLines(result, canvas), tested?.trials?.failedIn];
  const [refused] = all
    .map(([, verdict]) => verdict.valid === false && verdict.finding?.facts.refusedCalls)
    .filter(Array.isArray);
  const without = refused && printable(`the programs ran without ${refused.join(', ')}`);
  return [
    named('Failed', false),
    without && textPart(RANK.reason, labelled('Not simulated', without, canvas), canvas),
    named('Undecided', 'unknown'),
    listPart(RANK.tested, 'further races', races.slice(1), canvas),
    // A part of these lines could not be pasted.
    offer && {
      rank: RANK.detail,
      forms: [`${offer}\n`, leftOut('the lines that allow harmless differences are', canvas)],
    },
    trial && labelled('Trial', `--nemesis trials:${trial} repeats it alone`, canvas),
    cause === undefined ? { rank: RANK.detail, forms: [levelLine(checkers.consistency, canvas) ?? '', ''] } : undefined,
  ];
}

function coverageParts(result: TestResult, canvas: Canvas): Parts {
  const { tested, episodeRun, checkers, operations } = result;
  const further = (text: string | undefined): Part =>
    listPart(RANK.untested, UNTESTED_LINES, text?.split('\n') ?? [], canvas, 1);
  return [
    textPart(
      RANK.tested,
      labelled(
        'Checked',
        `${count(operations, 'operations')}, by the checkers ${joinNames(Object.keys(checkers))}`,
        canvas,
      ),
      canvas,
    ),
    textPart(RANK.untested, levelLine(checkers.consistency, canvas), canvas),
    textPart(RANK.untested, lossLine(result, canvas), canvas),
    ...testedParts(tested, canvas),
    rowsPart(RANK.detail, 'lines', serverRows(result.madeWith?.servers), canvas, 1),
    episodeRun?.valid === 'unknown' ? further(episodeRunLines(result, canvas, { hasEpisodes: false })) : undefined,
    ...episodeParts(episodeRun?.episodes, canvas),
    further(shortRunsLine(result, canvas)),
  ];
}

/**
 * Reports of a campaign for CI: JUnit cases for each bug, planted bug and environment, and Markdown for the summary
 * of a job.
 */

import { basename } from 'node:path';
import { type Bug, isFailing } from '../../campaign/bugs/bug.ts';
import type { Finding } from '../../campaign/findings.ts';
import { CAMPAIGNS } from '../../campaign/journal.ts';
import { harnessVersions } from '../../core/versions.ts';
import { count } from '../../core/wording.ts';
import { shrunkCauseLines } from '../cause.ts';
import type { JUnitCase, JUnitSuite } from '../formats/junit.ts';
import { causeMarkdown, escaped, fenced, versionsMarkdown } from '../formats/markdown.ts';
import { bugCommands, bugCounts, bugFacts, bugStateText, bugTitle } from './bug-text.ts';
import { partText, unjudgedParts, untriedParts } from './parts.ts';
import {
  CAMPAIGN_PAGE,
  type CampaignReport,
  campaignWord,
  NO_REPLAY,
  testedRows,
  untestedIn,
  untestedRows,
} from './summary.ts';

export function campaignSuite(report: CampaignReport): JUnitSuite {
  const { campaign, totals, findings, refusals } = report;
  const className = `harness.campaign.${campaign.name}`;
  const done = Object.entries(totals.environments).map(([env, runs]): JUnitCase => {
    return { className, name: `${env}: ${count(runs, 'runs')}`, valid: true };
  });
  const idle = totals.idleEnvironments.map((env): JUnitCase => {
    const message = refusals.find(([name]) => name === env)?.[1] ?? 'no run took place there';
    return { className, name: `${env}: no runs`, valid: 'unknown', message };
  });
  const stopped = report.interrupted ? [`interrupted: continue the campaign with ${report.resume}`] : [];
  const missing = [...totals.missing, ...stopped].map((message): JUnitCase => {
    return { className, name: message.split(':')[0] ?? message, valid: 'unknown', message };
  });
  const bugs = totals.planted.map(({ target, bug, runs, found }): JUnitCase => {
    const message = `not found in ${count(runs, 'runs')}`;
    const valid = found > 0 || (missing.length > 0 ? 'unknown' : false);
    return { className, name: `${target}: ${bug}`, valid, ...(found > 0 ? {} : { message, text: message }) };
  });
  return {
    name: `campaign ${campaign.name}`,
    properties: {
      seed: String(campaign.seed),
      runs: String(totals.runs),
      faults: String(totals.faults),
      ...(campaign.commit && { commit: campaign.commit }),
    },
    seconds: totals.elapsedMs / 1000,
    cases: withVerdict(report, className, [
      ...done,
      ...idle,
      ...missing,
      ...bugs,
      ...partCases(report, className),
      ...unplanted(findings).map((finding) => failureCase(finding, className)),
      ...report.bugs.map((bug) => bugCase(bug, className)),
      ...report.notReplayed.map((name): JUnitCase => ({ className, name, valid: 'skipped', message: name })),
      ...report.unreadable.map((message) => unreadableCase(message, className)),
      ...totals.failedReplays
        .filter(({ run }) => run === null)
        .map(({ target, because }) => ({ className, name: `${target}: a replay`, valid: false, message: because })),
    ]),
  };
}

/** The cases only give reasons. If none of them explains a verdict that is not green, the verdict is a case itself. */
function withVerdict(report: CampaignReport, className: string, cases: readonly JUnitCase[]): readonly JUnitCase[] {
  const valid = report.validWithoutAccepted === false ? false : 'unknown';
  if (report.passed || cases.some((one) => one.valid === false || one.valid === valid)) return cases;
  const message = [campaignWord(report), ...untestedIn(report).warnings.map((row) => row.join(': '))].join('\n');
  return [...cases, { className, name: 'verdict', valid, message }];
}

function partCases(report: CampaignReport, className: string): readonly JUnitCase[] {
  const unjudged = unjudgedParts(report).map(({ name, text: message, replay }): JUnitCase => {
    return { className, name, valid: 'unknown', message, text: `${message}\n${replay ? `\nReplay: ${replay}\n` : ''}` };
  });
  const untried = untriedParts(report, []).map(([entry, parts]): JUnitCase => {
    return { className, name: `${entry}: not tried`, valid: 'skipped', message: parts.map(partText).join('\n') };
  });
  return [...unjudged, ...untried];
}

const unplanted = (findings: readonly Finding[]) =>
  findings.filter(({ failing, name }) => failing.bug === null && name === undefined);

function failureCase({ failing, replay, regression, cause }: Finding, className: string): JUnitCase {
  const { target, checker, because, times, outcome } = failing;
  const commit = regression === null ? '' : `\nRegression: ${regression}`;
  return {
    className,
    name: `${target}, ${checker}: ${failing.shape}`,
    valid: outcome === 'invalid' || outcome === 'crashed' ? false : 'unknown',
    message: because.split('\n')[0] ?? because,
    text: `${because}\n${count(times, 'runs')}\n${cause === undefined ? '' : `\n${shrunkCauseLines(cause).join('\n')}\n`}\nReplay: ${replay ?? NO_REPLAY}${commit}\n`,
  };
}

export function bugCase(bug: Bug, className: string): JUnitCase {
  const { name, state, accepted, headline, notes, cause } = bug;
  const rows = [...bugFacts(bug), ...bugCommands(bug), ...(bug.regression ? [['Regression', bug.regression]] : [])];
  const text = [
    headline,
    bugTitle(bug),
    ...(cause ? ['', ...shrunkCauseLines(cause)] : []),
    '',
    ...rows.map((row) => row.join(': ')),
    '',
  ];
  const shared = { className, name, text: text.join('\n') };
  if (isFailing(bug) && accepted === null) return { ...shared, valid: false, message: headline };
  if (state === 'passed') return { ...shared, valid: true };
  return {
    ...shared,
    valid: bug.isUnjudged ? 'unknown' : 'skipped',
    message: [bugStateText(bug), ...notes].join(': '),
  };
}

export const unreadableCase = (message: string, className: string): JUnitCase => ({
  className,
  name: message.split(': ')[0] ?? message,
  valid: 'unknown',
  message,
});

export function campaignMarkdown(report: CampaignReport): string {
  const { campaign, findings, bugs, directory } = report;
  const rows = [...testedRows(report), ...untestedRows(report, (all) => all.join(', '))];
  return [
    `## ${campaignWord(report)}: campaign ${escaped(campaign.name)}, seed ${campaign.seed}`,
    '',
    `The page of this campaign is ${escaped(`${CAMPAIGNS}/${basename(directory)}/${CAMPAIGN_PAGE}`)} in the store.`,
    '',
    ...bugsMarkdown(bugs),
    ...unplanted(findings).flatMap(failureMarkdown),
    ...unjudgedParts(report).flatMap(({ name, text, replay }) =>
      [`### ${escaped(name)}`, escaped(text), ...(replay ? [fenced(replay)] : [])].flatMap((block) => [block, '']),
    ),
    '### What was tested',
    '',
    versionsMarkdown(campaign.madeWith ?? harnessVersions()),
    '',
    '| | |',
    '| --- | --- |',
    ...rows.map(([name, text]) => `| ${name} | ${escaped(text)} |`),
    '',
    '',
  ].join('\n');
}

export function bugsMarkdown(bugs: readonly Bug[]): readonly string[] {
  const sections = bugs.filter(isFailing).flatMap((bug) => {
    const { headline, cause, accepted } = bug;
    return [
      `### ${escaped(bugTitle(bug))}`,
      escaped(headline),
      ...(cause && accepted === null ? [causeMarkdown(cause)] : []),
      bugFacts(bug)
        .map(([label, text]) => `- ${label}: ${escaped(text)}`)
        .join('\n'),
      ...bugCommands(bug).map(([, command]) => fenced(command)),
    ];
  });
  const others = bugs
    .filter((bug) => !isFailing(bug))
    .map((bug) => `- ${escaped([`${bugTitle(bug)}.`, ...bug.notes].join(' '))}`);
  if (others.length > 0) sections.push('### Not failing', others.join('\n'));
  return bugs.length === 0 ? [] : [`**${bugCounts(bugs)}**`, ...sections].flatMap((section) => [section, '']);
}

function failureMarkdown({ failing, replay, cause }: Finding): readonly string[] {
  const { target, checker, because, times } = failing;
  const [sentence = ''] = because.split('\n');
  const why = cause === undefined ? [] : [causeMarkdown(cause), ''];
  return [
    `### ${escaped(`${target}, ${checker}`)} (${count(times, 'runs')})`,
    '',
    escaped(sentence),
    '',
    ...why,
    fenced(replay ?? NO_REPLAY),
    '',
  ];
}

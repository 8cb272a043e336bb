/**
 * Reports of a campaign for CI: JUnit cases for each cause, planted bug and environment, and Markdown for the summary
 * of a job.
 */

import { causeCounts } from '../../campaign/cause-history.ts';
import type { FailedReplay } from '../../campaign/failed-replays.ts';
import type { Finding } from '../../campaign/findings.ts';
import { verdictOf } from '../../campaign/totals.ts';
import { changedMeaningsNote } from '../../core/changed-meanings.ts';
import { harnessVersions } from '../../core/versions.ts';
import { count, duration, number } from '../../core/wording.ts';
import { replayLineOf } from '../../plan/stored-plan.ts';
import { shrunkCauseLines } from '../cause.ts';
import type { JUnitCase, JUnitSuite } from '../formats/junit.ts';
import { causeMarkdown, escaped, fenced, versionsMarkdown } from '../formats/markdown.ts';
import { type CampaignReport, replayTitle, unreachedSituations } from './summary.ts';

export function campaignSuite({ campaign, totals, findings, refusals }: CampaignReport): JUnitSuite {
  const className = `harness.campaign.${campaign.name}`;
  const done = Object.entries(totals.environments).map(([env, runs]): JUnitCase => {
    return { className, name: `${env}: ${count(runs, 'runs')}`, valid: true };
  });
  const idle = totals.idleEnvironments.map((env): JUnitCase => {
    const message = refusals.find(([name]) => name === env)?.[1] ?? 'no run took place there';
    return { className, name: `${env}: no runs`, valid: 'unknown', message };
  });
  const missing = totals.missing.map((message): JUnitCase => {
    return { className, name: message.split(':')[0] ?? message, valid: 'unknown', message };
  });
  const bugs = totals.planted.map(({ target, bug, runs, found }): JUnitCase => {
    const message = `not found in ${count(runs, 'runs')}`;
    const valid = found > 0 || (totals.missing.length > 0 ? 'unknown' : false);
    return { className, name: `${target}: ${bug}`, valid, ...(found > 0 ? {} : { message, text: message }) };
  });
  return {
    name: `campaign ${campaign.name}`,
    properties: { seed: String(campaign.seed), runs: String(totals.runs), faults: String(totals.faults) },
    seconds: totals.elapsedMs / 1000,
    cases: [
      ...done,
      ...idle,
      ...missing,
      ...bugs,
      ...unplanted(findings).map((finding) => failureCase(finding, className)),
      ...totals.failedReplays.map((replay) => replayCase(replay, className)),
    ],
  };
}

const unplanted = (findings: readonly Finding[]) => findings.filter(({ failing }) => failing.bug === null);

function failureCase({ failing, replay, regression, cause }: Finding, className: string): JUnitCase {
  const { target, checker, because, times, outcome } = failing;
  const commit = regression === null ? '' : `\nRegression: ${regression}`;
  return {
    className,
    name: `${target}, ${checker}: ${failing.shape}`,
    valid: outcome === 'invalid' || outcome === 'crashed' ? false : 'unknown',
    message: because.split('\n')[0] ?? because,
    text: `${because}\n${count(times, 'runs')}\n${cause === undefined ? '' : `\n${shrunkCauseLines(cause).join('\n')}\n`}\nReplay: ${replay}${commit}\n`,
  };
}

function replayCase(replay: FailedReplay, className: string): JUnitCase {
  const { shape, because, run } = replay;
  return {
    className,
    name: `${replayTitle(replay)}: ${shape}`,
    valid: false,
    message: because.split('\n')[0] ?? because,
    text: `${because}\n${run === null ? '' : `\nReplay: ${replayLineOf(run)}\n`}`,
  };
}

export function campaignMarkdown(report: CampaignReport): string {
  const { campaign, totals, findings, causes, refusals } = report;
  const verdict = verdictOf(totals);
  const word = verdict === true ? 'VALID' : verdict === false ? 'INVALID' : verdict === 'crash' ? 'CRASHED' : 'UNKNOWN';
  const { coverage, planted } = totals;
  const unreached = unreachedSituations(totals);
  const rows: readonly (readonly [string, string])[] = [
    [
      'Runs',
      Object.entries(totals.outcomes)
        .map(([outcome, n]) => `${number(n)} ${outcome}`)
        .join(', '),
    ],
    [
      'Where',
      [
        ...Object.entries(totals.environments).map(([env, n]) => `${number(n)} in ${env}`),
        ...totals.idleEnvironments.map((env) => `**no runs in ${env}**`),
      ].join(', '),
    ],
    ['Time', `${duration(totals.virtualMs)} of cluster time in ${duration(totals.elapsedMs)}`],
    ...(causes.length === 0 ? [] : [['Causes of failures', `**${causeCounts(causes)}**`] as const]),
    ['Faults', `${number(totals.faults)} injected`],
    ...(coverage.all === 0
      ? []
      : [
          [
            'Coverage',
            `${coverage.reached} of ${coverage.all} situations, ${coverage.pairs} with an active fault`,
          ] as const,
        ]),
    ...(planted.length === 0
      ? []
      : [['Planted bugs', `${planted.filter(({ found }) => found > 0).length} of ${planted.length} found`] as const]),
    ...(unreached.length === 0 ? [] : [['Not reached', unreached.join(', ')] as const]),
    ...(totals.notTried.length === 0 ? [] : [['Not tried', `nemesis ${totals.notTried.join(', ')}`] as const]),
    ...totals.notReached.map((clause) => ['Not tried', clause] as const),
    ...[changedMeaningsNote(totals.changedMeanings) ?? []].flat().map((note) => ['Upgrade', note] as const),
    ...totals.missing.map((text) => ['Missing', text] as const),
    ...refusals.map(([env, because]) => ['Not done', `${env}: ${because}`] as const),
  ];
  return [
    `## ${word}: campaign ${escaped(campaign.name)}, seed ${campaign.seed}`,
    '',
    versionsMarkdown(campaign.madeWith ?? harnessVersions()),
    '',
    '| | |',
    '| --- | --- |',
    ...rows.map(([name, text]) => `| ${name} | ${text} |`),
    '',
    ...unplanted(findings).flatMap(failureMarkdown),
    ...totals.failedReplays.flatMap(replayMarkdown),
    '',
  ].join('\n');
}

function replayMarkdown(replay: FailedReplay): readonly string[] {
  const [sentence = ''] = replay.because.split('\n');
  const command = replay.run === null ? [] : [fenced(replayLineOf(replay.run)), ''];
  return [`### ${escaped(replayTitle(replay))}`, '', escaped(sentence), '', ...command];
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
    fenced(replay),
    '',
  ];
}

/** Says in a few lines how hard a run or a series tested its system, and warns if that was too little. */
import type { Validity } from '../../checkers/checker.ts';
import { PROBE_FAULT } from '../../nemesis/scenarios/probe.ts';
import type { Durations } from '../core/durations.ts';
import type { MadeWith } from '../core/versions.ts';
import { count, duration, number, printable, wordsOf } from '../core/wording.ts';
import { serialWarnings } from '../episodes/serial/verdict.ts';
import { episodeLines, groupLines, limitLines } from '../episodes/verdict.ts';
import { type PlaceCounts, placeCounts } from '../runner/trials/trial-counts.ts';
import { byFamily, hasEffect, type InjectedFaults, type Served, type Tested } from '../runner/verdict/tested.ts';
import { type AnswerForms, mostFrequent } from '../workloads/api/answer-forms.ts';
import { type Canvas, labelled, paragraph } from './layout.ts';
import { listPart, type Part, type Parts, RANK } from './screen.ts';

export type Row = readonly [label: string, text: string];

export const rowLines = (rows: readonly Row[], canvas: Canvas): readonly string[] =>
  rows.map(([label, text]) => labelled(label, text, canvas));

/** `mark` highlights what tested nothing. */
export const testedRows = (tested: Tested, mark = (text: string): string => text): readonly Row[] => [
  ...requestRows(tested),
  ...episodeRows(tested.episodes && episodeLines(tested.episodes)),
  ...loadRows(tested, mark),
  ...notTriedRows(tested),
];

/** The same for one screen, where what was not tested stays longer than what was. Warnings are not among them. */
export function testedParts(tested: Tested | undefined, canvas: Canvas): Parts {
  if (tested === undefined) return [];
  return [
    rowsPart(RANK.detail, 'lines of answers', requestRows(tested), canvas),
    ...episodeParts(tested.episodes, canvas),
    ...loadRows(tested, canvas.style.yellow).map((row) => rowsPart(RANK.tested, 'lines', [row], canvas, 1)),
    rowsPart(RANK.untested, UNTESTED_LINES, notTriedRows(tested), canvas, 1),
  ];
}

export function episodeParts(episodes: Tested['episodes'], canvas: Canvas): Parts {
  if (episodes === undefined) return [];
  const warnings = episodeWarnings(episodes);
  const limits = limitLines(episodes).filter((line) => !warnings.includes(line));
  return [
    rowsPart(RANK.tested, 'lines of episodes', episodeRows(groupLines(episodes)), canvas, 1),
    rowsPart(
      RANK.untested,
      UNTESTED_LINES,
      limits.map((line) => ['', line]),
      canvas,
    ),
  ];
}

export const episodeWarnings = (episodes: Tested['episodes']): readonly string[] =>
  episodes?.serial === undefined ? [] : serialWarnings(episodes.serial);

export const UNTESTED_LINES = 'lines on what was not tested';

/** Rows that lose their last lines. */
export const rowsPart = (rank: number, noun: string, rows: readonly Row[], canvas: Canvas, least = 0): Part =>
  listPart(
    rank,
    noun,
    rowLines(rows, canvas).flatMap((text) => text.split('\n')),
    canvas,
    least,
  );

export const warningPart = (warnings: readonly string[], canvas: Canvas): Part =>
  listPart(
    RANK.warning,
    'warnings',
    warnings.map((text) => paragraph(canvas.style.yellow(text), canvas.width)),
    canvas,
  );

const requestRows = ({ answers = {}, calls = {} }: Tested): readonly Row[] => [
  ...answerRows(answers),
  ...answerRows(calls, 'Outside'),
];

/** One clause, or none if each assertion has held. */
export function neverHeld(sometimes: Tested['sometimes'] = {}): readonly string[] {
  const names = Object.entries(sometimes).flatMap(([name, times]) => (times === 0 ? `"${printable(name)}"` : []));
  return names.length === 0
    ? []
    : [`the assertion${names.length > 1 ? 's' : ''} ${names.join(', ')}, which never held`];
}

function notTriedRows({ notTried, notReached, unseen = [], sometimes }: Tested): readonly Row[] {
  const missed = [
    ...neverHeld(sometimes),
    ...unseen,
    ...(notTried.length === 0 ? [] : [`nemesis ${notTried.join(', ')}`]),
    ...notReached,
  ];
  return missed.length === 0 ? [] : [['Not tried', missed.join('; ')]];
}

function loadRows(tested: Tested, mark: (text: string) => string): readonly Row[] {
  const { leaderChanges, served } = tested;
  // The probe pauses nodes, but does not count as a try of the nemesis `pause`. So it has a name of its own.
  const { [PROBE_FAULT]: probe, ...faults } = tested.faults;
  const did = Object.entries(tested.trials ? byFamily(faults) : faults).map(([name, one]) =>
    faultText(name, one, mark),
  );
  if (probe !== undefined) did.push(faultText('majority probe', probe, mark));
  const leaders = leaderChanges === undefined ? [] : [leaderChangesText(leaderChanges)];
  const rows: readonly Row[] = [
    ...trialRows(tested.trials),
    ['Faults', did.length === 0 ? 'none' : [...did, ...leaders].join('; ')],
    ...pointRows(tested.crashPoints),
    ...placeRows(tested.places && placeCounts(tested.places)),
    ...lossRows(tested.losses),
    ['Served', served === undefined ? '' : servedText(served)],
  ];
  return rows.filter(([, text]) => text !== '');
}

export const leaderChangesText = (changes: number): string =>
  `${number(changes)} leader change${changes === 1 ? '' : 's'}`;

export const episodeRows = (lines: readonly string[] = []): readonly Row[] =>
  lines.map((line, at) => [at === 0 ? 'Episodes' : '', line]);

export function trialRows(trials: Tested['trials']): readonly Row[] {
  if (trials === undefined) return [];
  const { begun, failovers, names, failedIn } = trials;
  const failure =
    failedIn === undefined
      ? ''
      : `. The violation showed in ${failedIn}; --nemesis trials:${failedIn} repeats it alone`;
  // The count is 0, too, for a single node, and if the system has no leader or does not report it.
  const effect = failovers === 0 ? '' : `, of which ${number(failovers)} changed the leader`;
  return [['Trials', `${number(begun)}${effect}: ${names.join(', ')}${failure}`]];
}

export function pointRows(crashPoints: Tested['crashPoints']): readonly Row[] {
  if (crashPoints === undefined) return [];
  const crashes = Object.values(crashPoints);
  const tried = crashes.filter((times) => times > 0).length;
  const total = crashes.reduce((sum, times) => sum + times, 0);
  const made = `${number(total)} ${total === 1 ? 'crash' : 'crashes'}`;
  return [['Points', `${count(crashes.length, 'crash points')} seen, ${number(tried)} tried with ${made}`]];
}

export const placeRows = (places: PlaceCounts | undefined): readonly Row[] =>
  places ? [['Places', `the load reached ${number(places.reached)}, and stalls tried ${number(places.tried)}`]] : [];

const SHOWN_FORMS = 4;

const answerRows = (answers: AnswerForms, label = 'Answers'): readonly Row[] =>
  Object.entries(answers)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, forms], at) => {
      const shown = Object.entries(mostFrequent(Object.entries(forms), SHOWN_FORMS));
      return [at === 0 ? label : '', `${name}: ${shown.map(([form, n]) => `${number(n)} x ${form}`).join('; ')}`];
    });

function faultText(name: string, faults: InjectedFaults, mark: (text: string) => string): string {
  const { times, effects, powerFailures } = faults;
  const what = `${name} ${times === 1 ? 'once' : `${number(times)} times`}`;
  if (!hasEffect(faults)) return `${what} (${mark('no effect')})`;
  const power = powerFailures === 0 ? [] : [powerText(faults, mark)];
  return `${what} (${[...power, ...Object.entries(effects).map(([unit, n]) => count(n, unit))].join(', ')})`;
}

function powerText(faults: InjectedFaults, mark: (text: string) => string): string {
  const { powerFailures, powerFailuresWithLoss, writesLost } = faults;
  const failures = count(powerFailures, 'power failures');
  if (powerFailuresWithLoss === 0) return `${failures}, ${mark('no write lost')}`;
  const some = powerFailuresWithLoss < powerFailures ? ` in ${number(powerFailuresWithLoss)} of them` : '';
  return `${failures}, ${count(writesLost, 'writes lost')}${some}`;
}

function servedText({ loadMs, outages, outageMs, longestGapMs, invoked, succeeded }: Served): string {
  if (invoked === 0) return 'no operation was tried';
  // Rounded down, so that 100% means no outage.
  const percent = succeeded === 0 ? 0 : outages === 0 ? 100 : Math.floor((100 * (loadMs - outageMs)) / loadMs);
  const longest = duration(longestGapMs);
  const gaps =
    outages === 0
      ? `longest gap ${longest}`
      : `${count(outages, 'outages')}${outages === 1 ? ' of' : ', longest'} ${longest}`;
  return `${percent}% of ${duration(loadMs)} (${gaps}); ${number(succeeded)} of ${count(invoked, 'operations')} ok`;
}

/** Why a verdict without a violation says little; undefined if the system served enough. */
export function weakTestWarning({ warning, served, faults, gentleFaults }: Tested): string | undefined {
  if (warning === undefined || served === undefined) return undefined;
  const { loadMs, outageMs, invoked, succeeded } = served;
  const what =
    warning === 'mostly-outage'
      ? `nothing succeeded for ${duration(outageMs)} of ${duration(loadMs)}`
      : `only ${number(succeeded)} of ${count(invoked, 'operations')} succeeded`;
  const hasFaults = Object.values(faults).some(hasEffect);
  const advice = hasFaults ? ` ${faultAdvice(Object.keys(faults), gentleFaults)}` : '';
  return `Warning: ${what}, so this verdict says little.${advice}`;
}

const GENTLE_FAULTS: readonly string[] = ['partition:n1', 'partition:n1-n2', 'kill:one'];

/** Never recommends a fault that is in use. */
function faultAdvice(nemeses: readonly string[], gentle = GENTLE_FAULTS): string {
  if (gentle.length === 0) {
    return 'Each fault stops the whole system: add nodes or replicas, or leave more time between faults (--nemesis-interval). If clients wait for lost requests, shorten --op-timeout.';
  }
  // `kill:one+clients@2` is `kill:one` with an option and an interval.
  const used = nemeses.map((name) => name.replace(/[+@].*/, ''));
  const unused = gentle.filter((name) => !used.includes(name));
  const examples = [unused.slice(0, -1).join(', '), unused.at(-1)].filter(Boolean).join(' or ');
  const choice =
    unused.length === 0 || nemeses.every((name) => gentle.includes(name.replace(/@.*/, '')))
      ? 'Leave more time between faults (--nemesis-interval).'
      : `Choose faults that leave a part of the system working, such as ${examples}.`;
  return `${choice} If clients wait for a silent node, add --failover 0.2.`;
}

/** The warnings below a verdict. A violation is one however little was tested. */
export function warningsOf(
  valid: Validity | 'none',
  tested: Tested | undefined,
  isMadeUpFor = false,
): readonly string[] {
  const weak = valid === false || isMadeUpFor ? undefined : tested && weakTestWarning(tested);
  const ofNodes = Object.values(tested?.warnings ?? {}).map((text) => `Warning: ${text}`);
  return [...ofNodes, weak].filter((text) => text !== undefined);
}

export const warningLines = (
  valid: Validity,
  tested: Tested | undefined,
  { style, width }: Canvas,
): readonly string[] => warningsOf(valid, tested).map((text) => paragraph(style.yellow(text), width));

/** How long things took inside the nodes. Empty if nothing was measured. */
export function durationRows(durations: Durations = {}): readonly Row[] {
  const texts = Object.entries(durations).map(
    ([name, { p50, max }]) => `${wordsOf(name)} ${duration(p50)} (max ${duration(max)})`,
  );
  return texts.length === 0 ? [] : [['Median times', texts.join('; ')]];
}

/** The versions of the tested servers. Empty if none is known. */
export function serverRows(servers: MadeWith['servers'] = {}): readonly Row[] {
  const texts = Object.entries(servers).map(([name, version]) => `${name} ${version}`);
  return texts.length === 0 ? [] : [['Servers', texts.join(', ')]];
}

export const LOSSES = 'Losses';

export function lossRows(losses: Tested['losses']): readonly Row[] {
  if (losses === undefined) return [];
  const lost = `the promise allowed power failures to take ${count(losses.lostWrites, 'acknowledged writes')}`;
  return [[LOSSES, `${lost}; ${count(losses.oldReads, 'reads')} after them checked older writes`]];
}

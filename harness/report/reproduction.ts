/** Formats reports about reproductions: how small shrinking made one, and whether it still fails in the same way. */

import type { ShrunkFile } from '../campaign/bugs/seeded-file.ts';
import { count, joinNames, number, printable } from '../core/wording.ts';
import { episodeLines } from '../episodes/verdict.ts';
import type { Cause } from '../explain/cause/steps.ts';
import type { StoredShrunk } from '../explain/cause-search.ts';
import { neededSettings, settingTexts } from '../plan/drawn-settings.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../plan/plan.ts';
import type { HitRate, Size } from '../plan/reproduction/reproduction.ts';
import { exactText } from '../runner/replay/calls.ts';
import { type Nearby, notValid, type Repeats, type TestResult } from '../runner/result.ts';
import type { ShrunkRealRun } from '../search/real-runs.ts';
import { NEVER_HIT } from '../search/repair/index.ts';
import type { Shrunk } from '../search/shrink.ts';
import { stepParts } from './cause.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, table } from './layout.ts';
import { type Parts, RANK, textPart } from './screen.ts';

/** Describes a reproduction by its content. The rates and limits of the plan do not apply to it. */
export function sizeText({ operations, faults, messages, nodes, clients, seconds }: Size, episodes = 0): string {
  if (episodes > 0) return `a reproduction of ${count(episodes, 'episodes')} with ${count(operations, 'operations')}`;
  const parts = [count(operations, 'operations'), count(faults, 'faults'), count(messages, 'message events')];
  return `a reproduction of ${parts.join(', ')}: ${count(nodes, 'nodes')}, ${count(clients, 'clients')}, ${number(seconds)} s`;
}

/** Whether a failure is exact, and what a replay has shown. Undefined if neither applies. */
export function reproductionLines(result: TestResult, canvas: Canvas): string | undefined {
  const exact = result.valid === false ? exactLines(result, canvas) : [];
  return [replayLines(result, canvas) ?? [], exact].flat().join('\n') || undefined;
}

export function exactLines({ calls }: Pick<ShrunkFile, 'calls'>, canvas: Canvas, label = 'Exact'): readonly string[] {
  if (calls === undefined) return [];
  const text = printable(exactText(calls));
  return [labelled(label, calls.isExact ? text : canvas.style.yellow(text), canvas)];
}

/** Whether a replay has shown its failure again, and how much it has tried. Undefined for other runs. */
export function replayLines(result: TestResult, canvas: Canvas): string | undefined {
  const { nearby, repeats, plan } = result;
  if (repeats !== undefined) return repeatLines({ ...result, repeats }, canvas);
  const failure = nearby?.failure ?? plan.reproduction?.failure;
  if ((failure ?? result.reproduction) === undefined) return undefined;
  const kind = failure?.checker.endsWith(`:${failure.shape}`) ? '' : `: ${failure?.shape}`;
  const answer = `${answerOf(result)}${failure ? ` (${failure.checker}${kind})` : ''}`;
  const { green, yellow } = canvas.style;
  const coloured = result.valid === false ? answer : result.valid === true ? green(answer) : yellow(answer);
  const lines = [labelled('Reproduced', coloured, canvas)];
  if (nearby !== undefined) lines.push(...nearbyLines(nearby, plan, canvas));
  else if (result.valid !== false)
    lines.push(labelled('Tried', `only ${repeatsOnlyBySeed(plan) ? 'its seed' : 'the exact schedule'}`, canvas));
  return lines.join('\n');
}

/** All that a replay can say about a fix. */
export function passedText(passed: number, hitRate: HitRate | undefined): string {
  const { hits, runs, of } = hitRate ?? NEVER_HIT;
  const rate = runs === 0 ? 'is not known' : `was ${number(hits)} in ${count(runs, `${of}s`)}`;
  return `has passed ${number(passed)} ${passed === 1 ? 'try' : 'tries'}; its earlier hit rate ${rate}`;
}

function answerOf({ valid, reproduction, nearby, tries }: TestResult): string {
  if (valid === true) return tries ? `no, it ${passedText(tries.passed, tries.hitRate)}` : 'no';
  if (valid === 'unknown') return 'unknown, it could not be tried';
  if (reproduction?.failed !== true) return 'it fails, but in another way than before';
  return nearby === undefined ? 'yes, it fails in the same way' : 'yes, with other timing it fails in the same way';
}

function nearbyLines(
  { schedules, seeds, episodes, foundBy, file }: Nearby,
  plan: TestPlan,
  canvas: Canvas,
): readonly string[] {
  const tried = repeatsOnlyBySeed(plan)
    ? `its seed, and ${count(seeds, 'other seeds')}`
    : [
        'the exact schedule',
        ...(episodes === undefined ? [] : episodeLines(episodes, { hasAdvice: false })),
        ...(schedules === 0 && episodes !== undefined ? [] : [`${count(schedules, 'schedules')} near it`]),
        ...(seeds === 0 ? [] : [`${count(seeds, 'seeds')} of the original test`]),
      ].join(episodes === undefined ? ', ' : '; ');
  return [
    labelled('Tried', foundBy === undefined ? tried : `${tried}; the last one failed, and is shown here`, canvas),
    ...(file === undefined ? [] : [labelledPath('Written', file, canvas)]),
    ...(file === undefined ? [] : [labelled('', 'a new reproduction: keep it in place of the old one', canvas)]),
  ];
}

function repeatLines(result: TestResult & { readonly repeats: Repeats }, canvas: Canvas): string {
  const { failure, runs, failed, passed } = result.repeats;
  const unknown = runs - failed - passed;
  const often = `in ${number(failed)} of ${count(runs, 'runs')}${unknown > 0 ? `; ${number(unknown)} unknown` : ''}`;
  // The share of failing runs at which all these runs would pass with a chance of 5 %.
  const percent = Math.ceil(100 * (1 - 0.05 ** (1 / passed)));
  const rarer = failed === 0 && passed > 0 ? `; a failure in up to ${percent} % of all runs can be missed` : '';
  return [
    ...(result.valid === false ? [] : [labelled('Reproduced', answerOf(result), canvas)]),
    labelled('Failed before', `${failure.checker}: ${failure.because}`, canvas),
    labelled('Fails now', `${often}${rarer}`, canvas),
  ].join('\n');
}

/** What shrinking has made of a run with real processes. */
export function realShrinkReport(
  before: TestPlan,
  { smallest, runs, cutShort }: ShrunkRealRun,
  canvas: Canvas,
): string {
  const tried = labelled('Runs', `${number(runs)}${cutShort ? '; not everything was tried' : ''}`, canvas);
  if (smallest === undefined) return `The original run failed, but none of these runs did.\n\n${tried}`;
  const { plan, run, replay, checkers } = smallest;
  const change = (from: string, to: string): string => (from === to ? `${from}, as before` : `${to} (before: ${from})`);
  const [checker, verdict] = notValid(checkers)[0] ?? [];
  return [
    labelled('Nemeses', change(before.nemesis, plan.nemesis), canvas),
    labelled(
      'Time limit',
      change(`${number(before.timeLimitSeconds)} s`, `${number(plan.timeLimitSeconds)} s`),
      canvas,
    ),
    labelled('Fails as', `${checker}: ${verdict?.because.split('\n', 1)}`, canvas),
    tried,
    ...(run === null ? [] : [labelledPath('Stored', run, canvas)]),
    labelledCommand('Replay', replay, canvas),
  ].join('\n');
}

/** The same for unchanged programs in the simulation. */
export function seededShrinkReport(
  original: TestPlan,
  shrunk: ShrunkFile & { readonly replay: string; readonly run?: string | null },
  canvas: Canvas,
): string {
  const { plan, before, after, failure, hitRate = NEVER_HIT, replay, run } = shrunk;
  const size = ({ operations, faults, seconds }: Size, { nemesis, seed }: TestPlan): string =>
    `${count(operations, 'operations')} and ${count(faults, 'faults')} in ${seconds.toFixed(1)} s, nemesis ${nemesis}, seed ${seed}`;
  const [first, last] = [size(before, original), size(after, plan)];
  const [longer, shorter] = [original, plan].map(({ timeLimitSeconds }) => `${number(timeLimitSeconds)} s`);
  return [
    labelled('Before', first, canvas),
    labelled('After', last === first ? 'the same run, because no shorter one was found' : last, canvas),
    labelled(
      'Time limit',
      `${shorter} for each try of a replay${shorter === longer ? '' : `, down from ${longer}`}`,
      canvas,
    ),
    runsLine(shrunk, canvas),
    labelled('Fails as', printable(`${failure.checker}: ${failure.because.split('\n', 1)}`), canvas),
    ...(shrunk.stalledThread === undefined ? [] : [labelled('Cause', shrunk.stalledThread, canvas)]),
    ...(shrunk.lastStall === undefined ? [] : [labelled('Likely stall', shrunk.lastStall, canvas)]),
    ...exactLines(shrunk, canvas),
    labelled('Other seeds', `${number(hitRate.hits)} of ${number(hitRate.runs)} fail`, canvas),
    ...(run ? [labelledPath('Stored', run, canvas)] : []),
    labelledCommand('Replay', replay, canvas),
  ].join('\n');
}

function runsLine(
  { runs, cutShort, interrupted }: Pick<Shrunk, 'runs' | 'cutShort'> & { readonly interrupted?: boolean },
  canvas: Canvas,
): string {
  const ending = interrupted ? 'interrupted' : '--effort was used up';
  return labelled('Runs', `${number(runs)}${cutShort ? `; ${ending} before everything was tried` : ''}`, canvas);
}

/** `file`: the path of the shrunk reproduction. */
export function shrinkReport(
  shrunk: Shrunk & Partial<StoredShrunk>,
  { file, replay }: { file: string; replay: string },
  canvas: Canvas,
): string {
  const { before, after, plan, kept } = shrunk;
  const { failure } = plan.reproduction;
  const rows = ROWS.map(([name, of]): string[] => [name, number(of(before)), number(of(after))]);
  return [
    table(['Reproduction', 'before', 'after'], rows, { align: ['left', 'right', 'right'], isTitled: true }, canvas),
    [
      labelled('Fails as', `${failure.checker}: ${failure.because}`, canvas),
      ...searchLines(shrunk, canvas),
      labelledPath(kept ? 'Kept' : 'Written', file, canvas),
      ...(kept ? [labelled('', KEPT, canvas)] : []),
      labelledCommand('Replay', replay, canvas),
    ].join('\n'),
  ].join('\n\n');
}

/** The same for one screen, around the steps of the cause. */
export function shrinkParts(
  shrunk: Shrunk & Partial<StoredShrunk>,
  { replay, cause }: { readonly replay: string; readonly cause: Cause | undefined },
  canvas: Canvas,
): Parts {
  const { before, after, plan, kept } = shrunk;
  const { checker, because } = plan.reproduction.failure;
  const size = ({ operations, faults, messages, nodes }: Size): string =>
    [
      count(operations, 'operations'),
      count(faults, 'faults'),
      count(messages, 'message events'),
      count(nodes, 'nodes'),
    ].join(', ');
  return [
    labelled('Before', size(before), canvas),
    labelled('After', size(after), canvas),
    ...searchLines(shrunk, canvas),
    kept ? labelled('Kept', `the earlier reproduction: ${KEPT}`, canvas) : undefined,
    ...(cause === undefined ? [] : ['', ...stepParts(cause, canvas)]),
    '',
    textPart(RANK.story, labelled('Fails as', printable(`${checker}: ${because}`), canvas), canvas, 3),
    cause && cause.cause !== cause.symptom
      ? textPart(RANK.reason, labelled('Cause', cause.cause, canvas), canvas)
      : undefined,
    labelledCommand('Replay', replay, canvas),
  ];
}

const KEPT = 'it still fails, and this search found no smaller one';

function searchLines(shrunk: Shrunk & Partial<StoredShrunk>, canvas: Canvas): readonly string[] {
  const { plan, passesWithoutBug } = shrunk;
  const drawn = Object.values(plan.reproduction.timing).includes('drawn');
  const needs = settingTexts(neededSettings(plan));
  return [
    ...(needs.length === 0 ? [] : [labelled('Needs', printable(joinNames(needs)), canvas)]),
    labelled('Times', drawn ? 'random, from the seed' : 'constant: every message takes the same time', canvas),
    ...(passesWithoutBug === undefined ? [] : [labelled('Without bug', withoutBug(passesWithoutBug), canvas)]),
    runsLine(shrunk, canvas),
  ];
}

const ROWS: readonly (readonly [name: string, of: (size: Size) => number])[] = [
  ['operations', ({ operations }) => operations],
  ['faults', ({ faults }) => faults],
  ['message events', ({ messages }) => messages],
  ['nodes', ({ nodes }) => nodes],
  ['clients', ({ clients }) => clients],
  ['keys', ({ keys }) => keys],
  ['seconds', ({ seconds }) => Math.round(seconds * 100) / 100],
];
const withoutBug = (passes: boolean): string =>
  passes ? 'passes: the planted bug causes the failure' : 'fails too: the planted bug is not the cause';

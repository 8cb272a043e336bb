/** Formats the cause of a failure: for the terminal, and as plain text for reports of many runs. */

import { count } from '../core/wording.ts';
import type { Cause, CauseFields, Step } from '../explain/cause/steps.ts';
import { isOfShrunkRun } from '../explain/cause/stored-cause.ts';
import { cutTo, fitted, shorterInterleavings } from './episode-fit.ts';
import { sourcePart } from './held-thread.ts';
import { interleavingLines, interleavingText } from './interleaving.ts';
import { type Canvas, paragraph, table } from './layout.ts';
import { leftOut, listPart, type Part, type Parts, RANK, SCREEN, textPart } from './screen.ts';
import { proofText, stepTime, untoldText } from './step-text.ts';

const RECORDED =
  'These steps are from the recorded run. It cannot be repeated exactly, so it is not known whether each step is needed.';
const SEEDED =
  'These steps are from the recorded run. Any change makes it another run, so it is not known whether each step is needed.';

const OF_EPISODE = 'These are the requests of the episode in this run.';

export function causeText(cause: Cause, canvas: Canvas, { isVerbose = false } = {}): string {
  const beside = '  10    '.length + Math.max(...cause.steps.map((step) => stepTime(step).length));
  const draw = (shown: Cause): string => wholeText(shown, canvas, isVerbose);
  return isVerbose ? draw(cause) : fitted(cause, canvas.width - beside, draw);
}

function wholeText(cause: Cause, canvas: Canvas, isVerbose: boolean): string {
  const { steps, interleaving } = cause;
  const rows = steps.map((step, at) => stepRow(step, at, (isVerbose && step.detail) || step.text));
  return [
    causeHead(cause, canvas),
    ...(rows.length === 0 ? [] : [table(STEP_HEAD, rows, { indent: 2 }, canvas)]),
    ...(sourcePart(cause.thread, canvas)?.forms.slice(0, 1) ?? []),
    ...(interleaving === undefined ? [] : ['', interleavingText(interleaving, canvas)]),
  ].join('\n');
}

function causeHead(shown: Cause, { style, width }: Canvas): string {
  const { cause, rule, isRecorded, interleaving } = shown;
  return [
    style.bold('Why it happened'),
    paragraph(isOfShrunkRun(shown) ? `In the shrunk run: ${cause}` : cause, width, 2),
    ...(rule === undefined ? [] : [paragraph(`Rule of the planted bug: ${rule}`, width, 2)]),
    '',
    paragraph(
      isRecorded ? (interleaving ? OF_EPISODE : shown.isSeeded ? SEEDED : RECORDED) : proofText(shown),
      width,
      2,
    ),
  ].join('\n');
}

const STEP_HEAD = ['', 'at (s)', 'step'];

const stepRow = (step: Step, at: number, text: string): readonly string[] => [
  `${at + 1}${step.isNeeded ? '*' : ''}`,
  stepTime(step),
  text,
];

/** The cause for `harness inspect`. */
export function causeParts(cause: Cause, canvas: Canvas): Parts {
  const { interleaving } = cause;
  const actions = interleaving && shorterInterleavings(interleaving).map((one) => `\n${interleavingText(one, canvas)}`);
  return [
    textPart(RANK.untested, causeHead(cause, canvas), canvas, 3),
    stepsPart(cause, 'add --verbose', canvas),
    sourcePart(cause.thread, canvas),
    actions && { rank: RANK.story, forms: [...actions, leftOut('the actions of each request are', canvas)] },
  ];
}

/** Only its steps and the statements of a race, for the commands that end with its sentence. */
export function stepParts(cause: Cause, canvas: Canvas): Parts {
  const { steps, isRecorded, isReplayed, interleaving } = cause;
  const marked = (interleaving?.actions ?? [])
    .filter(({ mark }) => mark !== undefined)
    .map(({ text, mark }) => paragraph(`${cutTo(LONGEST_STEP, text)} <- ${mark}`, canvas.width, 2));
  const run = isOfShrunkRun(cause) ? 'the shrunk run' : isRecorded ? 'the recorded run' : 'a replay';
  const proof =
    isRecorded || isReplayed
      ? ' (some steps may not matter)'
      : steps.some(({ isNeeded }) => isNeeded)
        ? ' (* the failure needs this step)'
        : '';
  const heading = paragraph(`${canvas.style.bold('Why it happened')}, in ${run}${proof}`, canvas.width);
  return [
    stepsPart(cause, 'see harness inspect', canvas, heading) ?? (marked.length > 0 ? heading : undefined),
    sourcePart(cause.thread, canvas),
    cause.untold ? paragraph(untoldText(cause.untold), canvas.width, 2) : undefined,
    listPart(RANK.tested, 'statements of the race', marked, canvas),
  ];
}

/** In characters. */
const LONGEST_STEP = 200;

/** A screen leaves out steps in this order. Those before `other` are not essential. */
const CUTS = ['log', 'extra', 'background', 'other', 'needed', 'cause', 'needed cause', 'violation'] as const;

function cutOf({ kind, isExtra, isBackground, isNeeded }: Step): (typeof CUTS)[number] {
  if (kind === 'log') return kind;
  if (isExtra) return 'extra';
  if (kind !== undefined) return isNeeded ? 'needed cause' : 'cause';
  return isNeeded ? 'needed' : isBackground ? 'background' : 'other';
}

/**
 * Causes are usually early, so the first fault and the first operation stay longest, and neither kind pushes out the other.
 * Of all other steps, those near the violation stay.
 */
function inOrderOfCuts(steps: readonly Step[]): readonly { readonly step: Step; readonly rank: number }[] {
  const last = steps.some(({ isViolation }) => isViolation) ? undefined : steps.at(-1);
  const ranked = steps.map((step) => ({
    step,
    rank: CUTS.indexOf(step.isViolation || step === last ? 'violation' : cutOf(step)),
  }));
  const alike = Map.groupBy(ranked, ({ step, rank }) => `${rank} ${step.kind}`);
  return [...alike.values()]
    .flatMap((all) => all.map((one, at) => ({ ...one, lateness: latenessOf(one.step, at) })))
    .sort((a, b) => a.rank - b.rank || b.lateness - a.lateness || a.step.timeMs - b.step.timeMs);
}

/** `at` counts the steps that are like this one. An operation goes before the fault with the same count. */
const latenessOf = ({ kind }: Step, at: number): number =>
  kind === 'fault' ? at : kind === 'operation' ? at + 0.5 : 0;

/** Every screen that cuts steps uses this. If none fits, one line takes the place of the table and of its `heading`. */
function stepsPart({ steps }: Cause, advice: string, canvas: Canvas, heading?: string): Part | undefined {
  if (steps.length === 0) return undefined;
  const order = inOrderOfCuts(steps);
  const draw = (cut: number, length: number): string => {
    if (cut === steps.length)
      return paragraph(`(${count(cut, 'steps')} not shown: ${advice})`, canvas.width, heading === undefined ? 2 : 0);
    const shown = new Set(order.slice(cut).map(({ step }) => step));
    const rows = steps.flatMap((step, at) => (shown.has(step) ? [stepRow(step, at, cutTo(length, step.text))] : []));
    const title = cut === 0 ? 'step' : `step (${cut} of ${steps.length} not shown: ${advice})`;
    return [heading ?? [], table(STEP_HEAD.with(-1, title), rows, { indent: 2 }, canvas)].flat().join('\n');
  };
  const cuts = Array.from({ length: steps.length + 1 }, (_, cut) => cut).slice(-2 * SCREEN.rows);
  const forms = [draw(0, Number.POSITIVE_INFINITY), ...cuts.map((cut) => draw(cut, LONGEST_STEP))];
  const optional = order.filter(({ rank }) => rank < CUTS.indexOf('other'));
  return { rank: RANK.story, forms, essential: draw(optional.length, LONGEST_STEP) };
}

/** `n1 becomes leader of term 1. (0.229 s)` */
export const stepText = ({ text, timeMs }: Step): string => `${text} (${(timeMs / 1000).toFixed(3)} s)`;

/** For a campaign, which names the failure of the whole run first. The smallest run may have other keys and values. */
export const shrunkCauseLines = (fields: CauseFields): readonly string[] =>
  causeLines({ ...fields, cause: `In ${sourceOf(fields)}: ${fields.cause}` });

function sourceOf(fields: CauseFields): string {
  if (!isOfShrunkRun(fields)) return 'a replay';
  return fields.interleaving?.episodeMs === undefined ? 'the shrunk run' : 'one episode';
}

/** The sentence and the numbered steps, one a line. */
export const causeLines = ({ cause, steps, interleaving }: CauseFields): readonly string[] => [
  cause,
  ...steps.map((step, at) => `${at + 1}. ${stepText(step)}`),
  ...(interleaving === undefined ? [] : interleavingLines(interleaving)),
];

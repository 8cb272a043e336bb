/** Formats the cause of a failure: for the terminal, and as plain text for reports of many runs. */

import type { Cause, CauseFields, Step } from '../explain/cause/steps.ts';
import { fitted } from './episode-fit.ts';
import { interleavingLines, interleavingText } from './interleaving.ts';
import { type Canvas, paragraph, table } from './layout.ts';
import { proofText, stepTime } from './step-text.ts';

const RECORDED =
  'These steps are from the recorded run. It cannot be repeated exactly, so it is not known whether each step is needed.';

const OF_EPISODE = 'These are the requests of the episode in this run.';

export function causeText(cause: Cause, canvas: Canvas, { isVerbose = false } = {}): string {
  const beside = '  10    '.length + Math.max(...cause.steps.map((step) => stepTime(step).length));
  const draw = (shown: Cause): string => wholeText(shown, canvas, isVerbose);
  return isVerbose ? draw(cause) : fitted(cause, canvas.width - beside, draw);
}

function wholeText(
  { cause, rule, steps, untold, isRecorded, isReplayed, isShrunk, interleaving }: Cause,
  canvas: Canvas,
  isVerbose: boolean,
): string {
  const { style, width } = canvas;
  const rows = steps.map((step, index) => [
    `${index + 1}${step.isNeeded ? '*' : ''}`,
    stepTime(step),
    (isVerbose && step.detail) || step.text,
  ]);
  return [
    style.bold('Why it happened'),
    paragraph(isRecorded || (isReplayed && !isShrunk) ? cause : `In the shrunk run: ${cause}`, width, 2),
    ...(rule === undefined ? [] : [paragraph(`Rule of the planted bug: ${rule}`, width, 2)]),
    '',
    paragraph(isRecorded ? (interleaving ? OF_EPISODE : RECORDED) : proofText({ steps, untold, isReplayed }), width, 2),
    table(['', 'at (s)', 'step'], rows, { indent: 2 }, canvas),
    ...(interleaving === undefined ? [] : ['', interleavingText(interleaving, canvas)]),
  ].join('\n');
}

/** `n1 becomes leader of term 1. (0.229 s)` */
export const stepText = ({ text, timeMs }: Step): string => `${text} (${(timeMs / 1000).toFixed(3)} s)`;

/** For a campaign, which names the failure of the whole run first. The smallest run may have other keys and values. */
export const shrunkCauseLines = (fields: CauseFields): readonly string[] =>
  causeLines({ ...fields, cause: `In ${sourceOf(fields)}: ${fields.cause}` });

const sourceOf = ({ isReplayed, interleaving }: CauseFields): string =>
  isReplayed ? 'a replay' : interleaving?.episodeMs === undefined ? 'the shrunk run' : 'one episode';

/** The sentence and the numbered steps, one a line. */
export const causeLines = ({ cause, steps, interleaving }: CauseFields): readonly string[] => [
  cause,
  ...steps.map((step, at) => `${at + 1}. ${stepText(step)}`),
  ...(interleaving === undefined ? [] : interleavingLines(interleaving)),
];

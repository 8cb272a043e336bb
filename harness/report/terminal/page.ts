/**
 * Formats a story as text for the terminal: the verdict, the explanation, a picture of the operations, the cluster
 * events around them, and the next steps. `harness inspect`, JUnit files and the test library use it.
 */

import { printable } from '../../core/wording.ts';
import { isTelling } from '../../explain/activity/words.ts';
import type { Cause } from '../../explain/cause/steps.ts';
import { isOfShrunkRun } from '../../explain/cause/stored-cause.ts';
import { storyOfCause } from '../../explain/cause/told-run.ts';
import type { ClusterEvent, NextStep, Story } from '../../explain/story-data.ts';
import { cutLines, instant } from '../../explain/telling.ts';
import { causeParts, causeText } from '../cause.ts';
import { type Canvas, commandLine, labelledPath, paragraph, verdictWord } from '../layout.ts';
import { leftOut, listPart, type Part, type Parts, RANK, textPart } from '../screen.ts';
import { shortLoopWithAllStatuses, standstillForms, standstillText } from './activity.ts';
import { lettersOf, picture } from './picture.ts';

export interface Page {
  readonly story: Story;
  /** Undefined if it was not searched. */
  readonly cause?: Cause | undefined;
  /** The run's directory, or a history file. */
  readonly run: string;
  readonly label?: 'Run' | 'History';
  /** `raft, workload register, environment sim, seed 3` */
  readonly plan: string;
  /** In columns. A picture may be wider than the text. */
  readonly pictureWidth: number;
  /** Lists what the node of the violation saw. The two screens end with it. */
  readonly nodeStep?: NextStep | undefined;
  /** Shows the steps of the cause with their details. */
  readonly isVerbose?: boolean;
}

export function page(
  { story, cause, run, label = 'Run', plan, pictureWidth, nodeStep, isVerbose = false }: Page,
  canvas: Canvas,
): string {
  const { style, width } = canvas;
  const blocks = [
    [title(story, canvas), paragraph(plan, width)].join('\n'),
    paragraph(style.bold(story.headline), width),
    ...story.sentences.map((text) => paragraph(text, width)),
    picture(story, { style, width: pictureWidth }).join('\n'),
    cycleLine(story),
    orderSection(story, canvas),
    ...stallSections(story, canvas),
    section('Around the violation', aroundLines(story, canvas), canvas),
    cause === undefined ? '' : causeText(cause, canvas, { isVerbose }),
    exactSection(story, canvas),
    missingSection(story, canvas),
    section(
      'Next steps',
      nextLines([...withoutShrinking(story.next, cause), ...(nodeStep ? [nodeStep] : [])], canvas),
      canvas,
    ),
    labelledPath(label, run, canvas),
  ];
  return blocks.filter((block) => block !== '').join('\n\n');
}

/** The same for two screens. If the cause is from another run than the stored one, it tells only that run. */
export function pageParts(
  { story: stored, cause, run, label = 'Run', plan, pictureWidth, nodeStep }: Page,
  canvas: Canvas,
): Parts {
  const { style, width } = canvas;
  const story = storyOfCause(stored, cause);
  const block = (rank: number, text: string, least = 2): Part | undefined =>
    text === '' ? undefined : textPart(rank, `\n${text}`, canvas, least);
  const drawing = picture(story, { style, width: pictureWidth }).join('\n');
  const others = story.next.filter(({ kind }) => kind === 'other-violation');
  const next = nodeStep ?? story.next.findLast((step) => !others.includes(step));
  return [
    title(story, canvas),
    paragraph(plan, width),
    block(RANK.reason, paragraph(style.bold(story.headline), width)),
    block(RANK.tested, story.sentences.map((text) => paragraph(text, width)).join('\n'), 4),
    drawing === '' ? undefined : { rank: RANK.tested, forms: [`\n${drawing}`, leftOut('the diagram is', canvas)] },
    block(RANK.story, cycleLine(story)),
    block(RANK.detail, orderSection(story, canvas)),
    ...stallSections(story, canvas).map((text, at) =>
      at === 0 && story.standstill !== undefined
        ? standstillPart(story.standstill, text, canvas)
        : block(RANK.tested, text),
    ),
    block(RANK.detail, section('Around the violation', aroundLines(story, canvas), canvas)),
    ...(cause === undefined ? [] : ['', ...causeParts(cause, canvas)]),
    block(RANK.warning, exactSection(story, canvas)),
    block(RANK.warning, missingSection(story, canvas)),
    listPart(
      RANK.story,
      'other violations',
      nextLines(others, canvas).map((text, at) => (at === 0 ? `\n${style.bold('Also found')}\n${text}` : text)),
      canvas,
    ),
    label === 'Run' ? undefined : `\n${labelledPath(label, run, canvas)}`,
    next && `\n${section('Next step (--verbose lists more)', nextLines([next], canvas), canvas)}`,
  ];
}

function standstillPart(standstill: NonNullable<Story['standstill']>, whole: string, canvas: Canvas): Part {
  const essential = shortLoopWithAllStatuses(standstill, canvas);
  const forms = [whole, essential, ...standstillForms(standstill, canvas)].map((text) => `\n${text}`);
  return { rank: RANK.story, forms, essential: `\n${essential}` };
}

const withoutShrinking = (next: readonly NextStep[], cause: Cause | undefined): readonly NextStep[] =>
  cause !== undefined && isOfShrunkRun(cause) ? next.filter(({ kind }) => kind !== 'shrink') : next;

const nextLines = (next: readonly NextStep[], { style, width }: Canvas): readonly string[] =>
  next.map(({ what, command }) => `${paragraph(`${what}:`, width, 2)}\n${style.cyan(commandLine(command, width, 4))}`);

const exactSection = ({ exact }: Story, { width }: Canvas): string => (exact ? paragraph(exact, width) : '');

const missingSection = ({ missing }: Story, canvas: Canvas): string =>
  section(
    'Missing data',
    missing.map((text) => paragraph(text, canvas.width, 2)),
    canvas,
  );

function orderSection({ tried }: Story, canvas: Canvas): string {
  const lines = tried.map(({ order, state, rejected }) => {
    const after = order.length === 0 ? 'At the start' : `After ${order.join(' and then ')}`;
    return paragraph(
      printable(`${after}${state === '' ? '' : `, the state is ${state}`}: ${rejected}.`),
      canvas.width,
      2,
    );
  });
  return section('Why no order is legal', lines, canvas);
}

function title({ verdict, checker }: Story, { style }: Canvas): string {
  const word = verdict === 'none' ? style.bold(style.yellow('NO VERDICT')) : verdictWord(verdict, style);
  return checker === undefined ? word : `${word}  ${style.bold(checker)}`;
}

/** `T4 -rw-> T7 -rw-> T4` */
function cycleLine({ dependencies = [] }: Story): string {
  const steps = dependencies.map(({ relation, to }) => ` -${relation}-> ${to}`);
  return steps.length === 0 ? '' : `Cycle  ${dependencies[0]?.from}${steps.join('')}`;
}

function section(heading: string, lines: readonly string[], { style }: Canvas): string {
  return lines.length === 0 ? '' : [style.bold(heading), ...lines].join('\n');
}

function stallSections({ stall, standstill }: Story, canvas: Canvas): readonly string[] {
  const loop = standstill && standstillText(standstill, canvas);
  // The cuts are those of the original run.
  if (stall === undefined || standstill?.of === 'shrunk') return [loop ?? ''];
  const indent = Math.max(0, ...stall.nodes.map(({ node }) => node.length)) + 4;
  const nodes = (stall.nodes.some(({ text }) => isTelling(text)) ? stall.nodes : []).map(
    ({ node, text }) => `${`  ${node}`.padEnd(indent)}${paragraph(text, canvas.width, indent).trimStart()}`,
  );
  const cuts = cutLines(stall).map((text) => paragraph(text, canvas.width, 2));
  return [loop ?? section('Nodes at the end', nodes, canvas), section('Links that were cut', cuts, canvas)];
}

function aroundLines(story: Story, { style, width }: Canvas): readonly string[] {
  const letters = lettersOf(story);
  const paint: { readonly [kind in ClusterEvent['kind']]: (text: string) => string } = {
    fault: style.yellow,
    leader: style.cyan,
    crash: style.red,
  };
  const times = story.around.map(({ timeNs }) => instant(timeNs));
  const longest = Math.max(0, ...times.map((time) => time.length));
  return story.around.map((event, index) => {
    const time = (times[index] ?? '').padStart(longest);
    const head = `${letters.get(event) ?? ' '} ${time}  ${event.kind.padEnd(6)}  `;
    const text = paragraph(event.text, width, head.length).trimStart();
    return `${style.yellow(head.slice(0, 2))}${head.slice(2, -8)}${paint[event.kind](head.slice(-8))}${text}`;
  });
}

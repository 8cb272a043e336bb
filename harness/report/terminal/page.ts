/**
 * Formats a story as text for the terminal: the verdict, the explanation, a picture of the operations, the cluster
 * events around them, and the next steps. `harness inspect`, JUnit files and the test library use it.
 */

import type { Cause } from '../../explain/cause/steps.ts';
import type { ClusterEvent, Story } from '../../explain/story-data.ts';
import { cutLines, instant } from '../../explain/telling.ts';
import { causeText } from '../cause.ts';
import { type Canvas, commandLine, labelledPath, paragraph, verdictWord } from '../layout.ts';
import { standstillText } from './activity.ts';
import { lettersOf, picture } from './picture.ts';

interface Page {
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
  /** Shows the steps of the cause with their details. */
  readonly isVerbose?: boolean;
}

export function page(
  { story, cause, run, label = 'Run', plan, pictureWidth, isVerbose = false }: Page,
  canvas: Canvas,
): string {
  const { style, width } = canvas;
  const blocks = [
    [title(story, canvas), paragraph(plan, width)].join('\n'),
    paragraph(style.bold(story.headline), width),
    ...story.sentences.map((text) => paragraph(text, width)),
    picture(story, { style, width: pictureWidth }).join('\n'),
    cycleLine(story),
    section(
      'Why no order is legal',
      story.tried.map(({ order, state, rejected }) => {
        const after = order.length === 0 ? 'At the start' : `After ${order.join(', ')}`;
        return paragraph(`${after}${state === '' ? '' : ` (${state})`}: ${rejected}.`, width, 2);
      }),
      canvas,
    ),
    ...stallSections(story, canvas),
    section('Around the violation', aroundLines(story, canvas), canvas),
    cause === undefined ? '' : causeText(cause, canvas, { isVerbose }),
    section(
      'Missing data',
      story.missing.map((text) => paragraph(text, width, 2)),
      canvas,
    ),
    section(
      'Next steps',
      [...story.next.flatMap(({ what, command }) => [`  ${what}:`, style.cyan(commandLine(command, width, 4))])],
      canvas,
    ),
    labelledPath(label, run, canvas),
  ];
  return blocks.filter((block) => block !== '').join('\n\n');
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
  const nodes = stall.nodes.map(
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

/**
 * Writes a story, or the summary of a series, as Markdown for a job summary on GitHub. Text from histories is escaped,
 * so it cannot add markup.
 */

import type { Interleaving } from '../../explain/cause/services/interleaving.ts';
import type { CauseFields } from '../../explain/cause/steps.ts';
import type { Story } from '../../explain/story-data.ts';
import { instant } from '../../explain/telling.ts';
import { stepText } from '../cause.ts';
import { gridOf } from '../interleaving-grid.ts';

interface Summary {
  readonly story: Story;
  /** Undefined if it was not searched. */
  readonly cause?: CauseFields | undefined;
  /** `raft, workload register, environment sim, seed 3` */
  readonly plan: string;
  readonly replay: string | undefined;
}

const MAX_ROWS = 20;

export function markdownOf({ story, cause, plan, replay }: Summary): string {
  const { headline, sentences, witness, around, missing } = story;
  return [
    `### ${verdictWord(story)}`,
    escaped(plan),
    `**${escaped(headline)}**`,
    ...sentences.map(escaped),
    cause === undefined ? '' : causeMarkdown(cause),
    table(
      ['', 'from', 'to', 'client or node', 'operation'],
      witness
        .slice(-MAX_ROWS)
        .map(({ isCulprit, fromNs, toNs, process, text }) => [
          isCulprit ? '❌' : '',
          instant(fromNs),
          toNs === undefined ? 'never' : instant(toNs),
          String(process),
          text,
        ]),
    ),
    folded(
      'Faults and leader changes around the violation',
      table(
        ['time', 'kind', 'event'],
        around.map(({ timeNs, kind, text }) => [instant(timeNs), kind, text]),
      ),
    ),
    ...missing.map((text) => `⚠️ ${escaped(text)}`),
    ...(replay === undefined ? [] : [fenced(replay)]),
  ]
    .filter((block) => block !== '')
    .join('\n\n')
    .concat('\n');
}

interface SeriesSummary {
  readonly plan: string;
  readonly counts: { readonly [outcome: string]: number };
  readonly failures: readonly {
    readonly seed: number;
    readonly outcome: string;
    readonly because: string;
    readonly replay: string;
    /** Each kind of failure is explained once. */
    readonly cause?: string | undefined;
    readonly steps?: CauseFields['steps'] | undefined;
    readonly interleaving?: Interleaving | undefined;
  }[];
}

export function seriesMarkdown({ plan, counts, failures }: SeriesSummary): string {
  const totals = Object.entries(counts).map(([outcome, n]) => `${n} ${outcome}`);
  const shown = failures.slice(0, MAX_ROWS);
  return [
    `### ${failures.length === 0 ? '✅ VALID' : '❌ NOT ALL RUNS PASSED'}`,
    escaped(plan),
    `**${totals.join(', ')}**`,
    table(
      ['seed', 'outcome', 'reason'],
      shown.map(({ seed, outcome, because }) => [String(seed), outcome, because.split('\n')[0] ?? '']),
    ),
    ...failures.flatMap(({ seed, cause, steps, interleaving }) =>
      cause === undefined || steps === undefined
        ? []
        : [`#### Seed ${seed}`, causeMarkdown({ cause, steps, interleaving })],
    ),
    ...(shown.length === 0 ? [] : [folded('Replay', fenced(shown.map(({ replay }) => replay).join('\n')))]),
  ]
    .filter((block) => block !== '')
    .join('\n\n')
    .concat('\n');
}

/** The cause in one sentence, and the steps that led to the failure. */
export const causeMarkdown = ({ cause, steps, interleaving }: CauseFields): string =>
  [
    `**Why it happened:** ${escaped(cause)}`,
    steps.map((step, at) => `${at + 1}. ${escaped(stepText(step))}`).join('\n'),
    ...(interleaving === undefined ? [] : interleavingMarkdown(interleaving)),
  ].join('\n\n');

function interleavingMarkdown(interleaving: Interleaving): readonly string[] {
  const { introduction, columns, rows, code, notes } = gridOf(interleaving);
  const cells = rows.map(({ time, column, text, source }) => [
    time,
    ...columns.map((_, at) => (at === (column ?? 0) ? `${text}${source && ` (${source})`}` : '')),
  ]);
  const lines = code.map(({ place, text }) => [place, text]);
  return [
    escaped([introduction, ...notes].join(' ')),
    table(['at (s)', ...columns.map(escaped)], cells),
    ...(lines.length === 0 ? [] : [table(['line', 'code'], lines)]),
  ];
}

function verdictWord({ verdict, checker }: Story): string {
  const word =
    { true: '✅ VALID', false: '❌ INVALID', unknown: '❔ UNKNOWN', none: '❔ NO VERDICT' }[String(verdict)] ?? '';
  return checker === undefined ? word : `${word}: ${escaped(checker)}`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), line(head.map(() => '---')), ...rows.map((row) => line(row.map(escaped)))].join('\n');
}

const folded = (title: string, body: string): string =>
  body === '' ? '' : `<details><summary>${title}</summary>\n\n${body}\n\n</details>`;

/** A fenced code block. The fence is longer than every sequence of backticks in the text. */
function fenced(text: string): string {
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([ticks]) => ticks.length));
  const fence = '`'.repeat(longest + 1);
  return `${fence}sh\n${text}\n${fence}`;
}

/** Escapes Markdown characters, and puts everything into one line, because a table cell has only one. */
function escaped(text: string): string {
  return text.replaceAll(/[\\`*_[\]<>|#~]/g, '\\$&').replaceAll(/\s*\n\s*/g, ' ');
}

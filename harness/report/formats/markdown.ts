/**
 * Writes a story, or the summary of a series, as Markdown for a job summary or an issue on GitHub. Text from histories is
 * escaped, so it cannot add markup, links or mentions.
 */

import type { Validity } from '../../../checkers/checker.ts';
import { harnessVersions, type MadeWith, type Versions } from '../../core/versions.ts';
import { HARNESS, printable } from '../../core/wording.ts';
import type { Interleaving } from '../../explain/cause/services/interleaving.ts';
import type { CauseFields } from '../../explain/cause/steps.ts';
import type { Story } from '../../explain/story-data.ts';
import { instant, withLines } from '../../explain/telling.ts';
import { stepText } from '../cause.ts';
import { gridOf } from '../interleaving-grid.ts';

interface Summary {
  readonly story: Story;
  /** Undefined if it was not searched. */
  readonly cause?: (CauseFields & { readonly isRecorded?: boolean }) | undefined;
  /** `raft, workload register, environment sim, seed 3` */
  readonly plan: string;
  readonly replay: string | undefined;
  /** Undefined if the run has recorded no versions. */
  readonly madeWith?: MadeWith | undefined;
  /** The text of `reproduction.json`, if the run was shrunk. */
  readonly reproduction?: string | undefined;
  readonly warning?: string | undefined;
}

const MAX_ROWS = 20;
/** GitHub refuses an issue of more than 65,536 characters. */
const MAX_REPRODUCTION_LENGTH = 30_000;

export function markdownOf({ story, cause, plan, replay, madeWith, reproduction, warning }: Summary): string {
  const { headline, sentences, witness, around, missing } = story;
  const [title = '', ...below] = headline.split('\n');
  return [
    `### ${verdictWord(story)}`,
    escaped(plan),
    madeWith === undefined ? '' : versionsMarkdown(madeWith),
    `**${escaped(title)}**`,
    ...blocksOf(below),
    ...sentences.flatMap((text) => (text.includes('\n') ? blocksOf(text.split('\n')) : escaped(text))),
    cause === undefined ? '' : causeMarkdown(cause.cause === headline ? { ...cause, cause: '' } : cause),
    // A shrunk run has other clients, keys and times.
    cause === undefined || cause.isRecorded || witness.length === 0
      ? ''
      : '**The operations that prove it in the whole run:**',
    witnessMarkdown(witness),
    folded(
      'Faults and leader changes around the violation',
      table(
        ['time', 'kind', 'event'],
        around.map(({ timeNs, kind, text }) => [instant(timeNs), kind, text]),
      ),
    ),
    ...missing.concat(warning ?? []).map((text) => `⚠️ ${escaped(text)}`),
    ...(replay === undefined ? [] : ['**Run it again:**', fenced(replay)]),
    escaped(story.exact ?? ''),
    cause?.isRecorded && story.verdict === false ? RECORDED : '',
    reproduction === undefined ? '' : reproductionMarkdown(reproduction),
  ]
    .filter((block) => block !== '')
    .join('\n\n')
    .concat('\n');
}

/** Output of a program, or a stack, as code. A line such as `The end of its standard error:` introduces a block. */
function blocksOf(lines: readonly string[]): readonly string[] {
  return printable(lines.join('\n'))
    .split(/^(\S.*:)$/m)
    .map((part, at) => {
      if (at % 2 === 1) return escaped(part);
      const code = part.replace(/^\n+/, '').trimEnd();
      return code === '' ? '' : fenced(/^ ?\S/m.test(code) ? code : code.replaceAll(/^ {2}/gm, ''), 'text');
    });
}

const RECORDED = 'The steps are those of the recorded run, so it is not known whether each one is needed.';

function witnessMarkdown(witness: Story['witness']): string {
  const hasNodes = witness.some(({ node }) => node !== undefined);
  const shown = witness.filter(({ isCulprit }, at) => isCulprit || at >= witness.length - MAX_ROWS);
  const rows = shown.map(({ isCulprit, fromNs, toNs, process, node = '', text, lines }) => [
    isCulprit ? '❌' : '',
    instant(fromNs),
    toNs === undefined ? 'never' : instant(toNs),
    String(process),
    ...(hasNodes ? [node] : []),
    withLines(text, lines),
  ]);
  const left = witness.length - shown.length;
  const head = ['', 'from', 'to', ...(hasNodes ? ['client', 'node'] : ['client or node']), 'operation'];
  return `${table(head, rows)}${left === 0 ? '' : `\n\nEarlier operations that are not shown: ${left}.`}`;
}

export function versionsMarkdown({ package: harness, node, simulation, servers = {}, code = {} }: MadeWith): string {
  const own = `consistency-harness ${harness}${simulation === undefined ? '' : ` (simulation ${simulation})`}`;
  const named = Object.entries(servers).map(([name, version]) => `${name} ${version}`);
  const hashes = Object.entries(code).map(([file, hash]) => `${file} ${hash}`);
  const tested = hashes.length === 0 ? '' : `. Hashes of the tested code: ${hashes.join(', ')}`;
  return `**Versions:** ${escaped(`${[...named, own, `Node.js ${node}`].join(', ')}${tested}`)}`;
}

function reproductionMarkdown(text: string): string {
  const command = `With the target of the run in its place:\n\n${fenced(`${HARNESS} replay reproduction.json`)}`;
  if (text.length > MAX_REPRODUCTION_LENGTH)
    return `The file reproduction.json in the folder of the run repeats the failure: attach it. ${command}`;
  return folded('reproduction.json, which repeats the failure', `${command}\n\n${fenced(text.trimEnd(), 'json')}`);
}

interface SeriesSummary {
  readonly valid: Validity;
  readonly warnings?: readonly string[];
  readonly servers?: Versions | undefined;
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

export function seriesMarkdown({ valid, plan, counts, failures, servers = {}, warnings = [] }: SeriesSummary): string {
  const totals = Object.entries(counts).map(([outcome, n]) => `${n} ${outcome}`);
  const shown = failures.slice(0, MAX_ROWS);
  return [
    `### ${verdictWord({ verdict: valid, checker: undefined })}`,
    escaped(plan),
    versionsMarkdown({ ...harnessVersions(), servers }),
    `**${totals.join(', ')}**`,
    ...warnings.map((text) => `⚠️ ${escaped(text)}`),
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
    `**Why it happened:** ${escaped(cause)}`.trimEnd(),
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

function verdictWord({ verdict, checker }: Pick<Story, 'verdict' | 'checker'>): string {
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
export function fenced(text: string, language = 'sh'): string {
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([ticks]) => ticks.length));
  const fence = '`'.repeat(longest + 1);
  return `${fence}${language}\n${text}\n${fence}`;
}

/** What GitHub turns into a link, a mention or a picture, also after a backslash. Only code stays text. */
const LINKED =
  /((?:\b(?:https?:\/\/|www\.)[^\s`|\\<>"]+|[\w.+-]{1,64}@[\w-]+(?:\.[\w-]+)+|(?<!\w)@[\w/-]+|[\w/.-]{0,64}#\d+|\bGH-\d+|(?<!\w):[\w+-]+:)+)/i;

/** Escapes Markdown characters, and puts everything into one line, because a table cell has only one. */
export function escaped(text: string): string {
  const parts = printable(text)
    .replaceAll(/\s*\n\s*/g, ' ')
    .trim()
    .split(LINKED);
  // An entity, because a backtick with a backslash would still close the code that stands before it.
  const plain = (part: string): string => part.replaceAll(/[\\*_[\]<>|#~&$]/g, '\\$&').replaceAll('`', '&#96;');
  return parts
    .map((part, at) => (at % 2 === 1 ? `\`${part}\`` : plain(part)))
    .join('')
    .replace(/^([-+=])|^(\d+)([.)])(?= |$)/, (_, mark, digits, dot) => (mark ? `\\${mark}` : `${digits}\\${dot}`));
}

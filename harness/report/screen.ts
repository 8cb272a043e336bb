/**
 * Fits a text on a screen of 80 by 30 by leaving parts of it out. Each part brings its own shorter forms, which say what
 * is missing. The height of the real terminal does not count, so a pipe gets the same text.
 */

import { count } from '../core/wording.ts';
import { type Canvas, lengthOf, paragraph } from './layout.ts';

export const SCREEN = { columns: 80, rows: 30 } as const;

export interface Part {
  /** Parts of a lower rank are shortened first. */
  readonly rank: number;
  /** The whole text, and then ever shorter ones. An empty one takes no row. */
  readonly forms: readonly string[];
  /** The form with only what is essential. To shorten that further has the rank `essential`. */
  readonly essential?: string;
}

/** A string is always shown, and an empty one is an empty line. */
export type Parts = readonly (Part | string | undefined)[];

export const RANK = { detail: 0, tested: 1, story: 2, untested: 3, essential: 4, warning: 5, reason: 6 } as const;

export interface Room {
  readonly width: number;
  /** Default: 1. */
  readonly screens?: number;
  /** The rows that the command has printed already. */
  readonly used?: number;
}

/** After the terminal has wrapped the lines that are too long, such as paths. */
export const rowsOf = (text: string, width: number): number =>
  text.split('\n').reduce((rows, line) => rows + Math.max(1, Math.ceil(lengthOf(line) / width)), 0);

/** Leaves one row for the prompt. A narrow terminal gets more rows, so that it shows about the same. */
export function fit(parts: Parts, { width, screens = 1, used = 0 }: Room): string {
  const room = Math.floor(screens * SCREEN.rows * Math.max(1, SCREEN.columns / width)) - 1 - used;
  const choices = parts.flatMap((part) => (part === undefined ? [] : new Choice(part, width)));
  const spare = (): number => choices.reduce((rows, one) => rows - one.rows(), room);
  while (spare() < 0) {
    const [next] = choices.filter((one) => one.hasShorter).sort((a, b) => a.rank - b.rank || b.rows() - a.rows());
    if (next === undefined) break;
    next.at++;
  }
  // The last cut may have freed more rows than were needed.
  for (const one of choices.toSorted((a, b) => b.rank - a.rank)) one.growBy(Math.max(0, spare()));
  return choices
    .flatMap((one) => (one.rows() === 0 ? [] : one.text))
    .join('\n')
    .replace(/^\n+/, '');
}

/** The form in which a part is shown. */
class Choice {
  at = 0;
  readonly #rank: number;
  readonly #essentialRows: number;
  readonly #forms: { readonly text: string; readonly rows: number }[] = [];

  constructor(part: Part | string, width: number) {
    const { rank, forms, essential }: Part = typeof part === 'string' ? { rank: 0, forms: [part] } : part;
    this.#rank = rank;
    this.#essentialRows = essential === undefined ? -1 : rowsOf(essential, width);
    for (const text of forms) {
      const rows = text === '' && typeof part !== 'string' ? 0 : rowsOf(text, width);
      // A note in place of a single line saves nothing.
      if (this.#forms.every((longer) => rows < longer.rows)) this.#forms.push({ text, rows });
    }
  }

  get rank(): number {
    return this.rows() <= this.#essentialRows ? RANK.essential : this.#rank;
  }

  get text(): string {
    return this.#forms[this.at]?.text ?? '';
  }

  get hasShorter(): boolean {
    return this.at + 1 < this.#forms.length;
  }

  rows(): number {
    return this.#forms[this.at]?.rows ?? 0;
  }

  growBy(spare: number): void {
    const most = this.rows() + spare;
    this.at = this.#forms.findIndex(({ rows }) => rows <= most);
  }
}

/** More never fit. */
const MAX_ENTRIES = 2 * SCREEN.rows;

/** The forms of a list: all entries, and then ever fewer of its first ones, with a note about those that are left. */
export function firstOf(
  entries: readonly string[],
  note: (left: readonly string[]) => string,
  least = 0,
): readonly string[] {
  const forms = [entries.join('\n')];
  for (let shown = Math.min(entries.length - 1, MAX_ENTRIES); shown >= least; shown--)
    forms.push([...entries.slice(0, shown), note(entries.slice(shown))].join('\n'));
  return forms;
}

/** `(2 warnings not shown: add --verbose)` */
export const leftOut = (what: string, { style, width }: Canvas, indent = 2): string =>
  style.dim(paragraph(`(${what} not shown: add --verbose)`, width, indent));

/** A list that loses whole entries. `noun` is in the plural. */
export const listPart = (rank: number, noun: string, entries: readonly string[], canvas: Canvas, least = 0): Part => ({
  rank,
  forms: firstOf(entries, (left) => leftOut(count(left.length, noun), canvas), least),
});

/** A text that loses its last lines. */
export const textPart = (rank: number, text: string | undefined, canvas: Canvas, least = 1): Part =>
  listPart(rank, 'lines', text?.split('\n') ?? [], canvas, least);

/** Writes the parts of the generated pages. */

export type Row = readonly string[];

/** What a table shows for an item without a description. The test of the reference fails on it. */
export const UNDESCRIBED = 'NO DESCRIPTION';

export const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);
export const codes = (texts: readonly string[]): string => texts.map(code).join(', ');

/** A description as a sentence. Outside of code, Markdown would take `<seed>` for HTML. */
export function sentence(text: string | undefined): string {
  if (!text) return UNDESCRIBED;
  const escaped = text.replaceAll(/`[^`]*`|</g, (match) => (match === '<' ? '&lt;' : match));
  return /[.?]$/.test(escaped) ? escaped : `${escaped}.`;
}

export function table(head: Row, rows: readonly Row[]): string {
  const cell = (text: string): string => text.replaceAll(/\s+/g, ' ').replaceAll('|', '\\|');
  const line = (cells: Row): string => `| ${cells.map(cell).join(' | ')} |`.replaceAll('|  |', '| |');
  return rows.length === 0 ? '' : [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/** The anchor that GitHub creates for a heading. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');

export const linkTo = (heading: string, text = heading): string => `[${text}](#${anchorOf(heading)})`;

export function page(title: string, ...blocks: readonly string[]): string {
  const all = ['<!-- Generated from the code by npm run reference. Do not edit. -->', `# ${title}`, ...blocks];
  return `${all.filter((block) => block !== '').join('\n\n')}\n`;
}

/** Joins the rows that differ only in their first cell. */
export const merged = (rows: readonly Row[]): readonly Row[] =>
  [...Map.groupBy(rows, (row) => String(row.slice(1))).values()].map((equal) => {
    return [equal.map(([name]) => name).join(', '), ...(equal[0] ?? []).slice(1)];
  });

/** A list of names is replaced by its exceptions if that saves more than this many names. */
const LONG_LIST = 12;

/** Remembers where each row was shown first, so that later tables can refer to it. */
export class Shown {
  readonly #rows = new Map<string, { readonly place: string; readonly name: string }>();

  /** Returns the table of the new rows, and a sentence for those of each earlier place. `place` is a link. */
  table(place: string, head: Row, rows: readonly Row[]): string {
    const firstOf = (row: Row) => this.#rows.getOrInsert(String(row), { place, name: row[0] ?? '' });
    const byPlace = Map.groupBy(rows.map(firstOf), (first) => first.place);
    byPlace.delete(place);
    const sentences = [...byPlace].map(([earlier, same]) => {
      const others = [...this.#rows.values()].filter((one) => one.place === earlier && !same.includes(one));
      const isMost = others.length > 0 && same.length > others.length + LONG_LIST;
      const names = (isMost ? others : same).map(({ name }) => name).join(', ');
      return isMost ? `Everything in ${earlier} applies here too, except ${names}.` : `As in ${earlier}: ${names}.`;
    });
    const fresh = rows.filter((row) => firstOf(row).place === place);
    return [table(head, merged(fresh)), sentences.join(' ')].filter((block) => block !== '').join('\n\n');
  }
}

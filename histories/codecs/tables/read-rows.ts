/** Records how the rows of a guessed table were read, and which of their cells had no part in that. */
import { cellsText, Kinds, type Meaning, meaningText, type RowKind } from '../row-kinds.ts';
import type { Cells } from './cells.ts';
import type { Cell, Column } from './table.ts';

interface Kind {
  count: number;
  readonly row: number;
  readonly meaning: string;
  readonly unused: Set<Column>;
}

export class ReadRows {
  readonly #cells: Cells;
  /** A delete may be read as a read, so the word of the file tells kinds apart, too. */
  readonly #byWord = new Map<Cell, Kinds<Kind>>();
  readonly #shown: readonly Column[];
  readonly #withoutRole: readonly Column[];

  constructor(cells: Cells) {
    this.#cells = cells;
    const { start, end, duration, client, ...others } = cells.of;
    const known = [...Object.values(others), ...cells.fields.values(), ...cells.keyParts].filter(
      (one) => one !== undefined,
    );
    this.#shown = [...new Set([...cells.table.columns, ...known])].filter(
      (one) => ![start, end, duration, client].includes(one),
    );
    this.#withoutRole = this.#shown.filter((one) => !known.includes(one));
  }

  /** Call it right after the row was translated. */
  add(row: number, meaning: Meaning): void {
    const word = this.#cells.of.op?.at(row);
    let kinds = this.#byWord.get(word);
    if (kinds === undefined) {
      kinds = new Kinds();
      this.#byWord.set(word, kinds);
    }
    const kind =
      kinds.get(meaning) ??
      kinds.add(meaning, { count: 0, row, meaning: meaningText(meaning), unused: new Set(this.#withoutRole) });
    kind.count++;
    const { skipped } = this.#cells;
    if (skipped.size > 0) for (const [column, last] of skipped) if (last === row) kind.unused.add(column);
  }

  get kinds(): readonly RowKind[] {
    return [...this.#byWord.values()]
      .flatMap(({ all }) => all)
      .map(({ count, row, meaning, unused }) => ({
        count,
        line: this.#cells.table.lineOf(row),
        example: cellsText(this.#shown.map((column) => [column.name, column.at(row)])),
        meaning,
        unused: [...unused].map(({ name }) => name).filter((name) => name !== ''),
      }));
  }
}

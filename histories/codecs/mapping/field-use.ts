/**
 * Watches which fields of its records a mapping reads. The one rule: where a field of a successful operation is not read,
 * it always has the same value, or the mapping ignores it. Otherwise it may be an answer that was forgotten.
 */
import type { Json, JsonObject } from '../../../harness/core/json.ts';
import { canonical } from '../../values.ts';
import type { NamedCells, UnreadField } from '../row-kinds.ts';

/** A short list may be a tuple such as `[value, ok]`, so its elements are fields. A longer one is one value. */
const LONGEST_TUPLE = 8;

const hasFields = (cell: unknown): cell is JsonObject =>
  typeof cell === 'object' && cell !== null && !(Array.isArray(cell) && cell.length > LONGEST_TUPLE);

export const cellsOf = (record: JsonObject, prefix = ''): NamedCells =>
  Object.entries(record).flatMap(([name, cell]) =>
    hasFields(cell) ? cellsOf(cell, `${prefix}${name}.`) : [[prefix + name, cell]],
  );

/** The rows of one kind. */
export interface Rows {
  count: number;
  readonly id: number;
  readonly isAnswered: boolean;
}

/** A field in the rows of one kind. */
interface Use {
  readonly rows: Rows;
  /** How many rows have the field. Go leaves out a `false`, so a field also varies by being absent. */
  count: number;
  /** The first cell that was not read, and its line. */
  first: Json | undefined;
  line: number;
  /** The line of the first one that differs from it. */
  otherLine: number | undefined;
  /** Each of those cells is in an answer, and repeats its call. */
  isEcho: boolean;
}

const isSame = (one: Json | undefined, other: Json | undefined): boolean =>
  one === other || (typeof one === 'object' && typeof other === 'object' && canonical(one) === canonical(other));

/** One place in all records, such as `output.value`. It is the handler of the proxies for the objects in that place. */
class Field implements ProxyHandler<JsonObject> {
  readonly path: readonly string[];
  readonly inner = new Map<string, Field>();
  readonly uses: (Use | undefined)[] = [];
  readonly #now: { row: number };
  /** The last row in which the mapping read it. */
  readIn = -1;

  constructor(path: readonly string[], now: { row: number }) {
    this.path = path;
    this.#now = now;
  }

  at(name: string): Field {
    return this.inner.getOrInsertComputed(name, () => new Field([...this.path, name], this.#now));
  }

  get(target: JsonObject, name: string | symbol): unknown {
    const cell = target[name as string];
    if (cell === undefined || typeof name === 'symbol') return cell;
    const field = this.at(name);
    field.readIn = this.#now.row;
    return hasFields(cell) ? new Proxy(cell, field) : cell;
  }

  get all(): readonly Field[] {
    return [...this.inner.values()].flatMap((field) => [field, ...field.all]);
  }
}

export class FieldUse {
  readonly #now = { row: 0 };
  readonly #ofRead = new Field([], this.#now);
  readonly #ofPair = new Field([], this.#now);
  readonly #isPaired: boolean;

  constructor(isPaired: boolean) {
    this.#isPaired = isPaired;
  }

  /** The argument of `read`. */
  watched(row: JsonObject): JsonObject {
    this.#now.row++;
    return new Proxy(row, this.#ofRead);
  }

  /** The argument of `pair`. */
  watchedForId(record: JsonObject): JsonObject {
    return new Proxy(record, this.#ofPair);
  }

  /** Notes what was not read of the row that was watched last. */
  add(row: JsonObject, rows: Rows, line: number, answerLine: number): void {
    const { call, answer } = row;
    if (!this.#isPaired) this.#add(this.#ofRead, row, rows, line);
    else {
      if (hasFields(call)) this.#add(this.#ofRead.at('call'), call, rows, line);
      if (hasFields(answer)) this.#add(this.#ofRead.at('answer'), answer, rows, answerLine, call);
    }
  }

  /** Returns whether the record has a field. An empty one is a value, because JSON writes an Error as `{}`. */
  #add(parent: Field, record: JsonObject, rows: Rows, line: number, call?: Json): boolean {
    let isFilled = false;
    for (const name in record) {
      isFilled = true;
      const cell = record[name];
      const field = parent.at(name);
      const asked = hasFields(call) ? call[name] : undefined;
      field.uses[rows.id] ??= { rows, count: 0, first: undefined, line, otherLine: undefined, isEcho: true };
      const use = field.uses[rows.id] as Use;
      use.count++;
      if ((hasFields(cell) && this.#add(field, cell, rows, line, asked)) || field.readIn === this.#now.row) continue;
      use.isEcho &&= isSame(cell, asked);
      if (use.first === undefined) Object.assign(use, { first: cell, line });
      else if (use.otherLine === undefined && !isSame(cell, use.first)) use.otherLine = line;
    }
    return isFilled;
  }

  /** `unused` has the names of the fields that were not read, by the id of their kind of row. */
  end(ignore: readonly string[]): {
    readonly unused: readonly (string[] | undefined)[];
    readonly unread: readonly UnreadField[];
  } {
    const ofPair = new Set(this.#ofPair.all.map(({ path }) => path.join('.')));
    // What `pair` reads is an id only as far as the answer repeats it.
    for (const { path, uses } of this.#ofRead.inner.get('answer')?.all ?? [])
      if (uses.some((use) => use?.isEcho === false)) ofPair.delete(path.slice(1).join('.'));
    const [unused, unread] = [[] as string[][], [] as UnreadField[]];
    for (const { path, uses, readIn } of this.#ofRead.all) {
      const [name, inRecord] = [path.join('.'), path.slice(Number(this.#isPaired)).join('.')];
      const left = uses.filter((use): use is Use => use !== undefined && !use.isEcho);
      if (path[0] === 'call' && ofPair.has(inRecord)) continue;
      for (const { rows, first, otherLine } of left) {
        unused[rows.id] ??= [];
        if (first !== '' || otherLine !== undefined) unused[rows.id]?.push(name);
      }
      if (ignore.some((one) => [name, inRecord].some((whole) => `${whole}.`.startsWith(`${one}.`)))) continue;
      // An answer whose call is missing arrives as a call that timed out. Only such fields tell the two apart.
      const isOfAllCalls = this.#isPaired && path[0] === 'call' && readIn === -1;
      const varying = left
        .filter(({ rows }) => rows.isAnswered || isOfAllCalls)
        .find(
          ({ otherLine, first, count, rows }, _, [other]) =>
            otherLine !== undefined || !isSame(first, other?.first) || (first !== null && count < rows.count),
        );
      if (varying !== undefined) unread.push({ name, line: varying.otherLine ?? varying.line });
    }
    return { unused, unread };
  }
}

/** Counts the kinds of rows in a table, so that the user can see how each was read. Guessed and mapped files share it. */
import { excerptOf } from '../../harness/core/errors.ts';
import { isObject, type Json, objectOf } from '../../harness/core/json.ts';

/** The rows of a file that were read in the same way. */
export interface RowKind {
  /** How many rows are of this kind. */
  readonly count: number;
  /** The line of the example. */
  readonly line: number;
  /** The cells of one row: `op="cas" expected=5 new=2 result="nil"`. */
  readonly example: string;
  /** What that row was read as: `cas from=5 to=2 -> applied=true`. */
  readonly meaning: string;
  /** The fields that were not used in at least one of these rows. */
  readonly unused: readonly string[];
}

export interface Meaning {
  readonly f: string;
  readonly type: 'ok' | 'fail' | 'info';
  readonly input: Json;
  readonly output: Json;
}

export type NamedCells = readonly (readonly [name: string, cell: Json | undefined])[];

const MAX_CELLS = 24;

export function cellsText(cells: NamedCells): string {
  const filled = cells.filter(([, cell]) => cell !== undefined);
  const shown = filled.slice(0, MAX_CELLS).map(([name, cell]) => `${name}=${excerptOf(cell)}`);
  return [...shown, ...(filled.length > MAX_CELLS ? ['...'] : [])].join(' ');
}

/** If an own model gets the same fields as input and output, any of them may be the answer, so there is no arrow. */
export function meaningText(
  { f, type, input, output }: Meaning,
  { isOwn = false, unknown = 'outcome unknown' } = {},
): string {
  const textOf = (value: Json, known: Json): string =>
    isObject(value)
      ? cellsText(Object.entries(value).filter(([name, cell]) => cell !== objectOf(known)[name]))
      : value === known
        ? ''
        : excerptOf(value);
  const call = `${f} ${textOf(input, null)}`.trim();
  if (isOwn && type === 'ok' && isObject(input) && input === output) return call;
  const answer = type === 'ok' ? textOf(output, input) || 'ok' : type === 'fail' ? 'failed' : unknown;
  return `${call} -> ${answer}`;
}

const OF_TYPES = { ok: 1, fail: 2, info: 3 };
/** With more fields, the number of a form would lose digits. */
const LARGEST_FORM = 2 ** 48;
const formOf = (cell: Json | undefined): number => (cell === null ? 1 : cell === true ? 2 : cell === false ? 3 : 4);

/** Operations are of one kind if they have the same name and outcome, and `null`, `true` and `false` in the same fields. */
export class Kinds<Kind> {
  readonly #byName = new Map<string, Map<number, Kind>>();
  readonly all: Kind[] = [];

  get(meaning: Meaning): Kind | undefined {
    return this.#byName.get(meaning.f)?.get(Kinds.#form(meaning));
  }

  add(meaning: Meaning, kind: Kind): Kind {
    this.#byName.set(meaning.f, (this.#byName.get(meaning.f) ?? new Map()).set(Kinds.#form(meaning), kind));
    this.all.push(kind);
    return kind;
  }

  static #form({ type, output }: Meaning): number {
    let form = OF_TYPES[type];
    if (!isObject(output)) return 5 * form + formOf(output);
    for (const name in output) if (form < LARGEST_FORM) form = 5 * form + formOf(output[name]);
    return form;
  }
}

/** A field that varies, and that a mapping neither reads nor ignores. */
export interface UnreadField {
  /** Its path in the record: `output.success`. */
  readonly name: string;
  /** A line on which it differs from others. */
  readonly line: number;
}

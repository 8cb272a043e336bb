/**
 * Reads the cells of a row that all objects have in common: its key, its values and its outcome. What a column means
 * can depend on all rows, so each is looked at once before. Every cell that is not used becomes a doubt.
 */

import { excerptOf, type UserError } from '../../../harness/core/errors.ts';
import { exactNumber } from '../../../harness/core/input.ts';
import { type Json, stringifyJson } from '../../../harness/core/json.ts';
import { shellWord } from '../../../harness/core/wording.ts';
import { malformed } from '../decoded.ts';
import { type Guesses, MAPPING_ADVICE, unreadField } from '../doubts.ts';
import { parseEvent } from '../jsonl.ts';
import { jointKey, type PossibleKey } from '../possible-keys.ts';
import { SharedIds } from '../shared-ids.ts';
import { isHarmlessColumn, kindOfColumn, type Role } from './columns.ts';
import { type Cell, Column, NO_VALUE, type Table } from './table.ts';
import { isInterruption, isServerError, type Outcome, outcomeNamed, outcomeOfCode, truthOf } from './words.ts';

export const isEmpty = (cell: Cell): boolean =>
  cell === undefined || cell === null || (typeof cell === 'string' && cell.length < 12 && NO_VALUE.test(cell.trim()));

/** Go writes these into the fields that an operation does not use. */
export const isZero = (cell: Cell): boolean => cell === 0 || isEmpty(cell) || truthOf(cell) === false;

const MAX_STATUSES = 10;

export class Cells {
  readonly table: Table;
  readonly guesses: Guesses;
  readonly of: { [R in Role]?: Column | undefined };
  /** The columns that are fields in the value of a lock or a transfer, by the names of those fields. */
  readonly fields: ReadonlyMap<string, Column>;
  /** The columns that were joined to the key. */
  readonly keyParts: (Column | undefined)[] = [];
  /** For each column, the last row whose cell was not used. */
  readonly skipped = new Map<Column, number>();
  readonly #unread = new Set<Column>();
  readonly #writtenWords = new Set<string>();
  readonly #statuses = new Map<Cell, Outcome>();

  /** `keyNames` are the possible keys that are taken as the key. */
  constructor(table: Table, guesses: Guesses, keyNames: readonly string[]) {
    this.table = table;
    this.guesses = guesses;
    this.of = { ...table.end() };
    const { result, value, status } = this.of;
    // `result` is a name for the status, too.
    const isWord = (cell: Cell): boolean => typeof cell === 'string' && outcomeNamed(cell) !== undefined;
    if (
      result !== undefined &&
      value !== undefined &&
      status === undefined &&
      !/^output/i.test(result.name) &&
      this.find((row) => isWord(result.at(row))) !== undefined
    ) {
      if (
        this.find((row) => (!isEmpty(result.at(row)) && !isWord(result.at(row))) || isWord(value.at(row))) === undefined
      )
        Object.assign(this.of, { status: result, result: undefined });
    }
    if (table.isText && this.find((row) => this.of.key?.at(row) !== undefined) === undefined) this.of.key = undefined;
    this.fields = fieldColumns(table, this.of.op);
    const known = [...Object.values(this.of), ...this.fields.values()];
    for (const column of table.columns) if (!known.includes(column)) this.#readOther(column);
    for (const column of table.columns) if (keyNames.includes(column.name)) this.#addKey(column);
  }

  /** A `session` may be the client and the key. */
  get possibleKeys(): readonly PossibleKey[] {
    const { table, of } = this;
    const known = Object.values(of).filter((column) => column !== of.client || table.isChosen('client'));
    return table.columns
      .filter((column) => !known.includes(column) && kindOfColumn(column.name) === 'possible-key')
      .map((column) => ({ name: column.name, line: table.lineOf(0), values: () => table.cellsOf(column) }));
  }

  #addKey(column: Column): void {
    const { key } = this.of;
    this.keyParts.push(key, column);
    this.of.key = key === undefined ? column : new Column(key.name);
    for (let row = 0; key !== undefined && row < this.table.length; row++)
      this.of.key.set(row, jointKey([column.at(row), key.at(row)]));
  }

  /** The first row for which the test holds. */
  find(test: (row: number) => boolean): number | undefined {
    for (let row = 0; row < this.table.length; row++) if (test(row)) return row;
    return undefined;
  }

  #readOther(column: Column): void {
    const { name } = column;
    const kind = kindOfColumn(name);
    if (isHarmlessColumn(name) || kind === 'possible-key') return;
    if (kind === 'transaction' || kind === 'request') {
      const ids = new SharedIds(name, kind);
      for (let row = 0; row < this.table.length; row++)
        if (!isEmpty(column.at(row))) ids.add(column.at(row), this.of.client?.at(row), this.table.lineOf(row));
      ids.report(this.guesses);
      return;
    }
    if (kind === 'run' && new Set(this.table.cellsOf(column).filter((cell) => !isEmpty(cell))).size < 2) return;
    const { key } = this.of;
    const row = this.find((at) => !isEmpty(column.at(at)) && column.at(at) !== key?.at(at));
    if (row === undefined || (/^(?:id|)$/i.test(name) && this.#isUnique(column))) return;
    const isVersion = /^version$/i.test(name) && this.of.version === undefined;
    const mayBeClient = name !== '' && !isVersion && this.of.client === undefined;
    const meaning = this.guesses.choose({
      ...(name !== '' &&
        !isVersion && {
          advice: `If ${JSON.stringify(name)} has a role, such as status or applied, name that role with --columns.`,
        }),
      ...(mayBeClient && {
        advice: `If ${JSON.stringify(name)} is the client, use --columns ${shellWord(`client=${name}`)}.`,
      }),
      ...(/^output\./i.test(name) && { isNeeded: true }),
      ...unreadField<'key' | 'condition'>(
        name || `column ${this.table.columns.indexOf(column) + 1}`,
        this.table.lineOf(row),
        {
          ...(!isVersion && { key: `${excerptOf(name)} is ${key ? 'a part of ' : ''}the key` }),
          ...(isVersion && { condition: 'a write succeeds only at that version, and increases it by 1' }),
        },
      ),
    });
    if (meaning === 'key') this.#addKey(column);
    if (meaning === 'condition') Object.assign(this.of, { version: column, 'read-version': column });
  }

  /** Then it numbers the rows. */
  #isUnique(column: Column): boolean {
    const seen = new Set<Cell>();
    return this.find((row) => seen.size === seen.add(column.at(row)).size) === undefined;
  }

  /** Reports a cell that has no meaning for its operation. */
  unread(column: Column | undefined, row: number, advice?: string): void {
    this.skip(column, row);
    if (column === undefined || this.#unread.has(column)) return;
    this.#unread.add(column);
    this.guesses.choose({
      ...unreadField(column.name, this.table.lineOf(row)),
      isNeeded: column !== this.of.key,
      ...(advice && { advice }),
    });
  }

  /** The same, unless the cell is empty or zero. */
  unused(column: Column | undefined, row: number, advice?: string): void {
    if (column !== undefined && !isZero(column.at(row))) this.unread(column, row, advice);
    else this.skip(column, row);
  }

  /** Notes a cell that is not used, and raises no doubt. */
  skip(column: Column | undefined, row: number): void {
    if (column?.at(row) !== undefined) this.skipped.set(column, row);
  }

  expected(what: string, got: Cell, row: number, advice?: string): UserError {
    return malformed(
      this.table.file,
      this.table.lineOf(row),
      `expected ${what}, got ${got === undefined ? 'nothing' : excerptOf(got)}${advice ? `; ${advice}` : ''}`,
    );
  }

  /** For a value that no column has. */
  missing(role: Role, what: string, row: number): UserError {
    return this.expected(what, undefined, row, `name its column with --columns ${role}=NAME, or ${MAPPING_ADVICE}`);
  }

  /** Undefined if the row has none. */
  key(row: number): Json | undefined {
    const cell = this.of.key?.at(row) ?? undefined;
    if (typeof cell === 'object' || typeof cell === 'boolean')
      throw this.expected('a number or a text as the key', cell, row);
    return typeof cell === 'string' && this.table.isText ? wholeNumberIn(cell.trim()) : cell;
  }

  /** The value of a cell, with its type. */
  datum(cell: Cell): Json {
    if (typeof cell !== 'string' || !this.table.isText) return cell ?? null;
    const text = cell.trim();
    if (isEmpty(text)) return this.#writtenWords.has(text) ? text : null;
    if (text[0] !== '[' && text[0] !== '{') return this.#withoutZeros(wholeNumberIn(text));
    try {
      return parseEvent(text, this.table.file, 0);
    } catch {
      return text;
    }
  }

  /** `2.50` may be the number 2.5, or a name. */
  #withoutZeros(value: Json): Json {
    if (typeof value !== 'string' || !/^-?\d+[.,]\d*0$/.test(value)) return value;
    const meaning = this.guesses.choose({
      name: 'fractions',
      subject: `the value ${value}`,
      meanings: { numbers: 'zeros at the end of a fraction mean nothing', texts: 'values are compared as texts' },
    });
    return meaning === 'texts' ? value : wholeNumberIn(value.replace(/[.,]?0+$/, ''));
  }

  /** A word such as `none` or `NA` may be a value if it was written. Call this before `datum`. */
  noteWritten(row: number): void {
    const cell = this.of.value?.at(row);
    if (typeof cell !== 'string' || !this.table.isText || !isEmpty(cell)) return;
    if (/null|nil|^\\N$|^\s*$/i.test(cell)) return;
    const meaning = this.guesses.choose({
      name: 'words',
      subject: `the value ${excerptOf(cell)} on line ${this.table.lineOf(row)}`,
      meanings: { texts: 'it is a text', nil: 'it means no value' },
    });
    if (meaning === 'texts') this.#writtenWords.add(cell.trim());
  }

  /** What the columns for the status and the error say. Undefined if they say nothing. */
  outcome(row: number): Outcome | undefined {
    if (row === this.table.lostRow) return 'info';
    const { status, error, unknown } = this.of;
    const flag = unknown?.at(row);
    if (flag !== undefined && !isZero(flag)) {
      if (truthOf(flag)) return 'info';
      this.unread(unknown, row);
    }
    const ofStatus = status && this.#ofStatus(status, row);
    const reason = error?.at(row);
    if (reason === undefined || isZero(reason)) return ofStatus;
    const ofError =
      outcomeNamed(reason) ??
      (isInterruption(typeof reason === 'object' ? stringifyJson(reason) : reason) ? 'info' : 'error');
    if (ofStatus === undefined || ofStatus === ofError) return ofError;
    if (ofError === 'absent' || ofError === 'mismatch') return ofStatus === 'info' ? 'info' : ofError;
    if (ofStatus === 'ok' || ofError === 'ok') this.unread(error, row);
    if (ofStatus === 'error' && ofError !== 'ok') return ofError;
    // A request without an answer is often logged as failed.
    return ofStatus === 'fail' && (ofError === 'info' || isServerError(reason)) ? 'error' : ofStatus;
  }

  #ofStatus(column: Column, row: number): Outcome | undefined {
    const cell = column.at(row);
    const known = this.#statuses.get(cell);
    if (known !== undefined || isEmpty(cell)) return known;
    if (typeof cell === 'object') throw this.expected(`${column.name} to be ok, fail or unknown`, cell, row);
    // As a status, 0 is success in C and failure in a column of truth values.
    const truth = typeof cell !== 'number' || /ok|succe/i.test(column.name) ? truthOf(cell) : undefined;
    const outcome =
      outcomeNamed(cell) ??
      outcomeOfCode(cell) ??
      (isInterruption(cell) ? 'info' : undefined) ??
      (truth === undefined ? this.#ask(column, row) : truth ? 'ok' : 'error');
    this.#statuses.set(cell, outcome);
    return outcome;
  }

  #ask(column: Column, row: number): Outcome {
    const cell = column.at(row);
    if (this.guesses.doubts.filter(({ name }) => name.startsWith('status.')).length === MAX_STATUSES)
      throw this.expected(`${column.name} to be ok, fail or unknown`, cell, row);
    const meaning = this.guesses.choose({
      name: `status.${String(cell)
        .trim()
        .replaceAll(/[\s,=]+/g, '_')}`,
      subject: `the ${column.name} ${excerptOf(cell)} on line ${this.table.answerLineOf(row)}, which is not understood`,
      meanings: {
        unknown: 'such an operation may have happened',
        ok: `${excerptOf(cell)} means success`,
        fail: `${excerptOf(cell)} means that nothing happened`,
        mismatch: `${excerptOf(cell)} means that a cas found another value`,
      },
      isUnread: true,
    });
    return meaning === 'unknown' ? 'info' : meaning;
  }

  /** For a change without an answer, while others of its kind have one. */
  isBlankUnknown(row: number): boolean {
    const meaning = this.guesses.choose({
      name: 'blank',
      subject: `the ${this.of.op?.at(row)} on line ${this.table.lineOf(row)}, which does not say ok as others do`,
      meanings: { ok: 'it succeeded', unknown: 'it may not have happened' },
      isStrictestFirst: true,
    });
    return meaning === 'unknown';
  }

  /** The text of a failure. */
  reason(row: number): string | undefined {
    const cell = [this.of.error?.at(row), this.of.status?.at(row)].find((one) => !isZero(one));
    return typeof cell === 'string' || typeof cell === 'number' ? String(cell) : undefined;
  }

  /** The type of a completion that has no answer. */
  failure(outcome: Outcome, row: number, isRead: boolean): 'fail' | 'info' {
    if (outcome === 'fail' || outcome === 'info') return outcome;
    if (isRead) return 'fail';
    const meaning = this.guesses.choose({
      name: 'errors',
      subject: `the failure on line ${this.table.lineOf(row)}`,
      meanings: { fail: 'an operation with an error did not happen', unknown: 'it may have happened' },
      isStrictestFirst: true,
    });
    return meaning === 'fail' ? 'fail' : 'info';
  }
}

const FIELDS: readonly (readonly [op: RegExp, column: RegExp, field: string])[] = [
  [/^(?:acquire|release)$/i, /^(?:fenc(?:e|ing).?)?token$|^fence$/i, 'token'],
  [/^(?:acquire|release)$/i, /^owner$/i, 'client'],
  [/^(?:acquire|release)$/i, /^permits$/i, 'permits'],
  [/^transfer$/i, /^amount$/i, 'amount'],
];

function fieldColumns(table: Table, op: Column | undefined): ReadonlyMap<string, Column> {
  return new Map(
    FIELDS.flatMap(([verb, name, field]) => {
      const column = table.columns.find((one) => name.test(one.name));
      const isUsed = column && op && table.cellsOf(op).some((cell) => verb.test(String(cell).trim()));
      return isUsed ? [[field, column] as const] : [];
    }),
  );
}

/** A column of numbers with gaps is often exported as `5.0`. Other fractions stay text, because `1.10` may be a name. */
function wholeNumberIn(text: string): Json {
  const digits = /^(0|-?[1-9]\d*)(?:[.,]0{1,2})?$/.exec(text)?.[1];
  return digits === undefined ? text : exactNumber(digits);
}

/** One operation of a row, in the vocabulary of its object. */
export interface Operation {
  readonly f: string;
  readonly input: Json;
  readonly type: 'ok' | 'fail' | 'info';
  /** The same as the input, unless the type is `ok`. */
  readonly output: Json;
  /** Another operation that the row stands for, with the same times. */
  readonly also?: Operation;
  /** A delete that says that there was a value. */
  readonly hasFound?: boolean;
}

/** Translates the rows of one kind of object. */
export interface Translation {
  /** `isOpen`: the row has no end. */
  operation(row: number, isOpen: boolean): Operation;
  readonly isNilSeen?: boolean;
  readonly hasCounts?: boolean;
  readonly notes?: readonly string[] | undefined;
}

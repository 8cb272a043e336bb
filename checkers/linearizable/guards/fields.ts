/**
 * Finds reads of fields that a model never gets, such as `operation.key`, or `input.client` after a mapping. A read counts
 * only if a value there changes the result, so `input.op ?? f` is no mistake. Other absent fields of an input may be optional.
 */
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import { outputOf } from '../operation-classes.ts';

export interface Field {
  readonly of: 'operation' | 'input' | 'output';
  readonly name: string;
}

/** Where an operation has what a mapping returns under these names. */
const PLACES = new Map<string, 'f' | 'outcome' | 'process' | 'callTime' | 'returnTime'>([
  ['op', 'f'],
  ['outcome', 'outcome'],
  ['client', 'process'],
  ['start', 'callTime'],
  ['end', 'returnTime'],
]);
/** JSON.stringify asks for the last one. */
const OPTIONAL = ['input', 'output', 'completion', 'error', 'toJSON'];
const MAX_VALUES = 8;

const holderOf = (operation: object, { of }: Pick<Field, 'of'>): object =>
  of === 'operation' ? operation : Object(Reflect.get(operation, of));

export class AbsentFields<V extends Vocabulary> {
  readonly #history: readonly Operation<V>[];
  readonly #withheld: readonly string[];
  readonly #isAbsent = new Map<string, boolean>();

  constructor(history: readonly Operation<V>[], withheld: readonly string[]) {
    this.#history = history;
    this.#withheld = withheld;
  }

  /** The fields that the call reads, and that no operation of the history has. */
  readBy(call: (operation: Operation<V>) => unknown, operation: Operation<V>): readonly Field[] {
    const read = new Map<string, Field>();
    const watched = <T extends object>(target: T, of: Field['of']): T =>
      new Proxy(target, {
        get: (_, name) => {
          if (typeof name === 'string' && !(name in target) && !OPTIONAL.includes(name))
            if (of === 'operation' || this.#withheld.includes(name)) read.set(`${of}.${name}`, { of, name });
          return Reflect.get(target, name);
        },
      });
    let given = operation;
    for (const of of this.#withheld.length === 0 ? [] : (['input', 'output'] as const)) {
      const value: unknown = Reflect.get(operation, of);
      if (typeof value === 'object' && value !== null) given = { ...given, [of]: watched(value, of) } as Operation<V>;
    }
    call(watched(given, 'operation'));
    return [...read.values()].filter((field) => this.#lacks(field));
  }

  /** A read from a copy of the input cannot be watched, so each of these has to be tried. */
  get ofInputs(): readonly Field[] {
    return this.#withheld.map((name): Field => ({ of: 'input', name })).filter((field) => this.#lacks(field));
  }

  #lacks(field: Field): boolean {
    const path = `${field.of}.${field.name}`;
    const isAbsent = this.#isAbsent.get(path) ?? !this.#history.some((one) => field.name in holderOf(one, field));
    this.#isAbsent.set(path, isAbsent);
    return isAbsent;
  }
}

/** The field is not enumerable, so it does not get into a state with a copy of the input. */
export function withField<O extends object>(operation: O, field: Field, value: unknown): O {
  const holder = Object.defineProperty({ ...holderOf(operation, field) }, field.name, { value });
  return field.of === 'operation' ? (holder as O) : { ...operation, [field.of]: holder };
}

/** What the author probably expects in the field. */
export function meantValue<V extends Vocabulary>(operation: Operation<V>, { name }: Field): unknown {
  const place = PLACES.get(name);
  return Object(operation.input)[name] ?? Object(outputOf(operation))[name] ?? (place && operation[place]);
}

/** Readers renumber clients and times, so the values that the field may be compared with are tried, too. */
export function valuesToTry<V extends Vocabulary>(operation: Operation<V>, field: Field, state: unknown): unknown[] {
  const meant = meantValue(operation, field);
  if (meant !== undefined && !(PLACES.has(field.name) && typeof meant === 'number')) return [meant];
  const nearby = [operation.input, outputOf(operation), state].flatMap((one) =>
    typeof one === 'object' && one !== null ? Object.values(one).slice(0, MAX_VALUES) : [one],
  );
  return [meant, operation.f, operation.outcome, ...nearby];
}

/** The parts of an operation that a model may take in place of the field, as in `input.client ?? process`. */
export const fallbacksOf = <V extends Vocabulary>(operation: Operation<V>, field: Field): readonly unknown[] =>
  [
    meantValue(operation, field),
    operation.f,
    operation.outcome,
    operation.input,
    outputOf(operation),
    ...Object.values(Object(operation.input)).slice(0, MAX_VALUES),
  ].filter((value) => value != null);

/** The names and the plain values in an input, as texts. */
export function textsIn(value: unknown, depth = 4): readonly string[] {
  if (typeof value !== 'object' || value === null) return value == null ? [] : [String(value)];
  return depth === 0 ? [] : Object.entries(value).flatMap(([name, inner]) => [name, ...textsIn(inner, depth - 1)]);
}

export function absentFieldText(method: string, { of, name }: Field): string {
  const place = PLACES.get(name);
  const advice =
    place === undefined
      ? 'an operation has f, input, output, outcome and process'
      : `${place === 'f' || place === 'outcome' ? `read operation.${place}, or ` : ''}put the value into the input under another name`;
  return `${method} reads ${of}.${name}, which it never gets; ${advice}`;
}

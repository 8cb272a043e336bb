/**
 * Chooses the few fields of a message that a step shows: those that carry a value of the violation, say what an answer is,
 * or have changed since the story last named them. It knows no protocol, and compares the messages of the run instead.
 */
import { type Field, fieldsOf, namesOf, textOfValue } from './content.ts';

export interface Said {
  readonly name: string | undefined;
  readonly from: string;
  /** The decoded message. */
  readonly content: unknown;
  /** It goes back to the sender of the message that caused it. */
  readonly isAnswer?: boolean | undefined;
}

export interface Choosing {
  /** The number of fields that are shown because they have changed. */
  readonly changes?: number;
  /** The number of all fields that are shown. */
  readonly limit?: number;
  /** Shown in any case. */
  isWanted?(field: Field): boolean;
}

const MAX_FIELDS = 3;
const MAX_CHANGES = 2;
/** The usual names of the numbers that pair a request with its answer. */
const SERIAL = /^(?:(?:msg|message|req|request|rpc|call)_?id|id|in_?reply_?to|seq|sequence|session|request|nonce)$/i;

export const isSerial = (field: Field): boolean => SERIAL.test(nameOf(field));

/** One object serves one story. Ask it in the order in which a person reads the messages. */
export class FieldChoice {
  readonly #carries: (field: Field) => boolean;
  /** By the last name of a field: its values in the run. */
  readonly #values = new Map<string, Set<string>>();
  /** By the name of a message: the paths of its fields. */
  readonly #paths = new Map<string | undefined, Set<string>>();
  /** Names of ids and digests that stand for a thing, such as a command, because different messages share their value. */
  readonly #shared = new Set<string>();
  readonly #told = new Map<string, string>();
  readonly #inStep = new Set<string>();

  /** `run` has the messages of the run, or a sample of each name. `carries` recognizes the values of the violation. */
  constructor(run: Iterable<Said>, carries: (field: Field) => boolean) {
    this.#carries = carries;
    // By the name of a field, and then by a sender and a value: the names of the messages that have it.
    const uses = new Map<string, Map<string, Set<string>>>();
    for (const { name, from, content, isAnswer } of run) {
      for (const field of fieldsOf(content)) {
        const [names, text] = [namesOf(field), textOfValue(field.value)];
        addTo(this.#paths, name, names.join('.'));
        for (const [at, one] of names.entries()) addTo(this.#values, one, at === names.length - 1 ? text : '{...}');
        if (isAnswer && typeof field.value !== 'string') continue;
        const own = uses.get(nameOf(field)) ?? new Map<string, Set<string>>();
        uses.set(nameOf(field), own);
        addTo(own, `${from} ${text}`, name ?? '');
      }
    }
    for (const [name, own] of uses)
      if (3 * [...own.values()].filter(({ size }) => size > 1).length >= own.size) this.#shared.add(name);
  }

  /** A value of the violation is shown once in each step. */
  beginStep(): void {
    this.#inStep.clear();
  }

  /** The step has said this in its own words, such as the term in `becomes leader of term 2`. */
  know(name: string, value: unknown): void {
    this.#told.set(name, textOfValue(value));
    this.#inStep.add(`${name.split('.').at(-1)} ${textOfValue(value)}`);
  }

  /** `term 2, voteGranted true`, in the order of the message. Undefined if no field matters. */
  text(message: Said, { changes = MAX_CHANGES, limit = MAX_FIELDS, isWanted }: Choosing = {}): string | undefined {
    const fields = fieldsOf(message.content);
    const isOfClient = /^c\d+$/.test(message.from);
    const verdict = fields.find(({ value }) =>
      message.isAnswer ? isWord(value) || typeof value === 'boolean' : isOfClient && isWord(value),
    );
    const labelled = fields.map((field) => ({ field, label: this.#labelOf(field, message) }));
    const chosen = new Set<Field>();
    const take = (most: number, fits: (field: Field, label: string) => boolean): void => {
      for (const { field, label } of labelled) {
        if (chosen.size >= Math.min(most, limit) || chosen.has(field) || !fits(field, label)) continue;
        chosen.add(field);
        this.know(label, field.value);
      }
    };
    const isNew = (field: Field): boolean => !this.#inStep.has(`${nameOf(field)} ${textOfValue(field.value)}`);
    take(limit, (field) => isWanted?.(field) === true);
    take(limit, (field) => field === verdict && changes > 0 && isNew(field));
    take(limit, (field) => this.#carries(field) && isNew(field));
    const most = changes < MAX_CHANGES ? changes : Math.max(changes, chosen.size + 1);
    // Data, words and flags say more than counters.
    for (const isOfRank of [hasNameOfValue, isFlag, () => true]) {
      take(most, (field, label) => {
        const isNoise = isOfClient && isSerial(field);
        return isOfRank(field) && !isNoise && isNew(field) && this.#hasChanged(field, label);
      });
    }
    const texts = labelled.filter(({ field }) => chosen.has(field));
    return texts.map(({ field, label }) => `${label} ${shortText(field.value)}`).join(', ') || undefined;
  }

  #hasChanged(field: Field, label: string): boolean {
    const { value } = field;
    const name = nameOf(field);
    if (value === 0 || value instanceof Uint8Array || (this.#values.get(name)?.size ?? 0) < 2) return false;
    if ((isSerial(field) || isOpaque(value)) && !this.#shared.has(name)) return false;
    return textOfValue(value) !== (this.#told.get(label) ?? 'false');
  }

  /** Its last name, and an earlier one if such messages have that name twice: `accepted.ballot` beside `ballot`. */
  #labelOf(field: Field, { name }: Said): string {
    const [names, last] = [namesOf(field), nameOf(field)];
    const others = [...(this.#paths.get(name) ?? [])]
      .filter((path) => path !== names.join('.'))
      .map((path) => path.split('.'))
      .filter((path) => path.at(-1) === last);
    const own = names.find((one) => !others.some((path) => path.includes(one)));
    return others.length === 0 || own === undefined ? last : `${own}.${last}`;
  }
}

export const nameOf = (field: Field): string => namesOf(field).at(-1) ?? '';

export const hasNameOfValue = (field: Field): boolean =>
  /^(?:v|val|value|message|element|item|data)s?$/i.test(nameOf(field));

function addTo<Key>(sets: Map<Key, Set<string>>, key: Key, item: string): void {
  sets.set(key, (sets.get(key) ?? new Set<string>()).add(item));
}

/** Signatures, digests and random ids tell a reader little. */
export const isOpaque = (value: unknown): boolean =>
  value instanceof Uint8Array || /^(?![a-z-]+$)[\w-]{15,}$/.test(textOfValue(value));

const isWord = (value: unknown): boolean => typeof value === 'string' && /^[a-z][a-zA-Z_-]{0,13}$/.test(value);

/** It selects a branch of the code, or is a list of names such as nodes. */
const isFlag = ({ value }: Field): boolean =>
  Array.isArray(value)
    ? value.every((item) => typeof item === 'string')
    : typeof value === 'boolean' || value === null || isWord(value);

const OPAQUE_LENGTH = 6;

const shortText = (value: unknown): string =>
  typeof value === 'string' && isOpaque(value) ? `${value.slice(0, OPAQUE_LENGTH)}…` : textOfValue(value);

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
    const uses = new Map<string, string | undefined>();
    for (const { name, from, content, isAnswer } of run) {
      for (const field of fieldsOf(content)) {
        const [names, text] = [namesOf(field), textOfValue(field.value)];
        addTo(this.#paths, name, names.join('.'));
        for (const [at, one] of names.entries()) addTo(this.#values, one, at === names.length - 1 ? text : '{...}');
        if (isAnswer && !isOpaque(field.value)) continue;
        const use = `${from} ${names.at(-1)} ${text}`;
        if (uses.has(use) && uses.get(use) !== name) this.#shared.add(names.at(-1) ?? '');
        uses.set(use, name);
      }
    }
  }

  /** A value of the violation is shown once in each step. */
  beginStep(): void {
    this.#inStep.clear();
  }

  /** The step has said this in its own words, such as the term in `becomes leader of term 2`. */
  know(name: string, value: unknown): void {
    this.#told.set(name, textOfValue(value));
    this.#inStep.add(`${name} ${textOfValue(value)}`);
  }

  /** `term 2, voteGranted true`, in the order of the message. Undefined if no field matters. */
  text(message: Said, { changes = MAX_CHANGES, limit = MAX_FIELDS, isWanted }: Choosing = {}): string | undefined {
    const fields = fieldsOf(message.content);
    const verdict = fields.find(({ value }) => isWord(value) || (message.isAnswer && typeof value === 'boolean'));
    const labelled = fields.map((field) => ({ field, label: this.#labelOf(field, message) }));
    const chosen = new Set<Field>();
    const take = (most: number, fits: (field: Field, label: string) => boolean): void => {
      for (const { field, label } of labelled) {
        if (chosen.size >= Math.min(most, limit) || chosen.has(field) || !fits(field, label)) continue;
        chosen.add(field);
        this.know(label, field.value);
      }
    };
    const isNew = ({ value }: Field, label: string): boolean => !this.#inStep.has(`${label} ${textOfValue(value)}`);
    take(limit, (field) => isWanted?.(field) === true);
    take(limit, (field, label) => field === verdict && changes > 0 && isNew(field, label));
    take(limit, (field, label) => this.#carries(field) && isNew(field, label));
    const most = Math.max(changes, chosen.size + Math.min(1, changes));
    // Words and flags select a branch of the code, so they say more than counters.
    take(most, (field, label) => isFlag(field.value) && this.#hasChanged(field, label));
    take(most, (field, label) => this.#hasChanged(field, label));
    const texts = labelled.filter(({ field }) => chosen.has(field));
    return texts.map(({ field, label }) => `${label} ${shortText(field.value)}`).join(', ') || undefined;
  }

  #hasChanged(field: Field, label: string): boolean {
    const { value } = field;
    const name = namesOf(field).at(-1) ?? '';
    if (value === 0 || value instanceof Uint8Array || (this.#values.get(name)?.size ?? 0) < 2) return false;
    if ((SERIAL.test(name) || isOpaque(value)) && !this.#shared.has(name)) return false;
    return textOfValue(value) !== (this.#told.get(label) ?? 'false');
  }

  /** The end of its path that no other field of such messages has: `value`, or `accepted.ballot` beside `ballot`. */
  #labelOf(field: Field, { name }: Said): string {
    const names = namesOf(field);
    const others = [...(this.#paths.get(name) ?? [])].filter((path) => path !== names.join('.'));
    const ends = names.map((_, at) => names.slice(-1 - at).join('.'));
    return ends.find((end) => !others.some((path) => `.${path}`.endsWith(`.${end}`))) ?? names.join('.');
  }
}

function addTo<Key>(sets: Map<Key, Set<string>>, key: Key, item: string): void {
  sets.set(key, (sets.get(key) ?? new Set<string>()).add(item));
}

/** Signatures, digests and random ids tell a reader little. */
export const isOpaque = (value: unknown): boolean =>
  value instanceof Uint8Array || /^(?![a-z-]+$)[\w-]{15,}$/.test(textOfValue(value));

const isWord = (value: unknown): boolean => typeof value === 'string' && /^[a-z][a-zA-Z_-]{0,13}$/.test(value);

const isFlag = (value: unknown): boolean =>
  typeof value === 'boolean' || value === null || isWord(value) || textOfValue(value) === '[]';

const OPAQUE_LENGTH = 6;

const shortText = (value: unknown): string =>
  typeof value === 'string' && isOpaque(value) ? `${value.slice(0, OPAQUE_LENGTH)}…` : textOfValue(value);

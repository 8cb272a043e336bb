/**
 * Reads the usual lines of history.jsonl faster than `JSON.parse`, and into objects that need less memory: those whose
 * fields are in the order in which the harness writes them, and whose value is a key or a key with a scalar.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Op, OpType } from '../op.ts';
import type { RepeatedValues } from './repeated-values.ts';

const WHOLE = String.raw`(?:0|[1-9]\d{0,14})`;
/** Longer strings are left to `JSON.parse`, because in V8 their slice would keep the whole text in memory. */
const SCALAR = String.raw`(?:${WHOLE}|null|"[^"\\\0-\x1f]{0,12}")`;
/** The pattern checks everything, so that the reader only has to pick the values. */
const USUAL_LINE = new RegExp(
  [
    String.raw`\{"index": ?${WHOLE}`,
    `"time": ?${WHOLE}`,
    `"process": ?${WHOLE}`,
    '"type": ?"(?:invoke|ok|fail|info)"',
    String.raw`"f": ?"[\w-]{1,12}"`,
    String.raw`"value": ?\{"key": ?${SCALAR}(?:, ?"value": ?${SCALAR})?\}\}`,
  ].join(', ?'),
  'y',
);

const [SPACE, QUOTE, COMMA, ZERO] = [32, 34, 44, 48];

export class UsualLines {
  readonly #values: RepeatedValues;
  readonly #functions: string[] = [];
  #text = '';
  #at = 0;

  constructor(values: RepeatedValues) {
    this.#values = values;
  }

  /** Reads the line from `from` to `to`. Returns undefined if it is not a usual one. */
  read(text: string, from: number, to: number): Op | undefined {
    USUAL_LINE.lastIndex = from;
    if (!USUAL_LINE.test(text) || USUAL_LINE.lastIndex !== to) return undefined;
    this.#text = text;
    this.#at = from;
    this.#enter('index');
    const index = this.#whole();
    this.#enter('time');
    const time = this.#whole();
    this.#enter('process');
    const process = this.#whole();
    this.#enter('type');
    const type = this.#type();
    this.#enter('f');
    const f = this.#function();
    this.#enter('value');
    return { index, time, process, type, f, value: this.#value() };
  }

  /** Moves from the brace or comma before a field to its value. */
  #enter(name: string): void {
    let at = this.#at + 1;
    if (this.#text.charCodeAt(at) === SPACE) at++;
    at += name.length + '"":'.length;
    this.#at = this.#text.charCodeAt(at) === SPACE ? at + 1 : at;
  }

  #whole(): number {
    const text = this.#text;
    let value = 0;
    let at = this.#at;
    for (let digit = text.charCodeAt(at) - ZERO; digit >= 0 && digit <= 9; digit = text.charCodeAt(++at) - ZERO)
      value = 10 * value + digit;
    this.#at = at;
    // V8 stores a small integer without a box only if it was computed as one.
    return value < 2 ** 31 ? value | 0 : value;
  }

  #type(): OpType {
    // The third characters of `invoke`, `ok"`, `fail` and `info` differ.
    const third = this.#text.charAt(this.#at + 3);
    const type = third === 'v' ? 'invoke' : third === '"' ? 'ok' : third === 'i' ? 'fail' : 'info';
    this.#at += type.length + 2;
    return type;
  }

  #function(): string {
    const text = this.#text;
    const from = this.#at + 1;
    for (const f of this.#functions) {
      let same = 0;
      while (same < f.length && f.charCodeAt(same) === text.charCodeAt(from + same)) same++;
      if (same < f.length || text.charCodeAt(from + same) !== QUOTE) continue;
      this.#at = from + same + 1;
      return f;
    }
    // The name of a property is unique in V8, so comparing it compares addresses.
    const [f = ''] = Object.keys({ [this.#string()]: null });
    if (this.#functions.length < MAX_FUNCTIONS) this.#functions.push(f);
    return f;
  }

  #value(): Json {
    this.#enter('key');
    const key = this.#scalar();
    if (this.#text.charCodeAt(this.#at) !== COMMA) return this.#values.key(key);
    this.#enter('value');
    return this.#values.entry(key, this.#scalar());
  }

  #scalar(): Json {
    const first = this.#text.charCodeAt(this.#at);
    if (first === QUOTE) return this.#string();
    if (first <= ZERO + 9) return this.#whole();
    this.#at += 'null'.length;
    return null;
  }

  #string(): string {
    const from = this.#at + 1;
    this.#at = this.#text.indexOf('"', from) + 1;
    return this.#text.slice(from, this.#at - 1);
  }
}

const MAX_FUNCTIONS = 16;

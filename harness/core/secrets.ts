/**
 * Secrets: `{{secret.TOKEN}}` stands for the environment variable TOKEN. Plans and files keep the placeholder, and the
 * value is read where it is used. Text that is stored or printed goes through `hideSecrets`, which puts the placeholder
 * in place of the value and of its parts; nothing is hidden before it is judged. Values are remembered for the whole thread, as the variables are, so
 * that any error can hide them.
 */
import { stringifyJson } from './json.ts';
import { MIN_PART_LENGTH, partsOf } from './secret-parts.ts';
import { tokens } from './tokens.ts';

export const SECRET = /\{\{\s*secret\.([A-Za-z_]\w*)\s*\}\}/g;

const PLACEHOLDER = /\{\{(?:secret|token)\.[\w.]+\}\}/;
const HTML_NAMES: { readonly [character: string]: string } = { '&': 'amp', '<': 'lt', '>': 'gt', '"': 'quot' };
const JSON_LETTERS: { readonly [character: string]: string } = {
  '\b': 'b',
  '\t': 't',
  '\n': 'n',
  '\f': 'f',
  '\r': 'r',
};
/** From this length on, a text that was cut off inside a secret loses the rest of it, too. */
const MIN_PREFIX_LENGTH = 6;
/** A shorter word or number may be one of the run itself, such as the name of a field or a written value. */
const MIN_WORD_LENGTH = 12;
const BASE64_DIGIT = /[\w+/-]/;

/** Whether a text is too unusual to occur in a run by chance. */
const isDistinct = (text: string): boolean =>
  text.length >= (/^(?:[a-z _-]+|\d+)$/i.test(text) ? MIN_WORD_LENGTH : MIN_PREFIX_LENGTH);

/** What `hideReversibly` can undo, by the ending of the placeholder. */
const ENCODINGS: { readonly [ending: string]: (text: string) => string } = {
  '': (text) => text,
  '.base64': (text) => Buffer.from(text).toString('base64'),
  '.base64url': (text) => Buffer.from(text).toString('base64url'),
  '.hex': (text) => Buffer.from(text).toString('hex'),
  '.url': (text) => encodeURIComponent(text.toWellFormed()),
  '.json': (text) => JSON.stringify(text).slice(1, -1),
};

/** A text that gives a secret away. In base64, the digits before and after it can have some bits of the secret, too. */
interface Form {
  readonly text: string;
  readonly sharesBefore?: boolean;
  readonly sharesAfter?: boolean;
}

class Secrets {
  readonly values = new Map<string, string>();
  /** The distinct values and parts, and their encodings, the longest first. Each has its own placeholder, such as `{{secret.ACCOUNT.2}}`. */
  reversible = new Map<string, string>();
  /** The placeholder for each text that gives a secret away, the longest text first. */
  #forms: (Form & { readonly placeholder: string })[] = [];
  #pattern: RegExp | undefined;

  get longest(): number {
    return this.#forms[0]?.text.length ?? 0;
  }

  add(variable: string, value: string): void {
    if (this.values.get(variable) === value) return;
    this.values.set(variable, value);
    const parts = partsOf(value);
    const named = [value, ...parts].flatMap((text, at) =>
      Object.entries(isDistinct(text) ? ENCODINGS : {}).map(
        ([ending, encode]) => [`{{secret.${variable}${at === 0 ? '' : `.${at}`}${ending}}}`, encode(text)] as const,
      ),
    );
    const others = [...this.reversible].filter(([placeholder]) => placeholder.split(/[.}]/)[1] !== variable);
    this.reversible = new Map([...others, ...named].sort(([, a], [, b]) => b.length - a.length));
    const forms = formsOf(value, parts).map((form) => ({ ...form, placeholder: `{{secret.${variable}}}` }));
    this.#forms = [...this.#forms, ...forms].sort((a, b) => b.text.length - a.text.length);
    // A placeholder comes first and stays, because a secret may be a part of it.
    const groups = this.#forms.map(({ text }) => {
      const group = `(${[...text].map(spellingsOf).join('')})`;
      // Shorter values occur in any text, so they are hidden only as whole words.
      return text.length < MIN_PART_LENGTH ? `(?<![a-z\\d])${group}(?![a-z\\d])` : group;
    });
    this.#pattern = new RegExp([PLACEHOLDER.source, ...groups].join('|'), 'gi');
  }

  hide(text: string): string {
    const hidden = this.hideWhole(text, () => true);
    return this.#forms.reduce((rest, form) => withoutPrefixes(rest, form.text, form.placeholder), hidden);
  }

  /** Leaves the beginnings of secrets in texts that were cut off. */
  hideWhole(text: string, isHidden: (found: string) => boolean): string {
    const pattern = this.#pattern;
    if (pattern === undefined) return text;
    let [hidden, from] = ['', 0];
    const digitsAt = (at: number, isShared = false): number => Number(isShared && BASE64_DIGIT.test(text.charAt(at)));
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      const form = this.#forms[match.findLastIndex((group) => group !== undefined) - 1];
      if (form === undefined || !isHidden(match[0])) continue;
      hidden += text.slice(from, match.index - digitsAt(match.index - 1, form.sharesBefore)) + form.placeholder;
      from = pattern.lastIndex + digitsAt(pattern.lastIndex, form.sharesAfter);
    }
    return hidden + text.slice(from);
  }
}

const secrets = new Secrets();

export const addSecret = (variable: string, value: string): void => secrets.add(variable, value);

/** The variables that were read so far, for a thread that has no environment of its own. */
export const knownSecrets = (): { readonly [variable: string]: string } => Object.fromEntries(secrets.values);

export const hasSecrets = (): boolean => secrets.values.size > 0 || !tokens.isEmpty;

/** The length of the longest text that `hideSecrets` looks for, before any escaping. */
export const longestSecret = (): number => Math.max(secrets.longest, tokens.longest);

/** Whether a secret or a token is hidden in this plain data. */
export const hasPlaceholder = (data: object): boolean => PLACEHOLDER.test(stringifyJson(data));

/** Call this before a text is shortened. Tokens come first, because a secret may be a word in them. */
export const hideSecrets = (text: string): string => secrets.hide(tokens.hide(text));

/** The same for all texts in plain data, except for those in `kept`. Data without secrets is returned as it is. */
export function hideSecretsIn<T>(data: T, kept?: ReadonlySet<string>): T {
  if (!hasSecrets()) return data;
  const text = (one: string): string => (kept?.has(one) ? one : hideSecrets(one));
  const name = (one: string): string => (kept?.has(one) ? one : secrets.hideWhole(tokens.hide(one), isDistinct));
  return changed(data, { text, name }) as T;
}

/**
 * For the values of invocations, which must be sent again. They have a secret only if a generator has passed on an
 * answer, so an ordinary word is there by chance, and stays. A spelling that is not in `ENCODINGS` is hidden, too, and is
 * sent again as the plain value.
 */
export function hideReversibly<T>(data: T): T {
  if (secrets.reversible.size === 0) return data;
  const text = (one: string): string => {
    let rest = one;
    for (const [placeholder, value] of secrets.reversible)
      if (rest.includes(value)) rest = replaceBesidePlaceholders(rest, value, placeholder);
    return secrets.hideWhole(rest, isDistinct);
  };
  return changed(data, { text }) as T;
}

/** A secret may be a part of a placeholder. */
const replaceBesidePlaceholders = (text: string, value: string, by: string): string =>
  text.replaceAll(new RegExp(`${PLACEHOLDER.source}|${RegExp.escape(value)}`, 'g'), (found) =>
    found === value ? by : found,
  );

/** Undoes `hideReversibly`. */
export function revealSecretsIn<T>(data: T): T {
  const text = (one: string): string =>
    one.replaceAll(
      /\{\{secret\.([\w.]+)\}\}/g,
      (all, name: string) => secrets.values.get(name) ?? secrets.reversible.get(all) ?? all,
    );
  return secrets.values.size === 0 ? data : (changed(data, { text }) as T);
}

interface Change {
  text(text: string): string;
  /** For the names of fields. */
  name?(name: string): string;
}

/** The fields with the result of an operation, the answer of an API and the rows of a rule. Only there may a number become a placeholder. */
const FOREIGN_FIELDS = new Set(['value', 'body', 'rows']);

function changed(data: unknown, change: Change, isForeign = false): unknown {
  if (typeof data === 'string') return change.text(data);
  if (isForeign && (typeof data === 'number' || typeof data === 'bigint') && `${data}`.length >= MIN_PREFIX_LENGTH) {
    const text = change.name === undefined ? '' : change.text(`${data}`);
    return /^\{\{[\w.]+\}\}$/.test(text) ? text : data;
  }
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return data;
  if ('toJSON' in data && typeof data.toJSON === 'function') return changed(data.toJSON(), change, isForeign);
  const isList = Array.isArray(data);
  let isSame = true;
  const fields = Object.entries(data).map(([name, value]) => {
    const field = [
      isList ? name : (change.name?.(name) ?? name),
      changed(value, change, isForeign || FOREIGN_FIELDS.has(name)),
    ] as const;
    isSame &&= field[0] === name && Object.is(field[1], value);
    return field;
  });
  if (isSame) return data;
  return isList ? fields.map(([, value]) => value) : Object.fromEntries(fields);
}

/** The value, its parts, and their encodings. */
function formsOf(value: string, parts: readonly string[]): readonly Form[] {
  const encoded = [value, ...parts].flatMap((text): readonly Form[] => {
    const bytes = Buffer.from(text);
    if (text.length < MIN_PART_LENGTH) return [];
    // Of four bytes, only the base64 with its padding is long enough.
    const padded = bytes.length === MIN_PART_LENGTH ? [{ text: bytes.toString('base64') }] : [];
    return [{ text: bytes.toString('latin1') }, { text: bytes.toString('hex') }, ...padded, ...base64Forms(bytes)];
  });
  const all = [
    ...[value, ...parts].map((text) => ({ text })),
    ...encoded.filter(({ text }) => text.length >= MIN_PREFIX_LENGTH),
  ];
  return [...new Map(all.map((form) => [form.text, form])).values()];
}

/** Inside a longer text, such as `user:password`, the bytes have one of three alignments. */
function base64Forms(bytes: Buffer): readonly Form[] {
  return [0, 1, 2].flatMap((before) =>
    (['base64', 'base64url'] as const).map((encoding) => ({
      text: Buffer.concat([Buffer.alloc(before), bytes])
        .toString(encoding)
        .slice(Math.ceil((before * 4) / 3), Math.floor(((before + bytes.length) * 4) / 3)),
      sharesBefore: before > 0,
      sharesAfter: (before + bytes.length) % 3 > 0,
    })),
  );
}

/** A pattern for a character as it is written in plain text, URLs, JSON and HTML. */
function spellingsOf(character: string): string {
  if (/[a-z\d]/i.test(character)) return character;
  const code = character.codePointAt(0) ?? 0;
  const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16).padStart(4, '0'));
  const spellings = [
    [...Buffer.from(character)].map((byte) => `%(?:25)?${byte.toString(16).padStart(2, '0')}`).join(''),
    units.map((unit) => `\\\\{1,2}u${unit}`).join(''),
    `&(?:#0*${code}|#x0*${code.toString(16)}|${HTML_NAMES[character] ?? 'apos'});`,
    ...(character === ' ' ? ['\\+'] : []),
    ...(JSON_LETTERS[character] === undefined ? [] : [`\\\\{1,2}${JSON_LETTERS[character]}`]),
    `\\\\{0,3}${units.map((unit) => `\\u${unit}`).join('')}`,
  ];
  return `(?:${spellings.join('|')})`;
}

function withoutPrefixes(text: string, secret: string, placeholder: string): string {
  const start = secret.slice(0, MIN_PREFIX_LENGTH);
  if (!text.includes(start)) return text;
  // A text that ends with `postgres` was not cut off inside `postgres://app:password@db`.
  const firstWord = /^[A-Z]?[a-z]{1,14}(?:[A-Z][a-z]{2,13}){0,3}(?![A-Za-z\d]|$)/.exec(secret)?.[0] ?? '';
  let result = text;
  for (let at = result.indexOf(start); at >= 0 && start !== secret; at = result.indexOf(start, at + 1)) {
    let end = at;
    while (end < result.length && result[end] === secret[end - at]) end++;
    if (end - at <= firstWord.length || !/^(?:$|…|\.\.)/.test(result.slice(end, end + 2))) continue;
    result = result.slice(0, at) + placeholder + result.slice(end);
    at += placeholder.length - 1;
  }
  return result;
}

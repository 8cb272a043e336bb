/**
 * Variables of the shell and of env files, and their interpolation as the Compose specification defines it. The value of
 * a secret becomes `{{secret.NAME}}`, because the target file gets committed and those files do not.
 */
import { type Entry, type Note, refusal } from './entry.ts';

export interface Variable {
  readonly place: string;
  readonly value: string;
}

const SECRET_NAME =
  /PASS(?:WORD|WD|PHRASE)?(?![A-Z])|PWD_|_PWD|_PW$|_SK$|SECRET|CREDENTIAL|PRIVATE|SALT|PEPPER|(?:API|ACCESS|AUTH)_?(?:KEY|TOKEN)$/i;
/** These words also name settings, as in `SORT_KEY=name`, `MAX_TOKENS=1000` and `TOKEN_VERSION=v1`. */
const VAGUE_NAME = /TOKEN(?!I[SZ])|KEYS?(?![A-Z])|AUTH$/i;
const OTHER_MEANING =
  /(?:^|_)(?:SORT|ORDER|GROUP|CACHE|PARTITION|SHARD|ROUTING|FOREIGN|INDEX|QUEUE|STREAM|LOCK|IDEMPOTENCY)_?KEYS?$|(?:^|_)(?:MAX|MIN|NUM)_|_(?:NAME|TYPE|HEADER|FIELD|ALGORITHM)$/i;
const SETTING_VALUE = /^(?:.{1,3}|[\d.]{1,5}[a-z]{0,2})$/i;
/** `TOKEN_TTL` is about a secret, and is none. */
const SETTING_NAME = /_(?:TTL|EXPIRES(?:_IN)?|EXPIRATION\w*|ENABLED|FILE|PATH|HOST|PORT|LENGTH|ROUNDS|PREFIX)$/i;
/** A password in a URL or a connection string, other than the one that stands in for that of a built-in service. */
const CREDENTIALS =
  /:\/\/[^\s/@:]*:[^\s@]+@|\b(?:password|pwd|secret|token|api_?key)=(?!postgres\b)[^\s;&]|-----BEGIN/i;

const hasToken = (text: string): boolean =>
  (text.match(/[A-Za-z0-9+=]{20,}|[0-9a-f-]{36}/g) ?? []).some((run) => /\d/.test(run) && /[a-z]/i.test(run));
const holdsSecret = (text: string): boolean => CREDENTIALS.test(text) || hasToken(text);
const isSecret = (name: string, value = ''): boolean =>
  !SETTING_NAME.test(name) &&
  (SECRET_NAME.test(name) || (VAGUE_NAME.test(name) && !OTHER_MEANING.test(name) && !SETTING_VALUE.test(value)));
const placeholderOf = (name: string): string => `{{secret.${name.replaceAll(/\W/g, '_')}}}`;

/** No real value comes near these. Variables that double each other would fill the memory. */
const MAX_LENGTH = 32_768;
const MAX_DEPTH = 20;

const ENV_LINE =
  /[^\S\n]*(?:export[^\S\n]+)?([\w.-]+)[^\S\n]*(?:[=:][^\S\n]*(?:(?:'((?:\\'|[^'])*)'|"((?:\\.|[^"\\])*)")[^\S\n]*(?:#[^\n]*)?|(?![^\S\n]|['"])([^\n]*)))?(?:\n|$)|[^\S\n]*(?:#[^\n]*)?(?:\n|$)/sy;
const ESCAPES: { readonly [letter: string]: string } = { n: '\n', r: '\r', t: '\t', $: '$$' };

export class Variables {
  readonly #values = new Map<string, string>();
  /** Values with a secret inside, by their variable. They are hidden late, because they may name a service. */
  readonly #compounds = new Map<string, string>();
  /** The `.env` of each included file, by its folder. */
  readonly #included = new Map<string, ReadonlyMap<string, Variable>>();
  readonly #note: Note;
  /** Whether a variable was read as empty, because it is not set. */
  hasUnset = false;
  /** Where each placeholder for a secret was first needed. */
  readonly secrets = new Map<string, string>();

  constructor(shell: { readonly [name: string]: string | undefined }, note: Note) {
    for (const [name, value] of Object.entries(shell)) if (value !== undefined) this.#values.set(name, value);
    this.#note = note;
  }

  /** Adds the file `.env` of the project. The shell wins. */
  addDefaults(variables: ReadonlyMap<string, Variable>): void {
    for (const [name, { value }] of variables) if (!this.#values.has(name)) this.#values.set(name, value);
  }

  /** Adds variables that only the files in `folder` see, with those of the file that includes them, which win. */
  addIncluded(folder: string, variables: ReadonlyMap<string, Variable>, from: string): void {
    this.#included.set(folder, new Map([...variables, ...(this.#included.get(from) ?? [])]));
  }

  get(name: string, place: string, folder = ''): string | undefined {
    const value = this.#values.get(name) ?? this.#included.get(folder)?.get(name)?.value;
    return value === undefined ? undefined : this.#guarded(name, { value, place });
  }

  /** The value of a field that must be text. */
  text(entry: Entry, what: string): string {
    const included = this.#included.get(entry.folder) ?? new Map();
    if (typeof entry.value === 'string') return this.#interpolated(entry.value, entry.place, included);
    throw refusal(entry, `${what}: expected text or a number: remove the list or the fields, or put them in quotes`);
  }

  /** Returns `rewritten`, unless a secret of the shell or of an env file is still in it. */
  withoutSecrets(original: string, rewritten: string): string {
    const inside = [...this.#compounds].filter(([value]) => original.includes(value));
    if (inside.length === 0 || !holdsSecret(rewritten)) return rewritten;
    return inside.reduce((text, [value, name]) => text.replaceAll(value, placeholderOf(name)), original);
  }

  /** With `isRaw`, quotes and `$` are part of the values. */
  envFile(file: string, saved: string, isRaw = false): ReadonlyMap<string, Variable> {
    const text = saved.replaceAll(/\r\n?/g, '\n');
    const found = new Map<string, Variable>();
    const pattern = new RegExp(
      isRaw ? /[^\S\n]*([\w.-]+)(?:=([^\n]*))?(?:\n|$)|[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y : ENV_LINE,
    );
    for (let line = 1; pattern.lastIndex < text.length;) {
      const place = `${file}:${line}`;
      const [all, name, single, double, plain] = pattern.exec(text) ?? [];
      if (all === undefined) throw refusal({ place }, 'expected NAME=value: correct the line, or close its quote');
      line += all.split('\n').length - 1;
      if (name === undefined) continue;
      const written =
        double?.replaceAll(/\\([nrt$"\\])/g, (_, letter: string) => ESCAPES[letter] ?? letter) ??
        plain?.replace(/\s#.*/, '').trim();
      const literal = isRaw ? single : single?.replaceAll("\\'", "'");
      const value =
        literal ?? (written === undefined ? this.get(name, place) : this.#interpolated(written, place, found));
      if (value !== undefined) found.set(name, { place, value: this.#guarded(name, { place, value }) });
    }
    return found;
  }

  #guarded(name: string, { value, place }: Variable): string {
    const isCompound = /:\/\/|\b(?:host|server)=/i.test(value);
    if (/^(?:|true|false)$/i.test(value) || !(isSecret(name, value) || holdsSecret(value))) return value;
    if (!isCompound && /^\{\{secret\.\w+\}\}$/.test(value)) return value;
    if (!this.secrets.has(placeholderOf(name))) this.secrets.set(placeholderOf(name), place);
    if (!isCompound || !holdsSecret(value)) return placeholderOf(name);
    this.#compounds.set(value, name);
    return value;
  }

  #interpolated(text: string, place: string, earlier: ReadonlyMap<string, Variable>, depth = 0): string {
    const tooLarge = () => refusal({ place }, 'this value is too long, or nests too many variables: shorten it');
    if (depth > MAX_DEPTH || text.length > MAX_LENGTH) throw tooLarge();
    const pattern = /\$(?:\$|([A-Za-z_]\w*)|\{)/g;
    let [result, from] = ['', 0];
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      result += text.slice(from, match.index);
      const isBraced = match[0] === '${';
      const inside = isBraced ? bracedAt(text, pattern.lastIndex) : match[1];
      if (isBraced) pattern.lastIndex += (inside?.length ?? 0) + 1;
      from = pattern.lastIndex;
      const [, name, colon, operator, rest = ''] = /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(inside ?? '') ?? [];
      if (match[0] === '$$') result += '$';
      else if (name === undefined) {
        throw refusal({ place }, `invalid variable: write \${NAME} or \${NAME:-default}, or $$ for a dollar sign`);
      } else {
        const value = this.get(name, place) ?? earlier.get(name)?.value;
        const isSet = value !== undefined && !(colon === ':' && value === '');
        const other = (): string => this.#interpolated(rest, place, earlier, depth + 1);
        if (operator === '+') result += isSet ? other() : '';
        else result += isSet ? value : operator === '-' ? other() : this.#missing(name, place, operator === '?');
      }
      if (result.length > MAX_LENGTH) throw tooLarge();
    }
    return result + text.slice(from);
  }

  #missing(name: string, place: string, isRequired: boolean): string {
    if (isRequired && isSecret(name)) return this.#guarded(name, { place, value: `${name} is not set` });
    if (isRequired) throw refusal({ place }, `the variable ${name} is required: set it in your shell or in .env`);
    this.hasUnset = true;
    this.#note({ place }, `the variable ${name} is not set, and was read as empty`);
    return '';
  }
}

/** The text up to the brace that closes the one before `from`. */
function bracedAt(text: string, from: number): string | undefined {
  for (let at = from, open = 1; at < text.length; at++) {
    if (text[at] === '{') open++;
    if (text[at] === '}' && --open === 0) return text.slice(from, at);
  }
  return undefined;
}

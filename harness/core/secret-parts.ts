/**
 * Takes a secret or a token apart, because a server that parses one prints only a field or a word of it. It finds the
 * parts that give something away, and leaves the ordinary words and numbers between them. It hides nothing.
 */
import type { Json } from './json.ts';

/** A shorter text occurs everywhere. */
export const MIN_PART_LENGTH = 4;
/** From this length on, a word is a part whatever it looks like. */
export const LONG_WORD = 20;
/** The same for a line of a secret that has several. */
const LONG_LINE = 12;
/** From this many characters on that are neither words nor small numbers, a word is a key. */
const MIN_RANDOM_LENGTH = 8;

/** Hidden, `authenticated=true` and `role=customer` would take these words out of all logs and statements. */
export const FLAG = /^(?:true|false|null|undefined|none|deleted)$/i;
export const WORD = /^[A-Z]?[a-z]{1,11}$/;
/** The passwords of tutorials and default installations. */
const WELL_KNOWN = /^(?:password|secret|postgres|mysql|redis|root|admin|guest|test|example)$/i;
/** Such as `cluster0`, `retryWrites`, `SHA256` and `5432`. */
const READABLE = /^(?:[A-Z]{0,14}|[a-z]{0,14}(?:[A-Z][a-z]{2,13}){0,3})\d{0,5}$|^\d{1,11}$/;
const MEDIA_TYPE = /^(?:application|text|multipart)\/[a-z.+-]+$/;

const PASSWORD_NAME = /(?:pass(?:word|wd|phrase)?|pwd?|secret|pin)s?$/i;
const KEY_NAME = /(?:key|token|sig|signature|auth|authorization|credential|salt|code)s?$/i;

export const namesCredential = (name: string): boolean => PASSWORD_NAME.test(name) || KEY_NAME.test(name);

const PEM = /-----BEGIN [A-Z\d ]+-----(.*?)-----END [A-Z\d ]+-----/gs;
/** `name=value` in a query or a connection string, and `name: value`. A value without quotes ends at the next name. */
const FIELD =
  /(?<![\w.-])([a-z_][\w.-]*)(?: *= *|: +)(?:'((?:\\.|[^'\\])*)'|"((?:\\.|[^"\\])*)"|\{([^}]*)\}(?=;|$)|(.*?)(?=[;&,] *[a-z][\w .-]*=| +[a-z][\w.-]* *=|;? *$))/gi;
/** A password may have an `@`, and a text may have several addresses. */
const LOGINS = [/(?<=^|\/\/)([^\s:/@]*):(?!\/\/)(.+)@/g, /(?<=^|\/\/)([^\s:/@]*):(?!\/\/)([^@]+)@/g];

/** Without the text itself. The order depends only on its form. */
export const partsOf = (text: string): readonly string[] =>
  [...new Set(partsIn(text))].filter((part) => part !== text && part.length >= MIN_PART_LENGTH);

function partsIn(text: string): readonly string[] {
  const json = jsonIn(text);
  if (json !== undefined) return partsInJson(json, '');
  // An env file has the line breaks of a key as `\n`.
  const keys = [...text.matchAll(PEM)].flatMap(([, body = '']) => body.split(/\s|\\[rn]/));
  const lines = text.replaceAll(PEM, '').split(/\r?\n/);
  return [
    ...keys.filter(({ length }) => length >= MIN_RANDOM_LENGTH),
    ...lines.flatMap((line) => [
      ...(lines.length > 1 && line.trim().length >= LONG_LINE ? [line.trim()] : []),
      ...partsInLine(line.trim()),
    ]),
  ];
}

const withExactNumbers = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' ? context?.source : value;

function jsonIn(text: string): Json | undefined {
  try {
    return /^\s*[{["]/.test(text) ? JSON.parse(text, withExactNumbers) : undefined;
  } catch {
    return undefined;
  }
}

function partsInJson(value: Json | undefined, name: string): readonly string[] {
  if (typeof value !== 'object' || value === null) return partsOfField(name, String(value));
  return Object.entries(value).flatMap(([inner, one]) => partsInJson(one, Array.isArray(value) ? name : inner));
}

function partsInLine(line: string): readonly string[] {
  const logins = LOGINS.flatMap((pattern) => [...line.matchAll(pattern)]);
  const [, credential] = /^(?:(?:Bearer|Basic|Token) +|[^\s:/@]+:(?!\/))([^\s]+)$/i.exec(line) ?? [];
  const fields = [...line.matchAll(FIELD)].map(([, name = '', ...values]) => [name, values.find(Boolean)] as const);
  const decoded = /^[\w+/-]{12,}={0,2}$/.test(line) ? Buffer.from(line, 'base64').toString('latin1') : '';
  return [
    ...logins.flatMap(([, user, password = '']) =>
      password === user && WORD.test(password) ? [] : partsOfField('password', password),
    ),
    ...[...line.matchAll(/\/\/([^\s:/@]+)@/g)].flatMap(([, user = '']) => partsOfField('key', user)),
    ...(credential === undefined ? [] : partsOfField(line.includes(' ') ? 'secret' : 'key', credential)),
    ...fields.flatMap(([name, value]) => (value === undefined ? [] : partsOfField(name, value))),
    ...(/^[\s!-~]+$/.test(decoded) ? [decoded, ...partsIn(decoded)] : []),
    ...keysIn(percentDecoded(line)),
  ];
}

function partsOfField(name: string, value: string): readonly string[] {
  if (FLAG.test(value) || WELL_KNOWN.test(value) || MEDIA_TYPE.test(value)) return [];
  const isKey = KEY_NAME.test(name) && !WORD.test(value) && !/^\d{1,5}$/.test(value);
  const isRandom = !/\s|:\/\//.test(value) && (keysIn(value).length > 0 || /^(?=.{8}).*[!#$*^~|]/.test(value));
  const spellings = [...new Set([value, percentDecoded(value), value.replaceAll(/\\(['"\\])/g, '$1')])];
  return [...(PASSWORD_NAME.test(name) || isKey || isRandom ? spellings : []), ...spellings.flatMap(partsIn)];
}

/** The words that are long or look random, and their random pieces: `sk_live_4eC39HqLyjWD` also has `4eC39HqLyjWD`. */
function keysIn(text: string): readonly string[] {
  return [...text.matchAll(/([\w-]+)(?=( *=[^=]|: )?)/g)].flatMap(([, word = '', ofName]) => {
    const random = word.split(/[_-]/).filter((piece) => !READABLE.test(piece));
    const isName = ofName !== undefined && /^[a-z_-]+$/i.test(word);
    const isKey = !isName && (word.length >= LONG_WORD || random.join('').length >= MIN_RANDOM_LENGTH);
    return isKey ? [word, ...random.filter(({ length }) => length >= MIN_RANDOM_LENGTH)] : [];
  });
}

export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * Finds the tokens in the answers to named requests, so that no store or report shows them. The target file tells where
 * they are: `authorization: Bearer {{login.body.token}}` makes `token` a credential in every answer to `login`, whether
 * or not a later request uses that answer. A rule tells it by passing a value of an answer to `get`.
 */
import { createHash } from 'node:crypto';
import type { ApiRequests, SentRequest } from '../../../targets/api-definition.ts';
import { at, type ExchangeAnswer } from '../../../targets/exchange.ts';
import type { Json } from '../../core/json.ts';
import { FLAG, LONG_WORD, partsOf, percentDecoded, WORD } from '../../core/secret-parts.ts';
import { tokens } from '../../core/tokens.ts';
import { placeholdersIn } from '../../placeholders/placeholders.ts';

export const CREDENTIAL_HEADER = /auth(?!or\b)|cookie|(?:api|access)[-_]?key|token|secret|session|jwt|[cx]srf/i;
/** Whether this header says who the user is, so that no cookie has to. */
export const replacesCookies = (header: string): boolean =>
  CREDENTIAL_HEADER.test(header) && !/cookie|[cx]srf|idempoten/i.test(header);
/** These fields are credentials in every answer, also if no header uses them. */
const CREDENTIAL_FIELD = /^(?:(?:access|refresh|id|session|auth|bearer)[-_]?token|jwt)$/i;
/** A cookie in `set-cookie`, whose lines are joined by commas. Attributes follow a semicolon. */
const COOKIE = /(?:^|,)\s*[^\s=;,]+=\s*"?([^\s;,"]+)/g;

type Path = readonly string[];
type Answer = { readonly body?: Json; readonly headers?: Json };

export class AnswerTokens {
  /** The places of tokens in the answers, such as `body.token`, by the name of the request. */
  readonly #paths = new Map<string, readonly Path[]>();

  constructor(requests: ApiRequests) {
    const headers = Object.values(requests).flatMap(({ headers = {} }) => Object.entries(headers));
    const templates = headers.filter(([name]) => CREDENTIAL_HEADER.test(name)).map(([, template]) => template);
    for (const name of new Set(templates.flatMap(placeholdersIn))) this.#addPath(name.split('.'));
  }

  /** `order.login.body.token` is in the answer to `login`. */
  #addPath(steps: Path): void {
    const start = steps.findIndex((step) => step === 'body' || step === 'headers');
    const name = steps[start - 1];
    if (name === undefined) return;
    const rest = steps.slice(start + 1);
    const path = steps[start] === 'body' ? ['body', ...rest] : ['headers', rest.join('.').toLowerCase()];
    this.#paths.set(name, [...(this.#paths.get(name) ?? []), path]);
  }

  /** Call this before anything quotes the answer. */
  note(name: string, { text, body = text, headers = {} }: ExchangeAnswer): void {
    const found = [
      ...(this.#paths.get(name) ?? []).flatMap((path) => textsIn(at({ body, headers }, ...path))),
      ...Object.entries(headers).flatMap(([header, value]) => (CREDENTIAL_HEADER.test(header) ? [value] : [])),
      ...namedTokens(body),
    ];
    for (const token of new Set(found.flatMap((one) => valuesOf(one, one === headers['set-cookie'])))) hideToken(token);
  }
}

/**
 * Hides the value of a cookie, unless it is a word as in `theme=dark`, or a value that the request itself has sent: a
 * reproduction needs its inputs.
 */
export function noteCookie(name: string, value: string, sent: readonly Json[]): void {
  const plain = value.replace(/^"(.*)"$/, '$1');
  const isNamed = CREDENTIAL_HEADER.test(name) || /sid|sess/i.test(name);
  const isCredential = isNamed ? !FLAG.test(plain) : plain.length >= MIN_LENGTH_OF_OTHERS && !WORD.test(plain);
  if (isCredential && !sent.flatMap(textsIn).includes(percentDecoded(plain))) hideToken(plain);
}

/** A shorter value that is in no answer is a word of the rule itself, as in `Bearer wrong`. */
const MIN_LENGTH_OF_OTHERS = 8;

/** The tokens that the rules of one run send, and the fields of answers in which they were. */
export class RuleTokens {
  readonly #known = new Set<string>();
  /** The places of tokens, by the name of the request. */
  readonly #paths = new Map<string, readonly Path[]>();

  /** Call this before a rule sends these headers. */
  noteHeaders(headers: { readonly [name: string]: string }, requests: readonly SentRequest[]): void {
    const values = Object.entries(headers)
      .filter(([name]) => CREDENTIAL_HEADER.test(name))
      .flatMap(([name, value]) => credentialsIn(name, String(value)))
      .filter((value) => value !== '' && !this.#known.has(value) && placeholdersIn(value).length === 0);
    for (const value of values) {
      const spellings = [value, percentDecoded(value)];
      for (const request of requests) {
        const { name, body = null, headers = {} } = request;
        const known = this.#paths.get(name) ?? [];
        const found = pathsTo(spellings, { body, headers }).filter(
          (path) => !known.some((one) => `${one}` === `${path}`),
        );
        if (found.length === 0) continue;
        this.#paths.set(name, [...known, ...found]);
        for (const other of requests) if (other.name === name) this.noteAnswer(name, other);
      }
      this.#known.add(value);
      if (value.length >= MIN_LENGTH_OF_OTHERS) hideToken(value);
    }
  }

  noteAnswer(name: string, { body = null, headers = {} }: Answer): void {
    const texts = (this.#paths.get(name) ?? []).flatMap((path) => textsIn(at({ body, headers }, ...path)));
    for (const token of texts.flatMap((text) => valuesOf(text, false))) {
      this.#known.add(token);
      hideToken(token);
    }
  }
}

/** The values of the cookies, or what follows a scheme such as `Bearer` or `Token`. */
function credentialsIn(header: string, text: string): readonly string[] {
  if (/^cookie$/i.test(header)) return text.split(';').flatMap((cookie) => valuesOf(cookie, true));
  return [text.trim().replace(/^[a-z-]+ +/i, '')];
}

function pathsTo(texts: readonly string[], value: Json | undefined): readonly Path[] {
  if (typeof value !== 'object' || value === null)
    return textsIn(value).some((text) => valuesOf(text, false).some((one) => texts.includes(one))) ? [[]] : [];
  return Object.entries(value).flatMap(([key, one]) => pathsTo(texts, one).map((path) => [key, ...path]));
}

export function hideToken(token: string): void {
  const decoded = percentDecoded(token);
  const escaped = [encodeURIComponent(Buffer.from(token).toString()), token.replaceAll('/', '\\/')];
  // The name depends only on the token, so that a seed gives the same files in every process.
  const hash = createHash('sha256').update(token).digest('hex').slice(0, 8);
  // A short part of a token may be the name or the id of its user, which an explanation needs.
  const parts = partsOf(decoded).filter(({ length }) => length >= LONG_WORD);
  tokens.add(hash, [token, decoded, ...escaped, ...parts]);
}

/** The credentials without the names of cookies and schemes, which help the reader. */
function valuesOf(text: string, isCookies: boolean): readonly string[] {
  if (isCookies) return [...text.matchAll(COOKIE)].map(([, value = '']) => value);
  return /^bearer$/i.test(text) ? [] : [text.replace(/^(?:Bearer|Basic) +/i, '')];
}

function textsIn(value: Json | undefined): readonly string[] {
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(textsIn);
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint' ? [String(value)] : [];
}

function namedTokens(value: Json | undefined): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) =>
    typeof field === 'string' && CREDENTIAL_FIELD.test(name) ? [field] : namedTokens(field),
  );
}

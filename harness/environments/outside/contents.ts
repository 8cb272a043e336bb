/** Turns the bodies of calls and the texts of mails into values: JSON, forms, links, and the token in a link. */
import { gunzipSync } from 'node:zlib';
import { extract } from 'letterparser';
import { parseJson } from '../../core/input.ts';
import { isObject, type Json } from '../../core/json.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { bounded, type CallFields, MAX_CALL_BYTES } from './session.ts';

type Fields = { [name: string]: Json | undefined };

/** A body that is not what its headers say stays text. */
export function bodyOf(bytes: Buffer, headers: { readonly [name: string]: string }): Json {
  const { 'content-type': type = '', 'content-encoding': encoding } = headers;
  let text = bytes.toString();
  try {
    if (encoding === 'gzip') text = gunzipSync(bytes, { maxOutputLength: MAX_CALL_BYTES }).toString();
    if (/x-www-form-urlencoded/i.test(type)) return formOf(new URLSearchParams(text));
    const [, boundary] = /^multipart\/form-data.*boundary="?([^";]+)/i.exec(type) ?? [];
    if (boundary !== undefined) return formOf(partsOf(text, boundary));
    // `fetch` sends a text as text/plain, unless it is given a header.
    return /^\s*[[{]/.test(text) ? parseJson(text) : bounded(text);
  } catch {
    return bounded(text);
  }
}

const partsOf = (text: string, boundary: string): readonly (readonly [string, string])[] =>
  text.split(`--${boundary}`).flatMap((part) => {
    const end = part.indexOf('\r\n\r\n');
    const [, name] = /[; ]name="([^"]*)"/i.exec(part.slice(0, end)) ?? [];
    return name === undefined ? [] : [[name, part.slice(end + 4, -2)] as const];
  });

const MAX_FORM_DEPTH = 20;

/** `metadata[order]=7` becomes `{ metadata: { order: '7' } }`. `ids[0]`, `ids[]` and a repeated name become lists. */
export function formOf(pairs: Iterable<readonly [string, string]>): Fields {
  type Tree = Map<string, Tree | string[]>;
  const root: Tree = new Map();
  for (const [name, value] of pairs) {
    const steps = name.replaceAll(']', '').split('[', MAX_FORM_DEPTH);
    let tree = root;
    for (const [at, written] of steps.entries()) {
      const step = written === '' && at > 0 ? String(tree.size) : written;
      const known = tree.get(step);
      if (at === steps.length - 1) tree.set(step, [...(Array.isArray(known) ? known : []), bounded(value)]);
      else {
        const next: Tree = known instanceof Map ? known : new Map();
        tree.set(step, next);
        tree = next;
      }
    }
  }
  const fieldsOf = (tree: Tree): Fields => Object.fromEntries([...tree].map(([name, one]) => [name, jsonOf(one)]));
  const jsonOf = (one: Tree | string[]): Json => {
    if (Array.isArray(one)) return one.length === 1 ? (one[0] ?? '') : one;
    return [...one.keys()].every((name, at) => name === String(at)) ? [...one.values()].map(jsonOf) : fieldsOf(one);
  };
  return fieldsOf(root);
}

/** `message` is what follows DATA. */
export function mailOf(
  message: string,
): Pick<CallFields, 'subject' | 'text' | 'html' | 'code' | 'codes' | 'query' | keyof Links> {
  const { subject = '', text: plain, html = '' } = parsedMail(message);
  const text = plain || textOfHtml(html);
  const found = linksIn([plain ?? '', html]);
  const query = Object.fromEntries(
    (found.links ?? [])
      .toReversed()
      .concat(found.link ?? [])
      .flatMap(parametersOf),
  );
  const words = `${text}\n${subject}`.replaceAll(URL_IN_TEXT, '');
  const codes = words.match(/(?<![\w.@#-])\d{4,8}(?![\w@-]|\.\d)/g)?.slice(0, MAX_CANDIDATES) ?? [];
  const [, code = codes[0]] = /^[ \t]*(\d{4,8})[ \t\r]*$/m.exec(words) ?? [];
  return {
    subject,
    text: bounded(text),
    html: bounded(html),
    links: [],
    ...found,
    query,
    ...(code && { code, codes }),
  };
}

function parsedMail(message: string): Pick<ReturnType<typeof extract>, 'subject' | 'text' | 'html'> {
  try {
    return extract(message);
  } catch {
    return { text: message };
  }
}

const textOfHtml = (html: string): string =>
  withoutEntities(html.replaceAll(/<(style|script)\b[\s\S]*?<\/\1>|<[^<>]*>/gi, '\n'))
    .replaceAll(/\s*\n\s*/g, '\n')
    .trim();

const ENTITIES: { readonly [name: string]: string } = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' };

/** Handlebars writes `=` as `&#x3D;`. */
const withoutEntities = (html: string): string =>
  html.replaceAll(/&(?:#(\d{1,5}|x[\da-f]{1,5})|(amp|lt|gt|quot|apos|nbsp));/gi, (_, code?: string, name = '') =>
    code === undefined ? (ENTITIES[name.toLowerCase()] ?? '') : String.fromCodePoint(Number(`0${code}`)),
  );

const URL_IN_TEXT = /\b[a-z][a-z\d+.-]{1,30}:\/\/[^\s<>"']+/gi;
/** Images, styles and the namespaces of a document are no links. */
const TAG_WITHOUT_LINK =
  /<(?:img|link|html|meta|!doctype)\b[^<>]*>|\b(?:src|background|xmlns[:\w]*)="[^"]*"|url\([^()]*\)/gi;
const TOKEN = /^[\w.~+/=%:-]{16,}$/;
const MAX_CANDIDATES = 50;

type Links = Pick<CallFields, 'links' | 'link' | 'token' | 'tokens'>;

/** Empty if the texts have no link. */
export function linksIn(texts: readonly string[]): Links {
  const all = texts.flatMap((text) => withoutEntities(text.replaceAll(TAG_WITHOUT_LINK, ' ')).match(URL_IN_TEXT) ?? []);
  const links = [...new Set(all.map((link) => link.replace(/[.,;:!?)\]]{1,4}$/, '')))].slice(0, MAX_CANDIDATES);
  const candidates = links.flatMap((link) => {
    const parts = (link.split('?')[0] ?? '').split('/').slice(3);
    const pairs = [...parametersOf(link), ...parts.map((part) => ['', percentDecoded(part)] as const)];
    return pairs.flatMap(([name, token]) => {
      const isNamed = /token/i.test(name) && token !== '';
      const isToken = isNamed || (TOKEN.test(token) && !/^\/|:\/\//.test(token));
      return isToken ? [{ link, token, rank: isNamed ? Number.MAX_SAFE_INTEGER : token.length }] : [];
    });
  });
  const tokens = [...new Set(candidates.map(({ token }) => token))].slice(0, MAX_CANDIDATES);
  const [best] = candidates.sort((a, b) => b.rank - a.rank);
  const link = best?.link ?? links[0];
  return link === undefined ? {} : { links, link, ...(best && { token: best.token, tokens }) };
}

/** Also those after `#`, where single-page applications have them. */
const parametersOf = (link: string): readonly (readonly [string, string])[] =>
  link
    .split(/[?#]/)
    .slice(1)
    .flatMap((query) => (query.includes('=') ? [...new URLSearchParams(query)] : []));

export function textsIn(value: Json | undefined): readonly string[] {
  if (Array.isArray(value) || isObject(value)) return Object.values(value).flatMap(textsIn);
  return typeof value === 'string' ? [value] : [];
}

/** Fills values into the body of a request, encoded by its content type, so that the server reads the same values. */
import type { BodyTemplate } from '../../../targets/definition.ts';
import { at, parsedJson } from '../../../targets/exchange.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { fill, singlePlaceholder } from '../../placeholders/placeholders.ts';

export type Values = { readonly [placeholder: string]: Json };
type Headers = { readonly [name: string]: string };

const FORM = 'application/x-www-form-urlencoded';

/** A text, or a structure that is sent as JSON. */
export function bodyOf(body: BodyTemplate, values: Values, headers: Headers): Json {
  const type = contentTypeOf(headers);
  if (typeof body !== 'string') {
    const filled = fillStructure(body, values);
    return type === FORM && typeof filled === 'object' && filled !== null ? fieldsOf(filled).join('&') : filled;
  }
  // A value that is the whole body is a document of this type already. It stays text, even if it is a number.
  const whole = singlePlaceholder(body);
  if (whole !== undefined) return textOf(values[whole]);
  if (type === FORM) return fillForm(body, values);
  if (type === 'application/graphql') return fillGraphQl(body, values, stringifyJson);
  if (/[/+]xml$/.test(type)) return fillXml(body, values);
  // Many servers read JSON without asking for its content type.
  const isJson = type === '' ? /^\s*\[?\s*\{\s*"/.test(body) : type.endsWith('json');
  return isJson ? fillJson(body, values) : fillPlain(body, values);
}

const fillPlain = (text: string, values: Values): string => fill(text, (name) => textOf(values[name]));

function contentTypeOf(headers: Headers): string {
  const [, header = ''] = Object.entries(headers).find(([name]) => name.toLowerCase() === 'content-type') ?? [];
  return header.replace(/;.*/s, '').trim().toLowerCase();
}

export const textOf = (value: Json = ''): string => (typeof value === 'string' ? value : stringifyJson(value));

/** Half of a surrogate pair has no encoding, so a buffer replaces it first. */
export const encoded = (text: string): string => encodeURIComponent(Buffer.from(text).toString());

/** A text that is only a placeholder becomes the value itself: `"{{value}}"` becomes 7. */
function fillStructure(body: BodyTemplate, values: Values, field?: string): Json {
  if (typeof body === 'string') {
    const name = singlePlaceholder(body);
    return name === undefined ? fillString(body, values, field) : (values[name] ?? null);
  }
  if (typeof body !== 'object' || body === null) return body;
  if (isList(body)) return body.map((one) => fillStructure(one, values));
  return Object.fromEntries(Object.entries(body).map(([name, one]) => [name, fillStructure(one, values, name)]));
}

const isList = (body: BodyTemplate): body is readonly BodyTemplate[] => Array.isArray(body);

/** Forms have no standard for nesting. These brackets are those of Express, Rails and PHP; a list repeats its name. */
function fieldsOf(value: Json, name?: string): readonly string[] {
  if (typeof value !== 'object' || value === null) return [`${encoded(name ?? '')}=${encoded(textOf(value ?? ''))}`];
  return Object.entries(value).flatMap(([key, one = null]) => {
    if (name === undefined) return fieldsOf(one, key);
    return fieldsOf(one, Array.isArray(value) && typeof one !== 'object' ? name : `${name}[${key}]`);
  });
}

/** A string of a body, with the name of its field. Values between the quotes of a GraphQL document are escaped. */
function fillString(text: string, values: Values, field: string | undefined): string {
  if (field === 'query' && isDocument(text)) return fillGraphQl(text, values, textOf);
  return fillPlain(text, values);
}

/** Syntax at the even places, and strings or placeholders at the odd ones. */
const partsOf = (template: string): readonly string[] => template.split(/("(?:\\.|[^"\\])*"|\{\{[^{}"]*\}\})/s);

const fillEscaped = (part: string, values: Values): string =>
  fill(part, (name) => stringifyJson(textOf(values[name])).slice(1, -1));

/** A text that is JSON already, such as a number, stays as it is. */
const fillBare = (part: string, values: Values, write: (value: Json) => string): string =>
  fill(part, (name) => {
    const value = values[name] === undefined ? '' : values[name];
    return typeof value === 'string' && parsedJson(value) !== undefined ? value : write(value);
  });

/** `whole` writes the values outside of quotes that are no part of a name or a number. */
function fillGraphQl(template: string, values: Values, whole: (value: Json) => string): string {
  const filled = partsOf(template).map((part, i, parts) => {
    if (i % 2 === 0) return part;
    if (part.startsWith('"')) return fillEscaped(part, values);
    const isJoined = /(?:^|[\w.$-])$/.test(parts[i - 1] ?? '') || /^(?:[\w.]|$)/.test(parts[i + 1] ?? '');
    return fillBare(part, values, isJoined ? textOf : whole);
  });
  return filled.join('');
}

/** A text outside of quotes gets them only where it is a whole value, and not in `{{euros}}.{{cents}}`. */
function fillJson(template: string, values: Values): string {
  const open: string[] = [];
  const filled = partsOf(template).map((part, i, parts) => {
    if (i % 2 === 0) {
      for (const [bracket] of part.matchAll(/[[\]{}]/g)) '[{'.includes(bracket) ? open.push(bracket) : open.pop();
      return part;
    }
    const [before = '', after = ''] = [parts[i - 1]?.trim(), parts[i + 1]?.trim()];
    if (part.startsWith('"')) {
      const text = before === ':' && parts[i - 2] === '"query"' ? parsedJson(part) : undefined;
      return typeof text === 'string' ? stringifyJson(fillString(text, values, 'query')) : fillEscaped(part, values);
    }
    const isWhole = (open.at(-1) === '[' ? /[[,]$/ : /:$/).test(before) && /^[,\]}]/.test(after);
    return fillBare(part, values, isWhole ? stringifyJson : textOf);
  });
  return filled.join('');
}

function fillForm(template: string, values: Values): string {
  const fields = template.split('&').map((field) => {
    const query = new URLSearchParams(field).get('query');
    if (query !== null && isDocument(query)) return `query=${encoded(fillString(query, values, 'query'))}`;
    return fill(field, (name) => encoded(textOf(values[name])));
  });
  return fields.join('&');
}

function fillXml(template: string, values: Values): string {
  const escaped = (text: string): string => text.replace(/[&<>"'\t\n\r]/g, (char) => `&#${char.charCodeAt(0)};`);
  const inCdata = (text: string): string => text.replaceAll(']]>', ']]]]><![CDATA[>');
  const parts = template.split(/(<!\[CDATA\[.*?\]\]>)/s);
  return parts.map((part, i) => fill(part, (name) => (i % 2 === 1 ? inCdata : escaped)(textOf(values[name])))).join('');
}

/** `mutation Pay($id: ID!) {`, or the short form `{ orders`, after any comments. */
const isDocument = (text: Json | undefined): boolean =>
  typeof text === 'string' && /^\s*(?:#.*\n\s*)*(?:(?:query|mutation|fragment)\b[^{]*)?\{\s*[A-Za-z_.#]/.test(text);

interface Sent {
  readonly path: string;
  readonly headers: Headers;
  readonly body: Json | undefined;
}

/** Whether a request has a document of GraphQL, or goes to a path with that name, as persisted queries do. */
export function isGraphQl({ path, headers, body }: Sent): boolean {
  const [route = '', parameters] = path.split('?');
  const type = contentTypeOf(headers);
  if (/\/(?:graphql|gql)\/?$/i.test(route) || type === 'application/graphql') return true;
  const form = new URLSearchParams(type === FORM && typeof body === 'string' ? body : parameters);
  const json = typeof body === 'string' ? parsedJson(body) : body;
  return [Object.fromEntries(form), ...(Array.isArray(json) ? json : [json])].some(
    (one) => isDocument(at(one, 'query')) || textOf(at(one, 'extensions')).includes('persistedQuery'),
  );
}

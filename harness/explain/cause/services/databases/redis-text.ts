/** Puts the commands of Redis and their replies into one short line each. */
import { createHash } from 'node:crypto';
import { HIDDEN, namesPassword } from '../../../../core/passwords.ts';
import { count } from '../../../../core/wording.ts';
import { itemsOf, type RespValue } from '../../../../environments/wire/resp.ts';
import { shortened } from '../protocols.ts';

/** The texts of scripts, by their SHA-1. */
export type Scripts = ReadonlyMap<string, string>;

const MAX = { line: 180, word: 48, keys: 2, items: 8, calls: 4, summary: 60 } as const;

export const shaOf = (script: Buffer): string => createHash('sha1').update(script).digest('hex');

export function commandText([name, ...rest]: readonly Buffer[], scripts: Scripts): string {
  const verb = String(name).toUpperCase();
  const [first = Buffer.of(), second = Buffer.of()] = rest;
  const words = rest.map(wordText);
  // In `HSET user:1 password x` and `HELLO 3 AUTH user x`, the password follows a word that announces it.
  const announcing = rest.findIndex((word) => /^auth2?$/i.test(String(word)) || isPasswordKey(word));
  const secretFrom = verb === 'AUTH' ? 0 : verb === 'ACL' ? 2 : announcing < 0 ? words.length : announcing + 1;
  let shown = words.map((word, at) => (at < secretFrom ? word : HIDDEN));
  if (verb === 'SCRIPT' && /^load$/i.test(String(first))) shown = ['LOAD', scriptName(shaOf(second), scripts)];
  if (/^(?:EVAL|FCALL)/.test(verb)) {
    const sha = verb.startsWith('EVALSHA') ? String(first).toLowerCase() : shaOf(first);
    const size = Math.max(0, Number(String(second)) || 0);
    const [keys, values] = [shown.slice(2, 2 + size), shown.slice(2 + size)];
    const fewKeys = keys.length > MAX.keys + 1 ? [...keys.slice(0, MAX.keys), '…'] : keys;
    shown = [
      verb.startsWith('FCALL') ? wordText(first) : scriptName(sha, scripts),
      ...(keys.length > 0 ? ['keys', ...fewKeys] : []),
      ...(values.length > 0 ? ['args', ...values] : []),
    ];
  }
  return shortened([verb, ...shown].join(' '), MAX.line);
}

export const isPasswordKey = (word: Buffer | string): boolean =>
  /^[\w:.-]+$/.test(String(word)) && namesPassword(String(word));

/** The start of its SHA-1, and the first sentence of the comment at its top, or else the commands that it calls. */
function scriptName(sha: string, scripts: Scripts): string {
  const script = scripts.get(sha) ?? '';
  const comment = /^\s*--\[\[\s*([^.\n\]]+)/.exec(script)?.[1]?.trim();
  const calls = [...new Set([...script.matchAll(/call\(\s*["'](\w+)["']/g)].map(([, call]) => call?.toLowerCase()))];
  const summary = comment ?? [...calls.slice(0, MAX.calls), ...(calls.length > MAX.calls ? ['…'] : [])].join(', ');
  return `${sha.slice(0, 6)}${summary && ` (${shortened(summary, MAX.summary)})`}`;
}

function wordText(bytes: Buffer): string {
  const text = String(bytes);
  if (/[^\P{Cc}\s]|\uFFFD/u.test(text)) return `(${count(bytes.length, 'bytes')})`;
  const word = shortened(text.replaceAll(/\s/g, ' '), MAX.word);
  return /^$| |^nil$/.test(word) ? `"${word}"` : word;
}

export const isError = ({ type }: RespValue): boolean => type === '-' || type === '!';

export const replyText = (reply: RespValue): string => shortened(valueText(reply), MAX.line);

function valueText(value: RespValue): string {
  const { type, content } = value;
  if (content === null) return 'nil';
  if (content instanceof Uint8Array) {
    if (isError(value)) return `error ${content}`;
    return type === '#' ? String(String(content) === 't') : wordText(content);
  }
  const items = itemsOf(value);
  const texts = items.slice(0, MAX.items).map((item, at) => {
    const before = items[at - 1]?.content;
    return before instanceof Uint8Array && isPasswordKey(String(before)) ? HIDDEN : valueText(item);
  });
  const listed = texts
    .map((text, at) => `${at === 0 ? '' : type === '%' && at % 2 === 1 ? ': ' : ', '}${text}`)
    .join('');
  const all = items.length > MAX.items ? `${listed}, … ${items.length / (type === '%' ? 2 : 1)} in all` : listed;
  return type === '%' ? `{${all}}` : `[${all}]`;
}

/**
 * Parses files in YAML or JSON, which is a subset of YAML, and keeps the line of every field for error messages. Target
 * files, campaign files and the configuration use it. It does not check which fields a file may have.
 */
import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  Parser,
  parseDocument,
  visit,
  type YAMLMap,
} from 'yaml';
import { UserError } from '../../core/errors.ts';
import type { FieldPath, Source } from '../fields/problems.ts';
import { withoutDecoration } from './saved-text.ts';

interface DataFile extends Source {
  readonly value: unknown;
}

export function dataFile(file: string, saved: string): DataFile {
  const { document, value, lineAt } = yamlDocument(file, saved);
  return {
    file,
    value,
    lineOf(path) {
      const start = startOf(document, path);
      return start === undefined ? undefined : lineAt(start);
    },
  };
}

/** For readers that need the tags of values, or the places behind aliases. */
export function yamlDocument(file: string, saved: string) {
  const text = withoutDecoration(file, saved);
  refuseDeepNesting(file, text);
  const counter = new LineCounter();
  const document = parseDocument(text, { lineCounter: counter, prettyErrors: false, merge: true });
  const [error] = document.errors;
  if (error !== undefined) {
    const { line } = counter.linePos(error.pos[0]);
    throw new UserError(`${file}:${line}: ${sentenceOf(error.message)}${hint(text, line)}`);
  }
  return {
    document,
    value: parsedValue(document, file, counter),
    lineAt: (offset: number): number => counter.linePos(offset).line,
  };
}

/**
 * No file written by hand is nested deeper. The parser would need seconds for such a file, and then overflow the stack.
 */
const MAX_DEPTH = 100;

function refuseDeepNesting(file: string, text: string): void {
  const parser = new Parser();
  let line = 1;
  for (const lexeme of new Lexer().lex(text)) {
    for (const _token of parser.next(lexeme));
    if (parser.stack.length > MAX_DEPTH) {
      throw new UserError(`${file}:${line}: nested more than ${MAX_DEPTH} levels deep: reduce the nesting`);
    }
    line += lexeme.split('\n').length - 1;
  }
}

function parsedValue(document: Document.Parsed, file: string, counter: LineCounter): unknown {
  refuseBadReferences(document, (offset) => `${file}:${counter.linePos(offset).line}`);
  const unquoted = unquotedPlaceholder(document.contents);
  if (unquoted === undefined) return withAliases(document, file);
  const { line } = counter.linePos(unquoted);
  throw new UserError(`${file}:${line}: text that begins with {{ must be in quotes: "{{...}}"`);
}

/** The parser finds these mistakes only when it makes the value, and then without their line. */
function refuseBadReferences(document: Document.Parsed, placeOf: (offset: number) => string): void {
  const anchored = new Map<string, unknown>();
  const resolved = (node: unknown): unknown => (isAlias(node) ? anchored.get(node.source) : node);
  const refuse = (node: unknown, text: string): never => {
    throw new UserError(`${placeOf(rangeOf(node) ?? 0)}: ${text}`);
  };
  visit(document, (_key, node, parents) => {
    if (isAlias(node)) {
      if (!anchored.has(node.source)) refuse(node, `*${node.source} is unknown: define &${node.source} above it`);
      if (parents.some((parent) => parent === resolved(node)))
        refuse(node, `*${node.source} contains itself: remove it`);
    } else if (isNode(node) && node.anchor !== undefined) anchored.set(node.anchor, node);
    else if (isPair(node) && isScalar(node.key) && typeof node.key.value === 'symbol') {
      const merged = resolved(node.value);
      const sources = isSeq(merged) ? merged.items.map(resolved) : [merged];
      if (sources.some((one) => one !== undefined && !isMap(one)))
        refuse(node.key, '<< merges fields: give it a map, such as *defaults');
    }
  });
}

/** Limits aliases, because a small file with aliases of aliases can expand to more data than fits into memory. */
function withAliases(document: Document.Parsed, file: string): unknown {
  const anchored = new Map<string, number>();
  let added = 0;
  const sizeOf = (node: unknown): number => {
    if (isAlias(node)) {
      const size = anchored.get(node.source) ?? 0;
      added += size + VALUE_SIZE;
      if (added <= MAX_ADDED_SIZE) return size;
      throw new UserError(`${file}: its aliases (*name) expand to too much data: write the values instead`);
    }
    const inner: readonly unknown[] = isPair(node) ? [node.key, node.value] : isCollection(node) ? node.items : [];
    const own = VALUE_SIZE + (isScalar(node) ? String(node.source).length : 0);
    const size = inner.reduce((sum: number, item) => sum + sizeOf(item), own);
    if (isNode(node) && node.anchor !== undefined) anchored.set(node.anchor, size);
    return size;
  };
  sizeOf(document.contents);
  return document.toJS({ maxAliasCount: -1 });
}

/** In characters, of which each value counts some besides its text. */
const MAX_ADDED_SIZE = 5_000_000;
const VALUE_SIZE = 20;

/** The position of a placeholder without quotes. YAML reads `{{port}}` as a map with a map as its key. */
function unquotedPlaceholder(node: unknown): number | undefined {
  if (!isMap(node)) return undefined;
  for (const { key, value } of node.items) {
    if (isMap(key)) return node.range?.[0] ?? 0;
    const inside = unquotedPlaceholder(value);
    if (inside !== undefined) return inside;
  }
  return undefined;
}

/** The position of the name of a field, or of the nearest field that contains it. */
function startOf(document: Document.Parsed, path: FieldPath): number | undefined {
  for (let length = path.length; length > 0; length--) {
    const parent = length === 1 ? document.contents : document.getIn(path.slice(0, length - 1), true);
    const name = path[length - 1];
    const pair = isMap(parent) ? pairOf(parent, name) : undefined;
    const start = pair ?? rangeOf(document.getIn(path.slice(0, length), true));
    if (start !== undefined) return start;
  }
  return undefined;
}

function pairOf(map: YAMLMap, name: string | number | undefined): number | undefined {
  const pair = map.items.find((item) => isPair(item) && isScalar(item.key) && String(item.key.value) === String(name));
  return rangeOf(pair?.key);
}

function rangeOf(node: unknown): number | undefined {
  if (typeof node !== 'object' || node === null || !('range' in node) || !Array.isArray(node.range)) return undefined;
  const [start] = node.range;
  return typeof start === 'number' ? start : undefined;
}

/** Removes the full stop and the location at the end of the parser's messages. */
const sentenceOf = (message: string): string =>
  message.replace(/ at line \d+, column \d+.*$/s, '').replace(/[.:]\s*$/, '');

const hint = (text: string, line: number): string =>
  /[:\-[,]\s*\{\{/.test(text.split('\n')[line - 1] ?? '') ? ' (text that begins with {{ must be in quotes)' : '';

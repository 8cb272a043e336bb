/**
 * Reads the operations that Jepsen prints, `PROCESS :TYPE :F VALUE [ERROR]`: history.txt, jepsen.log of every version,
 * and lines copied from a console. Ignores the log header, which differs between versions. Skips and counts other
 * lines. The dialects interpret the values, as for history.edn.
 */
import { excerptOf } from '../../harness/core/errors.ts';
import { type Decoded, malformed } from './decoded.ts';
import { type Edn, endOfValue, errorText, parseEdn, type RawEvent } from './edn.ts';
import { importEvents } from './importer.ts';

/**
 * Matches an operation after an optional log header. A header has no quotes, and braces only around its time zone. This
 * excludes log messages that quote an operation, and values that contain one.
 */
const operation =
  /^(?:(?:[^"{\n]|\{\w+\})*?[^\w"{\n.-])?(:nemesis|\d+)[ \t]+:(invoke|ok|fail|info)[ \t]+:([^\s"{}[\]()]+)(?:[ \t]+([^\n]*))?$/;
const anyOperation = new RegExp(operation, 'm');

/**
 * Matches a line that starts like an operation. If `operation` does not match it, the line is damaged or has an unknown
 * type.
 */
const operationStart = /^(?:.*\bjepsen\.(?:util|print)\S*\s+(?:-\s+)?)?(?::nemesis|\d+)\s+:/;

export function looksLikeJepsenLog(text: string): boolean {
  return anyOperation.test(text) || /\bjepsen\.(?:util|print)\S*\s+(?:-\s+)?(?::nemesis|\d+)\s+:/.test(text);
}

export function decodeJepsenLog(text: string, file: string, model?: string): Decoded {
  const lines = text.split(/\r?\n/);
  const isTorn = lines.at(-1) !== '';
  if (!isTorn) lines.pop();
  const events: RawEvent[] = [];
  const warnings: string[] = [];
  let skippedLines = 0;
  for (let at = 0; at < lines.length; at++) {
    const line = at + 1;
    const content = lines[at] ?? '';
    const [, process, type, f, rest = ''] = operation.exec(content) ?? [];
    if (f === undefined) {
      if (!operationStart.test(content)) skippedLines++;
      else if (isTorn && line === lines.length) warnings.push(incompleteLine(file, line));
      else
        throw malformed(
          file,
          line,
          `expected PROCESS :TYPE :F VALUE with the type :invoke, :ok, :fail or :info, got ${excerptOf(content)}`,
        );
      continue;
    }
    const fields = { line, type: type as RawEvent['type'], f };
    if (process === ':nemesis') {
      events.push({ ...fields, process: 'nemesis', value: parseOrKeep(rest) });
      continue;
    }
    const { value, error, more } = readValue(rest, lines, at);
    if (value === undefined) {
      if (!isTorn || line + more < lines.length)
        throw malformed(file, line, `expected a value in EDN, got ${excerptOf(rest)}`);
      warnings.push(incompleteLine(file, line));
      break;
    }
    events.push({
      ...fields,
      process: Number(process),
      value: value.edn,
      ...(error === '' ? {} : { error: errorText(parseOrKeep(error)) }),
    });
    at += more;
  }
  if (skippedLines > 0)
    warnings.push(
      `${file}: skipped ${skippedLines} ${skippedLines === 1 ? 'line that is not an operation' : 'lines that are not operations'}`,
    );
  const read = importEvents(events, file, model);
  return { ...read, warnings: [...warnings, ...read.warnings] };
}

const incompleteLine = (file: string, line: number): string =>
  `${file}:${line}: ignored the incomplete last line (the run was interrupted while writing it)`;

/** Reads the value, which may continue on the next lines, and the error text after it. */
function readValue(
  rest: string,
  lines: readonly string[],
  at: number,
): { readonly value?: { readonly edn: Edn }; readonly error: string; readonly more: number } {
  let text = rest;
  let more = 0;
  for (let end = endOfValue(text); ; end = endOfValue(text)) {
    if (end !== undefined) {
      try {
        return { value: { edn: parseEdn(text.slice(0, end)) }, error: text.slice(end).trim(), more };
      } catch {
        // The caller reports the error with file and line.
        return { error: '', more };
      }
    }
    const next = lines[at + more + 1];
    // Some versions print nothing for nil.
    if (text.trim() === '') return { value: { edn: null }, error: '', more };
    if (next === undefined || more === MAX_VALUE_LINES || operation.test(next)) return { error: '', more };
    text += `\n${next}`;
    more++;
  }
}

/**
 * Maximum number of lines of one value. The limit keeps damaged files fast, because each new line parses the value
 * again.
 */
const MAX_VALUE_LINES = 1000;

/** Parses the text as EDN if it is a single value. Otherwise returns it unchanged. */
function parseOrKeep(text: string): Edn {
  const trimmed = text.trim();
  if (trimmed === '') return null;
  if (endOfValue(trimmed) !== trimmed.length) return trimmed;
  try {
    return parseEdn(trimmed);
  } catch {
    return trimmed;
  }
}

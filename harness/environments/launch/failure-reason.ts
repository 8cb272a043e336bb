/** Finds the line of a log that says why a start or a request has failed. It only chooses what to quote, and decides no verdict. */
import { stripVTControlCharacters } from 'node:util';

/** Stack frames, the source and the fields that Node.js prints with an error, warnings, and the bare news of an exit. */
const NOISE =
  /^\s+at |^\s*throw |^\s+\w+: .*,$|^npm (?:error|ERR!) (?!Missing)|^\s*ELIFECYCLE|\bwarn(?:ing)?\b|Warning: |\bexit(?:ing|ed)? (?:with |code)|\bended: /i;
/** The most telling form first. */
const REASONS = [
  /(?:^|[\s[])[\w.]*(?:Error|Exception)\]?(?: \[\w+\])?: \S|^\s*(?:error|fatal|panic): |\b(?:FATAL|PANIC)\b/,
  /\b(?:errors?|failed|missing|invalid|required|cannot|unable|refused|denied|not (?:exist|found|set|defined))\b/i,
];
const MAX_LENGTH = 300;

export function reasonIn(output: readonly string[]): string | undefined {
  const lines = output.map(stripVTControlCharacters);
  for (const pattern of REASONS) {
    const index = lines.findLastIndex((line) => pattern.test(line) && !NOISE.test(line));
    const [line, next = ''] = index < 0 ? [] : lines.slice(index).map((one) => one.trim());
    // A heading such as `Missing variables:` says little without its first item.
    if (line !== undefined) return (line.endsWith(':') ? `${line} ${next}` : line).trim().slice(0, MAX_LENGTH);
  }
  return undefined;
}

/** What to add to the built-in PostgreSQL, if this line of its log refuses a login. */
export function remedyFor(service: string, line: string): string | undefined {
  const [, kind, name] = /\bFATAL: {2}(database|role) "(.+)" does not exist/.exec(line) ?? [];
  return name && `${service} has no ${kind} ${name}: add ${kind === 'role' ? 'user' : kind}: ${name} to this service`;
}

const JSON_ERROR = /"level": ?(?:[56]0|"(?:error|fatal)")/i;
const LOGGED_ERROR = /(?<![\w.])(?:[\w.]*(?:Error|Exception)(?: \[\w+\])?|error|ERROR|FATAL): +\S.*/;

/** The error that a line tells of, without the time and the request before it, so that equal errors are equal texts. */
export function errorIn(whole: string): string | undefined {
  if (!/error|exception|fatal|"level": ?[56]0/i.test(whole)) return undefined;
  const line = stripVTControlCharacters(whole);
  const text = JSON_ERROR.test(line)
    ? /"(?:message|msg|event)": ?"((?:\\.|[^"\\])+)"/.exec(line)?.[1]?.replaceAll('\\"', '"')
    : LOGGED_ERROR.exec(line)?.[0];
  return text?.replaceAll(/\s+/g, ' ').trim().slice(0, MAX_LENGTH);
}

/**
 * Formats numbers, durations and counts for people: grouped by thousands, about three significant digits, a suitable
 * unit.
 */
let grouped: Intl.NumberFormat | undefined;

export function number(n: number): string {
  // The first use of Intl takes longer than the check of a small history.
  if (Number.isSafeInteger(n) && !Object.is(n, -0)) return String(n).replace(/\B(?=(?:\d{3})+$)/g, ',');
  grouped ??= new Intl.NumberFormat('en-US');
  return grouped.format(n);
}

/** `1 run`, `2 runs`, `2 entries`: the noun is given in the plural. */
export function count(n: number, plural: string): string {
  return `${number(n)} ${n === 1 ? singular(plural) : plural}`;
}

/** The singular of the first word in the plural: `messages dropped` becomes `message dropped`. */
function singular(plural: string): string {
  return plural.replace(/(?:ies|(?<!s)s)(?= |$)/, (ending) => (ending === 'ies' ? 'y' : ''));
}

/** `n1`, `n1 and n2`, `n1, n2 and n3`. */
export function joinNames(names: readonly (string | number)[]): string {
  const last = names.at(-1);
  if (last === undefined) return 'none';
  return names.length === 1 ? String(last) : `${names.slice(0, -1).join(', ')} and ${last}`;
}

/** `0.42 ms`, `12.3 ms`, `4.2 s`, `3 min 20 s`, `2 h 5 min`. */
export function duration(ms: number): string {
  if (ms < 999.5) return `${milliseconds(ms)} ms`;
  if (ms < 99_950) return `${trimmed(ms / 1000)} s`;
  const seconds = Math.round(ms / 1000);
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  const minutes = Math.round(seconds / 60);
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

export function milliseconds(ms: number): string {
  if (ms >= 99.95) return number(Math.round(ms));
  return ms >= 9.995 ? ms.toFixed(1) : ms.toFixed(2);
}

/** Always in seconds, for columns in which durations are compared. */
export function seconds(ms: number): string {
  if (ms >= 99_950) return `${number(Math.round(ms / 1000))} s`;
  return `${(ms / 1000).toFixed(ms < 9_995 ? 2 : 1)} s`;
}

/** At most one decimal: `1.5`, `2`. */
export function trimmed(n: number): string {
  return String(Number(n.toFixed(1)));
}

/** How many times faster than real time: `200 times`. */
export function speed(virtualMs: number, wallMs: number): string {
  const ratio = virtualMs / Math.max(wallMs, 1);
  if (ratio < 0.05) return 'less than 0.1 times';
  if (ratio.toFixed(1) === '1.0') return '1.0 times';
  return `${number(ratio < 10 ? Number(ratio.toFixed(1)) : Math.round(ratio))} times`;
}

/** `leadersDeposed: 3` reads `3 leaders deposed`, `highestTerm: 9` reads `highest term 9`. */
export function counter(name: string, n: number): string {
  const text = wordsOf(name);
  return /^(?:highest|lowest|longest) /.test(text) ? `${text} ${number(n)}` : count(n, text);
}

/** `replicationLag` becomes `replication lag`. */
export const wordsOf = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Control characters, and those that change the direction of text. Without line feeds and tabs. */
const UNPRINTABLE = /[^\P{Cc}\n\t]|[\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes what a terminal would obey instead of showing it, such as a colour code. */
export const printable = (text: string): string =>
  text.replaceAll(UNPRINTABLE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A word of a command line, quoted for a POSIX shell if it needs quotes. */
export const shellWord = (word: string): string =>
  /^[\w./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** Marks the line of a node's log that says that the harness has ended a process. Stored logs have it, so it stays. */
export const AS_REQUESTED = ', as requested';

/** Begins each printed command. In a folder without this package, plain `npx` would offer to download a stranger's `harness`. */
export const HARNESS = 'npx --no-install harness';

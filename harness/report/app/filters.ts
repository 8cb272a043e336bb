/** Chooses the operations and messages that the plots show: by key, client, node and text. */
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import { nodeThatAnswered } from '../../explain/answers.ts';
import type { Operations } from '../html/operations.ts';

/** An empty text selects everything. */
export interface Filter {
  readonly key: string;
  /** The number of a client thread. */
  readonly client: string;
  readonly node: string;
  /** Words that the name, the sender, the receiver or the fate of a message contain. */
  readonly text: string;
}

export const EVERYTHING: Filter = { key: '', client: '', node: '', text: '' };

interface Known {
  /** Undefined until the values are decoded. */
  keyOf?(operation: number): string;
  /** Tells which node answered. Undefined for real systems. */
  readonly log: MessageLog | undefined;
  /** The resolution of the times of operations. */
  readonly unitNs: number | undefined;
}

/** The same columns, but the rows have only the chosen operations. */
export function chosenOperations(
  operations: Operations,
  { key, client, node }: Filter,
  { keyOf, log, unitNs }: Known,
): Operations {
  if (key === '' && client === '' && node === '') return operations;
  const { process, callNs, endNs } = operations;
  const isAnsweredBy = (at: number): boolean => {
    if (log === undefined) return false;
    const operation = { process: process[at] ?? 0, fromNs: callNs[at] ?? 0, toNs: endNs[at] ?? 0 };
    return nodeThatAnswered(log, operation, unitNs) === node;
  };
  const isChosen = (at: number): boolean => (key === '' || keyOf?.(at) === key) && (node === '' || isAnsweredBy(at));
  const ofRow = operations.ofRow.map((row, number) =>
    client === '' || client === String(number) ? row.filter(isChosen) : new Int32Array(),
  );
  return { ...operations, ofRow, count: ofRow.reduce((sum, { length }) => sum + length, 0) };
}

export interface ChosenMessages extends MessageLog {
  /** The number of each message in the run. */
  readonly numbers: Uint32Array;
}

/**
 * `rows` is the number of client threads: process 47 of 10 threads is in the row of client 7. `first` is the number of
 * the first message of the log.
 */
export function chosenMessages(
  log: MessageLog,
  { client, node, text }: Filter,
  rows: number,
  first = 0,
): ChosenMessages {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (client === '' && node === '' && words.length === 0)
    return { ...log, numbers: new Uint32Array(log.count).map((_, at) => first + at) };
  const labels = log.endpoints.map((name) =>
    name.replace(/^c(\d+)$/, (_, process) => `client ${Number(process) % rows}`),
  );
  const isEnd = (label: string, at: number): boolean =>
    labels[log.from[at] ?? 0] === label || labels[log.to[at] ?? 0] === label;
  // Most messages share their texts with others.
  const known = new Map<string, boolean>();
  const hasWords = (at: number): boolean => {
    const [from, to, name, fate] = [log.from[at] ?? 0, log.to[at] ?? 0, log.name[at] ?? 0, log.fate[at] ?? 0];
    const place = `${from} ${to} ${name} ${fate}`;
    const found = known.get(place) ?? words.every((word) => textOf(log, { from, to, name, fate }).includes(word));
    known.set(place, found);
    return found;
  };
  const chosen: number[] = [];
  for (let at = 0; at < log.count; at++) {
    if (client !== '' && !isEnd(`client ${client}`, at)) continue;
    if (node !== '' && !isEnd(node, at)) continue;
    if (words.length === 0 || hasWords(at)) chosen.push(at);
  }
  const places = new Map(chosen.map((message, at) => [message, at]));
  return {
    ...log,
    count: chosen.length,
    numbers: Uint32Array.from(chosen, (at) => first + at),
    from: Uint16Array.from(chosen, (at) => log.from[at] ?? 0),
    to: Uint16Array.from(chosen, (at) => log.to[at] ?? 0),
    name: Uint16Array.from(chosen, (at) => log.name[at] ?? 0),
    fate: Uint8Array.from(chosen, (at) => log.fate[at] ?? 0),
    sentNs: Float64Array.from(chosen, (at) => log.sentNs[at] ?? 0),
    endNs: Float64Array.from(chosen, (at) => log.endNs[at] ?? 0),
    duplicates: log.duplicates.flatMap(({ message, timeNs }) => {
      const place = places.get(message);
      return place === undefined ? [] : [{ message: place, timeNs }];
    }),
  };
}

interface Message {
  readonly from: number;
  readonly to: number;
  readonly name: number;
  readonly fate: number;
}

/** Dropped messages are found by `dropped`, and by what dropped them. */
function textOf({ endpoints, names }: MessageLog, { from, to, name, fate }: Message): string {
  const word = FATES[fate] ?? '';
  const isDropped = word === 'cut' || word === 'loss' || word === 'nobody';
  return `${names[name]} ${endpoints[from]} ${endpoints[to]} ${word}${isDropped ? ' dropped lost' : ''}`.toLowerCase();
}

/**
 * Gives the processes of a history file their rows in the timeline. A run numbers its processes by their threads, but a
 * file may have names, thread ids of 15 digits, or a new process for each operation.
 */
import type { Op } from '../../../histories/op.ts';
import type { Clients } from './data.ts';

/** More clients share rows, one after the other. */
const MAX_OWN_ROWS = 32;
/** Beyond this, operations overlap in their rows. */
const MAX_ROWS = 200;

interface Row {
  readonly name: string;
  isShared: boolean;
  /** The position of its last event. */
  until: number;
}

/** `numberOf` counts the processes from 0, in the order of their first events. */
export function clientRows(
  history: readonly Op[],
  clientOf: (process: number) => number | string,
): { readonly clients: Clients; numberOf(process: number): number } {
  const spans = new Map<
    number,
    { readonly number: number; readonly name: string; readonly from: number; to: number }
  >();
  history.forEach(({ process, type }, at) => {
    if (process === 'nemesis') return;
    const to = type === 'invoke' ? history.length : at;
    const span = spans.get(process);
    if (span !== undefined) span.to = to;
    else spans.set(process, { number: spans.size, name: String(clientOf(process)), from: at, to });
  });
  const names = Array.from(spans.values(), ({ name }) => name);
  const mayShare = new Set(names).size > MAX_OWN_ROWS;
  const rows: Row[] = [];
  const chosen = Array.from(spans.values(), ({ number, name, from, to }) => {
    const known =
      rows.find((row) => row.until < from && (mayShare || row.name === name)) ??
      (rows.length === MAX_ROWS ? rows[number % MAX_ROWS] : undefined);
    const row = known ?? { name, isShared: false, until: to };
    if (known === undefined) rows.push(row);
    row.isShared ||= row.name !== name;
    row.until = Math.max(row.until, to);
    return row;
  });
  rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const labels = rows.map(({ name, isShared }) => `${name}${isShared ? ', …' : ''}`);
  return {
    clients: { names, rows: chosen.map((row) => rows.indexOf(row)), labels },
    numberOf: (process) => spans.get(process)?.number ?? 0,
  };
}

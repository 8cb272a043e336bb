/** Formats instants and durations for the page. */
import { nsToMs, nsToSeconds } from '../../core/time.ts';
import { duration } from '../../core/wording.ts';
import type { Operations } from '../html/operations.ts';

export { count, duration, number } from '../../core/wording.ts';

/** `2.8230 s` */
export const instant = (ns: number): string => `${nsToSeconds(ns).toFixed(4)} s`;

export const lengthOf = (fromNs: number, toNs: number): string => duration(nsToMs(toNs - fromNs));

/** A label of the time axis, with as many decimals as two neighbouring ticks need to differ. */
export function tick(seconds: number, step: number): string {
  const decimals = Math.min(6, Math.max(0, -Math.floor(Math.log10(step) + 1e-9)));
  return `${seconds.toFixed(decimals)} s`;
}

/**
 * A client of unknown outcome is replaced by another one with a higher number, whose operations are in the same row of
 * the timeline: `47 (in the row of client 7)`.
 */
export const clientText = (process: number, { rows, clients }: Pick<Operations, 'rows' | 'clients'>): string =>
  clients?.names[process] ?? (process < rows ? String(process) : `${process} (in the row of client ${process % rows})`);

/** The explanation of one verdict, and the helpers for the texts of stories. */

import { valueText } from '../../checkers/models/texts.ts';
import type { DependencyStep, TriedOrder } from '../../histories/finding.ts';
import type { Json } from '../core/json.ts';
import { nsToSeconds } from '../core/time.ts';
import { printable } from '../core/wording.ts';
import type { Stall, WitnessOperation } from './story-data.ts';

export interface Explanation {
  readonly kind?: string;
  readonly headline: string;
  readonly sentences: readonly string[];
  readonly witness: readonly WitnessOperation[];
  readonly tried?: readonly TriedOrder[];
  readonly dependencies?: readonly DependencyStep[];
}

/** The time since the start of the run: `2.823 s`. */
export const instant = (ns: number): string => `${nsToSeconds(ns).toFixed(3)} s`;

/** A key or a word of a request, without quotes. Values that clients wrote or read have `valueText`. */
export const nameText = (name: Json | undefined): string =>
  typeof name === 'string' ? printable(name) : valueText(name);

/** Capitalizes the first word of a sentence, but neither a node such as `db` nor a name such as `lock-1`. */
export function capitalize(text: string, nodes: readonly string[] = []): string {
  const [word] = /^[a-z]+(?=[\s,:])/.exec(text) ?? [];
  return word === undefined || nodes.includes(word) ? text : `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** `1.204 s to 3.018 s: n3 is partitioned from n1 and n2`, for each partition. */
export function cutLines({ cuts, omittedCuts }: Stall): readonly string[] {
  const lines = cuts.map(
    ({ fromNs, toNs, text }) => `${instant(fromNs)} to ${toNs === undefined ? 'the end' : instant(toNs)}: ${text}`,
  );
  return omittedCuts === 0 ? lines : [...lines.slice(0, -1), `(${omittedCuts} more)`, ...lines.slice(-1)];
}

/** `read -> 1 (lines 5, 6)`. Only the operations of a history file have lines. */
export const withLines = (text: string, lines: WitnessOperation['lines']): string =>
  lines === undefined ? text : `${text} (${lines.length === 1 ? 'line' : 'lines'} ${lines.join(', ')})`;

/** Replaces the numbers of processes in a sentence of a checker. A value in quotes is the user's text, and stays. */
export const withClientNames = (text: string, nameOf: (process: number) => string | undefined): string =>
  text.replaceAll(/"(?:[^"\\]|\\.)*"|\b(?:[Cc]lient \d+|[Cc]lients \d+(?: and \d+)+)\b/g, (whole) =>
    whole.startsWith('"') ? whole : whole.replaceAll(/\d+/g, (process) => nameOf(Number(process)) ?? process),
  );

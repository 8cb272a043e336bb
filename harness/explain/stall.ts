/**
 * Describes a cluster that made no progress: the last state of each node, and the links that were cut. Roles and terms
 * come from states.jsonl.
 */
import { fieldsIn } from '../../histories/faults.ts';
import type { Json } from '../core/json.ts';
import { statusesAtEnd } from './activity/loop.ts';
import { statusText } from './activity/words.ts';
import { toldFaults } from './faults.ts';
import type { RunRecords } from './stored-run.ts';
import type { Stall } from './story-data.ts';

const MAX_CUTS = 5;

/** `statuses` is the field `nodes` of the results. Undefined if there is nothing to tell. */
export function stallOf({ history, states = [] }: RunRecords, statuses: Json | undefined): Stall | undefined {
  const nodes = statusesAtEnd(states, statuses).map(({ node, status }) => ({ node, text: statusText(status) }));
  const servedNs = history.findLast(({ type, process }) => type === 'ok' && process !== 'nemesis')?.time ?? 0;
  const partitions = toldFaults(history).filter(
    ({ event, isVoid }) => fieldsIn(event.decision)?.grudge !== undefined && !isVoid,
  );
  // Progress ended in the first of these, or soon after it.
  const first = Math.max(
    0,
    partitions.findLastIndex(({ fromNs }) => fromNs <= servedNs),
  );
  const all = partitions.slice(first).map(({ fromNs, toNs, text }) => ({
    fromNs,
    ...(Number.isFinite(toNs) && { toNs }),
    text,
  }));
  const cuts = all.length > MAX_CUTS ? [...all.slice(0, MAX_CUTS - 1), ...all.slice(-1)] : all;
  return nodes.length + cuts.length === 0 ? undefined : { nodes, cuts, omittedCuts: all.length - cuts.length };
}

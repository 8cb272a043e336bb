/**
 * Reads the history and the node states of a stored run for its story. Files may be missing, truncated or edited: the
 * parts that can be read are returned, with one sentence for each part that cannot.
 */
import type { Op, OpenedRun } from '../../histories/index.ts';
import type { StateChange } from '../../histories/states.ts';
import { warnIfRefused } from '../core/errors.ts';

export interface RunRecords {
  readonly history: readonly Op[];
  readonly states: readonly StateChange[] | undefined;
  readonly missing: readonly string[];
}

export function readRecords(run: OpenedRun): RunRecords {
  const missing: string[] = [];
  const attempt = <T>(read: () => T): T | undefined => warnIfRefused(read, (text) => missing.push(text));
  const decoded = attempt(() => run.history());
  missing.push(...(decoded?.warnings ?? []));
  const endNs = decoded?.history.at(-1)?.time ?? Number.POSITIVE_INFINITY;
  // The harness stops every node at the end of the run. The story must not report that as crashes.
  const states = attempt(() => run.states())?.filter(({ time, up }) => time < endNs || (time === endNs && up));
  if (run.results === undefined) missing.push('results.json: no such file; the run ended before it was judged');
  return { history: decoded?.history ?? [], states, missing };
}

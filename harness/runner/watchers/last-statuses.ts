/** Keeps what the nodes say about themselves at the end of a run, which explains why a cluster made no progress. */

import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { shortened } from '../../core/errors.ts';
import { parseJson } from '../../core/input.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import type { Cluster } from '../../environments/environment.ts';
import { PROMISE_CHECKERS } from '../promises/verdict.ts';

/** The checkers that find a standstill. */
export const PROGRESS_CHECKERS: readonly string[] = ['liveness', PROMISE_CHECKERS.majorityServes];

/** In characters of JSON. A detail can be as large as a log. */
const MAX_DETAIL_LENGTH = 2_000;

/** Without the nodes that are down. */
export function lastStatuses(cluster: Cluster): { readonly [node: NodeId]: NodeStatus } {
  return Object.fromEntries(
    cluster.nodes.flatMap((node) => {
      const status = cluster.status(node);
      if (status === undefined) return [];
      const { role, primary, term, logLength, members, witness } = status;
      const detail = Object.entries(status.detail ?? {}).map(([name, value]) => [name, keptDetail(value)]);
      const known = {
        ...(typeof term === 'number' && { term }),
        ...(typeof logLength === 'number' && { logLength }),
        ...(Array.isArray(members) && { members: [...members] }),
        ...(witness && { witness }),
      };
      return [[node, { role, primary, ...known, detail: Object.fromEntries(detail) }]];
    }),
  );
}

function keptDetail(value: Json | undefined): Json | undefined {
  if (typeof value !== 'object') return typeof value === 'function' ? undefined : value;
  try {
    const text = stringifyJson(value);
    return text.length <= MAX_DETAIL_LENGTH ? parseJson(text) : shortened(text, MAX_DETAIL_LENGTH);
  } catch {
    return '(contains itself)';
  }
}

/** Whether the cluster did not serve its clients when it had to. The verdicts may be those of an edited file. */
export const isStalled = ({ checkers }: { readonly checkers?: unknown }): boolean =>
  PROGRESS_CHECKERS.some((name) => (Object(Object(checkers)[name]).valid ?? true) !== true);

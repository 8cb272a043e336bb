/** Verdicts on what the environment saw: broken invariants, nodes whose code threw, and what nodes logged. */
import type { Verdict } from '../../checkers/checker.ts';
import { titleOfInvariant } from '../../checkers/kinds.ts';
import { at, invalid, type Violation } from '../../checkers/violation.ts';
import { kindNamed } from '../../histories/finding.ts';
import type { Op } from '../../histories/op.ts';
import type { Json } from '../core/json.ts';
import { printable } from '../core/wording.ts';
import type { ClusterReport } from '../environments/environment.ts';
import type { Protocol } from '../environments/maelstrom/protocol.ts';
import type { Verdicts } from './result.ts';

export function clusterVerdicts({ violations, crashes, counts, logs }: ClusterReport): Verdicts {
  return {
    invariants: brokenInvariants(violations) ?? { valid: true, evidence: { steps: counts.events ?? 0 } },
    nodes: failedNodes(crashes) ?? { valid: true },
    ...logs,
  };
}

/** Under Maelstrom's protocol a node that has failed ends the run. The history up to then is judged, too. */
export const hasLostNode = ({ protocol }: Protocol, { crashes }: ClusterReport): boolean =>
  protocol !== undefined && crashes.length > 0;

/** The history up to the failure of such a node. Its clients time out afterwards, which would only distract. */
export function beforeLostNode(
  { protocol }: Protocol,
  nodes: Verdict | undefined,
  history: readonly Op[],
): readonly Op[] {
  const failedNs = protocol !== undefined && nodes?.valid === false ? nodes.finding?.timeNs : undefined;
  return failedNs === undefined ? history : history.filter(({ time }) => time <= failedNs);
}

/** The kind is that of the first one, because others often follow from it. */
export function brokenInvariants(violations: ClusterReport['violations']): Violation | undefined {
  const [first, ...others] = violations;
  if (first === undefined) return undefined;
  const { invariant, message, timeNs, step, node, nodes = [], facts } = first;
  const kind = kindNamed(invariant);
  const title = titleOfInvariant(kind);
  const headline =
    title === undefined
      ? `Broken invariant "${invariant}" at ${at(timeNs)}: ${message}.`
      : `${title}: ${message} (invariant "${invariant}", at ${at(timeNs)}).`;
  const violation = invalid(kind, headline, {
    details: later(others.map((one) => `${one.invariant}: ${one.message}`)),
    nodes: [...new Set([node, ...nodes])],
    timeNs,
    facts: { ...facts, invariant, message, step },
  });
  return { ...violation, witness: violations as unknown as Json };
}

export function failedNodes(crashes: ClusterReport['crashes']): Violation | undefined {
  const [first, ...others] = crashes;
  if (first === undefined) return undefined;
  const { node, timeNs, error } = first;
  const [line] = error.split('\n');
  const violation = invalid('node-failed', `Node ${node} failed at ${at(timeNs)}: ${line}`, {
    details: later(others.map((one) => `${one.node}: ${one.error.split('\n', 1)}`)),
    nodes: [node],
    timeNs,
    facts: { error },
  });
  const because = `${violation.because}${printable(error.slice(line?.length))}`;
  return { ...violation, because, witness: crashes as unknown as Json };
}

const MAX_LATER = 3;

function later(texts: readonly string[]): readonly string[] {
  const more = texts.length > MAX_LATER ? `; and ${texts.length - MAX_LATER} more` : '';
  return texts.length === 0
    ? []
    : [
        `Later: ${texts
          .slice(0, MAX_LATER)
          .map((text) => text.replace(/\.$/, ''))
          .join('; ')}${more}.`,
      ];
}

/** Verdicts on what the environment saw: broken invariants, nodes whose code threw, and what nodes logged. */
import type { Verdict } from '../../../checkers/checker.ts';
import { titleOfInvariant } from '../../../checkers/kinds.ts';
import { at, invalid, type Violation } from '../../../checkers/violation.ts';
import { kindStated } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';
import { printable } from '../../core/wording.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import type { Protocol } from '../../environments/maelstrom/protocol.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import type { Verdicts } from '../result.ts';

/** `recorded` is the failure of a reproduction. */
export function clusterVerdicts(report: ClusterReport, recorded?: Failure): Verdicts {
  const { violations, crashes, counts, logs, sparedFile } = report;
  const wantedKind = recorded?.checker === 'invariants' ? kindStated(recorded.shape) : undefined;
  return {
    invariants: brokenInvariants(violations, wantedKind) ?? { valid: true, evidence: { steps: counts.events ?? 0 } },
    nodes: failedNodes(crashes) ?? { valid: true },
    ...logs,
    ...(sparedFile !== undefined && { simulation: missedByDiskFault(sparedFile) }),
  };
}

/** A violation still counts, because a real fault may spare the file, too. */
const missedByDiskFault = (file: string): Verdict => ({
  valid: 'unknown',
  because: `A disk fault did not reach ${file}, because the nodes share the folders outside of their directories. Keep that file in {{directory}}, or give each node its own name for the files in which they meet.`,
});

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

/**
 * The kind is that of the first one, because others often follow from it. A reproduction asks for its own kind: an
 * invariant that was added since then may break earlier, and the recorded failure would look repaired.
 */
export function brokenInvariants(violations: ClusterReport['violations'], wantedKind?: string): Violation | undefined {
  const shown = violations.find(({ invariant }) => kindStated(invariant) === wantedKind) ?? violations[0];
  if (shown === undefined) return undefined;
  const { invariant, message, timeNs, step, node, nodes = [], facts } = shown;
  const position = violations.indexOf(shown);
  const texts = violations.map((one) => `${one.invariant}: ${one.message}`);
  const kind = kindStated(invariant);
  const title = titleOfInvariant(kind);
  const headline =
    title === undefined
      ? `Broken invariant "${invariant}" at ${at(timeNs)}: ${message}.`
      : `${title}: ${message} (invariant "${invariant}", at ${at(timeNs)}).`;
  const violation = invalid(kind, headline, {
    details: [...listed('Earlier', texts.slice(0, position)), ...listed('Later', texts.slice(position + 1))],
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
    details: listed(
      'Later',
      others.map((one) => `${one.node}: ${one.error.split('\n', 1)}`),
    ),
    nodes: [node],
    timeNs,
    facts: { error },
  });
  const because = `${violation.because}${printable(error.slice(line?.length))}`;
  return { ...violation, because, witness: crashes as unknown as Json };
}

const MAX_LISTED = 3;

function listed(label: string, texts: readonly string[]): readonly string[] {
  const more = texts.length > MAX_LISTED ? `; and ${texts.length - MAX_LISTED} more` : '';
  return texts.length === 0
    ? []
    : [
        `${label}: ${texts
          .slice(0, MAX_LISTED)
          .map((text) => text.replace(/\.$/, ''))
          .join('; ')}${more}.`,
      ];
}

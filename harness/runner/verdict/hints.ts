/** Adds the likely cause to the reason of a verdict, from what its checker cannot know. No verdict changes. */
import type { Verdict } from '../../../checkers/checker.ts';
import type { NamedVerdict } from '../../../checkers/verdict.ts';
import { withAdvice } from '../../../checkers/violation.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { printable } from '../../core/wording.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { nodeNames } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { withBrokenBound } from '../promises/loss-bound.ts';
import { withHintAtPromises } from '../promises/verdict.ts';
import { withStandstill } from '../watchers/standstill.ts';
import { showsLoss } from './lost-write.ts';
import { standInAdvice } from './outside-calls.ts';

interface Run {
  readonly test: Test;
  readonly history: readonly Op[];
  readonly report: ClusterReport | undefined;
  /** Names the promise that would explain the violations of the workload's checkers. */
  readonly offer?: string | undefined;
}

export function withHints(
  verdicts: readonly NamedVerdict[],
  { test, history, report, offer }: Run,
): readonly NamedVerdict[] {
  const firstViolation = verdicts.find(({ verdict }) => verdict.valid === false);
  return verdicts.map((one) => {
    let { kind, name, verdict } = one;
    if (verdict.valid === true) return one;
    if (one === firstViolation) {
      const ofBound = kind === 'checker' ? withBrokenBound(test, verdict, history) : undefined;
      const finding = verdict.valid === false ? verdict.finding : undefined;
      const isOffered = offer && (!isFinding(finding) || showsLoss(finding, history, nodeNames(test.plan)));
      verdict = isOffered ? withAdvice(verdict, offer) : (ofBound ?? withHintAtPromises(test, one, history));
    }
    if (one === firstViolation && kind === 'checker') verdict = withHintAtNodes(test, verdict);
    if (kind === 'check' && name === 'liveness') {
      const standstill = report?.standstills?.[verdict.evidence?.succeeded === 0 ? 'ofAll' : 'ofSome'];
      verdict = withStandstill(verdict, standstill);
    }
    if (name === 'requests') verdict = withLikelyReasons(verdict, report);
    return { ...one, verdict };
  });
}

/** Several copies of a single server break every promise. The verdict stays, because they may share a database. */
function withHintAtNodes({ plan, target }: Test, verdict: Verdict): Verdict {
  if (verdict.valid !== false || !target.areNodesApart || plan.nodes === 1 || kindOfRun(plan).nodes === 'running')
    return verdict;
  // A target that demands several nodes has a reason, such as a folder that they share.
  if (target.minimumNodes > 1) return verdict;
  const hint = `Nothing in the target connects its ${plan.nodes} nodes: if it is a single server, run it with --nodes 1.`;
  return withAdvice(verdict, hint);
}

const SHOWN_ERRORS = 2;

/** An answer such as 500 does not say why a request never succeeds. A log often does, or a host outside of the run. */
function withLikelyReasons(verdict: Verdict, report: ClusterReport | undefined): Verdict {
  if (verdict.valid !== 'unknown') return verdict;
  const { unknownHosts: hosts = [], loggedErrors = [] } = report ?? {};
  const errors = loggedErrors
    .slice(0, SHOWN_ERRORS)
    .map(({ node, text, count }) => printable(`${node} logged "${text}"${count > 1 ? ` (${count} such lines)` : ''}.`));
  const advice = `A service looked up ${hosts.join(', ')} in vain. If the request needs such a host, ${standInAdvice(hosts[0] ?? '')}.`;
  return { ...verdict, because: [verdict.because, ...errors, ...(hosts.length > 0 ? [advice] : [])].join(' ') };
}

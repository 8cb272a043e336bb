/** Where a story ends: the operations, the nodes and the event that show the violation of a traced run. */

import { type Finding, UNNAMED_KIND } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { objectOf } from '../../core/json.ts';
import type { CausalEvent } from '../../environments/causality.ts';
import { blamedIn } from '../../episodes/reproduction.ts';
import { SERIAL } from '../../episodes/serial/verdict.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { findingOf } from '../../runner/bug/failure.ts';
import { resultOf } from '../../workloads/api/rule-event.ts';
import { cellsOf } from '../../workloads/api/witness.ts';
import { listOf } from '../stored-verdicts.ts';
import { fieldsOf } from './content.ts';
import type { Witnessed } from './services/focus.ts';
import type { Trace } from './trace.ts';

export interface Violation {
  readonly kind: string | undefined;
  readonly headline: string;
  readonly diskLoss?: Finding['diskLoss'];
  /** The indices of the invocations that prove it. */
  readonly operations: ReadonlySet<number>;
  /** The one with the wrong answer, or else the one that ends last. */
  readonly culprit: number | undefined;
  /** The event in which a node broke an invariant, or threw an error. */
  readonly event: CausalEvent | undefined;
  /** What is wrong after this event, as a part of a sentence. */
  readonly clause: string | undefined;
  /** Set for a rule that has not come to hold in the end: when the run stopped waiting. No answer is wrong then. */
  readonly missedNs: number | undefined;
  /** Values of operations that can be recognized in messages. */
  readonly values: ReadonlySet<unknown>;
}

/** A smaller number in a message is more likely a term or a counter than the value of an operation. */
export const LOWEST_VALUE = 13;

export function violationOf(traced: Trace): Violation {
  const { checker, because } = traced.plan.reproduction.failure;
  const verdict = traced.result.checkers[checker];
  const finding = verdict?.valid === false ? verdict.finding : undefined;
  // An operation that never succeeds shows that the cluster is stuck, but not why.
  const operations = checker === 'liveness' ? [] : (finding?.operations ?? []);
  const byEnd = operations.toSorted((a, b) => (a.toNs ?? a.fromNs) - (b.toNs ?? b.fromNs));
  const values = traced.history
    .filter(({ process }) => process !== 'nemesis')
    .flatMap(({ value }) => fieldsOf({ value }).flatMap((field) => [field.value].flat(2)));
  const rule = finding?.facts.rule;
  const found = typeof rule === 'string' ? resultOf(traced.history, rule) : undefined;
  return {
    missedNs: found?.result.outcome === 'missed' ? found.op.time : undefined,
    kind: finding?.kind === UNNAMED_KIND ? undefined : finding?.kind,
    headline: finding?.headline ?? because,
    diskLoss: finding?.diskLoss,
    operations: new Set(operations.map(({ id }) => id)),
    culprit: (byEnd.findLast(({ role }) => role === 'culprit' || role === 'replica') ?? byEnd.at(-1))?.id,
    ...wrongEvent(finding, traced),
    values: new Set(values.filter((value) => typeof value === 'number' && value >= LOWEST_VALUE)),
  };
}

/** What the explanation of a service needs to choose among its requests. */
export function witnessedIn(
  { plan, result, history }: Pick<Trace, 'plan' | 'result' | 'history'>,
  needsAll: boolean,
): Witnessed {
  const { failure } = plan.reproduction;
  const verdict = result.checkers[failure.checker];
  const { witness } = verdict?.valid === false ? verdict : {};
  const [finding, span] = [findingOf(result.checkers, failure), episodeSpan(history, failure)];
  const { rule, rows, differences } = finding?.facts ?? {};
  const found = typeof rule === 'string' ? resultOf(history, rule) : undefined;
  return {
    operations: finding?.operations.map(({ process, fromNs }) => ({ client: `c${process}`, fromNs })) ?? [],
    isGuess: objectOf(witness).isGuess === true,
    rule: found && { row: cellsOf(listOf(rows)[0], ''), atNs: found.op.time },
    needsAll: needsAll || span !== undefined,
    episode: span && { ...span, places: listOf(differences).map((one) => String(objectOf(one).place)) },
  };
}

/** From the first racing request of the failed episode until the next episode. Undefined unless exactly one has failed. */
export function episodeSpan(history: readonly Op[], failure: Failure): { fromNs: number; untilNs: number } | undefined {
  const [episode, other] = blamedIn(history, failure) ?? [];
  const first = episode && history[Math.min(...episode.requests)];
  if (episode === undefined || first === undefined || other !== undefined) return undefined;
  const last = Math.max(...episode.requests);
  // A broken rule ends the run, so only a retry can follow.
  const next =
    failure.checker === SERIAL ? history.find(({ type, index }) => index > last && type === 'invoke') : undefined;
  return { fromNs: first.time, untilNs: next?.time ?? Number.POSITIVE_INFINITY };
}

function wrongEvent(finding: Finding | undefined, { events }: Trace): Pick<Violation, 'event' | 'clause'> {
  const [node] = finding?.nodes ?? [];
  const instant = events.filter(({ host, timeNs }) => host === node && timeNs === finding?.timeNs);
  for (const event of instant) {
    const broken = event.violations?.find(({ invariant }) => invariant === finding?.facts.invariant);
    if (broken !== undefined) return { event, clause: broken.message };
  }
  const clause = finding && wrongTerm(finding);
  const report = events.findLast(({ host, timeNs }) => host === finding?.nodes.at(-1) && timeNs === finding.timeNs);
  if (clause !== undefined && report !== undefined) return { event: report, clause };
  const error = finding?.facts.error;
  const crash = instant.find(({ trigger }) => trigger.kind === 'crash');
  const event = instant.find(({ id }) => id === crash?.previous);
  if (event === undefined || typeof error !== 'string') return { event: undefined, clause: undefined };
  return { event, clause: failureText(event.host, error) };
}

/** Undefined unless the last of its nodes has broken a promise about terms. */
function wrongTerm({ kind, nodes: [first, second], facts: { term } }: Finding): string | undefined {
  if (kind === 'term-never-falls') return `${first} reports a lower term than before`;
  return kind === 'election-safety' && term !== undefined
    ? `${second} leads in term ${term}, as ${first} did`
    : undefined;
}

/** An error of the node begins with its class, and a complaint of the harness is a sentence. */
export function failureText(node: NodeId, error: string): string {
  const [first = ''] = error.split('\n', 1);
  return `${node} fails${/^[a-z]+ /.test(first) ? ':' : ' with'} ${first.replace(/\.$/, '')}`;
}

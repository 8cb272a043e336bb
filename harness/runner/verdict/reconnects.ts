/** Tells a system that has failed after it lost connections which end still waits, and what to do. No verdict changes. */
import type { Verdict } from '../../../checkers/checker.ts';
import { convergence } from '../../../checkers/replication.ts';
import { isBroken, type NamedVerdict } from '../../../checkers/verdict.ts';
import { withAdvice } from '../../../checkers/violation.ts';
import { outcomesIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { CLIENTS } from '../../../nemesis/network/connection-faults.ts';
import { PROBE_FAULT } from '../../../nemesis/scenarios/probe.ts';
import { printable } from '../../core/wording.ts';
import type { HalfOpenEnd } from '../../environments/half-open.ts';
import type { Test } from '../../plan/test.ts';
import { PROMISE_CHECKERS } from '../promises/verdict.ts';

const STANDSTILLS: readonly string[] = ['liveness', PROMISE_CHECKERS.majorityServes, convergence.name];

const PROMISES = { drop: 'survivesBrokenConnections', power: 'survivesPowerFailure' } as const;

interface Run {
  readonly test: Test;
  readonly history: readonly Op[];
  readonly halfOpen?: readonly HalfOpenEnd[] | undefined;
}

export function withHintAtReconnects(verdicts: readonly NamedVerdict[], run: Run): readonly NamedVerdict[] {
  const first = verdicts.find((one) => isBroken(one) && (one.kind === 'checker' || STANDSTILLS.includes(one.name)));
  return verdicts.map((one) => (one === first ? { ...one, verdict: hinted(one, run) } : one));
}

function hinted({ name, verdict }: NamedVerdict, { test, history, halfOpen = [] }: Run): Verdict {
  if (verdict.valid !== false) return verdict;
  const isStandstill = STANDSTILLS.includes(name);
  // Most servers leak the connections of peers that are gone, and that rarely explains a wrong answer.
  const ends = halfOpen.filter(({ isCaller }) => isCaller || isStandstill);
  const [first] = likeliestFirst(ends);
  const told = first === undefined ? verdict : withCause(verdict, halfOpenText(ends));
  const cause = first?.cause ?? (isStandstill && hadOnlyBreaks(test, history) ? 'drop' : undefined);
  if (cause === undefined || test.target.file === undefined) return told;
  const promise = PROMISES[cause];
  if (test.target.promises?.[promise] !== undefined || verdict.because.includes(promise)) return told;
  const line = `add promises: { ${promise}: false } to the target`;
  return withAdvice(
    told,
    first === undefined
      ? `The only faults were broken connections: if the system never reconnects by design, ${line}.`
      : `If the timeout is only longer than the run has waited, raise --recovery. If the system need not survive this fault, ${line}.`,
  );
}

/** Summaries cut a long verdict, so the cause follows the headline. */
function withCause<T extends Extract<Verdict, { valid: false }>>(verdict: T, cause: string): T {
  const { because, finding } = verdict;
  const headline = finding !== undefined && because.startsWith(finding.headline) ? finding.headline : because;
  return { ...verdict, because: `${headline} ${printable(cause)}${because.slice(headline.length)}` };
}

function hadOnlyBreaks({ nemeses }: Test, history: readonly Op[]): boolean {
  const breaking = nemeses.filter(({ needsTcp }) => needsTcp).map((one) => one.name);
  const effective = outcomesIn(history).filter(({ outcome, nemesis }) => outcome.bites > 0 && nemesis !== PROBE_FAULT);
  return effective.length > 0 && effective.every(({ nemesis }) => breaking.includes(nemesis));
}

const likeliestFirst = (ends: readonly HalfOpenEnd[]): readonly HalfOpenEnd[] =>
  ends.toSorted(
    (a, b) => Number(b.isCaller) - Number(a.isCaller) || Number(a.peer === CLIENTS) - Number(b.peer === CLIENTS),
  );

const MAX_NAMED = 3;

/** There must be an end. */
export function halfOpenText(ends: readonly HalfOpenEnd[]): string {
  const sentences = new Set(
    likeliestFirst(ends).map(({ node, peer, isCaller, port, cause }) => {
      const link = isCaller ? `to ${peer}:${port}` : `from ${peer} to its port ${port}`;
      const why = cause === 'drop' ? 'was dropped silently' : `${peer} lost with its power`;
      return `${node} still waits on a connection ${link}, which ${why}.`;
    }),
  );
  const advice =
    'Nothing tells an end that only reads: give it a timeout, a heartbeat or TCP keep-alive, such as keepAlive: true for pg and net.connect.';
  return [...sentences.values().take(MAX_NAMED), advice].join(' ');
}

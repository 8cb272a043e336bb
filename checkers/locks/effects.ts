/**
 * Checkers and a model for the resources that lock holders work on. `exactlyOnce`: each job has its effect once.
 * `lostUpdates`: each acknowledged increment counts. `fetchAndAdd`: the counter as a model.
 */

import type { Json } from '../../harness/core/json.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import type { Model } from '../models/model.ts';
import { nothingToJudge } from '../unknown.ts';
import { affecting, idsOf, returned, together, type Violation } from '../violation.ts';
import { type AttemptOf, attemptsOf, clients, isBefore, isOk, proven, resourceAtStart, tokens } from './attempts.ts';
import { byResource } from './tenures.ts';

type Run = Extract<AttemptOf<'runJob'>, { outcome: 'ok' }>;
type Audit = Extract<AttemptOf<'read'>, { outcome: 'ok' }>;

/** The checker `exactly-once`, for jobs that run under a lock. */
export const exactlyOnce: Checker<Pick<LockServiceOps, 'runJob' | 'read'>> = {
  name: 'exactly-once',
  summary: 'Every job has its effect once.',
  check: inEachOrder(async (history) => {
    const attempts = attemptsOf(history);
    const runs = attempts.filter((attempt) => attempt.f === 'runJob').filter(isOk);
    const audits = attempts.filter((attempt) => attempt.f === 'read').filter(isOk);
    const runsOf = byResource(runs.map((run) => ({ resource: run.input.resource, run })));
    const audited = byResource(audits.map((audit) => ({ resource: audit.input.resource, audit })));
    const jobs = runsOf.size;
    const evidence = { jobs, audited: [...audited.keys()].filter((job) => runsOf.has(job)).length };
    const violations: Violation[] = [];
    for (const job of new Set([...runsOf.keys(), ...audited.keys()])) {
      const all = runsOf.get(job)?.map(({ run }) => run) ?? [];
      const wrong = ranTwice(all) ?? miscountedEffects(job, all, audited.get(job)?.map(({ audit }) => audit) ?? []);
      if (wrong !== undefined) violations.push(wrong);
    }
    const first = together(violations);
    if (first !== undefined) return { ...first, evidence };
    if (evidence.audited === 0) {
      return { ...nothingToJudge('No job was run and then read, so there is nothing to check.'), evidence };
    }
    return { valid: true, evidence };
  }),
};

function ranTwice(runs: readonly Run[]): Violation | undefined {
  const [one, ...again] = runs.filter(({ output }) => output.outcome === 'ran');
  const [other] = again;
  if (one === undefined || other === undefined) return undefined;
  const who = clients(one.process, other.process);
  const both =
    one.process === other.process ? `${who} ran ${one.input.resource} twice` : `${who} both ran ${one.input.resource}`;
  const because =
    `${both}, by ${returned(one)} and by ${returned(other)} ` + `(${tokens(one.output.token, other.output.token)}).`;
  return affecting(proven('job-repeated', because, [one, other]), 'repeated', idsOf(again));
}

function miscountedEffects(job: string, runs: readonly Run[], audits: readonly Audit[]): Violation | undefined {
  for (const audit of audits) {
    const { effects } = audit.output;
    if (effects.length > 1) {
      const because =
        `The effect of ${job} had occurred ${effects.length} times by ${returned(audit)}: ` +
        `${effects.map(({ owner, token }) => `by client ${owner} with token ${token}`).join(', ')}.`;
      return proven('job-repeated', because, [...runs, audit]);
    }
    if (effects.length > 0) continue;
    const finished = runs.find((run) => isBefore(run, audit));
    if (finished === undefined) {
      const earlier = audits.find((other) => other.output.effects.length > 0 && isBefore(other, audit));
      if (earlier === undefined) continue;
      const because =
        `The effect of ${job} is lost: client ${earlier.process} had found it at ${returned(earlier)}, ` +
        `but client ${audit.process} found none at ${returned(audit)}.`;
      return proven('job-lost', because, [earlier, audit]);
    }
    const because =
      `Client ${finished.process} was told at ${returned(finished)} that ${job} was done, ` +
      `but it had no effect until ${returned(audit)}.`;
    return affecting(proven('job-lost', because, [finished, audit]), 'lost', [finished.id]);
  }
  return undefined;
}

type Increment = AttemptOf<'increment'>;
type Incremented = Extract<Increment, { outcome: 'ok' }>;
type Read = Extract<AttemptOf<'read'>, { outcome: 'ok' }>;

/**
 * Two increments that were acknowledged with the same value are a lost update. A read must find at least the increments
 * that were acknowledged before it, and at most those that had begun. `linearizable` finds the same violations, but
 * this checker explains them in terms of counters.
 */
export const lostUpdates: Checker<Pick<LockServiceOps, 'increment' | 'read'>> = lostUpdatesFrom();

export function lostUpdatesFrom(initial?: Json): Checker<Pick<LockServiceOps, 'increment' | 'read'>> {
  return {
    name: 'lost-updates',
    summary: 'No acknowledged increment is lost.',
    check: inEachOrder(async (history) => {
      const attempts = attemptsOf(history);
      const increments = attempts.filter((attempt) => attempt.f === 'increment');
      const reads = attempts.filter((attempt) => attempt.f === 'read').filter(isOk);
      const ok = increments.filter(isOk);
      const evidence = { increments: ok.length, reads: reads.length };
      const [incrementsOf, readsOf] = [byResource(increments.map(named)), byResource(reads.map(named))];
      const violations: Violation[] = [];
      for (const resource of new Set([...incrementsOf.keys(), ...readsOf.keys()])) {
        const all = incrementsOf.get(resource)?.map(({ attempt }) => attempt) ?? [];
        const wrong =
          overwritten(all.filter(isOk)) ??
          miscountedIncrements(
            all,
            readsOf.get(resource)?.map(({ attempt }) => attempt) ?? [],
            resourceAtStart(initial, resource).count ?? 0,
          );
        if (wrong !== undefined) violations.push(wrong);
      }
      const first = together(violations);
      if (first !== undefined) return { ...first, evidence };
      if (ok.length === 0) return { ...nothingToJudge('No increment succeeded.'), evidence };
      return { valid: true, evidence };
    }),
  };
}

const named = <A extends Increment | Read>(attempt: A) => ({ resource: attempt.input.resource, attempt });

function overwritten(increments: readonly Incremented[]): Violation | undefined {
  const byValue = new Map<number, Incremented>();
  for (const increment of increments) {
    const { value, token, resource } = increment.output;
    const other = byValue.get(value);
    byValue.set(value, increment);
    if (other === undefined) continue;
    const who = clients(other.process, increment.process);
    const because =
      `${who} both counted ${resource} up to ${value}, at ${returned(other)} and at ${returned(increment)}: ` +
      `one of the two increments is lost (${tokens(other.output.token, token)}).`;
    const firsts = new Map(increments.toReversed().map((one) => [one.output.value, one]));
    const repeated = increments.filter((one) => firsts.get(one.output.value) !== one);
    return affecting(proven('lost-update', because, [other, increment]), 'repeated', idsOf(repeated));
  }
  return undefined;
}

function miscountedIncrements(
  increments: readonly Increment[],
  reads: readonly Read[],
  start: number,
): Violation | undefined {
  for (const read of reads) {
    const { value, resource } = read.output;
    const counted = value - start;
    const before = increments.filter(isOk).filter((increment) => isBefore(increment, read));
    const begun = increments.filter((increment) => increment.outcome !== 'fail' && !isBefore(read, increment));
    const higher = before.findLast(({ output }) => output.value > value);
    const isCounted = counted >= before.length && counted <= begun.length;
    if (isCounted && higher === undefined) continue;
    const although =
      isCounted && higher !== undefined
        ? `client ${higher.process} had counted it up to ${higher.output.value} by ${returned(higher)}`
        : `${before.length} increments had been acknowledged and ${begun.length} had begun${start === 0 ? '' : `, and it began at ${start}`}`;
    const because = `Client ${read.process} read ${value} from ${resource} at ${returned(read)}, although ${although}.`;
    // One increment with a higher value proves that the read is too low. Otherwise only their number does.
    const proof =
      higher === undefined ? before.slice(counted < before.length ? -Math.max(0, counted) - 1 : -1) : [higher];
    return proven(counted > begun.length ? 'counted-twice' : 'lost-update', because, [...proof, read]);
  }
  return undefined;
}

/** A counter that each increment raises by one. The increment returns the new value. */
export const fetchAndAdd: Model<Pick<LockServiceOps, 'increment' | 'read'>, number> = {
  name: 'fetch-and-add counter',
  summary: 'A counter whose increments return the new value; it begins at 0.',
  fs: ['increment', 'read'],
  init: () => 0,
  step(state, operation) {
    if (operation.f === 'increment') {
      return operation.outcome === 'info' || operation.output.value === state + 1 ? [state + 1] : [];
    }
    return operation.outcome === 'info' || operation.output.value === state ? [state] : [];
  },
  key: String,
  partition: ({ input }) => input.resource,
  operationClass: ({ f, ...rest }) => `${f} ${rest.outcome === 'ok' ? rest.output.value : '?'}`,
  readonly: ({ f }) => f === 'read',
  requires: ({ f, ...rest }) =>
    rest.outcome === 'ok' ? String(f === 'read' ? rest.output.value : rest.output.value - 1) : undefined,
  produces: ({ f, ...rest }) => (f === 'increment' && rest.outcome === 'ok' ? String(rest.output.value) : undefined),
  describe: ({ f, input, ...rest }) => `${f} ${input.resource} -> ${rest.outcome === 'ok' ? rest.output.value : '?'}`,
};

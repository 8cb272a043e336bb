/**
 * Checks that leases last as long as promised, and not much longer. If a holder does not release its lock, another
 * client may get the lock only after the TTL. After the TTL, a healthy cluster must grant it to another client.
 */

import type { Json } from '../../harness/core/json.ts';
import { countWhile } from '../../harness/core/lists.ts';
import { msToNs, nsToMs, secondsToNs } from '../../harness/core/time.ts';
import { outcomesIn, stepOf } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { healedAt } from '../nemesis.ts';
import { nothingToJudge } from '../unknown.ts';
import { at, called, type Violation } from '../violation.ts';
import {
  type Attempt,
  type AttemptOf,
  attemptsOf,
  isBefore,
  isOk,
  isRefusal,
  proven,
  resourceAtStart,
} from './attempts.ts';
import {
  byResource,
  holding,
  longestLease,
  promisedUntil,
  type Tenure,
  tenuresOf,
  witnessOperations,
} from './tenures.ts';

/** The clocks of nodes run at most 5 % slow. */
const SLOWEST_CLOCK = 0.95;
/** Time from the end of the faults until there is a leader again. The new leader restarts all leases. */
const FAILOVER_NS = secondsToNs(5);
/**
 * Time for the leader to notice (once per heartbeat), for the log to commit, and for delayed old requests to arrive.
 */
const SLACK_NS = secondsToNs(1);

/** `hasScriptedMessages`: a reproduction delays or drops single messages. These are faults that no history shows. */
export const expiryWith = (hasScriptedMessages: boolean, initial?: Json): Checker<LockServiceOps> => ({
  name: 'expiry',
  summary: 'The lock of a holder that crashed becomes free after its TTL, and not before.',
  check: inEachOrder(async (history) => {
    const attempts = attemptsOf(history);
    const tenures = tenuresOf(attempts);
    if (tenures.length === 0) return nothingToJudge('No lock was granted, so no lease could end.');
    const successions = [...byResource(tenures).values()].flatMap(successionsIn);
    const evidence = evidenceOf(tenures, successions);
    const early = successions.find(({ before, after }) => after.granted.returnTime < promisedUntil(before));
    if (early !== undefined) return { ...tooEarly(early), evidence };
    const healthySince = healthyFrom(history, hasScriptedMessages);
    const isAfterFirstHolder = ({ callTime, input }: LeaseRequest): boolean => {
      const { heldMs } = resourceAtStart(initial, input.resource);
      return heldMs === undefined || callTime > (history[0]?.time ?? 0) + msToNs(heldMs);
    };
    const late = overdue(attempts, healthySince, (request) => isRefusal(request) && isAfterFirstHolder(request));
    if (late !== undefined) return { ...tooLate(late), evidence };
    const isForGood = failsForGood(tenures);
    const unclear = overdue(attempts, healthySince, (request) => isForGood(request) && isAfterFirstHolder(request));
    if (unclear !== undefined) return { ...nothingToJudge(notGrantedAgain(unclear)), evidence };
    if (successions.length > 0) return { valid: true, evidence };
    return { ...nothingToJudge('No lock was granted again without a release, so no lease had to end.'), evidence };
  }),
});

/** The checker `expiry`, for the time at which leases end. */
export const expiry = expiryWith(false);

/** A lock that another client got although the holder had not released it. */
interface Succession {
  readonly before: Tenure;
  readonly after: Tenure;
}

/** Pairs each tenure without a release with the first later grant. Only tokens tell the order of concurrent grants. */
function successionsIn(tenures: readonly Tenure[]): Succession[] {
  const byReturn = tenures.toSorted((a, b) => a.granted.returnTime - b.granted.returnTime);
  return tenures.flatMap((before) => {
    if (before.isReleased) return [];
    const { granted, token } = before;
    const first = countWhile(byReturn, (other) => other.granted.returnTime < granted.callTime);
    for (let [i, after] = [first, byReturn[first]]; after !== undefined; after = byReturn[++i]) {
      if (isBefore(granted, after.granted) || (after.token > token && !isBefore(after.granted, granted)))
        return [{ before, after }];
    }
    return [];
  });
}

function tooEarly({ before, after }: Succession): Violation {
  const { end } = before;
  const holder = end?.how === 'crashed' ? `, which crashed at ${at(end.time)},` : '';
  const [until, since] = [promisedUntil(before), after.granted.returnTime];
  const because =
    `A lease ended too early: ${after.resource} was granted to client ${after.client} (token ${after.token}) at ` +
    `${at(since)}, although it was promised to client ${before.client}${holder} until ${at(until)} (token ${before.token}).`;
  return proven('lease-ended-early', because, [...witnessOperations(before), longestLease(before).by, after.granted], {
    operations: [holding(before, before.granted.returnTime, until), holding(after, since, after.end?.time ?? until)],
  });
}

interface Overdue {
  readonly refused: LeaseRequest;
  /** The request whose lease may have ended last, and when. */
  readonly last: LeaseRequest | undefined;
  readonly bound: number;
}

/** Selects the failed requests after which their lock was never granted. */
function failsForGood(tenures: readonly Tenure[]): (request: LeaseRequest) => boolean {
  const byReturn = tenures.toSorted((a, b) => a.granted.returnTime - b.granted.returnTime);
  const lastGrant = new Map(byReturn.map(({ resource, granted }) => [resource, granted.returnTime]));
  return ({ outcome, input, callTime }) =>
    outcome === 'fail' && callTime > (lastGrant.get(input.resource) ?? Number.POSITIVE_INFINITY);
}

function notGrantedAgain({ refused, bound }: Overdue): string {
  const error = JSON.stringify('error' in refused ? refused.error : '');
  return (
    `${refused.input.resource} was not granted again, although every lease of it must have ended by ${at(bound)}. ` +
    `The error ${error} does not say that somebody holds it. If it means that, let your client say "held".`
  );
}

/**
 * Finds a selected request that failed although every lease must have ended. A possible holder got or renewed the lock by
 * an operation that did not fail. Its lease began at the latest when that operation returned, or after the last
 * failover. It ends after the TTL, measured by the slowest allowed clock.
 */
function overdue(
  attempts: readonly Attempt[],
  healthySince: number | undefined,
  isSelected: (request: LeaseRequest) => boolean,
): Overdue | undefined {
  if (healthySince === undefined) return undefined;
  const startedAt = attempts.reduce((first, one) => (isOk(one) ? Math.min(first, one.returnTime) : first), Infinity);
  const freeAfter = (request: LeaseRequest): number => leaseEndOf(request, startedAt);
  for (const requests of leaseRequestsByResource(attempts).values()) {
    const refusals = requests.filter(
      (request) => request.f !== 'renew' && request.callTime > healthySince && isSelected(request),
    );
    let next = 0;
    let last = undefined as LeaseRequest | undefined;
    for (const refused of refusals.sort((a, b) => a.returnTime - b.returnTime)) {
      for (
        let request = requests[next];
        request && request.callTime <= refused.returnTime;
        request = requests[++next]
      ) {
        if (request.outcome !== 'fail' && (last === undefined || freeAfter(request) > freeAfter(last))) last = request;
      }
      const bound = Math.max(healthySince, last === undefined ? 0 : freeAfter(last));
      if (refused.callTime > bound) return { refused, last, bound };
    }
  }
  return undefined;
}

function tooLate({ refused, last, bound }: Overdue): Violation {
  const because =
    `A lock did not become free: ${refused.input.resource} was still refused to client ${refused.process} at ` +
    `${called(refused)}, although every lease of it must have ended by ${at(bound)}.`;
  return proven('lock-not-freed', because, [last, refused]);
}

type LeaseRequest = AttemptOf<'tryAcquire' | 'acquire' | 'renew'>;

/** Time by which the lease of this operation must have ended. `startedAt` is the first success of the run. */
function leaseEndOf({ outcome, returnTime, input }: LeaseRequest, startedAt: number): number {
  // The request of a client that gave up may arrive a moment later, or wait until a new cluster has a leader.
  const latestStart = outcome === 'info' ? Math.max(returnTime, startedAt) + SLACK_NS : returnTime;
  return latestStart + msToNs(input.ttlMs) / SLOWEST_CLOCK + SLACK_NS;
}

/**
 * The time from which the cluster is healthy and all earlier leases have ended: the faults are healed, a leader is
 * elected, and one TTL has passed. Undefined if the faults were never healed.
 */
function healthyFrom(history: readonly Op<LockServiceOps>[], hasScriptedMessages: boolean): number | undefined {
  const hasFaults =
    hasScriptedMessages ||
    history.some(({ process, f }) => process === 'nemesis' && stepOf(f).phase === 'start') ||
    outcomesIn(history).some(({ outcome }) => outcome.bites > 0);
  const healed = healedAt(history);
  if (!hasFaults) return 0;
  if (healed === undefined) return undefined;
  const ttls = history.flatMap((op) =>
    op.process !== 'nemesis' && (op.f === 'tryAcquire' || op.f === 'acquire' || op.f === 'renew')
      ? [op.value.ttlMs]
      : [],
  );
  const longestTtlNs = msToNs(ttls.reduce((a, b) => Math.max(a, b), 0));
  return (history[healed]?.time ?? 0) + FAILOVER_NS + longestTtlNs / SLOWEST_CLOCK + SLACK_NS;
}

function leaseRequestsByResource(attempts: readonly Attempt[]): ReadonlyMap<string, readonly LeaseRequest[]> {
  const requests = attempts.flatMap((attempt) =>
    attempt.f === 'tryAcquire' || attempt.f === 'acquire' || attempt.f === 'renew'
      ? [{ resource: attempt.input.resource, attempt }]
      : [],
  );
  return new Map(
    Array.from(byResource(requests), ([resource, group]) => [resource, group.map(({ attempt }) => attempt)]),
  );
}

function evidenceOf(tenures: readonly Tenure[], successions: readonly Succession[]) {
  const crashes = successions.flatMap(({ before, after }) =>
    before.end?.how === 'crashed' ? [nsToMs(after.granted.returnTime - before.end.time)] : [],
  );
  return {
    grants: tenures.length,
    withoutRelease: successions.length,
    freedAfterCrash: crashes.length,
    ...(crashes.length === 0
      ? {}
      : { soonestAfterCrashMs: Math.min(...crashes), latestAfterCrashMs: Math.max(...crashes) }),
  };
}

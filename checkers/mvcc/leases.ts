/**
 * Checks that leases do not end early. A lease lives for its whole time after each renewal. The store begins to count
 * after the client has sent its request, so the client's time is a safe limit. Leases may last longer.
 */

import { addTo } from '../../harness/core/lists.ts';
import type { LeaseId } from '../../histories/mvcc.ts';
import { SAFE_LEASE_SHARE } from '../../histories/vocabularies.ts';
import type { Violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { called, returned } from '../violation.ts';
import type { Expiry } from './execution.ts';
import type { StoreOptions } from './moves.ts';
import { type MvccChecker, type MvccOperation, type Request, requestsOf } from './requests.ts';
import { explainAnswers, verdictOf } from './revisions.ts';
import { proven } from './texts.ts';

/** Creates the checker `leases` with options. */
export const leasesWith = (options: StoreOptions): MvccChecker => ({
  name: 'leases',
  summary: 'The keys of a lease stay until its time is over.',
  check: inEachOrder<Parameters<MvccChecker['check']>>(async (history, signal) => {
    const all = requestsOf(history, options.initial);
    const renewals = renewalsOf(all.requests);
    const counted = { leases: renewals.size, expired: 0 };
    if (renewals.size === 0)
      return verdictOf(nothingToJudge('No lease was granted: there is nothing to judge.'), counted);
    const mayExpire = (expiry: Expiry) => earlyEnd(expiry, renewals) === undefined;
    const inTime = await explainAnswers(all, { ...options, mayExpire }, signal);
    if (inTime.valid === true) return { valid: true, evidence: { ...counted, expired: inTime.expiries.length } };
    if (inTime.valid === 'unknown') return verdictOf(inTime, counted);
    const anyTime = await explainAnswers(all, options, signal);
    if (anyTime.valid === 'unknown') return verdictOf(anyTime, counted);
    if (anyTime.valid === false) {
      return verdictOf(unknown('Leases cannot be judged, because the answers contradict each other.'), counted);
    }
    // An earlier expiry may have another explanation, because the first search got past it.
    const early = anyTime.expiries.filter((expiry) => !mayExpire(expiry));
    const blamed = early.findLast(({ revision }) => revision <= inTime.reached + 1) ?? early[0];
    return verdictOf((blamed && earlyEnd(blamed, renewals)) ?? inTime, {
      ...counted,
      expired: anyTime.expiries.length,
    });
  }),
});

/** The checker `leases`, for a store that only the clients of the history use. */
export const leases = leasesWith({});

interface Renewals {
  /** The shortest time of any grant. */
  readonly ttlMs: number;
  /** The successful grants and renewals, in the order of their calls. */
  readonly operations: readonly MvccOperation[];
  readonly isGrantedOnce: boolean;
}

function renewalsOf(requests: readonly Request[]): ReadonlyMap<LeaseId, Renewals> {
  const ttls = new Map<LeaseId, number[]>();
  const successes = new Map<LeaseId, MvccOperation[]>();
  for (const { operation } of requests) {
    if (operation.f !== 'grant' && operation.f !== 'keepAlive') continue;
    const { lease } = operation.input;
    if (operation.f === 'grant' && operation.input.ttlMs !== undefined) addTo(ttls, lease, operation.input.ttlMs);
    if (operation.outcome === 'ok') addTo(successes, lease, operation);
  }
  const renewals = new Map<LeaseId, Renewals>();
  for (const [lease, operations] of successes) {
    const times = ttls.get(lease);
    if (times !== undefined)
      renewals.set(lease, { ttlMs: Math.min(...times), operations, isGrantedOnce: times.length === 1 });
  }
  return renewals;
}

function earlyEnd({ lease, key, by }: Expiry, renewals: ReadonlyMap<LeaseId, Renewals>): Violation | undefined {
  const known = renewals.get(lease);
  // The later renewals of a lease that was granted again may belong to its next life.
  const renewal = known?.operations.at(known.isGrantedOnce ? -1 : 0);
  if (known === undefined || renewal === undefined || by === undefined) return undefined;
  if (by.returnTime >= renewal.callTime + known.ttlMs * SAFE_LEASE_SHARE * 1e6) return undefined;
  const because =
    `Lease ${lease} ended early: ${key} was gone at ${returned(by)}, but the lease of ${known.ttlMs} ms was ` +
    `granted or renewed at ${called(renewal)} or later.`;
  return proven('lease-ended-early', because, renewal, by);
}

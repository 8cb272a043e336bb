/**
 * Prepares what a search has to guess: the requests of unknown outcome that nobody has seen, and the leases. Requests
 * that no answer can tell apart form one pool, so that the search does not try each of their orders.
 */

import { stringifyJson } from '../../harness/core/json.ts';
import { addTo } from '../../harness/core/lists.ts';
import type { LeaseId, SeenVersion } from '../../histories/mvcc.ts';
import { precedes } from '../../histories/operations.ts';
import { isLenient, leasesOf, type Request, type Step, stepsOf } from './requests.ts';
import type { RevisionLog } from './revision-log.ts';
import type { Relevance } from './store.ts';

export interface Pool {
  /** In the order of their calls. The search uses them in this order. */
  readonly requests: Request[];
  used: number;
}

export interface Lease {
  /** All requests that name the lease. */
  readonly requests: readonly Request[];
  /** Its grant, if it has only one. */
  readonly grant: Request | undefined;
  readonly canExpire: boolean;
  /** Whether it can matter when it is granted, or when it ends without keys. The search then tries each moment. */
  readonly isTangled: boolean;
  /** Whether a put may have been skipped because the lease had ended. */
  readonly hasLenientPuts: boolean;
}

export class Unknowns {
  /** Those that can make a revision, by their first call. */
  readonly pools: readonly Pool[];
  readonly poolsByKey = new Map<string, Pool[]>();
  /** The grants and revokes. */
  readonly poolsByLease = new Map<LeaseId, Pool[]>();
  readonly compactions: readonly Request[];
  readonly leases = new Map<LeaseId, Lease>();
  readonly tangled: readonly LeaseId[];
  readonly relevance: Relevance;

  constructor(log: RevisionLog) {
    const byLease = new Map<LeaseId, Request[]>(log.start.leases.map((lease) => [lease, []]));
    for (const request of log.requests) for (const lease of leasesOf(request)) addTo(byLease, lease, request);
    for (const [id, requests] of byLease) this.leases.set(id, leaseOf(requests, log.start.leases.includes(id)));
    this.tangled = [...this.leases].filter(([, { isTangled }]) => isTangled).map(([id]) => id);
    this.relevance = relevanceOf(log, this.leases);

    const open = log.requests.filter(
      (request) => request.operation.outcome !== 'ok' && log.revisionOf(request) === undefined,
    );
    this.compactions = open.filter(({ operation }) => operation.f === 'compact');
    const pools = new Map<string, Pool>();
    for (const request of open) {
      const { f, input } = request.operation;
      const keys = new Set(stepsOf(request).flatMap((step) => (step.f === 'read' ? [] : [step.key])));
      if (keys.size === 0 && f !== 'grant' && f !== 'revoke') continue;
      const signature = this.#signatureOf(request);
      const pool = pools.get(signature) ?? { requests: [], used: 0 };
      pool.requests.push(request);
      if (pools.has(signature)) continue;
      pools.set(signature, pool);
      for (const key of keys) addTo(this.poolsByKey, key, pool);
      if (f === 'grant' || f === 'revoke') addTo(this.poolsByLease, input.lease, pool);
    }
    this.pools = [...pools.values()].filter(({ requests }) => requests[0]?.transaction !== undefined);
  }

  #signatureOf({ operation, transaction, after, watched }: Request): string {
    // The requests of a pool must become ready in the order of their calls. One that also waits for its process may not.
    const waits = (after !== undefined && after.operation.return > operation.call) || watched > 0;
    if (waits || transaction === undefined) return String(operation.id);
    const effects = (steps: readonly Step[]) =>
      steps.flatMap((step) => {
        if (step.f === 'read') return [];
        return [step.f === 'put' && !this.relevance.value(step.value) ? { ...step, value: null } : step];
      });
    const { compare, success, failure, skipsMissingLease } = transaction;
    return stringifyJson([compare, effects(success), effects(failure), skipsMissingLease]);
  }
}

function leaseOf(requests: readonly Request[], isOld: boolean): Lease {
  const grants = requests.filter(({ operation }) => operation.f === 'grant');
  const grant = grants.length === 1 ? grants[0] : undefined;
  const canExpire =
    isOld || grants.some(({ operation }) => operation.f === 'grant' && operation.input.ttlMs !== undefined);
  const dependsOnMoment = (request: Request): boolean => {
    if (!isLenient(request) || grant === undefined) return false;
    return !precedes(grant.operation, request.operation) || stepsOf(request).length > 1;
  };
  const hasLenientPuts = requests.some((request) => request.transaction !== undefined && isLenient(request));
  return {
    requests,
    grant,
    canExpire,
    hasLenientPuts,
    isTangled: grants.length + Number(isOld) > 1 || requests.some(dependsOnMoment),
  };
}

function relevanceOf(log: RevisionLog, leases: ReadonlyMap<LeaseId, Lease>): Relevance {
  const values = new Set<string | null | undefined>();
  const numbered = new Set<string>();
  let ordersValues = false;
  const add = ({
    key,
    value,
    create,
    version,
  }: Pick<SeenVersion, 'key'> & Record<'value' | 'create' | 'version', unknown>) => {
    if (create !== undefined || version !== undefined) numbered.add(key);
    if (typeof value === 'string') values.add(value);
  };
  for (const version of log.versions) add(version);
  for (const { transaction, answer, operation } of log.requests) {
    for (const [key, target, is, than] of transaction?.compare ?? []) {
      if (target === 'create' || target === 'version') numbered.add(key);
      if (target === 'value') values.add(String(than));
      ordersValues ||= target === 'value' && (is === '<' || is === '>');
    }
    // The log leaves out some reads of transactions, such as those of their own writes.
    for (const result of operation.f === 'txn' ? (answer?.results ?? []) : []) {
      if (typeof result !== 'object' || result === null) continue;
      for (const { key, value, create, version } of result.found) add({ key, value, create, version });
    }
  }
  // Answered requests that need a lease keep it alive. So its state can differ only for other requests.
  const isGuessed = (request: Request) =>
    request.transaction !== undefined && (request.answer === undefined || isLenient(request));
  const guessed = new Set(
    [...leases].filter(([, one]) => one.isTangled || one.requests.some(isGuessed)).map(([id]) => id),
  );
  return {
    value: (value) => ordersValues || values.has(value),
    numbers: (key) => numbered.has(key),
    lease: (lease) => guessed.has(lease),
  };
}

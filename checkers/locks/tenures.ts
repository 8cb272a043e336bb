/**
 * Tenures of locks, and the checker of their fencing tokens. A tenure lasts from the grant until the client released
 * the lock, crashed, or learned that the lock was lost. This is the view of the client; the service may have given the
 * lock to another client earlier.
 */

import { msToNs } from '../../harness/core/time.ts';
import type { FindingOperation } from '../../histories/finding.ts';
import { type LockServiceOps, SAFE_LEASE_SHARE } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { greatestBefore } from '../greatest-before.ts';
import { nothingToJudge } from '../unknown.ts';
import { returned, type Violation } from '../violation.ts';
import { type Attempt, type AttemptOf, attemptsOf, clients, isOk, proven, spanOf } from './attempts.ts';

type Granted = Extract<AttemptOf<'tryAcquire' | 'acquire'>, { outcome: 'ok' }>;
type Renewed = Extract<AttemptOf<'renew'>, { outcome: 'ok' }>;

export interface Tenure {
  readonly resource: string;
  readonly client: number;
  readonly token: number;
  readonly ttlNs: number;
  readonly granted: Granted;
  readonly renewals: readonly Renewed[];
  readonly end?: End;
  /** Whether the client tried to release the lock, even if it had stopped to rely on it before. */
  readonly isReleased: boolean;
  /** After a crash: the call of the client's next operation on this lock that may have had an effect. */
  readonly returnedAt?: number;
}

interface End {
  /**
   * `gone`: the outcome of an operation was unknown, and the process ended. `left`: the client continued with another
   * lock. Clients work with one lock at a time, and the load may end while they hold one.
   */
  readonly how: 'released' | 'crashed' | 'lost' | 'gone' | 'left';
  readonly time: number;
  readonly attempt: Attempt;
}

type Building = Omit<Tenure, 'renewals' | 'end' | 'isReleased' | 'returnedAt'> & {
  readonly renewals: Renewed[];
  end?: End;
  returnedAt?: number;
  isReleased: boolean;
};

/** The tenures in the order in which their locks were requested. */
export function tenuresOf(attempts: readonly Attempt[]): readonly Tenure[] {
  const tenures: Building[] = [];
  const current = new Map<number, Building>();
  /** By client and lock. */
  const latest = new Map<string, Building>();
  for (const attempt of attempts) {
    const { f, process } = attempt;
    if (f !== 'tryAcquire' && f !== 'acquire' && f !== 'renew' && f !== 'release' && f !== 'crash') continue;
    const tenure = current.get(process);
    const name = `${process} ${attempt.input.resource}`;
    const earlier = latest.get(name);
    if (earlier !== undefined && f === 'release') earlier.isReleased = true;
    if (earlier?.end?.how === 'crashed' && attempt.outcome !== 'fail') earlier.returnedAt ??= attempt.callTime;
    if (f === 'tryAcquire' || f === 'acquire') {
      if (tenure !== undefined) tenure.end = { how: 'left', time: attempt.callTime, attempt };
      current.delete(process);
      if (!isOk(attempt)) continue;
      const next = begun(attempt);
      tenures.push(next);
      current.set(process, next);
      latest.set(name, next);
      continue;
    }
    if (tenure === undefined || tenure.resource !== attempt.input.resource) continue;
    if (f === 'renew' && isOk(attempt)) {
      tenure.renewals.push(attempt);
      continue;
    }
    const end = endBy(attempt);
    if (end === undefined) continue;
    tenure.end = end;
    current.delete(process);
  }
  return tenures;
}

export function byResource<T extends { readonly resource: string }>(
  all: readonly T[],
): ReadonlyMap<string, readonly T[]> {
  return Map.groupBy(all, ({ resource }) => resource);
}

/** What a grant or a renewal guarantees, whatever the clocks do: its TTL from the time it was sent, less a margin. */
interface Lease {
  readonly by: Granted | Renewed;
  readonly until: number;
}

export function leasesOf({ granted, renewals, ttlNs }: Tenure): readonly Lease[] {
  // If the client does not say how long it has waited, the lease began with the call at the earliest.
  const sentAt = granted.callTime + msToNs(granted.output.waitedMs ?? 0);
  return [
    { by: granted, until: sentAt + ttlNs * SAFE_LEASE_SHARE },
    ...renewals.map((by) => ({ by, until: by.callTime + msToNs(by.input.ttlMs) * SAFE_LEASE_SHARE })),
  ];
}

export const longestLease = (tenure: Tenure): Lease =>
  leasesOf(tenure).reduce((longest, lease) => (lease.until >= longest.until ? lease : longest));

/** Time until which the service guarantees the lock to this holder. */
export const promisedUntil = (tenure: Tenure): number => longestLease(tenure).until;

function begun(granted: Granted): Building {
  const { process: client, input, output } = granted;
  const ttlNs = msToNs(input.ttlMs);
  return { resource: input.resource, client, token: output.token, ttlNs, granted, renewals: [], isReleased: false };
}

function endBy(attempt: AttemptOf<'renew' | 'release' | 'crash'>): End | undefined {
  const { f, callTime, returnTime, outcome } = attempt;
  if (f === 'release') return { how: 'released', time: callTime, attempt };
  if (f === 'crash') return { how: 'crashed', time: callTime, attempt };
  if (outcome === 'open') return undefined;
  return { how: outcome === 'fail' ? 'lost' : 'gone', time: returnTime, attempt };
}

/**
 * Fencing tokens grow in real time: a later grant of a lock has a greater token, also after restarts and failovers, and
 * no token is used twice. Otherwise a resource that checks tokens refuses the wrong client.
 */
export const tokenOrder: Checker<LockServiceOps> = {
  name: 'tokens',
  summary: 'A later grant of a lock has a greater token, and no two have the same.',
  check: inEachOrder(async (history) => {
    const tenures = tenuresOf(attemptsOf(history));
    if (tenures.length === 0) return nothingToJudge('No lock was granted, so there are no tokens.');
    const evidence = { grants: tenures.length };
    for (const group of byResource(tenures).values()) {
      const wrong = repeated(group) ?? descending(group);
      if (wrong !== undefined) return { ...wrong, evidence };
    }
    return { valid: true, evidence };
  }),
};

function repeated(tenures: readonly Tenure[]): Violation | undefined {
  const seen = new Map<number, Tenure>();
  for (const tenure of tenures) {
    const other = seen.get(tenure.token);
    seen.set(tenure.token, tenure);
    if (other === undefined) continue;
    const { resource, token, granted } = tenure;
    const who = clients(other.client, tenure.client);
    const because =
      `${who} got the same token ${token} for two grants of ${resource}, ` +
      `at ${returned(other.granted)} and at ${returned(granted)}.`;
    return proven('token-repeated', because, [other.granted, granted]);
  }
  return undefined;
}

/** Compares each grant with the greatest token that was known before the request. */
function descending(tenures: readonly Tenure[]): Violation | undefined {
  const knownBefore = greatestBefore(
    tenures,
    ({ granted }) => spanOf(granted),
    ({ token }) => token,
  );
  for (const tenure of tenures) {
    const greatest = knownBefore(spanOf(tenure.granted));
    if (greatest === undefined || greatest.token < tenure.token) continue;
    const because =
      `Client ${tenure.client} got ${tenure.resource} with token ${tenure.token} at ${returned(tenure.granted)}, ` +
      `although client ${greatest.client} had got it with token ${greatest.token} at ${returned(greatest.granted)}.`;
    return proven('token-went-back', because, [greatest.granted, tenure.granted]);
  }
  return undefined;
}

/** The first and last operations of a tenure, for the witness. */
export const witnessOperations = ({ granted, renewals, end }: Tenure): readonly (Attempt | undefined)[] => [
  granted,
  renewals.at(-1),
  end?.how === 'left' ? undefined : end?.attempt,
];

/** A time in which a client held the lock, for the timeline of a finding. */
export function holding({ granted, client, token, resource }: Tenure, fromNs: number, toNs: number): FindingOperation {
  return { id: granted.id, role: 'holding', process: client, fromNs, toNs, text: `holds ${resource}, token ${token}` };
}

/**
 * Checks a fence from the moment when a client has got a lock: from then on, no write with an older token may succeed.
 * A fence that only compares tokens does not promise that, because it learns of a new token when somebody comes with it.
 */

import type { LockServiceOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { greatestBefore } from '../greatest-before.ts';
import { nothingToJudge } from '../unknown.ts';
import { called, returned } from '../violation.ts';
import { type Attempt, type AttemptOf, attemptsOf, isOk, proven, spanOf } from './attempts.ts';
import { byResource } from './tenures.ts';

type Grant = Extract<AttemptOf<'tryAcquire' | 'acquire'>, { outcome: 'ok' }>;
type Write = Extract<AttemptOf<'store'>, { outcome: 'ok' }>;

/** A write also fails if it times out before it is sent. */
const isFencedOff = (attempt: Attempt): boolean =>
  attempt.f === 'store' && attempt.outcome === 'fail' && /\b(?:token|held|lease)\b/.test(attempt.error ?? '');

/** The checker `fenced-writes`, for the writes of holders whose lock has passed on. */
export const fencedWrites: Checker<Pick<LockServiceOps, 'tryAcquire' | 'store'>> = {
  name: 'fenced-writes',
  summary: 'After a client has got a lock, no write with an older token succeeds.',
  check: inEachOrder(async (history) => {
    const attempts = attemptsOf(history);
    const grants = attempts.filter(({ f }) => f === 'tryAcquire' || f === 'acquire').filter(isOk) as readonly Grant[];
    const writes = attempts.filter((attempt) => attempt.f === 'store').filter(isOk);
    const refused = attempts.filter(isFencedOff).length;
    const evidence = { grants: grants.length, writes: writes.length, refused };
    if (writes.length === 0) return { ...nothingToJudge('No write under a lock succeeded.'), evidence };
    const grantsOf = byResource(grants.map((grant) => ({ resource: grant.input.resource, grant })));
    for (const [resource, group] of byResource(writes.map((write) => ({ resource: write.input.resource, write })))) {
      const found = lateWrite(
        grantsOf.get(resource)?.map(({ grant }) => grant) ?? [],
        group.map(({ write }) => write),
      );
      if (found === undefined) continue;
      const { grant, write } = found;
      const because =
        `A write with an old token succeeded: client ${write.process} wrote to ${resource} at ${called(write)} with ` +
        `token ${write.output.token}, although client ${grant.process} had got the lock with token ${grant.output.token} ` +
        `at ${returned(grant)}.`;
      return { ...proven('old-token-accepted', because, [grant, write]), evidence };
    }
    return { valid: true, evidence };
  }),
};

/** Finds a write that was called after a greater token had been granted. */
function lateWrite(grants: readonly Grant[], writes: readonly Write[]) {
  const knownBefore = greatestBefore(grants, spanOf, ({ output }) => output.token);
  for (const write of writes) {
    const greatest = knownBefore(spanOf(write));
    if (greatest !== undefined && greatest.output.token > write.output.token) return { grant: greatest, write };
  }
  return undefined;
}

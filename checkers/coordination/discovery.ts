/**
 * Checks a directory of running instances: an instance that was announced, and whose time is not over, is found. It may
 * stay in the directory for longer, because a new leader of the store gives each lease its whole time again.
 */

import { msToNs } from '../../harness/core/time.ts';
import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import { type DiscoveryOps, SAFE_LEASE_SHARE } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { type Judgement, judgeKeys, violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge } from '../unknown.ts';
import { called, returned } from '../violation.ts';

type DiscoveryOperation = Operation<DiscoveryOps>;
type Announce = Extract<DiscoveryOperation, { f: 'announce' }>;
type Find = Extract<DiscoveryOperation, { f: 'find'; outcome: 'ok' }>;

/** The checker `discovery`, for services that announce themselves and are looked up. */
export const discoveryChecker: Checker<DiscoveryOps> = {
  name: 'discovery',
  summary: 'Each announced instance is found until its time is over.',
  check: inEachOrder(async (history) => {
    let expected = 0;
    const verdict = judgeKeys<DiscoveryOps>(history, (operations) => {
      const judgement = judge(operations);
      expected += judgement.counts.expected ?? 0;
      return judgement;
    });
    return verdict.valid === true && expected === 0
      ? nothingToJudge('Nobody looked for an instance while it was announced.')
      : verdict;
  }),
};

function judge(operations: readonly DiscoveryOperation[]): Judgement {
  const finds = operations.filter((one): one is Find => one.f === 'find' && one.outcome === 'ok');
  const announced = new Map<string, Announce[]>();
  for (const one of operations) {
    if (one.f !== 'announce') continue;
    const { instance } = one.input;
    announced.set(instance, [...(announced.get(instance) ?? []), one]);
  }
  let expected = 0;
  for (const find of finds) {
    const found = new Set(find.output.instances);
    for (const [instance, announcements] of announced) {
      const last = stillValid(announcements, find);
      if (last === undefined) continue;
      expected++;
      if (found.has(instance)) continue;
      const because =
        `Client ${find.process} did not find the instance ${instance} at ${returned(find)}, ` +
        `although client ${last.process} had announced it at ${called(last)} for ${last.input.ttlMs} ms.`;
      return {
        verdict: violation<DiscoveryOps>('instance-not-found', because, describe, last, find),
        counts: { finds: finds.length, expected },
      };
    }
  }
  return { verdict: undefined, counts: { finds: finds.length, expected } };
}

/**
 * The last acknowledged announcement before the search, if its time is certainly not over. A concurrent announcement, or
 * one of unknown outcome, may have replaced its time with a shorter one.
 */
function stillValid(announcements: readonly Announce[], find: Find): Announce | undefined {
  const known = announcements.filter((one) => one.outcome === 'ok' && precedes(one, find));
  const lasts = (one: Announce) => (other: Announce) =>
    (other.outcome === 'ok' && precedes(other, one)) ||
    precedes(find, other) ||
    // The clock of the store may be a little fast.
    find.returnTime < Math.max(one.callTime, other.callTime) + msToNs(other.input.ttlMs * SAFE_LEASE_SHARE);
  return known.findLast((one) => one.callTime === known.at(-1)?.callTime && announcements.every(lasts(one)));
}

function describe(operation: DiscoveryOperation): string {
  if (operation.f === 'announce') return `announce ${operation.input.instance} for ${operation.input.ttlMs} ms`;
  return `find -> ${operation.outcome === 'ok' ? operation.output.instances.join(', ') || 'nothing' : 'unknown'}`;
}

/**
 * Replaces the cues of a reproduction by the times at which they came, for code in which a message or a file has another
 * name. An edit can also move the event away from its time, so such runs can show the failure, and never its repair.
 */
import { isDeepStrictEqual } from 'node:util';
import { decisionsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { awaitedBy, hasCue, lagMsOf } from '../../../nemesis/aiming/cue.ts';
import { fieldsOf } from '../../../nemesis/decisions/decision.ts';
import { crashByClock } from '../../../nemesis/storage/crash.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { msOf, nsOf, type ScriptedFault } from '../../plan/reproduction/reproduction.ts';
import type { Targeted } from '../../plan/test.ts';
import { nemesisOfPlan } from '../../runner/replay/script.ts';
import { isRefused } from '../search.ts';

/** Adds to each fault how long it has waited for its cue in this run. */
export function withWaits(faults: readonly ScriptedFault[], history: readonly Op[]): readonly ScriptedFault[] {
  const unclaimed = new Set(decisionsIn(history));
  return faults.map((fault) => {
    const awaited = awaitedBy(fault);
    if (awaited === undefined) return fault;
    const begun = [...unclaimed].find(
      ({ f, time, decision: value = null }) =>
        f === fault.f && time >= nsOf(fault.atMs) && isDeepStrictEqual(awaitedBy({ f, value }), awaited),
    );
    if (begun === undefined) return fault;
    unclaimed.delete(begun);
    return { ...fault, waitedMs: msOf(begun.time - nsOf(fault.atMs)) };
  });
}

/** Undefined if the target does not allow the ordinary faults that replace a crash. */
export function timedPlan({ plan, target }: Targeted<ReproductionPlan>): ReproductionPlan | undefined {
  const { reproduction } = plan;
  const endMs = reproduction.healAtMs ?? reproduction.untilMs;
  const faults = reproduction.faults
    .flatMap((fault) => (awaitedBy(fault) ? byClock(fault).filter(({ atMs }) => atMs < endMs) : fault))
    .sort((a, b) => a.atMs - b.atMs);
  const timed = {
    ...plan,
    nemesis: nemesisOfPlan(faults, plan.nemesis),
    reproduction: { ...reproduction, faults, hitRate: undefined },
  };
  return isRefused(timed, target) ? undefined : timed;
}

function byClock(fault: ScriptedFault): readonly ScriptedFault[] {
  // One nanosecond later, so that it still follows its event.
  const atMs = msOf(nsOf(fault.atMs) + nsOf(fault.waitedMs ?? lagMsOf(fault)) + 1);
  const { cue: _, ...value } = fieldsOf(fault);
  return hasCue(fault) ? [{ atMs, f: fault.f, value }] : crashByClock(fault, atMs);
}

/**
 * An event of a reproduction that does not apply casts doubt on a repair, because the failure may need it. Shrinking
 * can leave events that did not apply to the faulty code either. These must cast none.
 */

import { fieldsIn } from '../../histories/faults.ts';
import { hasCue } from '../../nemesis/cue.ts';
import { familyOf, isStop } from '../../nemesis/decision.ts';
import { isBuiltInName } from '../../nemesis/index.ts';
import {
  type MessageEvent,
  type Mismatch,
  type Reproduction,
  type ScriptedFault,
  threadCount,
} from '../plan/reproduction/reproduction.ts';
import type { TestResult } from '../runner/result.ts';
import { isMismatchOf, missingHostOf, nemesisNameOf } from '../runner/script.ts';
import type { Search } from './search.ts';

/**
 * The events that did not apply, apart from the misses of hosts that the file itself lacks. If the run is a variation,
 * the times in `stored` decide. Both have their faults in the same order.
 */
export function misfitsOf(
  { reproduction, plan }: Pick<TestResult, 'reproduction' | 'plan'>,
  stored: Reproduction | undefined = plan.reproduction,
): readonly Mismatch[] {
  const faults = plan.reproduction?.faults ?? [];
  return (reproduction?.misfits ?? []).filter((misfit) => {
    const host = missingHostOf(misfit);
    if (host === undefined || stored === undefined) return true;
    const meant = stored.faults.filter((fault, at) => isMismatchOf(misfit, faults[at] ?? fault));
    return (
      meant.length === 0 ||
      meant.some((fault) => !isStop(fault) && mayHaveBegun(host, latestMs(fault, stored, plan), stored))
    );
  });
}

/** In the simulation, a graceful stop and a nemesis of the target can take time. */
const takesTime = (fault: ScriptedFault): boolean =>
  fieldsIn(fault.value)?.limitMs !== undefined || !isBuiltInName(familyOf(nemesisNameOf(fault) ?? ''));

/** A fault waits for its cue, and for the faults before it. */
function latestMs(fault: ScriptedFault, { faults }: Reproduction, { env }: TestResult['plan']): number {
  const mayWait = faults.some((one) => one.atMs <= fault.atMs && takesTime(one));
  return hasCue(fault) || mayWait || env !== 'sim' ? Infinity : fault.atMs;
}

/** A client begins with its first operation. After each unknown outcome, the next client of its thread replaces it. */
function mayHaveBegun(host: string, untilMs: number, { operations }: Reproduction): boolean {
  if (!/^c\d+$/.test(host)) return true;
  const [client, threads] = [Number(host.slice(1)), threadCount({ operations })];
  const earlier = operations.filter(({ atMs }) => atMs <= untilMs);
  return earlier.filter((one) => one.client === client % threads).length > Math.floor(client / threads);
}

/** A shrinking pass of one run at most. */
export async function removeMisfits(search: Search): Promise<void> {
  const misfits = misfitsOf({ ...search.result, plan: search.best });
  const applies = (event: ScriptedFault | MessageEvent): boolean => !misfits.some((one) => isMismatchOf(one, event));
  const { faults, messages } = search.reproduction;
  if ([...faults, ...messages].every(applies)) return;
  await search.try({ faults: faults.filter(applies), messages: messages.filter(applies) }, { budgetFactor: 0 });
}

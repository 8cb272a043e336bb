/**
 * An event of a reproduction that does not apply casts doubt on a repair, because the failure may need it. Shrinking
 * can leave events that did not apply to the faulty code either. These must cast none.
 */

import { isStop } from '../../nemesis/decision.ts';
import {
  type MessageEvent,
  type Mismatch,
  type ScriptedFault,
  type ScriptedOperation,
  threadCount,
} from '../plan/reproduction/reproduction.ts';
import type { TestResult } from '../runner/result.ts';
import { isMismatchOf, missingHostOf } from '../runner/script.ts';
import type { Search } from './search.ts';

/** The events that did not apply. A removed client does not count, and neither does a missing host at the end of a fault. */
export function misfitsOf({ reproduction, plan }: Pick<TestResult, 'reproduction' | 'plan'>): readonly Mismatch[] {
  const { faults = [], operations = [] } = plan.reproduction ?? {};
  return (reproduction?.misfits ?? []).filter((misfit) => {
    const host = missingHostOf(misfit);
    if (host === undefined) return true;
    return !isRemovedClient(host, operations) && !faults.some((one) => isStop(one) && isMismatchOf(misfit, one));
  });
}

/**
 * After each unknown outcome, the next client of a thread replaces the one before. Times do not count, because a fault
 * can run later than its file says.
 */
function isRemovedClient(host: string, operations: readonly ScriptedOperation[]): boolean {
  if (!/^c\d+$/.test(host)) return false;
  const [client, threads] = [Number(host.slice(1)), threadCount({ operations })];
  return operations.filter((one) => one.client === client % threads).length <= Math.floor(client / threads);
}

/** A shrinking pass of one run at most. */
export async function removeMisfits(search: Search): Promise<void> {
  const misfits = misfitsOf({ ...search.result, plan: search.best });
  const applies = (event: ScriptedFault | MessageEvent): boolean => !misfits.some((one) => isMismatchOf(one, event));
  const { faults, messages } = search.reproduction;
  if ([...faults, ...messages].every(applies)) return;
  await search.try({ faults: faults.filter(applies), messages: messages.filter(applies) }, { budgetFactor: 0 });
}

/**
 * An event of a reproduction that does not apply casts doubt on a repair, because the failure may need it. Shrinking
 * can leave events that did not apply to the faulty code either. These must cast none.
 */

import { fieldsIn } from '../../histories/faults.ts';
import { hasCue } from '../../nemesis/cue.ts';
import { isStop } from '../../nemesis/decision.ts';
import { nodeNames, type TestPlan } from '../plan/plan.ts';
import {
  type MessageEvent,
  type Mismatch,
  type ScriptedFault,
  threadCount,
} from '../plan/reproduction/reproduction.ts';
import type { TestResult } from '../runner/result.ts';
import { isFailedInjection, isMismatchOf } from '../runner/script.ts';
import type { Search } from './search.ts';

/** The events that did not apply, apart from faults that fail with any code because they name a removed host. */
export function misfitsOf({ reproduction, plan }: Pick<TestResult, 'reproduction' | 'plan'>): readonly Mismatch[] {
  const faults = plan.reproduction?.faults ?? [];
  return (reproduction?.misfits ?? []).filter((misfit) => {
    const meant = faults.filter((fault) => isFailedInjection(misfit, fault));
    return meant.length === 0 || !meant.every((fault) => namesRemovedHost(fault, plan));
  });
}

/** A missing host matters only at the start of a fault. A missing node always does. */
function namesRemovedHost(fault: ScriptedFault, plan: TestPlan): boolean {
  const nodes = nodeNames(plan);
  const named = [fieldsIn(fault.value)?.nodes ?? []].flat().map(String);
  const others = named.filter((name) => !nodes.includes(name));
  if (isStop(fault)) return others.length > 0;
  if (!others.every((name) => /^c\d+$/.test(name))) return false;
  return others.some((name) => !canHaveBegun(Number(name.slice(1)), fault, plan));
}

/** A client begins with its first operation. After each unknown outcome, the next client of its thread replaces it. */
function canHaveBegun(client: number, fault: ScriptedFault, plan: TestPlan): boolean {
  const operations = plan.reproduction?.operations ?? [];
  const threads = threadCount({ operations });
  const earlier = operations.filter(({ atMs }) => hasCue(fault) || atMs < fault.atMs);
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

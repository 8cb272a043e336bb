/**
 * An event of a reproduction that does not apply casts doubt on a repair, because the failure may need it. Shrinking
 * can leave events that did not apply to the faulty code either. It tries to drop them, and a replay excuses those that
 * cannot matter.
 */

import { fieldsIn } from '../../histories/faults.ts';
import { isStop } from '../../nemesis/decisions/decision.ts';
import type { Json } from '../core/json.ts';
import {
  type MessageEvent,
  type Mismatch,
  removeNodeNames,
  type ScriptedFault,
  type ScriptedOperation,
  threadCount,
} from '../plan/reproduction/reproduction.ts';
import { isMismatchOf } from '../runner/replay/script.ts';
import type { TestResult } from '../runner/result.ts';
import type { Search } from './search.ts';

/** The events that did not apply. A removed client does not count, and neither does a missing host at the end of a fault. */
export function misfitsOf({ reproduction, plan }: Pick<TestResult, 'reproduction' | 'plan'>): readonly Mismatch[] {
  const { faults = [], operations = [] } = plan.reproduction ?? {};
  return (reproduction?.misfits ?? []).filter((misfit) => {
    const host = misfit.missingHost;
    if (host === undefined) return true;
    const stops = faults.filter((one) => isStop(one) && isMismatchOf(misfit, one));
    return !isRemovedClient(host, operations) && !stops.some((one) => hostsOf(one).includes(host));
  });
}

export const hasMissedCue = (result: TestResult): boolean =>
  misfitsOf(result).some(({ awaited }) => awaited?.field.startsWith('faults['));

const hostsOf = ({ value }: ScriptedFault): readonly Json[] => [fieldsIn(value)?.nodes ?? []].flat();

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
  const of = (event: ScriptedFault | MessageEvent): Mismatch[] => misfits.filter((one) => isMismatchOf(one, event));
  const { faults, messages } = search.reproduction;
  if ([...faults, ...messages].every((one) => of(one).length === 0)) return;
  const applied = {
    faults: faults.flatMap((one) => appliedPart(one, of(one)) ?? []),
    messages: messages.filter((one) => of(one).length === 0),
  };
  await search.try(applied, { budgetFactor: 0 });
}

/** A fault that missed only some of its hosts stays for the others, because the failure may need it there. */
function appliedPart(fault: ScriptedFault, misfits: readonly Mismatch[]): ScriptedFault | undefined {
  if (misfits.length === 0) return fault;
  const missing = misfits.flatMap((one) => one.missingHost ?? []);
  const part = { ...fault, value: removeNodeNames(fault.value, missing) };
  return missing.length === misfits.length && hostsOf(part).length > 0 ? part : undefined;
}

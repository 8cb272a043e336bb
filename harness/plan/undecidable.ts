/**
 * What keeps every run of a plan from passing, and shows in its target alone. `planOf` refuses such a plan. A stored plan, a
 * reproduction and a planted bug can still have a result, so their runs take place, and the verdict has the same reasons.
 */
import type { Promises, Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { joinNames } from '../core/wording.ts';
import type { AnyWorkload } from '../workloads/workload.ts';
import { promisesIn, type Targeted } from './test.ts';

const CHECKED = ['risingTerms', 'oneLeaderPerTerm', 'majorityServes'] as const satisfies (keyof Promises)[];

export function refuseUndecidable(targeted: Targeted, workload: AnyWorkload): void {
  const { plan, target } = targeted;
  refuseWithoutEnding(target, workload);
  refuseWatcher(targeted);
  const made = CHECKED.filter((promise) => promisesIn(targeted)[promise]);
  const [first] = made.flatMap((promise) => target.uncheckable?.[promise] ?? []);
  if (first === undefined || plan.bug !== null) return;
  const names = made.filter((promise) => target.uncheckable?.[promise] === first);
  // `consensus` has no field that could be removed.
  const rest = made.filter((promise) => target.uncheckable?.[promise] === undefined).map((one) => `${one}: true`);
  const removal =
    rest.length === 0
      ? `remove ${names.length === 1 ? 'this promise' : 'these promises'}`
      : `keep only { ${rest.join(', ')} } of these promises`;
  const advice = [first.remedy ?? [], removal].flat().join(', or ');
  throw refusal(target, ['promises'], `no run can check ${joinNames(names)}, because ${first.because}: ${advice}`);
}

export function refuseWithoutEnding(target: Target, workload: AnyWorkload): void {
  const lack = lackOfEnding(workload);
  if (lack !== undefined) throw refusal(target, ['workloads', target.workloads.indexOf(workload)], lack);
}

/** Only the simulation of Node.js leaves a watcher out. */
function refuseWatcher({ plan, target }: Targeted): void {
  const { nodes, hasRealPrograms, hasVirtualTime } = kindOfRun(plan);
  if (!hasRealPrograms || (nodes !== 'commands' && nodes !== 'simulated')) return;
  const watcher = target.watcher?.(hasVirtualTime);
  if (watcher === undefined) return;
  const text = `${watcher} keeps running when its program ends, so it would hide a crash: name the program itself in the command, as in "node server.js"`;
  throw refusal(target, [target.services === undefined ? 'local' : 'services'], text);
}

const refusal = (target: Target, path: readonly (string | number)[], text: string): UserError =>
  new UserError(target.sentenceAt?.(path, text) ?? `${target.name}: ${text}`);

/** Why no run of this target can check a promise, and what to change. */
export function obstacleIn({ uncheckable }: Target, promise: keyof Promises): string | undefined {
  const found = uncheckable?.[promise];
  return found && `${found.because}: ${[found.remedy ?? [], 'remove the promise'].flat().join(', or ')}`;
}

/** A workload in JavaScript can lack any field. */
export const lackOfEnding = ({ name, finalGenerator }: AnyWorkload): string | undefined =>
  typeof finalGenerator === 'function'
    ? undefined
    : `the workload ${name} has no finalGenerator: add a function that returns its last operations`;

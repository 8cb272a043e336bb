/**
 * A test: a plan together with the target, workload, nemeses and environment that it names. Names are looked up only
 * here and in names.ts. The runner works with these objects, so a user's target can bring its own workloads and
 * nemeses.
 */

import { parseNemeses } from '../../nemesis/index.ts';
import type { Nemesis } from '../../nemesis/nemesis.ts';
import { diskOfServices } from '../../nemesis/storage/disk.ts';
import { isService, type Promises, type Target } from '../../targets/target.ts';
import { targetOfStoredRun } from '../definitions/loading/target-files.ts';
import { environmentOf, isBuiltIn, isLoaded, nemesesOf, targetNamed, workloadOf } from '../definitions/names.ts';
import { promiseIn } from '../definitions/promises/promise.ts';
import { bound } from '../definitions/wrapper/binding.ts';
import type { Environment } from '../environments/environment.ts';
import type { AnyWorkload } from '../workloads/workload.ts';
import type { TestPlan } from './plan.ts';

/** A plan, and the target that it names. It is looked up once, and passed on, because an object has no name. */
export interface Targeted<Plan extends TestPlan = TestPlan> {
  readonly plan: Plan;
  readonly target: Target;
}

export interface Test {
  /** @internal What the probe has said about users who meet on each other's objects, if the target leaves that open. */
  readonly mixedUsers?: 'allowed' | 'invalid' | 'undecided';
  readonly plan: TestPlan;
  readonly target: Target;
  readonly workload: AnyWorkload;
  readonly nemeses: readonly Nemesis[];
  readonly environment: Environment;
}

/** Looks up the objects of a plan. Throws UserError for an unknown name. */
export function resolve(plan: TestPlan, target: Target = targetIn(plan)): Test {
  const ofServices = isService(target) ? { disk: diskOfServices, ...target.nemeses } : {};
  return {
    plan,
    ...bound(target, workloadOf(target, plan.workload)),
    nemeses: parseNemeses(plan.nemesis, { ...nemesesOf(target), ...ofServices }),
    environment: environmentOf(target, plan.env),
  };
}

/** Uses a stand-in for a user's target that this program does not have. It keeps the `promise` of a plan.json. */
export function resolveForJudging(plan: TestPlan & { readonly promise?: unknown }, own?: Target): Test {
  const { target: name, targetFile: file } = plan;
  const isAtHand = file === undefined ? isBuiltIn(name) : isLoaded(file.path);
  if (own !== undefined || isAtHand) return resolve(plan, own);
  return resolve(plan, targetOfStoredRun({ ...plan, name, file, promise: promiseIn(plan.promise, 'the plan') }));
}

/** What the target promises with the settings, size and workload of this plan. */
export const promisesIn = ({ plan, target }: Targeted): Promises => ({
  ...target.promises,
  ...(target.waivesMajority?.(plan.settings, { nodes: plan.nodes, workload: plan.workload }) && {
    majorityServes: false,
  }),
});

type TargetReference = Pick<TestPlan, 'target' | 'targetFile'>;

/** The name under which `targetNamed` finds the target of a plan: its own name, or the path of its file. */
export const targetNameIn = ({ target, targetFile }: TargetReference): string => targetFile?.path ?? target;
export const targetIn = (plan: TargetReference): Target => targetNamed(targetNameIn(plan));

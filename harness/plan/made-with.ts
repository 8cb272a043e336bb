/** Finds the versions that a run would have if it started now. Environments add those of servers when they deploy them. */
import { basename } from 'node:path';
import type { Target } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { storedVariables } from '../core/variables.ts';
import { harnessVersions, type MadeWith } from '../core/versions.ts';
import { codeHash } from '../definitions/loading/code-hash.ts';
import type { TestPlan } from './plan.ts';

export function madeWith(plan: Pick<TestPlan, 'env' | 'settings'>, target: Target): MadeWith {
  const { settings } = plan;
  const { location, data } = target;
  const code = {
    ...(location !== undefined && data === undefined && { [basename(location)]: codeHash(location) }),
    ...(kindOfRun(plan).usesLocalFiles && target.commandHashes?.(settings)),
  };
  const { simulation: _simulation, ...outside } = harnessVersions();
  return {
    ...(kindOfRun(plan).hasVirtualTime ? harnessVersions() : outside),
    ...(Object.keys(code).length > 0 && { code }),
    ...storedVariables(location),
  };
}

/** The plan as a reproduction stores it. */
export const withVersions = <P extends TestPlan>(plan: P, target: Target): P & { readonly madeWith: MadeWith } => ({
  ...plan,
  madeWith: madeWith(plan, target),
});

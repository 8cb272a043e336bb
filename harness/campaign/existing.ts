/**
 * What a campaign may draw for an existing cluster. The cluster keeps its data and its configuration from run to run, so
 * no run may depend on an empty cluster, and only what the user names may change the cluster.
 */
import { isService, type Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import { randomOf } from '../core/random.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetNamed, workloadNamed, workloadNames, workloadOf } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { simulate } from '../generators/simulate.ts';
import { DEFAULTS } from '../plan/plan.ts';
import { keysIn } from '../runner/clients/open-client.ts';
import type { Shard } from './campaign.ts';
import type { Entry } from './entry.ts';
import type { EntryRequest } from './plan-file.ts';

/** Variants are not drawn, because their settings may describe other servers than those that run. Throws UserError. */
export function onExistingCluster(target: Target, request: EntryRequest): EntryRequest {
  const all = request.workload ?? workloadNames(target);
  const workload = hasSetup(target) ? [...all] : all.filter((name) => hasKeys(target, name));
  if (workload.length === 0 || workload.length < (request.workload?.length ?? 0)) {
    throw new UserError(
      `workload ${all.find((name) => !workload.includes(name))} has operations without a key, so its runs would see each other's data on an existing cluster: choose another workload, or add a function setup to the target that removes the data`,
    );
  }
  return { ...request, workload, settings: request.settings ?? {}, nemesis: request.nemesis ?? ['none'] };
}

/** Throws UserError if one shard could empty a cluster during the run of another. */
export function refuseSharedSetup(entries: readonly Entry[], { index, of }: Shard): void {
  const entry = entries.find(
    ({ env, target }) => of > 1 && kindOfRun({ env }).nodes === 'running' && hasSetup(targetNamed(target)),
  );
  if (entry === undefined) return;
  throw new UserError(
    `--shard ${index}/${of}: the function setup of ${entry.target} would run on the existing cluster while other shards use it: test this cluster in a campaign without shards`,
  );
}

function hasSetup(target: Target): boolean {
  if (!isService(target)) return false;
  const service = target.run({ settings: settingsOf(target, {}) });
  return service.kind === 'service' && service.setup !== undefined;
}

const SAMPLED_OPERATIONS = 200;

/** Whether each run can get keys of its own. A recipe has the operations of the workload on which it is built. */
function hasKeys(target: Target, name: string): boolean {
  const { recipe, companion } = workloadOf(target, name);
  if (companion !== undefined) return true;
  const workload = recipe === undefined ? workloadOf(target, name) : workloadNamed(recipe.on);
  return simulate({
    generator: workload.generator({ ...DEFAULTS, settings: settingsOf(target, {}) }),
    concurrency: DEFAULTS.nodes,
    random: randomOf(0),
    maxOps: SAMPLED_OPERATIONS,
    complete: () => ({ type: 'fail', latencyNs: 1_000_000 }),
  }).every(({ op }) => Object.keys(keysIn(op.value)).length > 0);
}

/** The watchers of a run. To add a check, write a `Watcher` in this folder, and add it to `all`. */

import { damagedNodes } from '../../../checkers/nemesis.ts';
import { namesPoints } from '../../../nemesis/storage/crash-points.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { Test } from '../../plan/test.ts';
import { clientsFindLeader, contactOf, contactsOf, homeOf, isPrimary } from '../clients/contacts.ts';
import { ReadBack } from '../clients/read-back.ts';
import { Recovery } from '../clients/recovery.ts';
import type { Deployment } from '../deployment.ts';
import { oldKeysIn } from '../phases/final-check.ts';
import { drawsProbe } from '../promises/drawn-probe.ts';
import { PromiseWatch } from '../promises/watch.ts';
import { checksTrials, TrialChecks } from '../trials/checks.ts';
import { allOf, type WatchedRun, type Watcher } from './watcher.ts';
import { WorkingNodes } from './working-nodes.ts';

/** The watchers that have a name here also steer the clients or the phases. */
export interface Watchers {
  readonly all: Required<Watcher>;
  readonly recovery: Recovery;
  readonly readBack: ReadBack | undefined;
  readonly promises: PromiseWatch;
  readonly checks: TrialChecks | undefined;
}

export function watchersOf(run: WatchedRun, deployment: Deployment): Watchers {
  const { test, cluster } = run;
  const { coverage, script, logs, restartRules, leaders } = deployment;
  const recovery = recoveryOf(run);
  const readBack = readBackOf(test, cluster);
  const checks = checksTrials(test) ? new TrialChecks(run) : undefined;
  const promises = new PromiseWatch(deployment, { ...run, recovery, readBack, checks });
  // A reproduction ends at a fixed time, and only the probes of majorities test the followers of a built-in protocol.
  const nodes = test.plan.reproduction || clientsFindLeader(test) ? undefined : new WorkingNodes(run, recovery);
  // A watcher may ask those before it about the event that it takes.
  const all = allOf([
    coverage,
    script?.turns,
    logs,
    restartRules,
    leaders,
    recovery,
    readBack,
    promises,
    checks,
    nodes,
  ]);
  return { all, recovery, readBack, promises, checks };
}

function recoveryOf({ test, cluster, history }: WatchedRun): Recovery {
  const { plan, target } = test;
  let damaged: ReadonlySet<string> | undefined;
  return new Recovery({
    ...plan,
    contacts: clientsFindLeader(test) ? [] : contactsOf(test),
    contactOf: (process) => contactOf(test, process),
    homeOf: (process) => homeOf(test, process),
    isPrimary: (node) => isPrimary(cluster, node),
    mayStayOut(node) {
      damaged ??= damagedNodes(history);
      return target.promises?.nodesReturn === false || damaged.has(node);
    },
    kindOf: test.workload.kindOf,
    usesOldKey: oldKeysIn(history, test.workload),
  });
}

/** The operations of a reproduction contain these reads. */
function readBackOf(test: Test, cluster: Cluster): ReadBack | undefined {
  const { plan, workload } = test;
  const { readsOf } = workload;
  if (readsOf === undefined || plan.reproduction !== undefined) return undefined;
  if (!plan.readBack && !plan.finalProbe && !drawsProbe(test)) return undefined;
  const primaries = () => cluster.nodes.filter((node) => isPrimary(cluster, node));
  // After a crash point the reads come first, because the next write would sync what the crash has left.
  const skipsDueKeys =
    kindOfRun(plan).hasRealPrograms && workload.independent !== undefined && !namesPoints(plan.nemesis);
  return new ReadBack({ keyCount: plan.keyCount, readsOf, primaries, skipsDueKeys, isOnlyForProbe: !plan.readBack });
}

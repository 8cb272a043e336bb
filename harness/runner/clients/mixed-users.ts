/**
 * Decides whether users meet on each other's objects, if the target leaves that open. `/like/{{post.body.id}}/{{signup.body.id}}`
 * should also get the post of another user, but `/buy/{{cart.body.id}}/{{quote.body.id}}` needs the quote of its own cart.
 * Only the system and its rules tell the two apart, so a probe asks them: one client sends mixed requests to a cluster of
 * its own. Users meet only if that run is valid. The probe is a sample, so a run says if they did not meet.
 */

import type { Validity } from '../../../checkers/checker.ts';
import type { Op } from '../../../histories/op.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { DEFAULTS, hasEpisodes, type TestPlan } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { isMixed, joinsChains } from '../../workloads/api/chains.ts';
import { Ledger } from '../../workloads/api/ledger.ts';
import { drawnOf, type RequestShape, shapesOf, usedBy } from '../../workloads/api/shapes.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';

/** Makes a run and stores nothing. Resolves with undefined if the run did not start, or was interrupted. */
export type Probe = (test: Test) => Promise<{ readonly valid: Validity; readonly history: readonly Op[] } | undefined>;

const PROBE = { seed: 1, concurrency: 1, rate: 50, timeLimitSeconds: 5, failFast: true, minOkRate: 0 };

/** By workload and by the plan of the probe. */
const answers = new WeakMap<AnyWorkload, Map<string, Test['mixedUsers']>>();

/** The test with its mixed workload if the probe allows that. */
export async function withMixedUsers(test: Test, probe: Probe): Promise<Test> {
  const { mixed } = test.workload;
  if (mixed === undefined || test.plan.reproduction !== undefined || hasEpisodes(test.plan)) return test;
  const plan = probePlan(test.plan);
  const key = JSON.stringify(plan);
  const known = answers.getOrInsert(mixed, new Map<string, Test['mixedUsers']>());
  // In an existing cluster, the run would see what the probe has left.
  if (!known.has(key) && kindOfRun(plan).nodes !== 'running') {
    const run = await probe({ ...test, plan, workload: mixed, nemeses: [] });
    const mayMix = run?.valid === true && hasTriedMixing(run.history, shapesOf(mixed.requests ?? {}));
    if (run !== undefined) known.set(key, mayMix ? 'allowed' : run.valid === false ? 'invalid' : 'undecided');
  }
  const mixedUsers = known.get(key) ?? 'undecided';
  return { ...test, mixedUsers, ...(mixedUsers === 'allowed' && { workload: mixed }) };
}

/** A rule about a rare request would hold in the probe only because it saw too few of them. */
const FEWEST_ANSWERS = 8;

function hasTriedMixing(history: readonly Op[], shapes: readonly RequestShape[]): boolean {
  const answered = new Ledger(history).requests.filter(({ outcome }) => outcome !== 'unknown');
  const affected = drawnOf(shapes).filter((shape) =>
    [shape, ...usedBy(shape, shapes)].some((one) => joinsChains(one, shapes)),
  );
  return (
    affected.every((shape) => answered.filter(({ name }) => name === shape.name).length >= FEWEST_ANSWERS) &&
    answered.some((request) => request.outcome === 'ok' && isMixed(request))
  );
}

/** The probe takes nothing from the load of the run, so that the runs of a campaign share one probe. */
function probePlan({ limits, readerShare, failoverSeconds, latencyMs, readBack, ...plan }: TestPlan): TestPlan {
  const { target, env, nodes } = plan;
  return { ...plan, ...DEFAULTS, ...PROBE, target, env, nodes };
}

/**
 * The exports whose arguments or results had another form in release 85fa564. Each accepts both forms, and calls
 * today's function. Only index.ts imports this module, so the rest of the harness knows only today's forms.
 */

import type { Op } from '../../../histories/op.ts';
import { parseNemeses } from '../../../nemesis/index.ts';
import type { Nemesis } from '../../../nemesis/nemesis.ts';
import type { Endpoints, NodeId, Runtime } from '../../../targets/runtime.ts';
import type { AnyClient, ClientOptions, Opening, Target, TargetFile } from '../../../targets/target.ts';
import { runAndReport } from '../../actions/test.ts';
import { type LaterField, missingInOldPlan } from '../../core/options.ts';
import type { LoadOptions } from '../../definitions/loading/load.ts';
import * as names from '../../definitions/names.ts';
import { targetOf } from '../../definitions/target.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import type * as plans from '../../plan/plan.ts';
import { planOf as currentPlanOf } from '../../plan/plan-of.ts';
import { replayLine as currentReplayLine } from '../../plan/replay-line.ts';
import { resolveForJudging, type Test } from '../../plan/test.ts';
import type { TestResult } from '../../runner/result.ts';
import type { CheckingOptions, RunOptions } from '../../runner/run-options.ts';
import * as judge from '../../runner/verdict/judge.ts';
import { carriedBy } from '../carried-target.ts';
import type { AnyTarget, OwnTarget } from './types.ts';

/** @deprecated Use `parseNemeses(plan.nemesis)`. */
export const nemesesOf = ({ nemesis }: Pick<plans.TestPlan, 'nemesis'>): readonly Nemesis[] => parseNemeses(nemesis);

/** The built-in targets. */
export const targets = Object.fromEntries(
  Object.entries(names.targets).map(([name, target]) => [name, inBothForms(target)]),
) as { readonly [name in keyof typeof names.targets]: InBothForms };

/**
 * Loads a user's target from its file, for `planOf` and `runTest`. The option `harness` is the module that the file
 * receives when it imports `consistency-harness`: `() => import('consistency-harness')`.
 */
export async function loadTarget(options: LoadOptions): Promise<Target & OwnTarget> {
  const loaded = await (await import('../../definitions/loading/load.ts')).loadTarget(options);
  return { ...loaded, target: inBothForms(loaded) };
}

/** True if the target is an external program, such as etcd. */
export const isService = (target: Pick<Target, 'kind'> | AnyTarget): boolean =>
  'kind' in target ? target.kind === 'service' : target.openService !== undefined;

/** The options of `planOf`. */
export type PlanOptions = Omit<plans.PlanOptions, 'target'> & {
  /** A name, the path of a file that has been loaded, or the target itself. */
  readonly target: string | Target | OwnTarget;
};

/** Checks the options and returns the plan. Throws UserError. */
export function planOf(options: PlanOptions): plans.TestPlan {
  const { target: given } = options;
  const target = typeof given === 'string' || 'kind' in given ? given : currentTarget(given.target, given.file);
  return currentPlanOf({ ...options, target });
}

/** A plan.json of a release lacks the options that came later. */
type AnyPlan = Omit<plans.TestPlan, LaterField> & Partial<Pick<plans.TestPlan, LaterField>>;

const currentPlan = (plan: AnyPlan) => ({ ...plan, ...missingInOldPlan(plan) }) as plans.TestPlan;

/** The command line that repeats a run. It contains only what differs from the defaults. */
export const replayLine = (plan: AnyPlan): string => currentReplayLine(currentPlan(plan));

/** The options of `runTest`. */
export interface AnyRunOptions extends Omit<RunOptions, 'target'> {
  /** The target as an object. Needed only if it has neither a built-in name nor a file that the plan names. */
  readonly target?: Target | AnyTarget | undefined;
}

/** Runs a plan and judges its history. */
export const runTest = (plan: AnyPlan, options: AnyRunOptions): Promise<TestResult> =>
  runAndReport(currentPlan(plan), {
    ...options,
    target: options.target ? currentTarget(options.target) : carriedBy(plan),
  });

/** Judges the history of a run. Without a report of the cluster, invariants and crashed nodes are not judged. */
export const judgeRun = async (
  run: Test | AnyPlan,
  history: readonly Op[],
  report: ClusterReport | undefined,
  signal: AbortSignal,
  options?: CheckingOptions,
): Promise<judge.JudgedRun> =>
  judge.judgeRun(
    'plan' in run ? run : resolveForJudging(currentPlan(run), carriedBy(run)),
    history,
    report,
    signal,
    options,
  );

type InBothForms = Target & AnyTarget & Required<Pick<AnyTarget, 'open' | 'openService'>>;

function inBothForms(target: Target): InBothForms {
  const open = (...given: [Opening] | [Runtime, NodeId, ClientOptions]): AnyClient =>
    target.open(given.length === 1 ? given[0] : { ...given[2], runtime: given[0], node: given[1] });
  const openService = (endpoints: Endpoints, node: NodeId, options: ClientOptions): AnyClient =>
    target.open({ ...options, endpoints, node });
  // The workloads of the release were all names, and only its services had `openService`.
  return { ...target, open, ...(target.kind === 'service' && { openService }) } as InBothForms;
}

function currentTarget(target: Target | AnyTarget, file?: TargetFile): Target {
  if ('kind' in target) return file === undefined ? target : { ...target, file };
  return {
    ...targetOf({ name: target.name }),
    ...target,
    file,
    data: undefined,
    kind: isService(target) ? 'service' : 'program',
    open({ runtime, endpoints, node, ...options }) {
      const client = runtime
        ? target.open?.(runtime, node, options)
        : endpoints && target.openService?.(endpoints, node, options);
      if (client === undefined) throw new TypeError(`target ${target.name} has neither open nor openService`);
      return client;
    },
  };
}

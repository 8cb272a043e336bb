/**
 * The public API of the harness as a library. It can make a plan, run it and read the result, like the command line. It
 * exports the types that a target, nemesis, workload or environment implements. Checkers and histories have their own
 * entry points: `consistency-harness/checkers` and `consistency-harness/histories`.
 */

export type { AnyChecker, Checker, Evidence, Item, Validity, Verdict } from '../checkers/checker.ts';
export { linearizable } from '../checkers/linearizable/index.ts';
export type { Model } from '../checkers/models/model.ts';
export type { Finding, FindingOperation } from '../histories/finding.ts';
export type { Invocation, Op, Operation, OpType, Output, Process, Vocabulary } from '../histories/op.ts';
export type { OutsideCall, RecordedCall } from '../histories/outside-calls.ts';
export type { LockingOps, RegisterOps } from '../histories/vocabularies.ts';
export type * from '../nemesis/faults.ts';
export { type NemesisName, nemeses, nemesisNames, parseNemeses, shapesOf } from '../nemesis/index.ts';
export type { ClusterView, FaultOp, FaultOutcome, Nemesis, NemesisFamily } from '../nemesis/nemesis.ts';
export { traitorsIn } from '../nemesis/processes/traitor.ts';
export { ask } from '../targets/ask.ts';
export type * from '../targets/definition.ts';
export { defineTarget } from '../targets/definition.ts';
export {
  type Destination,
  type ExchangeAnswer,
  type ExchangeRequest,
  exchange,
  requestTo,
} from '../targets/exchange.ts';
export type * from '../targets/named-service.ts';
export type * from '../targets/runtime.ts';
export type { Setting, Settings } from '../targets/settings.ts';
export type * from '../targets/target.ts';
export {
  type AnyClient,
  type Claim,
  type Client,
  type ClientOptions,
  DidNotHappen,
  hostAndPort,
  isService,
  type Monitor,
  type NodeStatus,
  type PlantedBug,
  type Program,
  type RunningNode,
  type RunOptions as TargetRunOptions,
  type Violation,
} from '../targets/target.ts';
export { UserError } from './core/errors.ts';
export type { Json } from './core/json.ts';
export { freshSeed, type Random, randomOf } from './core/random.ts';
export type { MadeWith } from './core/versions.ts';
export type { LoadOptions } from './definitions/loading/load.ts';
export { targets } from './definitions/names.ts';
export type { Cluster, ClusterReport, DeployRequest, Environment, RunClock } from './environments/environment.ts';
export { type EnvironmentName, environments } from './environments/index.ts';
export * as generators from './generators/index.ts';
export { runPool } from './library/carried-target.ts';
export { type Group, type GroupedRun, type Groups, groupsOf } from './library/groups.ts';
export { type ExpectOptions, expectValid, NotValid, run, type TestOptions } from './library/library.ts';
export { judgeRun, loadTarget, replayLine, runTest } from './library/plans.ts';
export { type ReplayOptions, replay } from './library/replay.ts';
export { type SearchOptions, type SearchResult, search } from './library/search.ts';
export {
  type SqlDriver,
  type SqlFields,
  type SqlIsolation,
  type SqlOptions,
  type SqlWorkload,
  sqlClient,
} from './library/sql-client.ts';
export { type VisualizeOptions, visualize } from './library/visualize.ts';
export { workloads } from './library/workloads.ts';
export { DEFAULTS, type PlanOptions, type TestPlan } from './plan/plan.ts';
export { bugOf, planOf } from './plan/plan-of.ts';
export type { NemesisCounts, OpCounts, TestResult } from './runner/result.ts';
export type { RunOptions, RunProgress } from './runner/run-options.ts';
export {
  type JudgedHistory,
  type JudgedRun,
  type JudgeOptions,
  judgeHistory,
} from './runner/verdict/judge.ts';
export type { Tested } from './runner/verdict/tested.ts';
export { type HuntedBug, huntBug, huntBugs, huntPlan } from './search/hunt.ts';
export type { RunOutcome, RunPool } from './search/run-pool.ts';
export { type TriedClaim, tryClaims } from './search/trial.ts';
export type { WorkloadName } from './workloads/index.ts';
export type { AnyWorkload, JudgingOptions, Workload, WorkloadOptions } from './workloads/workload.ts';

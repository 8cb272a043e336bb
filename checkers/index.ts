/**
 * All checkers by name, and the library's `check`. A new checker needs a file and an entry here. Runs select checkers
 * by workload, `harness check` selects them by name.
 */

import type { Vocabulary } from '../histories/op.ts';
import { availability } from './availability.ts';
import { type CheckableHistory, checkWithCore, type LibraryOptions } from './check.ts';
import type { AnyChecker } from './checker.ts';
import { consistency } from './consistency/index.ts';
import { exceptions } from './exceptions.ts';
import { isolation } from './isolation/index.ts';
import { type LinearizabilityResult, type LinearizableOptions, linearizable } from './linearizable/index.ts';
import { callWithTimeout, coreFromFile } from './linearizable/platform.ts';
import { type LivenessOptions, liveness } from './liveness.ts';
import type { AnyModel } from './models/index.ts';
import type { Model } from './models/model.ts';
import { type NemesisPromise, nemesisBites } from './nemesis.ts';
import { stats } from './stats.ts';

/** What a checker can depend on. */
export interface CheckerContext {
  readonly model: AnyModel;
  /** Client threads. */
  readonly concurrency: number;
  /** Time after which a client gives up a request. Default: 5. */
  readonly opTimeoutSeconds?: number;
  /** The nemeses of the plan. */
  readonly nemeses: readonly NemesisPromise[];
  readonly linearizable?: LinearizableOptions;
}

export interface CheckerEntry {
  readonly summary: string;
  create(context: CheckerContext): AnyChecker;
}

export const checkers = {
  linearizable: {
    summary: 'Operations took effect one at a time, between call and return, as the model says.',
    create: (context) => linearizable(context.model, context.linearizable),
  },
  isolation: { summary: isolation().summary, create: () => isolation() },
  consistency: { summary: consistency().summary, create: (context) => consistency(context.linearizable) },
  stats: { summary: stats.summary, create: () => stats },
  availability: { summary: availability.summary, create: () => availability },
  exceptions: { summary: exceptions.summary, create: () => exceptions },
  liveness: {
    summary: liveness({ concurrency: 1 }).summary,
    create: (context: CheckerContext | LivenessOptions) => liveness(context),
  },
  nemesis: { summary: nemesisBites([]).summary, create: (context) => nemesisBites(context.nemeses) },
} as const satisfies Record<string, CheckerEntry>;

/**
 * Judges a history against a model: `await check(history, models['cas-register'])`. The history consists of events or
 * paired operations. The result names the algorithm that decided, and explains a violation. Throws only if the events
 * cannot be paired.
 */
export async function check<V extends Vocabulary, S>(
  history: CheckableHistory<V>,
  model: Model<V, S>,
  options: LibraryOptions = {},
): Promise<LinearizabilityResult> {
  return checkWithCore(await coreFromFile(), history, model, { interrupter: callWithTimeout, ...options });
}

export type CheckerName = keyof typeof checkers;
export const checkerNames = Object.keys(checkers) as CheckerName[];

export type { CheckableHistory, LibraryOptions } from './check.ts';
export * from './checker.ts';
export { checkAll, compose, type Verdicts } from './checker.ts';
export { type ConsistencyOptions, type LevelName, levelNames } from './consistency/index.ts';
export {
  type Anomaly,
  type AnomalyName,
  checkTransactions,
  type IsolationResult,
  isolation,
  type LevelName as IsolationLevel,
  type Levels as IsolationLevels,
  levelNames as isolationLevels,
} from './isolation/index.ts';
export { algorithmNames, checkLinearizable } from './linearizable/index.ts';
export { type ModelName, modelFor, modelNames, models, startingAt } from './models/index.ts';
export type { Model, Replayer } from './models/model.ts';
export type { AnyModel, LinearizabilityResult, LinearizableOptions, NemesisPromise };
export { availability, consistency, exceptions, linearizable, liveness, nemesisBites, stats };

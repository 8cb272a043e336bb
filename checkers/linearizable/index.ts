/**
 * The linearizability checker (Herlihy and Wing 1990): did every operation take effect at one instant between its call
 * and its return? An operation of unknown outcome may take effect at any time after its call, or never. This module
 * pairs the events of a history, loads the compiled core and builds the verdict. The decision itself is made in
 * `check.ts`.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Op, Operation, Vocabulary } from '../../histories/op.ts';
import { pairOperations } from '../../histories/operations.ts';
import type { Checker, Evidence, Verdict } from '../checker.ts';
import { assertModel } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { algorithms } from './algorithms/index.ts';
import { type CheckOptions, checkEvents, checkOperations, type LinearizabilityResult, SEARCHES } from './check.ts';
import { HistoryParts } from './history-parts.ts';
import { withOrigin } from './kinds/index.ts';
import { callWithTimeout, coreFromFile } from './platform.ts';
import { workerPoolOf } from './worker-pool.ts';

export type { LinearizabilityResult } from './check.ts';
export type { Witness } from './explanation.ts';

/** The algorithm of the linearizability checker, and the limits of its search. */
export interface LinearizableOptions {
  /** One of `algorithmNames`. Default: `auto`. */
  readonly algorithm?: string | undefined;
  /** Default: 60 seconds. `Infinity` means no limit. */
  readonly timeLimitMs?: number | undefined;
  /** Default: 1 GiB. */
  readonly memoryLimitBytes?: number | undefined;
  /** Called from time to time with the number of operations in the parts that are decided so far. */
  readonly onProgress?: ((decided: number) => void) | undefined;
}

const DEFAULT_TIME_LIMIT_MS = 60_000;
const pool = workerPoolOf();

/** Valid values of `algorithm`: `auto`, the name of a search, or the name of a polynomial algorithm. */
export const algorithmNames: readonly string[] = [
  'auto',
  ...SEARCHES,
  ...new Set(Object.values(algorithms).flatMap((each) => each.map(({ name }) => name))),
];

/** Creates the linearizability checker for a model. */
export function linearizable<V extends Vocabulary, S>(
  model: Model<V, S>,
  options: LinearizableOptions = {},
): Checker<V> {
  assertModel(model);
  return {
    name: 'linearizable',
    summary: `Operations took effect one at a time, between call and return, as a ${model.name} would.`,
    async check(history, signal) {
      const operations = pairOperations(history);
      if (typeof operations === 'string') return unknown(`The history cannot be paired: ${operations}.`);
      const { timeLimitMs = DEFAULT_TIME_LIMIT_MS } = options;
      const result = await checkEvents(history, operations, (ordered) =>
        checkLinearizable(ordered, model, { ...options, signal, timeLimitMs }),
      );
      return verdictOf(withOrigins(result, history), model.name, operations);
    },
  };
}

/** For the model of a built-in workload. As with built-in models, the other checkers of its run ask for observations. */
export function linearizableInWorkload<V extends Vocabulary, S>(
  model: Model<V, S>,
  bounds?: LinearizableOptions,
): Checker<V> {
  const options: Omit<CheckOptions, 'core'> = { ...bounds, needsEvidence: false };
  return linearizable(model, options);
}

/** Checks operations that are already paired. Has no time limit unless the options set one. */
export async function checkLinearizable<V extends Vocabulary, S>(
  operations: readonly Operation<V>[],
  model: Model<V, S>,
  options: Omit<CheckOptions, 'core'> = {},
): Promise<LinearizabilityResult> {
  assertModel(model);
  const core = await coreFromFile();
  return await checkOperations(operations, model, { pool, interrupter: callWithTimeout, ...options, core });
}

/** Like `checkLinearizable` of the operations of a well-formed history, with less memory. */
export async function checkHistory<V extends Vocabulary, S>(
  history: readonly Op<V>[],
  model: Model<V, S>,
  options: Omit<CheckOptions, 'core'> = {},
): Promise<LinearizabilityResult> {
  const core = await coreFromFile();
  const parts = HistoryParts.of(history, model);
  return withOrigins(
    await checkOperations(parts, model, { pool, interrupter: callWithTimeout, ...options, core }),
    history,
  );
}

const withOrigins = <V extends Vocabulary>(result: LinearizabilityResult, history: readonly Op<V>[]) =>
  result.valid === false ? withOrigin(result, history) : result;

function verdictOf<V extends Vocabulary>(
  result: LinearizabilityResult,
  model: string,
  operations: readonly Operation<V>[],
): Verdict {
  const completed = operations.filter(({ outcome }) => outcome === 'ok').length;
  const { algorithm, parts, configurations, elapsedMs } = result;
  const evidence: Evidence = {
    model,
    algorithm,
    operations: operations.length,
    completed,
    parts,
    configurations,
    elapsedMs: Math.round(elapsedMs * 1_000) / 1_000,
  };
  if (result.valid === false)
    return {
      valid: false,
      because: result.because,
      finding: result.finding,
      witness: result.witness as Json,
      evidence,
    };
  if (result.valid === 'unknown') {
    if (result.nothingToJudge) return { ...nothingToJudge(result.because), evidence };
    return { ...unknown(result.because), evidence: { ...evidence, progress: result.progress as Json } };
  }
  // A history without a completed operation is always linearizable, so "valid" would say nothing about the system.
  if (completed === 0) return { ...nothingToJudge('No operation completed: there is nothing to judge.'), evidence };
  return { valid: true, evidence };
}

/**
 * Tells whether a run has failed already: an invariant is broken, a node has crashed or logged a defect, or a checker of
 * the workload refuses the history so far. It only ends the load early; `judge.ts` gives the verdict.
 */

import { type AnyChecker, checkAll } from '../../../checkers/checker.ts';
import { checkLinearizable } from '../../../checkers/linearizable/index.ts';
import { type AnyModel, modelFor } from '../../../checkers/models/index.ts';
import { asStopped } from '../../../checkers/nemesis.ts';
import type { Op } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { withTimeLimit } from '../../core/time-limit.ts';
import { isBuiltIn } from '../../definitions/names.ts';
import type { Cluster } from '../../environments/environment.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { LossBound, lostSecondsIn } from '../promises/loss-bound.ts';
import type { LiveOptions } from '../run-options.ts';
import { levelOf } from '../verdict/judge.ts';
import type { Watcher } from '../watchers/watcher.ts';
import { punctual } from './overtime.ts';

/** Episodes end at their first violation by themselves. */
export const stopsEarly = ({ plan }: Test, { runsToEnd }: Pick<LiveOptions, 'runsToEnd'>): boolean =>
  plan.failFast && !runsToEnd && !hasEpisodes(plan);

/**
 * The history is judged again when it has grown by this share, so that the total cost is proportional to the cost of
 * the last check. The model can be checked more often, because that search has a budget.
 */
const GROWTH = { model: 0.1, checkers: 1 };
/** Search budget for each key. It is counted and not timed, so that a run ends at the same instant on every machine. */
const ROUNDS = 3;
/** Ends the check if the model or checker of a user hangs. */
const TIME_LIMIT_MS = 10_000;

interface Check {
  readonly growth: number;
  /** Whether its violations are certain without the final reads. */
  readonly isProof: boolean;
  judgedLength: number;
  isViolatedBy(history: readonly Op[]): Promise<boolean>;
}

export class FailFast {
  readonly #cluster: Cluster;
  readonly #watchers: Required<Watcher>;
  readonly #checks: readonly Check[];
  #isViolated = false;
  #isProven = false;

  constructor(test: Test, cluster: Cluster, watchers: Required<Watcher>) {
    const { plan, workload } = test;
    this.#cluster = cluster;
    this.#watchers = watchers;
    const all = workload.checkers({ ...plan, ...levelOf(test), bounds: { timeLimitMs: TIME_LIMIT_MS } });
    const mayLose = lostSecondsIn(test) !== undefined;
    const others = all.filter(({ name }) => mayLose || workload.model === undefined || name !== 'linearizable');
    // Searches for planted bugs make most early stops, and tests show that these checkers never take a violation back.
    const isProof = !kindOfRun(plan).hasRealPrograms && plan.targetFile === undefined && isBuiltIn(plan.target);
    this.#checks = [
      ...(workload.model !== undefined && others.length < all.length
        ? [modelCheck(modelFor(workload.model), workload)]
        : []),
      ...(others.length > 0
        ? [
            checkersCheck(
              test,
              others.map((one) => punctual(one, plan)),
              isProof,
            ),
          ]
        : []),
    ];
  }

  isDue(history: readonly Op[]): boolean {
    return !this.#isViolated && this.#checks.some((check) => hasGrown(history, check));
  }

  async judge(growing: readonly Op[]): Promise<void> {
    // Real clients go on while the checkers work.
    const history = [...growing];
    for (const check of this.#checks) {
      if (this.#isViolated || !hasGrown(history, check)) continue;
      check.judgedLength = history.length;
      if (!(await check.isViolatedBy(history))) continue;
      this.#isViolated = true;
      this.#isProven ||= check.isProof;
    }
  }

  /** Makes all checks due, however little the history has grown. */
  judgeSoon(): void {
    for (const check of this.#checks) check.judgedLength = 0;
  }

  /** The run has recorded a violation, which needs no check. */
  noteViolation(): void {
    this.#isViolated = true;
    this.#isProven = true;
  }

  /** Whether the load can end. The final reads may still clear the system, unless it `hasFailed`. */
  get isSuspected(): boolean {
    return this.#isViolated;
  }

  /** Whether no later event can change the verdict. */
  hasFailed(): boolean {
    if (this.#isProven) return true;
    const { violations, crashes } = this.#cluster.report();
    return violations.length > 0 || crashes.length > 0 || this.#watchers.hasFailed();
  }
}

const hasGrown = ({ length }: readonly Op[], { judgedLength, growth }: Check): boolean =>
  length > judgedLength * (1 + growth);

const modelCheck = (model: AnyModel, { forModel }: Test['workload']): Check => ({
  growth: GROWTH.model,
  isProof: true,
  judgedLength: 0,
  async isViolatedBy(history) {
    const options = { maxRounds: ROUNDS, explain: false, timeLimitMs: TIME_LIMIT_MS };
    return (await checkLinearizable(operationsOf(forModel?.(history) ?? history), model, options)).valid === false;
  },
});

const checkersCheck = (test: Test, checkers: readonly AnyChecker[], isProof: boolean): Check => ({
  growth: GROWTH.checkers,
  isProof,
  judgedLength: 0,
  async isViolatedBy(growing) {
    const history = asStopped(growing);
    const bound = new LossBound(test, history, { timeLimitMs: TIME_LIMIT_MS });
    const lenient = checkers.map((one) => bound.lenient(one));
    return (await checkAll(lenient, history, withTimeLimit(TIME_LIMIT_MS))).valid === false;
  },
});

/** Carries out the checks at the end of each trial, while the nemesis waits for their results. */

import { unknown } from '../../../checkers/unknown.ts';
import { faultEventOf } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { type Check, failedCheckOf, READY, trialsIn } from '../../../histories/trials.ts';
import { isTrials, TRIALS } from '../../../nemesis/trials.ts';
import type { CheckResult } from '../../../nemesis/waits.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import { duration } from '../../core/wording.ts';
import type { Cluster } from '../../environments/environment.ts';
import type { Test } from '../../plan/test.ts';
import { type Readings, readingsOfKeys } from '../../workloads/readings.ts';
import { contactsOf } from '../contacts.ts';
import type { Interpreter } from '../interpreter.ts';
import type { Verdicts } from '../result.ts';
import type { Patience } from './patience.ts';
import { NodeReadiness } from './readiness.ts';
import { reread } from './reread.ts';

interface Run {
  readonly test: Test;
  readonly cluster: Cluster;
  readonly history: readonly Op[];
  readonly interpreter: Interpreter;
  isLoadOver(): boolean;
  latenessMs(): number;
  /** Something acknowledged is missing, which a checker may be able to prove at once. */
  onMissing(): void;
  fail(error: unknown): void;
}

/** Under the faults of other nemeses, a correct cluster could fail the checks. */
export const hasOnlyTrials = ({ plan, nemeses, target }: Test): boolean =>
  plan.reproduction === undefined &&
  nemeses.length === 1 &&
  nemeses.every(({ name }) => isTrials(name, target.nemeses));

export class TrialChecks {
  readonly readiness: NodeReadiness;
  /** Whether something acknowledged was still missing after the whole time for recovery. */
  hasWaitedInVain = false;
  /** Whether it waits for such data now. If the load ended, the final reads would begin that wait again. */
  isMissing = false;
  readonly #run: Run;
  readonly #readings: Readings | undefined;
  #running: { result?: CheckResult } | undefined;
  /** When a fault last began or ended, and that time at the last check of readiness. */
  #faultNs: number | undefined;
  #checkedNs: number | undefined;

  constructor(run: Run) {
    const { plan, workload } = run.test;
    const { readings, readsOf } = workload;
    this.#run = run;
    this.readiness = new NodeReadiness(run.cluster, run.test.target.promises);
    if (plan.readBack) this.#readings = readings?.(run.history) ?? (readsOf && readingsOfKeys(run.history, readsOf));
  }

  /** A failed check has cost the later trials. judge.ts leaves that verdict out if the run has a violation. */
  get verdicts(): Verdicts {
    const last = trialsIn(this.#run.history).at(-1);
    const check = last && failedCheckOf(last);
    const { verdicts } = this.readiness;
    if (check === undefined) return verdicts;
    const because = `The trials ended early, because ${last?.name} did not pass the check "${check.for}" within ${duration(check.ms)}. If the system needs longer, raise --recovery.`;
    return { ...verdicts, [TRIALS]: unknown(because) };
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    if (faultEventOf(op) !== undefined) this.#faultNs = op.time;
  }

  /** See `Progress.check`. */
  check(name: Check): CheckResult | undefined {
    if (this.#running === undefined) {
      const [running, patience] = [{}, this.#patience(this.#run.isLoadOver)];
      const work = name === READY ? this.#ready(patience) : this.#reread(patience);
      if (work === undefined) return 'skipped';
      this.#running = running;
      work.then((result) => Object.assign(running, { result }), this.#run.fail);
    }
    const { result } = this.#running;
    if (result !== undefined) this.#running = undefined;
    return result;
  }

  /** For the trial that the end of the load has cut short. The final reads of the workload do the rest. */
  async checkLast(isInterrupted: () => boolean): Promise<void> {
    await this.readiness.check(this.#faultNs ?? 0, this.#patience(isInterrupted));
  }

  #ready(patience: Patience): Promise<CheckResult> | undefined {
    if (this.#run.cluster.readiness === undefined) return undefined;
    if (this.#faultNs === undefined) return this.readiness.chooseQuestions(patience);
    // A warning is not worth the time of the later trials, so it is left to `checkLast`.
    if (!this.readiness.isPromised || this.#checkedNs === this.#faultNs) return undefined;
    this.#checkedNs = this.#faultNs;
    return this.readiness.check(this.#faultNs, patience);
  }

  #reread(patience: Patience): Promise<CheckResult> | undefined {
    const [{ test, interpreter, onMissing }, readings] = [this.#run, this.#readings?.()];
    if (readings === undefined) return undefined;
    let pauses = 0;
    return reread(readings, {
      ...patience,
      contacts: contactsOf(test),
      read: async (node, invocation) => (patience.isOver() ? undefined : interpreter.read(node, invocation)),
      onMissing: (pauseMs) => {
        this.isMissing = true;
        // A replica may catch up only without load, as it can before the final reads.
        interpreter.holdUntil(patience.nowNs() + msToNs(2 * pauseMs));
        if (++pauses === PAUSES_BEFORE_JUDGEMENT) onMissing();
      },
    }).then((result) => {
      interpreter.holdUntil(patience.nowNs());
      this.isMissing = false;
      this.hasWaitedInVain = result === 'missing';
      return result === 'missing' ? 'failed' : result;
    });
  }

  #patience(isOver: () => boolean): Patience {
    const { test, cluster, latenessMs } = this.#run;
    const { clock } = cluster;
    return {
      limitNs: secondsToNs(test.plan.recoverySeconds),
      nowNs: () => clock.now(),
      sleep: (ms) => new Promise((resolve) => void clock.at(clock.now() + msToNs(ms), resolve)),
      isOver,
      latenessMs,
    };
  }
}

/** A replica that is a moment late is not worth a run of the checkers. */
const PAUSES_BEFORE_JUDGEMENT = 3;

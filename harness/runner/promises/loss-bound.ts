/**
 * Applies the promise `powerFailureLosesSeconds` to a run: to its checkers, to its checklist, and to what its clients wait
 * for at the end. Without that promise, it offers the line if that would explain a violation. checkers/losses has the rules.
 * A workload without rules is judged strictly, until a power failure comes without a rest of the load (load-rest.ts).
 */
import { type AnyChecker, checkSafely } from '../../../checkers/checker.ts';
import type { LinearizableOptions } from '../../../checkers/linearizable/index.ts';
import { LossyHistory } from '../../../checkers/losses/index.ts';
import { mayUndo, type PowerFailure } from '../../../checkers/losses/rules.ts';
import { nothingToJudge, unknown } from '../../../checkers/unknown.ts';
import type { NamedVerdict, Verdict } from '../../../checkers/verdict.ts';
import { at, withAdvice, withMore } from '../../../checkers/violation.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { LOSS_BOUND, LOST_SECONDS, lostSecondsOf } from '../../definitions/promises/lost-seconds.ts';
import { nodeNames } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { countsAsWrite } from '../../workloads/workload.ts';
import { provenAtNs } from '../bug/failure.ts';
import { CLIENT_PROGRAM, OWN_PARTS } from '../ending/failed-part.ts';
import { START } from '../result.ts';
import { READINESS } from '../trials/readiness.ts';
import { NOT_TRIED } from '../verdict/checklist.ts';
import { crashesIn, gapsOf } from '../verdict/disk-loss.ts';
import { type LossPromise, powerFailuresIn, type RecentLoss, recentLossIn } from './power-failures.ts';

type Run = Pick<Test, 'plan' | 'target' | 'workload'>;

export const lostSecondsIn = ({ plan, target }: Pick<Test, 'plan' | 'target'>): number | undefined =>
  lostSecondsOf(target.promises, plan.settings);

export function lossPromiseOf(run: Run, seconds = lostSecondsIn(run)): LossPromise | undefined {
  const { plan, target, workload } = run;
  if (seconds === undefined) return undefined;
  return {
    seconds,
    nodes: nodeNames(plan),
    killsLoseWrites: target.kind === 'program' && kindOfRun(plan).hasVirtualTime,
    isWrite: ({ f }) => countsAsWrite(workload, f),
  };
}

function failuresIn(run: Run, history: readonly Op[], seconds: number | undefined): readonly PowerFailure[] {
  const promise = lossPromiseOf(run, seconds);
  return promise === undefined ? [] : powerFailuresIn(history, promise);
}

/** Whether a rest of the load replaces rules of losses. The clients of a recipe may also write between their operations. */
export const canRest = ({ losses, recipe }: Run['workload']): boolean => losses === undefined && recipe === undefined;

/** Judges one history by the promise. If the target has not made it, the checkers stay as they are. */
export class LossBound {
  readonly #run: Run;
  readonly #history: readonly Op[];
  readonly #seconds: number | undefined;
  readonly #failures: readonly PowerFailure[];
  /** Set if the workload has rules of losses. */
  readonly #lossy: LossyHistory | undefined;
  /** Without such rules: when the first failure came that may have taken what a client had seen. */
  readonly #unjudgedFromNs: number | undefined;
  /** Without such rules: the first loss of what the system has written by itself during a rest. */
  readonly #ownLoss: RecentLoss | undefined;

  constructor(run: Run, history: readonly Op[], bounds: LinearizableOptions, seconds = lostSecondsIn(run)) {
    const { workload } = run;
    this.#run = run;
    this.#history = history;
    this.#seconds = seconds;
    this.#failures = failuresIn(run, history, seconds);
    if (!this.hasFailures) return;
    if (workload.losses !== undefined) {
      this.#lossy = new LossyHistory(workload.forModel?.(history) ?? history, this.#failures, workload.losses, bounds);
      return;
    }
    const answered = operationsOf(history).filter(({ outcome }) => outcome === 'ok');
    // A refusal can show a state, too, such as that a lock is held.
    const refusals = history.filter(({ type }) => type === 'fail');
    const mayHaveTaken = (failure: PowerFailure): boolean =>
      answered.some((one) => mayUndo(failure, one, true)) ||
      refusals.some(({ time }) => time >= failure.windowNs && time <= failure.latestNs);
    this.#unjudgedFromNs = this.#failures.find((failure) => !canRest(workload) || mayHaveTaken(failure))?.earliestNs;
    this.#ownLoss = recentLossIn(history, nodeNames(run.plan), this.#failures);
  }

  get hasFailures(): boolean {
    return this.#failures.length > 0;
  }

  /** For a checker of the workload. It must be given the same history. */
  lenient(checker: AnyChecker): AnyChecker {
    if (!this.hasFailures) return checker;
    const [{ name, summary }, lossy] = [checker, this.#lossy];
    const safe: AnyChecker = { name, summary, check: (history, signal) => checkSafely(checker, history, signal) };
    return {
      name,
      summary,
      check: async (history, signal) => lossy?.judge(safe, signal) ?? this.#excuse(await safe.check(history, signal)),
    };
  }

  /** For the checks of the harness. An allowed loss can also leave a lock taken for ever, or make all requests fail. */
  excused(one: NamedVerdict): NamedVerdict {
    const stays = one.kind === 'checker' || NEVER_EXCUSED.includes(one.name);
    return stays ? one : { ...one, verdict: this.#excuse(one.verdict) };
  }

  #excuse(verdict: Verdict): Verdict {
    const fromNs = this.#unjudgedFromNs;
    if (verdict.valid === true) return verdict;
    if (verdict.valid === false && (fromNs === undefined || provenAtNs(verdict.finding) < fromNs)) {
      const loss = this.#ownLoss;
      if (loss === undefined || provenAtNs(verdict.finding) < loss.timeNs) return verdict;
      // No other run makes up for this one, because each rest may end like this.
      return unknown(
        `This may be a loss that ${LOST_SECONDS} allows, because ${loss.node} changed ${loss.path} while the load rested, and lost that at ${at(loss.timeNs)}: turn off the work that the system does without requests, or let it sync at once. After that: ${verdict.because}`,
      );
    }
    if (fromNs === undefined || (verdict.valid !== false && (verdict.nothingToJudge || verdict.isMalformed)))
      return verdict;
    const { workload } = this.#run;
    const other = canRest(workload) ? 'use the nemesis disk, before which the load rests' : 'leave out power failures';
    return nothingToJudge(
      `The workload ${workload.name} cannot tell whether this is a loss that ${LOST_SECONDS} allows: ${other}. After the power failure at ${at(fromNs)}: ${verdict.because}`,
    );
  }

  /** Says whether the run has tested the bound. Call it after the checkers, which report the violations. */
  items(ofWorkload: readonly NamedVerdict[]): readonly NamedVerdict[] {
    const [seconds, { plan, workload }] = [this.#seconds, this.#run];
    if (seconds === undefined || ofWorkload.some(({ verdict }) => verdict.valid !== true)) return [];
    const item = { kind: 'promise', name: LOST_SECONDS, key: LOSS_BOUND } as const;
    const untried = (why: string) => [{ ...item, verdict: nothingToJudge(why), ...NOT_TRIED }];
    if (!this.hasFailures) return untried('It had no occasion, because no node lost power.');
    const counts = { seconds, powerFailures: this.#failures.length };
    if (this.#lossy === undefined) {
      return this.#hasServedAroundRest()
        ? [{ ...item, verdict: { valid: true, evidence: counts } }]
        : untried('No power failure came after a rest of the load, with a write before it and an answer after it.');
    }
    const { lostWrites, coverage } = this.#lossy;
    const evidence = { ...counts, lostWrites, oldReads: coverage.oldReads };
    if (coverage.oldReads > 0) return [{ ...item, verdict: { valid: true, evidence } }];
    if (!coverage.hasWrites) return untried(`The workload ${workload.name} could not have shown a lost write.`);
    // While a replica is down, the others overwrite the keys, however long the run is.
    const advice = this.#failures.some(({ latestNs, shownUntilNs }) => shownUntilNs === latestNs)
      ? 'raise --time-limit and --nemesis-interval'
      : 'cut the power of all nodes, with --nemesis disk:lose-unsynced+all';
    const because = `Nothing older than ${seconds} s was read after a power failure, so the bound was not tested: ${advice}.`;
    // A run that needs the promise to pass has to test it, too.
    const isOptional = lostWrites === 0 || plan.reproduction !== undefined;
    return [{ ...item, verdict: { ...nothingToJudge(because), evidence }, ...(isOptional && { isOptional }) }];
  }

  #hasServedAroundRest(): boolean {
    const untilNs = this.#unjudgedFromNs ?? Infinity;
    const served = this.#history.filter(({ type, time }) => type === 'ok' && time < untilNs);
    const firstNs = served.find(({ f }) => countsAsWrite(this.#run.workload, f))?.time ?? Infinity;
    const lastNs = served.at(-1)?.time ?? -Infinity;
    return this.#failures.some(({ windowNs, latestNs }) => firstNs < windowNs && latestNs < lastNs);
  }
}

/** No loss excuses a node that does not start again or breaks an invariant, or a run in which the harness has failed. */
const NEVER_EXCUSED = ['nodes', READINESS, START, 'invariants', 'nemesis', 'simulation', OWN_PARTS, CLIENT_PROGRAM];

/** Compares a violation with the promise. Undefined without the promise, or if no power failure lies within the violation. */
export function withBrokenBound(run: Run, verdict: Verdict, history: readonly Op[]): Verdict | undefined {
  const seconds = lostSecondsIn(run);
  if (seconds === undefined || verdict.valid !== false || !isFinding(verdict.finding)) return undefined;
  const { finding } = verdict;
  const [gap] = gapsOf(finding, history);
  const failure =
    gap &&
    failuresIn(run, history, seconds).find(
      ({ earliestNs, latestNs }) => latestNs >= gap.fromNs && earliestNs <= gap.toNs,
    );
  if (failure === undefined) return undefined;
  const lost = finding.affected?.how === 'lost' ? finding.affected.ids : [];
  const writtenNs = finding.operations.findLast(
    ({ id, role, toNs = Infinity }) =>
      (role === 'newer-write' || role === 'newest' || lost.includes(id)) && toNs < failure.windowNs,
  )?.toNs;
  const broken = { ...verdict, finding: { ...finding, facts: { ...finding.facts, lostSeconds: seconds } } };
  // The advice also stands beside the steps of a shrunk run, which has other times.
  const told =
    writtenNs === undefined
      ? broken
      : withMore(broken, `The write was acknowledged ${at(failure.earliestNs - writtenNs)} before the power failure.`);
  return withAdvice(told, `The promise ${LOST_SECONDS} allows a power failure to take only the last ${seconds} s.`);
}

const OFFERED_SECONDS = [1, 2, 5, 10];
const OFFER_LIMIT_MS = 2_000;

/** The advice for a run whose checkers would all pass with the promise. Undefined if the target has said what it survives. */
export async function lossOffer(
  run: Run,
  history: readonly Op[],
  checkers: readonly AnyChecker[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const { promises = {}, file } = run.target;
  const hasSaid = [promises[LOST_SECONDS], promises.survivesPowerFailure].some((one) => one !== undefined);
  if (file === undefined || hasSaid || promises.survivesRestart === false) return undefined;
  const line = (seconds: number): string =>
    `add promises: { ${LOST_SECONDS}: ${seconds} } to the target, with the time that it promises.`;
  const explains = async (seconds: number): Promise<boolean> => {
    const bound = new LossBound(run, history, { timeLimitMs: OFFER_LIMIT_MS }, seconds);
    if (!bound.hasFailures) return false;
    for (const checker of checkers) {
      const verdict = await checkSafely(bound.lenient(checker), history, signal);
      // A run that has stopped at its violation has no final reads.
      const isUnproven = verdict.valid !== true && checker.name === 'linearizable' && run.workload.losses !== undefined;
      if (verdict.valid === false || isUnproven) return false;
    }
    return true;
  };
  // Without rules of losses, nothing tells how old the lost writes were.
  if (run.workload.losses === undefined) {
    return haveAllLostData(run, history) && (await explains(1))
      ? `All nodes lost power before that: if the system may lose its last writes then, ${line(2)}`
      : undefined;
  }
  for (const seconds of OFFERED_SECONDS) {
    if (!(await explains(seconds))) continue;
    // A sync takes time, and another run may lose a little more.
    return `A power failure took only recent writes: if the system may lose those, ${line(seconds + 1)}`;
  }
  return undefined;
}

function haveAllLostData({ plan }: Run, history: readonly Op[]): boolean {
  const nodes = nodeNames(plan);
  return crashesIn({ history, nodes, isReproduction: false }).some(({ disks }) =>
    nodes.every((node) =>
      disks.some(
        (disk) => disk.node === node && disk.files.some((file) => !file.isLikeTextLog && file.lost.length > 0),
      ),
    ),
  );
}

/**
 * The history as clients see it that wait for acknowledged data: what a power failure so far may have undone has an unknown
 * outcome. It grows with the history.
 */
export function lastingHistory(run: Run, history: readonly Op[]): readonly Op[] {
  const failures = failuresIn(run, history, lostSecondsIn(run));
  if (failures.length === 0) return history;
  const doubtful = new Map<string | symbol, Op>();
  for (const operation of operationsOf(history)) {
    if (operation.outcome !== 'ok' || !failures.some((failure) => mayUndo(failure, operation, false))) continue;
    const { completion: index = -1, returnTime: time, process, f, input: value } = operation;
    doubtful.set(String(index), { index, time, process, type: 'info', f, value });
  }
  return new Proxy(history, { get: (events, property) => doubtful.get(property) ?? Reflect.get(events, property) });
}

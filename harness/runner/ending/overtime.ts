/**
 * Ends the wait for a user's code when the time of a campaign is over. Outside of a campaign with `--minutes`, that code
 * may take as long as it needs.
 *
 * The time is in the environment, so that it reaches each run: drawn, replayed or shrunk, in a worker or in namespaces.
 */
import { createContext, runInContext } from 'node:vm';
import type { AnyChecker, Verdict } from '../../../checkers/checker.ts';
import { unknown } from '../../../checkers/unknown.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { LONGEST_TIMER_MS, timerDelayMs } from '../../core/time-limit.ts';
import { checkersAtWork, endLoopsAfter, hasUserCode } from '../../definitions/user-code/user-code.ts';
import type { TestPlan } from '../../plan/plan.ts';

const VARIABLE = 'HARNESS_OVERTIME';
/** A loop that `answerOf` can leave must not end the process. */
const LOOP_MARGIN_MS = 700;
/** A real cluster must not keep its faults only because the extra time is short. */
const REAL_HEALING_MS = 30_000;
const ADVICE = 'let it return, or raise --extra-minutes';

/** The same in all processes of a machine. */
const nowMs = (): number => Number(process.hrtime.bigint() / 1_000_000n);

export interface Overtime {
  readonly leftMs: number;
  /** What a checker still gets afterwards, for example to store a failing run. */
  readonly graceMs: number;
}

export async function withOvertime<T>({ leftMs, graceMs }: Overtime, work: () => Promise<T>): Promise<T> {
  if (leftMs + 2 * graceMs >= LONGEST_TIMER_MS || !hasUserCode()) return work();
  process.env[VARIABLE] = `${Math.round(nowMs() + leftMs)} ${Math.round(graceMs)}`;
  try {
    return await withoutEndlessLoops(work);
  } finally {
    Reflect.deleteProperty(process.env, VARIABLE);
  }
}

function limits(): { readonly atMs: number; readonly graceMs: number } | undefined {
  const [atMs, graceMs] = process.env[VARIABLE]?.split(' ').map(Number) ?? [];
  return atMs && graceMs ? { atMs, graceMs } : undefined;
}

/** With --fail-fast, a run asks each checker several times. One that has used up the time is not asked again. */
const overdue = new WeakMap<TestPlan, string>();

/** The last resort, because nothing can leave a loop after an `await`: it ends this process. */
export function withoutEndlessLoops<T>(work: () => Promise<T>): Promise<T> {
  const limit = limits();
  if (limit === undefined) return work();
  const release = endLoopsAfter(
    { atMs: limit.atMs + LOOP_MARGIN_MS, blockedMs: limit.graceMs + LOOP_MARGIN_MS },
    (owner) => `${owner} was still in a loop when the time of the campaign was over: ${ADVICE}`,
  );
  return work().finally(release);
}

/** The same checker, which gives unknown when the time is over, or a moment after an abort that it ignores. */
export function punctual(checker: AnyChecker, plan: TestPlan): AnyChecker {
  const [limit, { targetFile }] = [limits(), plan];
  if (limit === undefined || targetFile === undefined) return checker;
  const { name, summary } = checker;
  const because = `The checker ${name} of ${targetFile.path} had not answered when the time of the campaign was over: ${ADVICE}.`;
  const silence: Verdict = { ...unknown(because), isMalformed: true, isUnanswered: true };
  return {
    name,
    summary,
    async check(history, signal) {
      if (overdue.get(plan) === name) return silence;
      checkersAtWork.add(checker);
      const waitMs = Math.max(limit.graceMs, limit.atMs - nowMs());
      const answer = () => answerOf(() => checker.check(history, signal), waitMs, silence);
      const wait = { waitMs, signal, graceMs: limit.graceMs };
      const verdict = await firstOf(answer, silence, wait).finally(() => checkersAtWork.delete(checker));
      if (verdict === silence && nowMs() + limit.graceMs > limit.atMs) overdue.set(plan, name);
      return verdict;
    },
  };
}

/** An interrupted run still waits for its nemeses. Resolves with false if that outlasts the campaign. */
export function endsInTime(phases: Promise<void>, plan: TestPlan): Promise<boolean> {
  const [limit, ended] = [limits(), phases.then(() => true)];
  // A run that begins later repeats one that has ended, to store it.
  if (limit === undefined || plan.targetFile === undefined || nowMs() > limit.atMs) return ended;
  const graceMs = kindOfRun(plan).hasRealPrograms ? REAL_HEALING_MS : limit.graceMs;
  return firstOf(() => ended, false, { waitMs: timerDelayMs(limit.atMs + graceMs - nowMs()) });
}

interface Wait {
  readonly waitMs: number;
  /** After an abort, the wait takes only `graceMs` more. */
  readonly signal?: AbortSignal;
  readonly graceMs?: number;
}

async function firstOf<T>(work: () => Promise<T>, otherwise: T, { waitMs, signal, graceMs }: Wait): Promise<T> {
  const timers: NodeJS.Timeout[] = [];
  let onAbort = (): void => {};
  const late = new Promise<T>((resolve) => {
    timers.push(setTimeout(resolve, waitMs, otherwise));
    onAbort = () => void timers.push(setTimeout(resolve, graceMs, otherwise));
  });
  if (signal?.aborted) onAbort();
  signal?.addEventListener('abort', onAbort);
  try {
    return await Promise.race([work(), late]);
  } finally {
    signal?.removeEventListener('abort', onAbort);
    for (const timer of timers) clearTimeout(timer);
  }
}

let context: { work?: unknown } | undefined;

/** Leaves a loop that comes before the first `await` of the work. */
async function answerOf<T>(work: () => Promise<T>, timeout: number, otherwise: T): Promise<T> {
  context ??= createContext();
  context.work = work;
  try {
    return runInContext('work()', context, { timeout, displayErrors: false });
  } catch (error) {
    if (Object(error).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return otherwise;
    throw error;
  } finally {
    context.work = undefined;
  }
}

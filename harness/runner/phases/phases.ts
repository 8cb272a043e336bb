import { recoveryOver } from '../../../checkers/nemesis.ts';
import { uncheckedKeys } from '../../../checkers/unserved-keys.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { CodeMistake } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { secondsToNs } from '../../core/time.ts';
import type { ClientPrograms, RunClock } from '../../environments/environment.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients } from '../../generators/threads.ts';
import { growingTimeLimit, stagger, timeLimit } from '../../generators/timing.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { targetNameIn } from '../../plan/test.ts';
import { lackOfEnding } from '../../plan/undecidable.ts';
import type { AnyWorkload, Companion, LoadOptions } from '../../workloads/workload.ts';
import type { Interpreter, Recorder } from '../clients/interpreter.ts';
import type { ReadBack } from '../clients/read-back.ts';
import { withReaders } from '../clients/readers.ts';
import type { Recovery } from '../clients/recovery.ts';
import type { NemesisLoop } from '../faults/nemesis-loop.ts';
import type { Script } from '../replay/script.ts';
import type { RunProgress } from '../run-options.ts';
import type { TrialChecks } from '../trials/checks.ts';
import { checkKeys } from './final-check.ts';

/** What the phases of a run need. */
export interface RunContext {
  readonly plan: TestPlan;
  readonly workload: AnyWorkload;
  readonly clock: RunClock;
  readonly recorder: Recorder;
  readonly interpreter: Interpreter;
  readonly nemeses: NemesisLoop;
  readonly recovery: Recovery;
  readonly clientPrograms?: Pick<ClientPrograms, 'beginRecovery' | 'lostNs'> | undefined;
  readonly readBack: ReadBack | undefined;
  readonly checks?: TrialChecks | undefined;
  readonly companion: Companion | undefined;
  readonly load: LoadOptions;
  /** See `FinalOptions.lasting`. */
  lasting(): readonly Op[];
  /** The user interrupted the run, or an error outside of the phases ends it. */
  isInterrupted(): boolean;
  /** Resolves when the user interrupts the run. */
  readonly interrupted: Promise<void>;
  /** A violation is certain, and the run has --fail-fast; or a node has failed that must not. */
  hasFailed(): boolean;
  /** See `Watcher.isPending`. */
  isPending(): boolean;
  /** Whether a majority owes a write. Set if a scenario tests the promise that it serves. */
  readonly isSilent?: (() => boolean) | undefined;
  /** Set if the run has a final probe, which resumes the load. */
  readonly probe?: (() => Promise<void>) | undefined;
  /** Set if it has a probe that begins the healing itself. */
  readonly drawnProbe?: (() => Promise<void>) | undefined;
  /** Ends the load, or suspends it until the probe. */
  endLoad(): void;
  enter(phase: RunProgress['phase']): void;
  /** The longest delay of a timer since this phase began; 0 in the simulation. */
  latenessMs(): number;
}

/**
 * Marks the end of the recovery phase. The liveness checker reports clients that were not served only if this event is
 * there.
 */
export function recordRecoveryOver({ recorder, latenessMs }: RunContext): void {
  recorder.record({ process: 'nemesis', type: 'info', ...recoveryOver(latenessMs()) });
}

/**
 * The phases of a run whose operations and faults are drawn: load with faults, healing, and a recovery phase in which
 * every client must complete one more operation. Faults are healed even if an earlier phase throws. An interrupted run
 * has no recovery phase.
 */
export async function runGeneratedPhases(context: RunContext): Promise<void> {
  // Wait for both, even if one throws, because the faults must be healed after both have ended.
  const outcomes = await Promise.allSettled([injectFaults(context), applyLoad(context)]);
  // Timers of nodes are often due at the time limit. They come first, because the history could not tell their order.
  if (kindOfRun(context.plan).hasVirtualTime) await waitUntil(context, context.clock.now());
  await healAndRecover(context, outcomes);
}

/** Throws the first error among the `outcomes` of the phases before, after the healing. */
export async function healAndRecover(context: RunContext, outcomes: PromiseSettledResult<void>[] = []): Promise<void> {
  const { nemeses } = context;
  context.enter('healing');
  const { probe, drawnProbe }: Partial<RunContext> = outcomes.every(({ status }) => status === 'fulfilled')
    ? context
    : {};
  if (drawnProbe !== undefined) outcomes.push(...(await Promise.allSettled([drawnProbe()])));
  outcomes.push(...(await Promise.allSettled([nemeses.heal(context.isInterrupted, probe)])));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  if (context.isInterrupted() || context.hasFailed()) return;
  context.enter('recovering');
  const { checks, isInterrupted, hasFailed } = context;
  await recover(context);
  if (checks !== undefined) await checks.checkLast(() => isInterrupted() || hasFailed());
}

/** Runs the end of the workload, checks the keys of the load, and then waits for the nodes that have not recovered yet. */
async function recover(context: RunContext): Promise<void> {
  const { plan, workload, clock, interpreter, recorder, recovery, clientPrograms } = context;
  const lack = lackOfEnding(workload);
  if (lack !== undefined) throw new CodeMistake(`${targetNameIn(plan)}: ${lack}`);
  const { history } = recorder;
  const isStopped = (): boolean => context.isInterrupted() || context.hasFailed();
  const send = async (generator: Generator<Invocation>): Promise<void> => {
    if (!isStopped()) await interpreter.run(generator, { atHome: true });
  };
  // One request for a slow key may take the whole time, and must not use up that of the others.
  const limitNs = (): number =>
    secondsToNs(plan.recoverySeconds * (recovery.waitsForKeys ? 2 : 1) + (workload.quietSeconds ?? 0)) +
    (clientPrograms?.lostNs ?? 0);
  const hasWaitedInVain = context.checks?.hasWaitedInVain;
  const lasting = hasWaitedInVain ? [] : context.lasting();
  const options = { ...context.load, history, lasting, hasWaitedInVain };
  recovery.begin(clock.now());
  clientPrograms?.beginRecovery(plan.recoverySeconds);
  await send(growingTimeLimit(limitNs, workload.finalGenerator(options)));
  const unchecked = await checkKeys({
    plan,
    workload,
    history,
    lasting,
    recovery,
    nowNs: () => clock.now(),
    due: () => (workload.readsAllAtEnd ? [] : (context.readBack?.due ?? [])),
    overwritten: [...(context.readBack?.overwritten ?? [])],
    send,
    sendEnding: (ending) => send(growingTimeLimit(limitNs, ending)),
  });
  while (!isStopped() && context.isPending()) await waitUntil(context, clock.now() + LOOK_NS);
  if (isStopped()) return;
  if (unchecked !== undefined) recorder.record({ process: 'nemesis', type: 'info', ...uncheckedKeys(unchecked) });
  recordRecoveryOver(context);
  if (context.companion !== undefined) await finishCompanion(context);
}

/** A run that ends early does not wait for the last checks. */
export async function finishCompanion({ companion, interrupted }: RunContext): Promise<void> {
  // If the run has ended already, this stops the companion at the first await of `finish`, before any rule is judged.
  void interrupted.then(() => companion?.stop());
  await companion?.finish();
}

/**
 * Injects faults until the clients are done. If a nemesis throws, the run ends, because it would continue without the
 * faults of its plan.
 */
async function injectFaults({ nemeses, interpreter }: RunContext): Promise<void> {
  try {
    await nemeses.run();
  } catch (error) {
    interpreter.stop();
    throw error;
  }
}

async function applyLoad(context: RunContext): Promise<void> {
  const { plan, workload, clock, interpreter, nemeses, readBack, isInterrupted } = context;
  const { rate, timeLimitSeconds } = plan;
  try {
    if (isInterrupted()) return;
    if (rate === 0) {
      await Promise.race([
        waitUntil(context, context.clock.now() + secondsToNs(timeLimitSeconds)),
        context.interrupted,
      ]);
      return;
    }
    const drawn = withReaders(workload.generator(context.load), context);
    const load = stagger(secondsToNs(1 / rate), readBack?.guard(drawn) ?? drawn);
    const operations = clients(readBack?.addReads(load) ?? load);
    const seconds = timeLimitSeconds + (context.isSilent ? plan.recoverySeconds + 1 : 0);
    const cancel = context.isSilent && stopWhenServed(context, context.isSilent);
    const suspension =
      (context.probe ?? context.drawnProbe) && clock.at(clock.now() + secondsToNs(seconds), context.endLoad);
    try {
      await interpreter.run(suspension ? operations : timeLimit(secondsToNs(seconds), operations));
    } finally {
      suspension?.cancel();
      cancel?.();
    }
  } finally {
    nemeses.stop();
  }
}

/** A silence at the time limit gets its time for recovery, or else no standstill near the end could be judged. */
function stopWhenServed({ plan, clock, endLoad, nemeses }: RunContext, isSilent: () => boolean): () => void {
  const look = (): void => {
    if (isSilent()) timer = clock.at(clock.now() + LOOK_NS, look);
    else {
      endLoad();
      nemeses.stop();
    }
  };
  let timer = clock.at(clock.now() + secondsToNs(plan.timeLimitSeconds), look);
  return () => timer.cancel();
}

const LOOK_NS = secondsToNs(0.01);

/**
 * Follows a reproduction: each operation and fault happens at its recorded time, until the reproduction's end. Nothing
 * is drawn. With `faults`, the caller injects the faults.
 */
export async function runScript(context: RunContext, script: Script, faults?: Promise<void>): Promise<void> {
  const { interpreter, nemeses, companion } = context;
  const end = waitUntil(context, script.untilNs);
  const healing =
    script.healAtNs === undefined ? undefined : waitUntil(context, script.healAtNs).then(() => stopAndHeal(context));
  const work = Promise.all([faults ?? nemeses.run(), interpreter.run(script.operations(companion?.mustWait)), healing]);
  try {
    // The run lasts until its end, even if operations and faults are finished earlier. An error ends it at once.
    await Promise.race([end, work.then(() => end), context.interrupted]);
  } finally {
    nemeses.stop();
    interpreter.stop();
    if (healing === undefined) await stopAndHeal(context);
  }
  if (healing !== undefined && !context.isInterrupted()) recordRecoveryOver(context);
  if (companion === undefined) return;
  await Promise.race([work, context.interrupted]);
  await finishCompanion(context);
}

export function waitUntil({ clock }: RunContext, timeNs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.at(timeNs, resolve);
  });
}

async function stopAndHeal({ clock, nemeses, recovery, isInterrupted }: RunContext): Promise<void> {
  nemeses.stop();
  recovery.begin(clock.now());
  await nemeses.heal(isInterrupted);
}

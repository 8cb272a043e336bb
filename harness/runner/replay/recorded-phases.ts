/**
 * The phases of a reproduction that has the recording of its run. Faults do not wait for each other, because those of the
 * adversary did not, and the healing begins and ends as it did. `runScript` follows all other reproductions.
 */

import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import { HEALING } from '../../plan/reproduction/recording.ts';
import { nsOf, type RecordedEnd } from '../../plan/reproduction/reproduction.ts';
import { finishCompanion, type RunContext, recordRecoveryOver, runScript, waitUntil } from '../phases/phases.ts';
import type { Script } from './script.ts';

export async function runRecording(context: RunContext, script: Script): Promise<void> {
  const { clock, interpreter, nemeses, companion } = context;
  const { recordedEnd: end, turns } = script;
  turns.watch(() => clock.at(clock.now(), () => interpreter.wake()));
  let isOver = false;
  const faults = injectFaults(context, script, () => (end === undefined ? nemeses.isStopped : isOver));
  if (end === undefined) return runScript(context, script, faults);
  const load = interpreter.run(script.operations(companion?.mustWait));
  const ending = healAndEnd(context, script, end);
  try {
    await Promise.race([ending, Promise.all([faults, load, ending]), context.interrupted]);
  } finally {
    isOver = true;
    nemeses.stop();
    interpreter.stop();
  }
  if (script.healAtNs !== undefined && !context.isInterrupted()) recordRecoveryOver(context);
  if (companion === undefined) return;
  await Promise.race([load, context.interrupted]);
  await finishCompanion(context);
}

async function injectFaults(context: RunContext, script: Script, isOver: () => boolean): Promise<void> {
  const { clock, nemeses } = context;
  const { faultSchedule, turns } = script;
  const injections: Promise<void>[] = [];
  for (let fault = faultSchedule.peek(); fault !== undefined; fault = faultSchedule.peek()) {
    if (script.recordedEnd !== undefined && isProbeStep(fault.value)) break;
    if (!turns.hadFault(fault.timeNs)) await waitUntil(context, fault.timeNs);
    if (turns.hadFault(fault.timeNs) || turns.mustWait(fault.timeNs, fault.f)) {
      await turns.reached(clock, fault.timeNs, fault.f);
      // As in the run, a node that the fault before has resumed takes its steps first.
      await waitUntil(context, fault.timeNs);
    }
    if (isOver()) break;
    const injection = nemeses.inject(fault);
    // Its error is thrown below.
    injection.catch(() => undefined);
    injections.push(injection);
    faultSchedule.take();
  }
  await Promise.all(injections);
}

async function healAndEnd(context: RunContext, { turns, faultSchedule }: Script, end: RecordedEnd): Promise<void> {
  const { clock, interpreter, nemeses, recovery } = context;
  // A run that stops early waits for its open operations, and meanwhile no crashed node restarts.
  clock.at(nsOf(end.lastFaultMs) + 1, () => nemeses.stop());
  await turns.reached(clock, nsOf(end.healingMs), HEALING.begins);
  nemeses.stop();
  await waitUntil(context, clock.now());
  if (isProbeStep(faultSchedule.peek()?.value)) {
    // The first step of a probe begins the healing, so it does not wait for its own time.
    for (let step = faultSchedule.peek(); step !== undefined; step = faultSchedule.peek()) {
      await nemeses.inject(step);
      faultSchedule.take();
      await waitUntil(context, faultSchedule.peek()?.timeNs ?? nsOf(end.healedMs));
    }
  }
  await nemeses.heal(context.isInterrupted, () => turns.reached(clock, nsOf(end.healedMs), HEALING.ends));
  recovery.begin(clock.now());
  interpreter.wake({ atHome: true });
  await turns.reached(clock, nsOf(end.atMs));
}

/** Tells where a thread stood still, with its callers and its line of source, and which operations overtook it. */

import { type Fault, faultsIn } from '../../../histories/faults.ts';
import { frameText, ownFrames, SHOWN_FRAMES } from '../../../histories/runs/frames.ts';
import { type OpenedRun, openRun, reproductionOf } from '../../../histories/runs/opened-run.ts';
import { type Frame, readStalls, type Stacks } from '../../../histories/runs/stalls.ts';
import { isLastingStall, lastingStallIn } from '../../../nemesis/stalls/stall.ts';
import { unlessRefused } from '../../core/errors.ts';
import { objectOf } from '../../core/json.ts';
import { withoutPasswords } from '../../core/passwords.ts';
import { nsToMs } from '../../core/time.ts';
import { count, duration, joinNames, printable } from '../../core/wording.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { findingOf, provenAtNs } from '../../runner/bug/failure.ts';
import { suspectedStalls, witnessOf } from '../../runner/bug/suspected-stalls.ts';
import { type Attempt, attemptsOf } from '../attempts.ts';
import { storedViolations } from '../stored-failure.ts';
import type { WitnessOperation } from '../story-data.ts';
import { witnessPhrase } from './witness-phrase.ts';

export interface StalledThreads {
  readonly stacks: Stacks;
  /** The entries of `--nemesis` that shrinking has left. */
  readonly needed: readonly string[];
  /** Whether their place has had a control. Otherwise it is that of the test, which may name one, too. */
  readonly isConfirmed: boolean;
}

/** The one stall that the report of a failure shows. */
export interface HeldThread {
  /** `A thread of n1 stands still for 35 ms in put (server.c:25), before a lock.` */
  readonly sentence: string;
  /** Whether shrinking has found that stalls at this place cause the failure. */
  readonly isConfirmed: boolean;
  /** Its function, and then its callers. */
  readonly frames: readonly ShownFrame[];
  /** Some of the operations that ended during the stall, in that order. Those that prove the violation are always among them. */
  readonly overtakers: readonly { readonly text: string; readonly isWitness: boolean }[];
  readonly overtakerCount: number;
}

interface ShownFrame extends Pick<Frame, 'line' | 'excerpt'> {
  /** `put (server.c:25)` */
  readonly text: string;
}

export interface Suspect<One extends Fault = Fault> {
  readonly fault: One;
  readonly thread: HeldThread;
}

interface Evidence<One extends Fault> {
  /** Those before the violation. */
  readonly faults: readonly One[];
  readonly witness: readonly (Pick<WitnessOperation, 'id' | 'fromNs' | 'isCulprit'> & Partial<WitnessOperation>)[];
  readonly attempts: readonly Attempt[];
  readonly threads?: StalledThreads | undefined;
}

const MAX_OVERTAKERS = 8;

export function stalledThreadsOf(run: OpenedRun): StalledThreads {
  const { nemesis, finding } = unlessRefused(() => reproductionOf(run)) ?? {};
  const { runs, isUnconfirmed } = objectOf(objectOf(finding).hitRate);
  return {
    stacks: unlessRefused(() => readStalls(run.path)) ?? [],
    needed: String(nemesis).split(','),
    isConfirmed: Number(runs) > 0 && !isUnconfirmed,
  };
}

/** The likeliest stall at the place that shrinking has confirmed, or else the likeliest of all. */
export function suspectOf<One extends Fault>(evidence: Evidence<One>): Suspect<One> | undefined {
  const { faults, witness, threads } = evidence;
  const suspects = suspectedStalls(faults, witness);
  const needed = suspects.find(({ event }) => threads?.needed.some((entry) => entry === lastingStallIn(event)?.alone));
  const fault = needed ?? suspects[0];
  const stall = fault && lastingStallIn(fault.event);
  if (fault === undefined || stall === undefined) return undefined;
  const [own, ...callers] = ownFrames(threads?.stacks[stall.number - 1] ?? []);
  const length = Number.isFinite(fault.toNs) ? ` for ${duration(nsToMs(fault.toNs - fault.fromNs))}` : '';
  const place = own === undefined ? '' : ` ${own.function === undefined ? 'at' : 'in'} ${frameText(own)},`;
  const frames = [own ?? [], callers.filter((frame) => frame.function !== undefined)].flat().slice(0, SHOWN_FRAMES);
  const sentence = `A thread of ${stall.node} stands still${length}${place} ${stall.where}.`;
  const thread = {
    sentence,
    isConfirmed: needed !== undefined && threads?.isConfirmed === true,
    frames: frames.map(shownFrame),
  };
  return { fault, thread: { ...thread, ...overtakersOf(fault, evidence) } };
}

function shownFrame(frame: Frame): ShownFrame {
  const { line, excerpt } = frame;
  const lines = excerpt?.lines.map((text) => printable(withoutPasswords(text).replaceAll('\t', '  '))) ?? [];
  return { text: frameText(frame), ...(line && { line }), ...(excerpt && { excerpt: { ...excerpt, lines } }) };
}

function overtakersOf(
  { decidedNs, toNs: endNs }: Fault,
  { attempts, witness: proof }: Evidence<Fault>,
): Pick<HeldThread, 'overtakers' | 'overtakerCount'> {
  const witness = attempts.filter(({ id }) => proof.some((one) => one.id === id));
  const all = attempts.filter(({ outcome, toNs }) => outcome === 'ok' && toNs > decidedNs && toNs <= endNs);
  const shown = [...new Set([...all.filter((one) => witness.includes(one)), ...all])].slice(0, MAX_OVERTAKERS);
  const overtakers = shown
    .sort((a, b) => a.toNs - b.toNs)
    .map((attempt) => {
      const text = proof.find(({ id }) => id === attempt.id)?.text;
      const { what, label, answer } = witnessPhrase(attempt, { attempts, witness, text });
      const told = `${what ?? label}${answer === 'ok' ? '' : ` (${answer})`} by client ${attempt.process}`;
      return { text: told, isWitness: witness.includes(attempt) };
    });
  return { overtakers, overtakerCount: all.length };
}

/** The sentence with the callers. */
export function stallText({ sentence, frames: [own, ...callers] }: HeldThread): string {
  const called = callers.length === 0 ? '' : ` Callers: ${callers.map(({ text }) => text).join(', ')}.`;
  return `${sentence}${called}${own && own.line === undefined ? ' For its line, build with debug symbols.' : ''}`;
}

/** Names those that prove the violation, or else the first one. Undefined if no operation has overtaken the thread. */
export function overtakenText({ overtakers, overtakerCount }: HeldThread): string | undefined {
  if (overtakerCount === 0) return undefined;
  const proving = overtakers.filter(({ isWitness }) => isWitness);
  const named = proving.length > 0 ? proving : overtakers.slice(0, 1);
  const others = overtakerCount - named.length;
  const names = [...named.map(({ text }) => text), ...(others > 0 ? [count(others, 'other operations')] : [])];
  return `It was overtaken by ${joinNames(names)}.`;
}

export interface StallFields {
  /** Where a thread stands still, if shrinking has found that stalls at this one place cause the failure. */
  readonly stalledThread?: string;
  /** The likeliest stall, if shrinking has kept the stalls and confirmed no place. */
  readonly lastStall?: string;
}

export const storedStall = (run: string | null, failure: Failure): StallFields | undefined =>
  run === null ? undefined : unlessRefused(() => stallFields(openRun(run), failure));

export function stallFields(run: OpenedRun, failure: Failure): StallFields {
  const threads = stalledThreadsOf(run);
  if (threads.stacks.length === 0 || !threads.needed.some(isLastingStall)) return {};
  const [finding, { history }] = [findingOf(storedViolations(run.results), failure), run.history()];
  const faults = faultsIn(history).filter(({ decidedNs }) => decidedNs < provenAtNs(finding));
  const witness = witnessOf(finding);
  const { thread } = suspectOf({ faults, witness, attempts: attemptsOf(history), threads }) ?? {};
  if (thread === undefined) return {};
  const { line = 0, excerpt } = thread.frames[0] ?? {};
  const source = excerpt && `Line ${line} is \`${excerpt.lines[line - excerpt.firstLine]?.trim()}\`.`;
  const text = [stallText(thread), source ?? [], overtakenText(thread) ?? []].flat().join(' ');
  return thread.isConfirmed
    ? { stalledThread: text }
    : { lastStall: `${text} Shrinking has not confirmed this place.` };
}

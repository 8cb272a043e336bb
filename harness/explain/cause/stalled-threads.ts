/** Tells where a thread stood still: its function and callers if the program has symbols, and always its call. */
import { basename } from 'node:path';
import { type Fault, faultsIn } from '../../../histories/faults.ts';
import { type OpenedRun, reproductionOf } from '../../../histories/runs/opened-run.ts';
import { type Frame, readStalls, type Stacks } from '../../../histories/runs/stalls.ts';
import { stallIn } from '../../../nemesis/stall.ts';
import { unlessRefused } from '../../core/errors.ts';
import { nsToMs } from '../../core/time.ts';
import { duration, printable } from '../../core/wording.ts';

export interface StalledThreads {
  readonly stacks: Stacks;
  /** The entries of `--nemesis` that shrinking has left. */
  readonly needed: readonly string[];
}

const MAX_CALLERS = 4;

export const stalledThreadsOf = (run: OpenedRun): StalledThreads => ({
  stacks: unlessRefused(() => readStalls(run.path)) ?? [],
  needed: String(unlessRefused(() => reproductionOf(run))?.nemesis).split(','),
});

/** The last one at the place to which shrinking has narrowed the failure. */
export const neededStall = <One extends Fault>(faults: readonly One[], threads?: StalledThreads): One | undefined =>
  faults.findLast(({ event }) => threads?.needed.some((entry) => entry === stallIn(event)?.alone));

/** Adds the last stall to the faults that are `shown`, with its kill or pause. One that shrinking has confirmed replaces all others. */
export function withStall<One extends Fault>(
  shown: readonly One[],
  all: readonly One[],
  threads?: StalledThreads,
): readonly One[] {
  const stalls = all.filter(({ event }) => stallIn(event));
  const needed = neededStall(stalls, threads);
  const [stall, others] = [needed ?? stalls.at(-1), needed ? shown.filter((one) => !stalls.includes(one)) : shown];
  const during = all.filter(({ decidedNs }) => stall && decidedNs >= stall.decidedNs && decidedNs <= stall.toNs);
  return [...new Set([...others, ...during])];
}

export function neededStallText(run: OpenedRun): string | undefined {
  const threads = stalledThreadsOf(run);
  const fault = neededStall(faultsIn(run.history().history), threads);
  return fault && stallText(fault, threads)?.whole;
}

/** Undefined for any other fault. */
export function stallText(fault: Fault, threads?: StalledThreads): { short: string; whole: string } | undefined {
  const stall = stallIn(fault.event);
  if (stall === undefined) return undefined;
  const length = Number.isFinite(fault.toNs) ? ` for ${duration(nsToMs(fault.toNs - fault.fromNs))}` : '';
  const start = `A thread of ${stall.node} stands still${length}`;
  const [own, ...callers] = shownFrames(threads?.stacks[stall.number - 1] ?? []);
  const short =
    own?.function === undefined ? `${start} ${stall.where}.` : `${start} in ${frameText(own)}, ${stall.where}.`;
  const named = callers.filter((frame) => frame.function !== undefined).slice(0, MAX_CALLERS);
  return { short, whole: named.length === 0 ? short : `${short} Callers: ${named.map(frameText).join(', ')}.` };
}

const SYSTEM_LIBRARY = /^(?:libc|libpthread|libstdc\+\+|libc\+\+|ld)[.-]/;
const OF_STANDARD_LIBRARY = [
  /^(?:runtime|syscall|time|os|io|bufio|net|sync|context|fmt|log|internal)(?:\/[\w/]+)?\./,
  /^_?<?&?(?:std|core|alloc)::/,
];

/** Every stack begins in a standard library, and ends in one. These frames are left out if it has others. */
function shownFrames(stack: readonly Frame[]): readonly Frame[] {
  const ofProgram = stack.filter(({ program }) => !SYSTEM_LIBRARY.test(program));
  const own = ofProgram.filter(
    ({ function: name = '', file = '' }) =>
      !OF_STANDARD_LIBRARY.some((pattern) => pattern.test(name)) && !/^\/(?:rustc|usr\/include)\//.test(file),
  );
  return own.length > 0 ? own : ofProgram;
}

/** Without the import path of Go, and the hash of Rust. */
function frameText({ function: name = '', file, line }: Frame): string {
  const short = name.replace(/^[\w./-]*\//, '').replace(/::h[\da-f]{16}.*/, '');
  return printable(file === undefined ? short : `${short} (${basename(file)}:${line})`);
}

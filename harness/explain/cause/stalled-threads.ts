/** Tells where a thread stood still: its function and callers if the program has symbols, and always its call. */

import { basename } from 'node:path';
import { type Fault, faultsIn } from '../../../histories/faults.ts';
import { type OpenedRun, openRun, reproductionOf } from '../../../histories/runs/opened-run.ts';
import { type Frame, readStalls, type Stacks } from '../../../histories/runs/stalls.ts';
import { isLastingStall, lastingStallIn } from '../../../nemesis/stalls/stall.ts';
import { unlessRefused } from '../../core/errors.ts';
import { nsToMs } from '../../core/time.ts';
import { duration, printable } from '../../core/wording.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { findingOf, provenAtNs } from '../../runner/bug/failure.ts';
import { storedViolations } from '../stored-failure.ts';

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
  faults.findLast(({ event }) => threads?.needed.some((entry) => entry === lastingStallIn(event)?.alone));

/** Adds the last stall to the faults that are `shown`, with its kill or pause. One that shrinking has confirmed replaces all others. */
export function withStall<One extends Fault>(
  shown: readonly One[],
  all: readonly One[],
  threads?: StalledThreads,
): readonly One[] {
  const stalls = all.filter(({ event }) => lastingStallIn(event));
  const needed = neededStall(stalls, threads);
  const [stall, others] = [needed ?? stalls.at(-1), needed ? shown.filter((one) => !stalls.includes(one)) : shown];
  const during = all.filter(({ decidedNs }) => stall && decidedNs >= stall.decidedNs && decidedNs <= stall.toNs);
  return [...new Set([...during, ...others])];
}

export interface StallFields {
  /** Where a thread stands still, if shrinking has found that stalls at this one place cause the failure. */
  readonly stalledThread?: string;
  /** The last stall before the violation, if shrinking has kept the stalls and confirmed no place. */
  readonly lastStall?: string;
}

export const storedStall = (run: string | null, failure: Failure): StallFields | undefined =>
  run === null ? undefined : unlessRefused(() => stallFields(openRun(run), failure));

export function stallFields(run: OpenedRun, failure: Failure): StallFields {
  const threads = stalledThreadsOf(run);
  if (threads.stacks.length === 0 || !threads.needed.some(isLastingStall)) return {};
  const endNs = provenAtNs(findingOf(storedViolations(run.results), failure));
  const stalls = faultsIn(run.history().history).filter(
    ({ decidedNs, event }) => decidedNs < endNs && lastingStallIn(event),
  );
  const needed = neededStall(stalls, threads);
  const fault = needed ?? stalls.at(-1);
  const text = fault && stallText(fault, threads)?.whole;
  if (text === undefined) return {};
  return needed ? { stalledThread: text } : { lastStall: `${text} Shrinking has not confirmed this place.` };
}

/** Undefined for any other fault. */
export function stallText(fault: Fault, threads?: StalledThreads): { short: string; whole: string } | undefined {
  const stall = lastingStallIn(fault.event);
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
const STANDARD = {
  goPackage: /^(?:runtime|syscall|time|os|io|bufio|net|sync|context|fmt|log|internal)(?:\/[\w/]+)?\./,
  rustCrate: /^_?<?&?(?:std|core|alloc)::.*::h[\da-f]{16}/,
  folder: /^\/(?:rustc|usr\/include)\//,
};

const isStandard = ({ function: name = '', file = '' }: Frame): boolean =>
  /\.(?:go|s)$/.test(file)
    ? STANDARD.goPackage.test(name)
    : name.startsWith('std::') || STANDARD.rustCrate.test(name) || STANDARD.folder.test(file);

/** Every stack begins in a standard library, and ends in one. These frames are left out if it has others. */
function shownFrames(stack: readonly Frame[]): readonly Frame[] {
  const ofProgram = stack.filter(({ program }) => !SYSTEM_LIBRARY.test(program));
  const own = ofProgram.filter((frame) => !isStandard(frame));
  return own.length > 0 ? own : ofProgram;
}

const RUST_SIGNS: { readonly [code: string]: string } = {
  LT: '<',
  GT: '>',
  LP: '(',
  RP: ')',
  RF: '&',
  BP: '*',
  C: ',',
};

/** Older versions of llvm-symbolizer leave the escapes of Rust, as in `_$u7b$$u7b$closure$u7d$$u7d$`. */
const unescaped = (path: string): string =>
  path
    .replaceAll(/(^|::)_\$/g, '$1$$')
    .replaceAll(/\$u([\da-f]{2})\$/g, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
    .replaceAll(/\$([A-Z]+)\$/g, (whole, code) => RUST_SIGNS[code] ?? whole)
    .replaceAll('..', '::');

/** Without the import path of Go, and the hash of Rust. */
function frameText({ function: name = '', file, line }: Frame): string {
  const short = name.replace(/^[\w./-]*\//, '').replace(/^(.*)::h[\da-f]{16}.*/, (_, path) => unescaped(path));
  return printable(file === undefined ? short : `${short} (${basename(file)}:${line})`);
}

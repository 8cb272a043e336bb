/**
 * Notices when a node starts a program while its monotonic clock is wrong. An exec gives the process a new vDSO with the
 * true time, and the harness cannot change it in time. So the clock jumps, or differs between two processes of the node,
 * which no real machine allows.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { OnPartFailure } from '../../core/own-parts.ts';
import { printable } from '../../core/wording.ts';
import { layoutOf } from './clock-after-exec.ts';
import { nextSlope, type Slope, TRUE_CLOCK } from './monotonic-slope.ts';
import {
  allPids,
  Effort,
  hasGoneBetween,
  ignoresChildren,
  isPlainFork,
  lastPid,
  nameOf,
  parentOf,
  reapedBy,
} from './process-tree.ts';

/** A child that ends within about two looks may have run a program unseen, so it counts as one, too. */
const POLL_MS = 10;
/** A wrapper, such as a shell, ends within this time after its server. */
const WRAPPER_MS = 5_000;

/** A process that has the clock of its node. */
interface Followed {
  readonly parent: number;
  readonly name: string;
  readonly wasPlainFork: boolean;
  readonly effort: Effort;
  /** Whether it has outlived a look. Until then, a child may be between its fork and its exec. */
  isSettled: boolean;
  reaped: number | undefined;
  /** Its settled children that have ended, and that it has not waited for yet. */
  endedForks: number;
}

interface End {
  readonly name: string;
  /** The process may have replaced its program after the last look. */
  readonly allowsExec: boolean;
  /** It was a new child, and has left no zombie. */
  readonly isUnseen: boolean;
}

export class NewProgramWatch {
  readonly #node: NodeId;
  readonly #onGap: OnPartFailure | undefined;
  #slope: Slope = TRUE_CLOCK;
  readonly #followed = new Map<number, Followed>();
  /** The layouts of these processes. A fork keeps the layout and the clock of its parent, and an exec changes both. */
  readonly #layouts = new Set<string>();
  /** All processes of this machine at the last look. */
  #seen: ReadonlySet<number> = new Set();
  #lastPid = 0;
  #lookedMs = 0;
  /** The last process that may have started a program between a look and its end. */
  #doubtfulEnd: { readonly name: string; readonly sinceMs: number; readonly seenMs: number } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #hasReported = false;

  constructor(node: NodeId, onGap: OnPartFailure | undefined) {
    this.#node = node;
    this.#onGap = onGap;
  }

  /** Called when the clocks of these processes have changed their rate. Only the first new program is reported. */
  drifted(pids: readonly number[], ppm: number, atNs: bigint): void {
    if (this.#hasReported) return;
    this.#slope = nextSlope(this.#slope, ppm, atNs);
    if (this.#timer !== undefined) return;
    for (const pid of pids) {
      this.#follow(pid, true);
      this.#layouts.add(layoutOf(pid));
    }
    this.#lastPid = lastPid();
    this.#seen = allPids();
    this.#lookedMs = performance.now();
    this.#timer = setInterval(() => this.#look(), POLL_MS).unref();
  }

  /** Called with all processes of the node, which can include a daemon whose parent ended between two looks. */
  found(pids: readonly number[]): void {
    if (this.#timer === undefined) return;
    this.#look(pids);
  }

  /** Called when the node has ended by itself. A program that it started since the last look may be the reason. */
  ended(): void {
    this.found([]);
    const end = this.#doubtfulEnd;
    if (end === undefined || this.#hasReported || performance.now() - end.seenMs > WRAPPER_MS) return;
    this.#report(`may have started a program just before the end of ${end.name}`, end.sinceMs);
  }

  #look(found: readonly number[] = []): void {
    const [sinceMs, isRightAgain] = [this.#lookedMs, process.hrtime.bigint() > this.#slope.untilNs];
    const [earlier, before] = [[...this.#followed.values()], this.#lastPid];
    [this.#lookedMs, this.#lastPid] = [performance.now(), lastPid()];
    for (const pid of found) this.#follow(pid, false);
    this.#followChildren();
    // Read before the layouts, so that a child which its parent has waited for is known to have ended.
    const reaped = new Map([...this.#followed.keys()].map((pid) => [pid, reapedBy(pid)]));
    const ignoring = [...this.#followed].find(([pid]) => ignoresChildren(pid))?.[1];
    const ends: End[] = [];
    const program = this.#seenProgram(earlier, ends) ?? this.#unseenProgram(reaped);
    // It may also belong to another node, or be a thread.
    const hasUnseenChild = (): boolean => ends.some((end) => end.isUnseen) || hasGoneBetween(before, this.#lastPid);
    const doubtful = ends.find(({ allowsExec }) => allowsExec || hasUnseenChild());
    if (doubtful !== undefined) this.#doubtfulEnd = { name: doubtful.name, sinceMs, seenMs: this.#lookedMs };
    if (program !== undefined) this.#report(`started ${program}`, sinceMs);
    else if (ignoring !== undefined && hasUnseenChild())
      this.#report(`may have started a short-lived child of ${ignoring.name}`, sinceMs);
    if (this.#hasReported || isRightAgain || this.#followed.size === 0) this.stop();
  }

  /** Adds the processes that have ended to `ends`. */
  #seenProgram(earlier: readonly Followed[], ends: End[]): string | undefined {
    for (const [pid, followed] of this.#followed) {
      // Read before the layout, so that an exec in between is seen by one of them.
      const [hadEffort, layout] = [followed.effort.allowsExec(), layoutOf(pid)];
      if (this.#layouts.has(layout) && layout !== '') {
        followed.isSettled ||= earlier.includes(followed);
        continue;
      }
      const isFork = isPlainFork(pid);
      if (layout !== '' || (isFork === false && (followed.wasPlainFork || !followed.isSettled))) return nameOf(pid);
      const allowsExec = isFork !== true && (hadEffort || followed.effort.allowsExec());
      ends.push({ name: followed.name, allowsExec, isUnseen: isFork === undefined && !followed.isSettled });
      followed.effort.close();
      this.#followed.delete(pid);
      const parent = this.#followed.get(followed.parent);
      if (parent !== undefined && (followed.isSettled || isFork)) parent.endedForks++;
    }
    return undefined;
  }

  /** A child that ends before it has settled may have run a program. */
  #unseenProgram(reaped: ReadonlyMap<number, number | undefined>): string | undefined {
    for (const [pid, followed] of this.#followed) {
      const now = reaped.get(pid);
      if (now === undefined || now === followed.reaped) continue;
      followed.reaped = now;
      if (followed.endedForks-- === 0) return `a short-lived child of ${nameOf(pid)}`;
    }
    return undefined;
  }

  #follow(pid: number, isSettled: boolean): void {
    if (this.#followed.has(pid)) return;
    // A fork has waited for no child yet.
    const reaped = isSettled ? reapedBy(pid) : 0;
    const given = { parent: parentOf(pid) ?? 0, name: nameOf(pid), wasPlainFork: isPlainFork(pid) === true };
    this.#followed.set(pid, { ...given, effort: new Effort(pid), isSettled, reaped, endedForks: 0 });
  }

  #report(deed: string, sinceMs: number): void {
    this.#hasReported = true;
    this.#onGap?.({
      part: `the clock of ${this.#node}`,
      why: `${this.#node} ${printable(deed)} during a drift, and a new program begins with the true monotonic clock`,
      agoMs: performance.now() - sinceMs,
      gap: 'passed',
      remedy: 'run it with clock:bump and clock:strobe as its only clock faults',
    });
  }

  #followChildren(): void {
    const present = allPids();
    for (const pid of present)
      if (!this.#seen.has(pid) && this.#followed.has(parentOf(pid) ?? 0)) this.#follow(pid, false);
    this.#seen = present;
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#slope = TRUE_CLOCK;
    for (const { effort } of this.#followed.values()) effort.close();
    this.#followed.clear();
    this.#layouts.clear();
  }
}

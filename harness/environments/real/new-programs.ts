/**
 * Notices when a node starts a program while its monotonic clock is wrong. An exec gives the process a new vDSO with the
 * true time, and the harness cannot change it in time. So the clock jumps, or differs between two processes of the node,
 * which no real machine allows.
 */
import { readFileSync } from 'node:fs';
import type { NodeId } from '../../../targets/runtime.ts';
import type { OnPartFailure } from '../../core/own-parts.ts';
import { printable } from '../../core/wording.ts';
import { layoutOf } from './clock-after-exec.ts';
import { nextSlope, type Slope, TRUE_CLOCK } from './monotonic-slope.ts';
import { allPids, parentOf, reapedBy } from './process-tree.ts';

const POLL_MS = 10;

/** A process that has the clock of its node. */
interface Followed {
  readonly parent: number;
  /** Whether it has outlived a look. Until then, a child may be between its fork and its exec. */
  isSettled: boolean;
  reaped: number | undefined;
  /** Its settled children that have ended, and that it has not waited for yet. */
  endedForks: number;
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
  #lookedMs = 0;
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
    this.#seen = allPids();
    this.#lookedMs = performance.now();
    this.#timer = setInterval(() => this.#look(), POLL_MS).unref();
  }

  /** Called with all processes of the node, which can include a daemon whose parent ended between two looks. */
  found(pids: readonly number[]): void {
    if (this.#timer === undefined) return;
    this.#look(pids);
  }

  #look(found: readonly number[] = []): void {
    const [sinceMs, isRightAgain] = [this.#lookedMs, process.hrtime.bigint() > this.#slope.untilNs];
    this.#lookedMs = performance.now();
    const earlier = [...this.#followed.values()];
    for (const pid of found) this.#follow(pid, false);
    this.#followChildren();
    // Read before the layouts, so that a child which its parent has waited for is known to have ended.
    const reaped = new Map([...this.#followed.keys()].map((pid) => [pid, reapedBy(pid)]));
    const program = this.#seenProgram(earlier) ?? this.#unseenProgram(reaped);
    if (program !== undefined) this.#report(program, sinceMs);
    if (this.#hasReported || isRightAgain || this.#followed.size === 0) this.stop();
  }

  #seenProgram(earlier: readonly Followed[]): string | undefined {
    for (const [pid, followed] of this.#followed) {
      const layout = layoutOf(pid);
      if (layout === '') {
        this.#followed.delete(pid);
        const parent = this.#followed.get(followed.parent);
        if (parent !== undefined && followed.isSettled) parent.endedForks++;
      } else if (this.#layouts.has(layout)) followed.isSettled ||= earlier.includes(followed);
      else return nameOf(pid);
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
    this.#followed.set(pid, { parent: parentOf(pid) ?? 0, isSettled, reaped, endedForks: 0 });
  }

  #report(program: string, sinceMs: number): void {
    this.#hasReported = true;
    this.#onGap?.({
      part: `the clock of ${this.#node}`,
      why: `${this.#node} started ${printable(program)} during a drift, and a new program begins with the true monotonic clock`,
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
    this.#followed.clear();
    this.#layouts.clear();
  }
}

function nameOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
  } catch {
    return `process ${pid}`;
  }
}

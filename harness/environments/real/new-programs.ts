/**
 * Notices when a node starts a program while its monotonic clock is wrong. An exec gives the process a new vDSO with the
 * true time, and the harness cannot change it in time. So the clock jumps, or differs between two processes of the node,
 * which no real machine allows.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { NodeId } from '../../../targets/runtime.ts';
import type { OnPartFailure } from '../../core/own-parts.ts';
import { printable } from '../../core/wording.ts';
import { layoutOf } from './clock-after-exec.ts';
import { statFieldsOf } from './identity.ts';
import { nextSlope, type Slope, TRUE_CLOCK } from './monotonic-slope.ts';

const POLL_MS = 10;
/** Position in `statFieldsOf`. */
const PARENT = 1;

export class NewProgramWatch {
  readonly #node: NodeId;
  readonly #onGap: OnPartFailure | undefined;
  #slope: Slope = TRUE_CLOCK;
  /** The processes of the node that have its clock. */
  readonly #followed = new Set<number>();
  /** Their layouts. A fork keeps the layout and the clock of its parent, and an exec changes both. */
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
    if (this.#timer !== undefined) this.#look();
    if (this.#hasReported) return;
    this.#slope = nextSlope(this.#slope, ppm, atNs);
    for (const pid of pids) {
      this.#followed.add(pid);
      this.#layouts.add(layoutOf(pid));
    }
    if (this.#timer !== undefined) return;
    this.#seen = allPids();
    this.#lookedMs = performance.now();
    this.#timer = setInterval(() => this.#look(), POLL_MS).unref();
  }

  #look(): void {
    const [sinceMs, isRightAgain] = [this.#lookedMs, process.hrtime.bigint() > this.#slope.untilNs];
    this.#lookedMs = performance.now();
    this.#followChildren();
    for (const pid of this.#followed) {
      const layout = layoutOf(pid);
      if (layout === '') this.#followed.delete(pid);
      else if (!this.#layouts.has(layout) && !this.#hasReported) this.#report(pid, sinceMs);
    }
    if (this.#hasReported || isRightAgain || this.#followed.size === 0) this.#stop();
  }

  #report(pid: number, sinceMs: number): void {
    this.#hasReported = true;
    this.#onGap?.({
      part: `the clock of ${this.#node}`,
      why: `${this.#node} started ${printable(nameOf(pid))} during a drift, and a new program begins with the true monotonic clock`,
      agoMs: performance.now() - sinceMs,
      gap: 'passed',
      remedy: 'run it with clock:bump and clock:strobe as its only clock faults',
    });
  }

  #followChildren(): void {
    const present = allPids();
    for (const pid of present) if (!this.#seen.has(pid) && this.#followed.has(parentOf(pid))) this.#followed.add(pid);
    this.#seen = present;
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#slope = TRUE_CLOCK;
    this.#followed.clear();
    this.#layouts.clear();
  }
}

const allPids = (): ReadonlySet<number> => new Set(readdirSync('/proc').map(Number).filter(Number.isInteger));

function parentOf(pid: number): number {
  try {
    return Number(statFieldsOf(pid)[PARENT]);
  } catch {
    return Number.NaN;
  }
}

function nameOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
  } catch {
    return `process ${pid}`;
  }
}

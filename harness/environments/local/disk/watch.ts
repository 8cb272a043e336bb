/**
 * Finds the write or sync for which a fault waits, and holds the node there until the fault comes. No sync ends meanwhile.
 * Kinds have the same names as in the simulation.
 */
import { MAX_KINDS, matchesKind, type Unsynced } from '../../../../nemesis/aiming/node-event.ts';
import type { DiskEvent, DiskWait } from '../../real/disk-events.ts';
import { fileKind } from '../../sim/message-kind.ts';

/** The fault may never come, because another one has hit the node first. */
const MAX_HOLD_MS = 5_000;

interface Hold {
  readonly ended: Promise<void>;
  /** The call of the event waits for this. Before a power failure a write returns early, so that the node can answer. */
  readonly callReturns: Promise<void>;
}

export class DiskWatch {
  hold: Hold | undefined;
  #endHold = (): void => undefined;
  #returnCall = (): void => undefined;
  #report: ((event: DiskEvent) => void) | undefined;
  #waits: readonly (DiskWait & { toSkip: number })[] = [];
  readonly #seen = new Set<string>();

  /** Events before the first call do not count. */
  set(waits: readonly DiskWait[], report: (event: DiskEvent) => void): void {
    this.#report = report;
    this.#waits = waits.map(
      (wait) => this.#waits.find(({ id }) => id === wait.id) ?? { ...wait, toSkip: wait.filter.skip },
    );
  }

  saw(action: 'write' | 'sync', name: string | undefined, unsynced: Unsynced): void {
    if (this.#report === undefined || name === undefined || this.hold !== undefined) return;
    const kind = fileKind(name);
    const isFirst = this.#seen.size < MAX_KINDS && !this.#seen.has(`${action} ${kind}`);
    if (isFirst) this.#seen.add(`${action} ${kind}`);
    const wait = this.#waits.find(
      (one) => one.filter.actions.includes(action) && matchesKind(one.filter, kind, isFirst) && one.toSkip-- <= 0,
    );
    if (wait !== undefined) this.#beginHold(action === 'sync' || !wait.filter.cutsPower);
    if (wait !== undefined || isFirst) this.#report({ action, kind, wait: wait?.id, unsynced });
  }

  release(onlyCall = false): void {
    this.#returnCall();
    if (onlyCall) return;
    this.hold = undefined;
    this.#endHold();
  }

  #beginHold(includesCall: boolean): void {
    const limit = setTimeout(() => this.release(), MAX_HOLD_MS);
    const ended = new Promise<void>((resolve) => {
      this.#endHold = () => {
        clearTimeout(limit);
        resolve();
      };
    });
    const callReturns = new Promise<void>((resolve) => {
      this.#returnCall = resolve;
    });
    if (!includesCall) this.#returnCall();
    this.hold = { ended, callReturns };
  }
}

/**
 * Changes the members of a real system: one change after the other, and again after a refusal, because such a system
 * refuses changes while nodes are down. Each attempt takes a step from the members that the cluster has then. So it does
 * not matter whether an earlier request without an answer was carried out.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Endpoints, NodeId } from '../../targets/runtime.ts';

/** Takes the next step towards these members. Resolves with true if the cluster has them already. */
type TakeStep = (members: readonly NodeId[], report: ChangeReport) => Promise<boolean>;

/** Receives what became of a change. */
export interface ChangeReport {
  /** The cluster accepted a step. */
  accepted(): void;
  /** A node has left or joined the cluster. */
  moved(node: NodeId, how: 'removed' | 'added'): void;
  failed(why: string): void;
}

interface Change {
  readonly members: readonly NodeId[];
  readonly report: ChangeReport;
  readonly limitMs: number;
}

const PAUSE_MS = 200;
/** etcd refuses changes for 5 s after a member was down, so a change is retried for several times as long. */
const LIMIT_MS = 20_000;
/** At the end of a run, several nodes may have to return. etcd accepts one in 5 s. */
const RESTORE_LIMIT_MS = 120_000;

export class MemberChanges {
  readonly #takeStep: TakeStep;
  readonly #endpoints: Pick<Endpoints, 'clock' | 'timers'>;
  /** The change that follows the current one. A later decision replaces it. */
  #next: Change | undefined;
  #isWorking = false;
  #isRestoring = false;
  #isOver = false;
  /** Why the last change failed. */
  #failure: string | undefined;

  constructor(takeStep: TakeStep, endpoints: Pick<Endpoints, 'clock' | 'timers'>) {
    this.#takeStep = takeStep;
    this.#endpoints = endpoints;
  }

  /** Asks for these members, after the current change. */
  request(members: readonly NodeId[], report: ChangeReport): void {
    this.#begin({ members, report, limitMs: LIMIT_MS });
  }

  /** Gives up the current change, and asks for all nodes as members. */
  restore(nodes: readonly NodeId[], report: ChangeReport): void {
    this.#isRestoring = true;
    this.#begin({ members: nodes, report, limitMs: RESTORE_LIMIT_MS });
  }

  /** Waits for the last change. Resolves with the reason if it failed. */
  async finish(isInterrupted: () => boolean): Promise<string | undefined> {
    while (this.#isWorking && !isInterrupted()) await sleep(this.#endpoints.timers, PAUSE_MS);
    this.#isOver = true;
    return this.#failure;
  }

  #begin(change: Change): void {
    this.#next = change;
    if (!this.#isWorking) void this.#work();
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    while (this.#next !== undefined && !this.#isOver) {
      const change = this.#next;
      this.#next = undefined;
      this.#failure = await this.#carryOut(change);
      if (this.#failure !== undefined) change.report.failed(this.#failure);
    }
    this.#isWorking = false;
  }

  /** Resolves with the last refusal if the cluster did not get these members in time. */
  async #carryOut({ members, report, limitMs }: Change): Promise<string | undefined> {
    const deadlineMs = this.#nowMs() + limitMs;
    let refusal: string | undefined;
    while (!this.#isOver) {
      try {
        if (await this.#takeStep(members, report)) return undefined;
        report.accepted();
      } catch (error) {
        refusal = error instanceof Error ? error.message : String(error);
      }
      if (this.#isRestoring && this.#next !== undefined) break;
      if (this.#nowMs() > deadlineMs) {
        return refusal ?? `the members did not become ${members.join(', ')} within ${limitMs / 1000} s`;
      }
      await sleep(this.#endpoints.timers, PAUSE_MS);
    }
    return refusal;
  }

  #nowMs(): number {
    return this.#endpoints.clock.monotonic() / 1e6;
  }
}

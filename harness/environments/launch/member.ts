/**
 * Whether a node of a service belongs to its cluster, and the steps by which it leaves and joins: see `Membership` in
 * nemesis/faults.ts. The environments supply the processes, the files and the time.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import { type AwaitedNode, READY_MS } from './readiness.ts';

export interface MemberControl extends AwaitedNode {
  /** `ended`: by itself. `closed`: the run is over. */
  condition(): 'up' | 'killed' | 'ended' | 'closed';
  /** Ends the node, and deletes its data. */
  erase(): Promise<void>;
  /** Gives the node, which is down, the commands and files with which it joins these members. */
  install(members: readonly NodeId[], attempt: 'first' | 'later'): Promise<void>;
  start(): unknown;
}

export class Member {
  readonly #id: NodeId;
  #state: 'inside' | 'outside' | 'joining' | 'leaving';

  constructor(id: NodeId, isFounder: boolean) {
    this.#id = id;
    this.#state = isFounder ? 'inside' : 'outside';
  }

  /** A node that is `outside` does not run and has no data. One that is `leaving` was asked to, with an unknown outcome. */
  get state() {
    return this.#state;
  }

  /** Whether it is no crash if its processes end by themselves. */
  get mayEnd(): boolean {
    return this.#state === 'joining' || this.#state === 'leaving';
  }

  get hasJoined(): boolean {
    return this.#state === 'inside' || this.#state === 'leaving';
  }

  async leave(control: MemberControl, request: () => unknown): Promise<boolean> {
    const before = this.#state;
    if (before !== 'outside') this.#state = 'leaving';
    try {
      await request();
    } catch (error) {
      // After an earlier request with an unknown outcome, the node may still leave.
      if (error instanceof DidNotHappen) this.#state = before;
      throw error;
    }
    if (before === 'outside' || control.condition() === 'closed') return false;
    // From now on, no fault can start the node.
    this.#state = 'outside';
    await control.erase();
    return true;
  }

  async join(control: MemberControl, members: readonly NodeId[]): Promise<boolean> {
    if (this.hasJoined || control.condition() === 'closed') return false;
    // It may have ended because its members are no longer the current ones. It may have data of the cluster already.
    if (this.#state === 'outside' || control.condition() === 'ended') {
      await control.install(members, this.#state === 'outside' ? 'first' : 'later');
      this.#state = 'joining';
      await control.start();
    }
    const deadlineMs = control.nowMs() + READY_MS.limit;
    while (!(await control.isReady())) {
      if (control.condition() !== 'up') throw new Error(`${this.#id} went down before it was ready`);
      if (control.nowMs() > deadlineMs) throw new Error(`${this.#id} was not ready within ${READY_MS.limit / 1000} s`);
      await control.sleep(READY_MS.poll);
    }
    if (this.#state === 'joining') this.#state = 'inside';
    return true;
  }
}

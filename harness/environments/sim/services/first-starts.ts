/**
 * Starts a cluster again and again on empty disks, and crashes one node at another point of each start. The first start has
 * no crash, so that a wrong target file is not blamed on one. Neither has the last one, which alone is set up and gets the
 * load. Steps that the harness does not repeat are never interrupted: `local.prepare`, `founding` and `setup`.
 */

import type { FirstStartFault, Halt, Interceptor, NodeEvent, Unsynced } from '../../../../nemesis/aiming/node-event.ts';
import { FIRST_START_STATES, isFirstStartFault } from '../../../../nemesis/storage/first-start.ts';
import { PointOrder } from '../../../../nemesis/storage/point-order.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { StartFailure } from '../../../core/errors.ts';
import type { Random } from '../../../core/random.ts';
import { msToNs } from '../../../core/time.ts';
import type { RunClock } from '../../environment.ts';
import { type HalfOpenEnd, KEEP_ALIVE_MS } from '../../half-open.ts';
import { type FirstStartCrash, InterruptedStart } from '../../launch/interrupted-start.ts';
import type { StartControl } from '../../launch/supervisor.ts';
import type { NodeHost } from '../node.ts';

const MAX_CRASHES = 300;
/** A torn write is drawn, so one try sees only one of its outcomes. */
const MORE_TEARS = 2;
const DOWN_MS = 5;
/** A program may open its port before it reads its files. */
const SETTLING_MS = 200;

interface Parts {
  readonly hosts: ReadonlyMap<NodeId, NodeHost>;
  readonly clock: RunClock;
  readonly random: Random;
  readonly control: StartControl;
  intercept(interceptor: Interceptor): () => void;
  /** `Supervisor.start` */
  awaitStart(control: StartControl): Promise<void>;
  /** Kills all nodes, and deletes their data. */
  erase(): void;
  probeHalfOpenEnds(): readonly HalfOpenEnd[];
  mayCrash(node: NodeId): boolean;
  /** How many things the simulation could not do. A recovery that needs one of them is not to blame. */
  doubts(): number;
}

export class FirstStarts {
  readonly #parts: Parts;
  readonly #order: PointOrder;
  #phase: 'undisturbed' | 'searching' | 'down' | 'recovering' | 'last' = 'undisturbed';
  #crash: FirstStartCrash | undefined;
  #count = 0;
  #beganMs = 0;
  /** A restarted node gets its whole time for a start again. */
  #uncountedMs = 0;

  /** With `named` faults, it uses no others. */
  constructor(named: readonly FirstStartFault[], parts: Parts) {
    this.#parts = parts;
    this.#order = new PointOrder(named, parts.random);
  }

  get crashes(): PointOrder['crashes'] {
    return this.#order.crashes;
  }

  get notReached(): readonly string[] {
    return this.#count < MAX_CRASHES ? [] : [`the points of the first start after ${MAX_CRASHES} crashes`];
  }

  /** Resolves when the last cluster is ready and set up. Throws StartFailure. */
  async run(): Promise<void> {
    const { intercept, erase, hosts } = this.#parts;
    await this.#awaitStart();
    const stop = intercept((event, unsynced) => this.#haltAt(event, unsynced));
    do {
      erase();
      await this.#sleep(DOWN_MS);
      this.#phase = 'searching';
      this.#crash = undefined;
      for (const host of hosts.values()) if (host.start()) host.incarnation?.runtime.log('starts on an empty disk');
      await this.#awaitStart();
    } while (this.#crash !== undefined);
    stop();
  }

  async #awaitStart(): Promise<void> {
    const { control, awaitStart, doubts } = this.#parts;
    const doubtsBefore = doubts();
    this.#beganMs = control.nowMs();
    try {
      await awaitStart({
        ...control,
        isReady: () => this.#isReady(),
        nowMs: () => control.nowMs() - this.#uncountedMs,
        setUp: async () => (this.#phase === 'last' ? control.setUp() : undefined),
        // The leaders of the earlier clusters must not count as changes of the leader.
        running: (node) => (this.#phase === 'last' ? control.running(node) : undefined),
        syncDisk: () => undefined,
      });
    } catch (error) {
      if (!(error instanceof StartFailure) || this.#crash === undefined || doubts() > doubtsBefore) throw error;
      const ended = control.crash?.();
      const why = ended ? `${ended.node} failed: ${ended.error.split('\n', 1)}` : error.message;
      throw new InterruptedStart({ ...this.#crash, halfOpen: ended ? [] : this.#parts.probeHalfOpenEnds() }, why);
    }
  }

  async #isReady(): Promise<boolean> {
    const { control } = this.#parts;
    const phase = this.#phase;
    // The answer may be that of a process which has crashed since.
    if (phase === 'down' || !(await control.isReady()) || phase !== this.#phase) return false;
    if (phase === 'searching') {
      this.#phase = 'last';
      return true;
    }
    await this.#sleep(SETTLING_MS);
    return control.crash?.() === undefined;
  }

  #haltAt(event: NodeEvent, unsynced: Unsynced): Halt | undefined {
    const { node, action, kind } = event;
    if (this.#phase !== 'searching' || action === 'send' || !this.#parts.mayCrash(node)) return undefined;
    const fault = this.#count < MAX_CRASHES ? this.#order.passAtOnce(event, unsynced, MORE_TEARS) : undefined;
    if (fault === undefined) return undefined;
    if (!isFirstStartFault(fault)) throw new Error(`a first start has no fault ${fault}`);
    const crash = { node, fault, when: `right after a ${action === 'sync' ? 'sync of' : 'write to'} ${kind}` };
    this.#count++;
    this.#phase = 'down';
    this.#crash = crash;
    return { cutsPower: false, crash: () => this.#carryOut(crash) };
  }

  #carryOut({ node, fault, when }: FirstStartCrash): void {
    const { hosts, clock, control } = this.#parts;
    const host = hosts.get(node);
    const files = host?.kill(FIRST_START_STATES[fault])?.record?.files ?? [];
    this.#crash = { node, fault, when, files };
    const count = this.#count;
    clock.at(clock.now() + msToNs(KEEP_ALIVE_MS), () => {
      if (this.#count === count && this.#phase === 'recovering') this.#parts.probeHalfOpenEnds();
    });
    this.#uncountedMs += control.nowMs() - this.#beganMs + DOWN_MS;
    clock.at(clock.now() + msToNs(DOWN_MS), () => {
      this.#phase = 'recovering';
      host?.start();
      host?.incarnation?.runtime.log(`starts again after a crash (${fault}) ${when}`);
    });
  }

  #sleep(ms: number): Promise<void> {
    const { clock } = this.#parts;
    return new Promise((resolve) => void clock.at(clock.now() + msToNs(ms), resolve));
  }
}

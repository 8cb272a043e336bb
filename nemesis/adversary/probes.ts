/**
 * Sends requests at the moments at which a fault can show: new clients write at a new leader, and read from an older one.
 * They are ordinary operations of the workload, and ordinary requests of the operator.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeTask, ReactionContext } from '../nemesis.ts';
import { instantMs } from './time-scale.ts';

type Access = 'read' | 'write';

const BURST: readonly Access[] = ['write', 'read', 'write', 'read'];
/** More would overload a cluster that recovers, and leave many operations with an unknown outcome. */
const MAX_OPEN_BEFORE_BURST = 6;

export class Probes {
  /** False until a visitor's write has succeeded, and after one was not even sent, as to a node that is no contact. */
  canWrite = false;
  /** True once a write that was sent to a follower has succeeded, be it after a redirect. */
  followersServe = false;
  readonly #context: ReactionContext;
  readonly #leaders: ReadonlySet<NodeId>;
  #open = 0;

  /** The caller keeps `leaders` up to date. */
  constructor(context: ReactionContext, leaders: ReadonlySet<NodeId>) {
    this.#context = context;
    this.#leaders = leaders;
  }

  /** A new leader must know all earlier writes. Once it has confirmed one of its own, no older leader may miss that. */
  atNewLeader(node: NodeId): void {
    const { random } = this.#context;
    this.mayOperate(node, 0);
    if (random.chance(0.3)) this.visit(node, 'read', 0);
    if (random.chance(0.9)) this.visit(node, 'write', 0, () => this.#readElsewhere(node));
  }

  /** Writes and reads that overlap. A read follows each success, before another write can hide a loss. */
  burst(first: NodeId, withinMs: number): void {
    const { random, steps } = this.#context;
    if (this.#open > MAX_OPEN_BEFORE_BURST) return;
    for (const access of BURST.slice(0, random.between(1, BURST.length))) {
      const node = this.#leaders.size > 0 || random.chance(0.5) ? first : random.pick(steps.nodes);
      this.visit(node, access, random.float() * withinMs, () => this.#readElsewhere(node));
    }
  }

  /** Makes writes one after the other, as long as `goesOn` holds. */
  writes(node: NodeId, count: number, goesOn: () => boolean, onDone: () => void): void {
    if (count === 0) onDone();
    else if (goesOn()) this.visit(node, 'write', 0, () => this.writes(node, count - 1, goesOn, onDone));
  }

  /** Does nothing unless the operator of the run can do that. */
  ask(node: NodeId, task: NodeTask, afterMs: number): void {
    const { operate, random } = this.#context;
    if (operate) this.#context.after(afterMs + instantMs(random), () => operate(node, task));
  }

  mayOperate(node: NodeId, afterMs: number): void {
    const { operate, random } = this.#context;
    if (operate && random.chance(0.45)) this.#context.after(afterMs + instantMs(random), () => operate(node));
  }

  visit(node: NodeId, access: Access, afterMs: number, onSuccess?: () => void): void {
    const { visit, random, steps } = this.#context;
    if (visit === undefined) return;
    this.#context.after(afterMs + instantMs(random), () => {
      const sentMs = steps.nowMs();
      const wasFollower = !this.#leaders.has(node);
      this.#open++;
      void visit(node, access).then((hasSucceeded) => {
        this.#open--;
        if (access === 'write' && (hasSucceeded || steps.nowMs() === sentMs)) this.canWrite = hasSucceeded;
        this.followersServe ||= hasSucceeded && access === 'write' && wasFollower && !this.#leaders.has(node);
        if (hasSucceeded) onSuccess?.();
      });
    });
  }

  /** Reads from the other leaders, or else at times from any other node. */
  #readElsewhere(node: NodeId): void {
    const { random, steps } = this.#context;
    const others = steps.nodes.filter((other) => other !== node);
    const older = others.filter((other) => this.#leaders.has(other));
    const anyOther = random.chance(this.#leaders.size > 0 ? 0.3 : 0.9) ? random.sample(others, 1) : [];
    for (const reader of older.length > 0 ? older : anyOther) this.visit(reader, 'read', 0);
  }
}

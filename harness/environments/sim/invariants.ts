/**
 * Checks the invariants of a program: those that its nodes state, and those of its monitor, which runs after every event
 * on a node. Records only the first violation of each invariant, because a broken state would be reported at every step.
 */
import type { InvariantStatement, NodeId } from '../../../targets/runtime.ts';
import type { Monitor, Program, RunningNode, Violation } from '../../../targets/target.ts';
import type { ClusterReport } from '../environment.ts';
import type { Host } from './host.ts';
import { Statements } from './statements.ts';

export class Invariants {
  readonly violations: ClusterReport['violations'][number][] = [];
  readonly #monitor: Monitor | undefined;
  readonly #onViolation: (() => void) | undefined;
  readonly #statements = new Statements();
  readonly #broken = new Set<string>();

  constructor(program: Program, onViolation?: () => void) {
    this.#onViolation = onViolation;
    this.#monitor = program.monitor?.();
  }

  /** Returns `Runtime.invariant` for a process of the host. `incarnation` counts its starts. */
  checkerFor(host: Host, incarnation: number): (statement: InvariantStatement) => void {
    const process = { node: host.id, incarnation };
    return (statement) => {
      this.#record(host, this.#statements.check(statement, process, host.context.scheduler.now));
      host.context.causes?.stated(host, statement);
    };
  }

  /** Also runs the monitor once, because the state recovered from disk may violate an invariant. */
  started(host: Host, node: RunningNode): void {
    this.#monitor?.started(host.id, node);
    this.step(host, node);
  }

  step(host: Host, node: RunningNode): void {
    this.#record(host, this.#monitor?.step(host.id, node));
  }

  ended(id: NodeId): void {
    this.#monitor?.ended?.(id);
  }

  /** A fault has damaged a file of the node, so the node is not to blame if it forgets what it has stated. */
  damaged(id: NodeId): void {
    this.#statements.forget(id);
  }

  counts(): { readonly [name: string]: number } {
    const { checked } = this.#statements;
    return { ...this.#monitor?.counts(), ...(checked > 0 && { statementsChecked: checked }) };
  }

  #record(host: Host, violation: Violation | undefined): void {
    if (violation === undefined || this.#broken.has(violation.invariant)) return;
    const { invariant, message, nodes, facts } = violation;
    const { scheduler, counts, causes } = host.context;
    this.#broken.add(invariant);
    this.violations.push({
      invariant,
      message,
      ...(nodes && { nodes }),
      ...(facts && { facts }),
      timeNs: scheduler.now,
      step: counts.events,
      node: host.id,
    });
    this.#onViolation?.();
    causes?.broke(host, violation);
  }
}

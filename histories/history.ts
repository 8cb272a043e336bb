/**
 * Builds a history in memory and checks that it is well formed: consecutive indices, times that do not go backwards, at
 * most one open operation per process, completions that match an invocation, and no events of a process after an
 * unknown outcome. The recorder uses it during a run, so a bug in the harness stops the run at once. Decoders apply the
 * same rules to files. This module does not judge the results of operations.
 */
import type { Op, Process, Vocabulary } from './op.ts';

/** Called with a message when an event breaks a rule. Must throw. */
type ViolationHandler = (rule: string, op: Op) => never;

/** Builds a history event by event, and numbers the events. */
export class HistoryBuilder<V extends Vocabulary = Vocabulary> {
  readonly #ops: Op<V>[] = [];
  readonly #rules = new WellFormedness();
  readonly #onViolation: ViolationHandler;

  constructor(onViolation: ViolationHandler = throwWithIndex) {
    this.#onViolation = onViolation;
  }

  /** All events so far. This is the live array, which grows with every append. */
  get history(): readonly Op<V>[] {
    return this.#ops;
  }

  get length(): number {
    return this.#ops.length;
  }

  append(op: Op<V>): void {
    // Op<V> is always an Op, but the compiler cannot see this through the mapped union.
    const plain = op as unknown as Op;
    const violation = this.#rules.violation(plain);
    if (violation !== undefined) this.#onViolation(violation, plain);
    this.#ops.push(op);
  }
}

/** Throws an error with the index and the broken rule for the first invalid event. */
export function assertWellFormed<V extends Vocabulary>(history: readonly Op<V>[]): void {
  const builder = new HistoryBuilder<V>();
  for (const op of history) builder.append(op);
}

function throwWithIndex(rule: string, op: Op): never {
  throw new Error(`malformed history at index ${op.index}: ${rule}`);
}

export class WellFormedness {
  #nextIndex = 0;
  #time = 0;
  /** The open operation of each process, or its last one if that has an unknown outcome (`retired`). */
  readonly #state = new Map<Process, { last: Op | undefined; retired: boolean }>();

  /** Returns a message if the event breaks a rule. Otherwise updates the state and returns undefined. */
  violation(op: Op): string | undefined {
    if (op.index !== this.#nextIndex)
      return `expected index ${this.#nextIndex}, got ${op.index}: indices must be consecutive`;
    if (!Number.isSafeInteger(op.time) || op.time < this.#time) return timeViolation(op.time, this.#time);
    const violation = op.process === 'nemesis' ? nemesisViolation(op) : this.#clientViolation(op, op.process);
    if (violation !== undefined) return violation;
    this.#nextIndex++;
    this.#time = op.time;
    return undefined;
  }

  #clientViolation(op: Op, process: number): string | undefined {
    if (!Number.isSafeInteger(process) || process < 0)
      return `process must be a whole number from 0, or nemesis, got ${process}`;
    let state = this.#state.get(process);
    if (state === undefined) {
      state = { last: undefined, retired: false };
      this.#state.set(process, state);
    }
    const { last } = state;
    if (last === undefined) {
      if (op.type !== 'invoke')
        return `completion without an invocation: process ${process} has ${op.type} ${op.f}, but no open operation`;
      state.last = op;
      return undefined;
    }
    if (state.retired) {
      return `process ${process} must not continue: its ${last.f} at index ${last.index} has an unknown outcome (info), got ${op.type} ${op.f}`;
    }
    if (op.type === 'invoke')
      return `process ${process} invokes ${op.f}, but its ${last.f} at index ${last.index} is not completed`;
    if (last.f !== op.f) {
      return `completion of another operation: process ${process} has ${op.type} ${op.f}, but its open operation is ${last.f} at index ${last.index}`;
    }
    if (op.type === 'info') state.retired = true;
    else state.last = undefined;
    return undefined;
  }
}

/** Apart from its caller, whose optimized code would format the time of each event, also of a correct one. */
function timeViolation(time: number, before: number): string {
  return Number.isSafeInteger(time) && time >= 0
    ? `time must not go backwards: got ${time} after ${before}`
    : `time must be a whole number of nanoseconds, got ${time}`;
}

function nemesisViolation(op: Op): string | undefined {
  return op.type === 'info' ? undefined : `nemesis events must have the type info, got ${op.type} ${op.f}`;
}

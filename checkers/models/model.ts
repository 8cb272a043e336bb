/**
 * A model is the sequential specification of an object. It says what a state becomes under an operation, and knows
 * nothing about processes, time or the search. `name` to `key` and `describe` are the specification. Everything else is
 * an optional hint that makes the search faster. A hint must hold exactly as written here, for all operations of a
 * class. If a checker notices that a hint is wrong, the verdict is unknown; if it does not notice, the verdict can be
 * wrong.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Operation, Vocabulary } from '../../histories/op.ts';

/** The sequential specification of an object: its first state, and what each operation does to a state. */
export interface Model<V extends Vocabulary, S> {
  readonly name: string;
  /** One sentence for `harness list models`. */
  readonly summary: string;
  /** The functions that the model knows. A history with another function is refused. */
  readonly fs: readonly (keyof V & string)[];
  /**
   * The initial state. If the objects of a history begin differently, `of` is an operation on the object in question.
   */
  init(of?: Operation<V>): S;
  /** Set by `withInitialState`: the plain model, its initial state, and the operations that lead to that state. */
  readonly begins?: {
    readonly as: Model<V, S>;
    readonly state?: Json;
    readonly preamble: (of?: Operation<V>) => readonly Operation<V>[];
  };
  /**
   * The states after the operation. The list is empty if the operation with this output is illegal in this state, and
   * has several states if the object is nondeterministic. An operation of unknown outcome has no output. If it has no
   * effect in this state, the model may call it illegal, because the checker can omit it. It must change neither
   * the state nor the operation: the search keeps states, and returns to them.
   */
  step(state: S, operation: Operation<V>): readonly S[];
  /** States with equal keys allow the same sequences of operations. That holds for all states that come from one call of `init`. */
  key(state: S): string;
  /**
   * The part of the history that the operation belongs to. Parts are judged separately (Herlihy and Wing 1990,
   * locality).
   */
  partition?(operation: Operation<V>): string;
  /**
   * Operations of one part with the same class behave alike in every state. The default is f, input, outcome and output
   * as JSON. It is called once for every operation, so it should cost no more than joining strings; numbers cost less.
   */
  operationClass?(operation: Operation<V>): string | number;
  /**
   * True for operations that never change the state (a read, a refused cas). The search places such an operation as
   * soon as it is legal, and does not try it later. Verified at every transition.
   */
  readonly?(operation: Operation<V>): boolean;
  /**
   * True for operations that are legal in every state and always lead to the same state (a write, a delete). The search
   * may place one directly before another, because nobody can see it there. Verified at every transition.
   */
  overwrites?(operation: Operation<V>): boolean;
  /**
   * The key of the only state in which this operation is legal (a read of 3, a cas from 3 that was applied); undefined
   * if there are several.
   */
  requires?(operation: Operation<V>): string | undefined;
  /**
   * The key of the state that this operation always produces (a write of 3, a cas to 3); undefined if this depends on
   * the state before, or if the operation never changes the state. If every operation of a part that is not `readonly`
   * has this hint, the search does not leave a value that an operation must still see and that nothing can produce
   * again.
   */
  produces?(operation: Operation<V>): string | undefined;
  /**
   * For `readonly` operations: the key of the only state in which the operation is illegal (a refused cas from 3);
   * undefined if there are several, or none.
   */
  avoids?(operation: Operation<V>): string | undefined;
  /**
   * Gets all operations of a part, and returns a function that tells whether an operation can still become legal. It
   * returns false only if the operation is illegal in this state and stays illegal after any other operations of the
   * part, in any order, each at most once. If in doubt, return true.
   */
  reach?(operations: readonly Operation<V>[]): (state: S, operation: Operation<V>) => boolean;
  /**
   * An object that runs through one long order without creating a state for each step. Undefined if `step` is fast
   * enough.
   */
  replayer?(of?: Operation<V>): Replayer<V>;
  /** The text of an operation for people: `read x -> 3`. */
  describe(operation: Operation<V>): string;
  /** The text of a state for people. */
  describeState?(state: S): string;
  /** Why `step` refuses the operation in this state: `the queue is full`. Only explanations call it. */
  describeRefusal?(state: S, operation: Operation<V>): string | undefined;
}

/** A mutable object of the model's kind. It begins like `init`, and must agree with `step`. */
export interface Replayer<V extends Vocabulary> {
  /**
   * Applies the operation, and returns whether it was legal. After an illegal operation the object must not be used.
   */
  apply(operation: Operation<V>): boolean;
}

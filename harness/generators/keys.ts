/**
 * Spreads operations over several independent keys, like Jepsen's `independent`. After a number of operations, each key
 * is replaced by a new one, because checking becomes expensive when many operations on one object overlap. Keys are
 * numbered 0, 1, 2, ..., and no key is used again.
 */
import { type Generator, type GeneratorContext, type GeneratorEvent, type Next, withRest } from './generator.ts';

/** The options of `rotatingKeys`. */
export interface RotatingKeysOptions<O> {
  /** The number of keys in use at the same time. */
  readonly keyCount: number;
  /** The number of operations after which a key is replaced. */
  readonly opsPerKey: number;
  /** The operations on one key. If this generator ends before `opsPerKey` operations, the key is replaced earlier. */
  generatorOf(key: number): Generator<O>;
  /**
   * The key of an operation. Events go to the generator of that key, and are dropped if the key is no longer in use.
   */
  keyOf(op: O): unknown;
}

/**
 * Chooses one of the keys in use at random for each operation. This one uses keys 0, 1 and 2 at first, and replaces
 * each after 100 operations with the next unused key:
 *
 *     rotatingKeys({
 *       keyCount: 3,
 *       opsPerKey: 100,
 *       generatorOf: (key) => repeat({ f: 'read', value: { key } }),
 *       keyOf: (op) => op.value.key,
 *     })
 */
export function rotatingKeys<O>(options: RotatingKeysOptions<O>): Generator<O> {
  const { keyCount, opsPerKey } = options;
  if (!(keyCount >= 1)) throw new RangeError(`keyCount must be at least 1, not ${keyCount}`);
  if (!(opsPerKey >= 1)) throw new RangeError(`opsPerKey must be at least 1, not ${opsPerKey}`);
  const slots = Array.from({ length: keyCount }, (_, key) => newSlot(options, key));
  return new RotatingKeys(options, slots, keyCount, null);
}

/** A key in use. */
interface Slot<O> {
  readonly key: number;
  /** The number of operations until the key is replaced. */
  readonly remaining: number;
  readonly generator: Generator<O>;
}

function newSlot<O>(options: RotatingKeysOptions<O>, key: number): Slot<O> {
  return { key, remaining: options.opsPerKey, generator: options.generatorOf(key) };
}

class RotatingKeys<O> implements Generator<O> {
  private readonly options: RotatingKeysOptions<O>;
  private readonly slots: readonly Slot<O>[];
  private readonly nextKey: number;
  /**
   * The index of the slot whose generator is pending, if any. It stays chosen until it has an operation: a new choice
   * at every call would favour keys that are seldom pending.
   */
  private readonly pendingSlot: number | null;

  constructor(options: RotatingKeysOptions<O>, slots: readonly Slot<O>[], nextKey: number, pendingSlot: number | null) {
    this.options = options;
    this.slots = slots;
    this.nextKey = nextKey;
    this.pendingSlot = pendingSlot;
  }

  op(context: GeneratorContext): Next<O> {
    const index = this.pendingSlot ?? context.random.int(this.slots.length);
    let slot = this.slots[index] as Slot<O>;
    let nextKey = this.nextKey;
    let next = slot.generator.op(context);
    if (next === null) {
      slot = newSlot(this.options, nextKey++);
      next = slot.generator.op(context);
      if (next === null) return null;
    }
    if (next.scheduled === 'pending') {
      const same = slot === this.slots[index] && next.rest === slot.generator;
      const slots = same ? this.slots : this.withSlot(index, slot, next.rest);
      return withRest(next, new RotatingKeys(this.options, slots, nextKey, index));
    }
    const { key, remaining } = slot;
    const after =
      remaining === 1 ? newSlot(this.options, nextKey++) : { key, remaining: remaining - 1, generator: next.rest };
    return withRest(next, new RotatingKeys(this.options, this.slots.with(index, after), nextKey, null));
  }

  update(context: GeneratorContext, event: GeneratorEvent<O>): Generator<O> {
    const key = this.options.keyOf(event.op);
    const index = this.slots.findIndex((slot) => slot.key === key);
    const slot = this.slots[index];
    if (slot === undefined) return this;
    const generator = slot.generator.update(context, event);
    if (generator === slot.generator) return this;
    return new RotatingKeys(this.options, this.withSlot(index, slot, generator), this.nextKey, this.pendingSlot);
  }

  private withSlot(index: number, { key, remaining }: Slot<O>, generator: Generator<O>): readonly Slot<O>[] {
    return this.slots.with(index, { key, remaining, generator });
  }
}

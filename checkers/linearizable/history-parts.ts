/**
 * The parts of a history, whose operations are made only when their turn comes. The operations of a decided key are
 * garbage at once, so a check needs little memory beyond the events.
 */
import type { Op, Operation, Vocabulary } from '../../histories/op.ts';
import { Pairing } from '../../histories/operations.ts';
import { isBuiltIn } from '../models/index.ts';
import type { Model } from '../models/model.ts';
import { set } from '../models/sets.ts';
import { intAt, outOfRange } from '../out-of-range.ts';
import type { Part } from './explanation.ts';
import { partKeys } from './part-keys.ts';

const NO_PART = -1;

export class HistoryParts<V extends Vocabulary> {
  /** The number of operations in all parts. */
  operations = 0;
  readonly #pairing: Pairing<V>;
  /** In the order of their first operation, each with its range in `#positions`. */
  readonly #parts: { readonly key: string; size: number; end: number }[] = [];
  /** The positions of the invocations in the history, sorted by part. */
  #positions = new Int32Array();

  private constructor(history: readonly Op<V>[]) {
    this.#pairing = new Pairing(history);
  }

  /**
   * Returns the plain operations if the model has to see them together: it has no keys, it is a set, whose elements are
   * decided in one pass, or it may throw, hang or not support an operation.
   */
  static of<V extends Vocabulary, S>(history: readonly Op<V>[], model: Model<V, S>): HistoryParts<V> | Operation<V>[] {
    const parts = new HistoryParts(history);
    const isSplit = isBuiltIn(model) && (model as unknown) !== set && parts.#split(history.length, model);
    return isSplit ? parts : parts.#pairing.all();
  }

  #split<S>(events: number, model: Model<V, S>): boolean {
    if (model.partition === undefined) return false;
    const partKey = partKeys(model);
    const byKey = new Map<string, number>();
    const partAt = new Int32Array(events).fill(NO_PART);
    for (let at = 0; at < events; at++) {
      const operation = this.#pairing.invokedAt(at);
      if (operation === undefined) continue;
      const key = model.fs.includes(operation.f) ? keyOf(partKey, operation) : undefined;
      if (key === undefined) return false;
      let part = byKey.get(key);
      if (part === undefined) {
        part = this.#parts.push({ key, size: 0, end: 0 }) - 1;
        byKey.set(key, part);
      }
      partAt[at] = part;
      (this.#parts[part] ?? outOfRange()).size++;
    }
    this.#sort(partAt);
    return true;
  }

  #sort(partAt: Int32Array): void {
    for (const part of this.#parts) {
      part.end = this.operations;
      this.operations += part.size;
    }
    this.#positions = new Int32Array(this.operations);
    for (let at = 0; at < partAt.length; at++) {
      const part = intAt(partAt, at);
      if (part !== NO_PART) this.#positions[(this.#parts[part] ?? outOfRange()).end++] = at;
    }
  }

  get length(): number {
    return this.#parts.length;
  }

  at(index: number): Part<V> | undefined {
    const part = this.#parts[index];
    if (part === undefined) return undefined;
    const operations: Operation<V>[] = [];
    for (let at = part.end - part.size; at < part.end; at++)
      operations.push(this.#pairing.invokedAt(intAt(this.#positions, at)) ?? outOfRange());
    return { key: part.key, operations };
  }
}

function keyOf<O>(partKey: (operation: O) => string | undefined, operation: O): string | undefined {
  try {
    return partKey(operation);
  } catch {
    // The check of the plain operations meets the same error, and reports it.
    return undefined;
  }
}

/** A binary min-heap of numeric keys with a numeric value each. Uses plain arrays instead of objects for speed. */
export class MinHeap {
  readonly #keys: number[] = [];
  readonly #values: number[] = [];

  get size(): number {
    return this.#keys.length;
  }

  /** The smallest key; NaN if the heap is empty. */
  get key(): number {
    return this.#keys[0] ?? Number.NaN;
  }

  /** The value of the smallest key; NaN if the heap is empty. */
  get value(): number {
    return this.#values[0] ?? Number.NaN;
  }

  push(key: number, value: number): void {
    let at = this.#keys.length;
    this.#keys.push(key);
    this.#values.push(value);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if ((this.#keys[parent] ?? 0) <= key) break;
      this.#swap(at, parent);
      at = parent;
    }
  }

  /** Removes the entry with the smallest key. */
  pop(): void {
    const last = this.#keys.length - 1;
    if (last < 0) return;
    this.#swap(0, last);
    this.#keys.pop();
    this.#values.pop();
    for (let at = 0; ;) {
      let child = 2 * at + 1;
      if (child >= last) return;
      if (child + 1 < last && (this.#keys[child + 1] ?? 0) < (this.#keys[child] ?? 0)) child++;
      if ((this.#keys[at] ?? 0) <= (this.#keys[child] ?? 0)) return;
      this.#swap(at, child);
      at = child;
    }
  }

  #swap(a: number, b: number): void {
    const [keys, values] = [this.#keys, this.#values];
    [keys[a], keys[b]] = [keys[b] ?? 0, keys[a] ?? 0];
    [values[a], values[b]] = [values[b] ?? 0, values[a] ?? 0];
  }
}

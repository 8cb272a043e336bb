/** The bytes of a file that may have holes. Only pages with data take memory, so its length can be terabytes. */

const PAGE = 4096;
const ZEROS = new Uint8Array(PAGE);

export class SparseBuffer {
  length = 0;
  /** By their number. All bytes behind `length` are zero. */
  readonly #pages = new Map<number, Uint8Array>();

  static of(bytes: Uint8Array): SparseBuffer {
    const buffer = new SparseBuffer();
    buffer.write(0, bytes);
    return buffer;
  }

  write(position: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) {
      const [number, offset] = [Math.floor((position + done) / PAGE), (position + done) % PAGE];
      const part = bytes.subarray(done, done + PAGE - offset);
      if (part.length === PAGE && Buffer.compare(part, ZEROS) === 0) this.#pages.delete(number);
      else {
        const page = this.#pages.get(number) ?? new Uint8Array(PAGE);
        page.set(part, offset);
        this.#pages.set(number, page);
      }
      done += part.length;
    }
    this.length = Math.max(this.length, position + bytes.length);
  }

  resize(length: number): void {
    for (const [position, bytes] of this.dataIn(length, this.length)) {
      if (position % PAGE === 0) this.#pages.delete(position / PAGE);
      else bytes.fill(0);
    }
    this.length = length;
  }

  copy(start = 0, end = this.length): Uint8Array {
    const copy = new Uint8Array(Math.max(0, Math.min(end, this.length) - start));
    for (const [position, bytes] of this.dataIn(start, end)) copy.set(bytes, position - start);
    return copy;
  }

  clone(): SparseBuffer {
    const clone = new SparseBuffer();
    clone.length = this.length;
    for (const [number, page] of this.#pages) clone.#pages.set(number, page.slice());
    return clone;
  }

  /** Views of the parts of this range that are no holes, in any order. */
  *dataIn(start: number, wantedEnd: number): Generator<readonly [position: number, bytes: Uint8Array]> {
    const end = Math.min(wantedEnd, this.length);
    const first = Math.floor(start / PAGE);
    const count = Math.ceil(end / PAGE) - first;
    const numbers = count > this.#pages.size ? this.#pages.keys() : Array.from({ length: count }, (_, i) => first + i);
    for (const number of numbers) {
      const [page, base] = [this.#pages.get(number), number * PAGE];
      const [from, to] = [Math.max(start, base), Math.min(end, base + PAGE)];
      if (page !== undefined && from < to) yield [from, page.subarray(from - base, to - base)];
    }
  }
}

/** Hash tables with linear probing, whose slots of `size` bytes begin with two fingerprints. */
import { allocate } from './memory';

/** Returns the slot with these keys, or the free slot for them. */
// @ts-ignore: decorator
@inline
export function findSlot(table: usize, slots: usize, size: usize, keyA: u64, keyB: u64): usize {
  const mask = slots - 1;
  let at = <usize>keyA & mask;
  for (;;) {
    const slot = table + at * size;
    const found = load<u64>(slot);
    if (found == 0 || (found == keyA && load<u64>(slot, 8) == keyB)) return slot;
    at = (at + 1) & mask;
  }
  return 0;
}

/** Returns a copy with twice as many slots, or 0 if out of memory. */
// @ts-ignore: decorator
@inline
export function doubled(table: usize, slots: usize, size: usize): usize {
  if (slots >= 1 << 27) return 0;
  const larger = allocate(slots * size * 2);
  if (larger == 0) return 0;
  memory.fill(larger, 0, slots * size * 2);
  for (let from = table; from < table + slots * size; from += size) {
    const key = load<u64>(from);
    if (key != 0) memory.copy(findSlot(larger, slots << 1, size, key, load<u64>(from, 8)), from, size);
  }
  return larger;
}

/**
 * The operations of unknown outcome ("open" ones, numbered by their calls) that the lazy search has spent, and the
 * configurations that it has reached. A configuration is no better than one with the same state and completed
 * operations that has spent a subset. The sets are lists that share their tails, so each takes constant memory.
 */
import { classOf, entryCount, matchOf, OPEN, operationOf } from './entries';
import { allocate, get, set } from './memory';
import { doubled, findSlot } from './slots';
import { addWork } from './transitions';

/** A cell of a list: of open operations, or of such lists. */
@unmanaged
class Cell {
  value: usize;
  rest: usize;
}

/** Two fingerprints, and the list of the sets with which the configuration was reached. */
const SLOT: usize = 20;
const FIRST_SLOTS: usize = 1 << 9;
const BLOCK_BYTES: usize = 1 << 14;

/** For each entry, the number of open calls before it. */
let counts: usize = 0;
/** For each open operation: its call, the one before it in its class or -1, and its cell in `spent` or 0. */
let calls: usize = 0;
let earlier: usize = 0;
let cells: usize = 0;
let lastOfClass: usize = 0;
let spent: usize = 0;

let table: usize = 0;
let slots: usize = 0;
let filled: usize = 0;
let freeCell: usize = 0;
let blockEnd: usize = 0;
/** The last cell that was made, if no stored configuration has it. */
let unshared: usize = 0;

export function resetSpent(operationCount: i32, classCount: i32): bool {
  const bytes = (<usize>operationCount + 1) << 2;
  counts = allocate(2 * bytes);
  calls = allocate(bytes);
  earlier = allocate(bytes);
  cells = allocate(bytes);
  lastOfClass = allocate((<usize>classCount + 1) << 2);
  slots = FIRST_SLOTS;
  table = allocate(slots * SLOT);
  freeCell = blockEnd = unshared = 0;
  return counts != 0 && calls != 0 && earlier != 0 && cells != 0 && lastOfClass != 0 && table != 0;
}

export function startSpent(classCount: i32): void {
  memory.fill(lastOfClass, 0xff, (<usize>classCount) << 2);
  let open = 0;
  for (let entry = 1; entry <= entryCount(); entry++) {
    set(counts, entry, open);
    if (matchOf(entry) != OPEN) continue;
    const operationClass = classOf(operationOf(entry));
    set(calls, open, entry);
    set(cells, open, 0);
    set(earlier, open, get(lastOfClass, operationClass));
    set(lastOfClass, operationClass, open++);
  }
  spent = 0;
  forgetReached();
}

export function openBefore(entry: i32): i32 {
  return get(counts, entry);
}

export function callOfOpen(open: i32): i32 {
  return get(calls, open);
}

/** Of the recent operations of a class, the first that is not spent stands for the others. */
export function isAvailable(open: i32, first: i32): bool {
  addWork(1);
  const before = get(earlier, open);
  return get(cells, open) == 0 && (before < first || get(cells, before) != 0);
}

/** Returns false if out of memory. */
export function spend(open: i32): bool {
  spent = unshared = prepend(<usize>open, spent);
  set(cells, open, <i32>spent);
  return spent != 0;
}

/** Undoes the latest `spend`. */
export function refund(): void {
  const cell = changetype<Cell>(spent);
  if (spent == unshared) freeCell = spent;
  set(cells, <i32>cell.value, 0);
  spent = cell.rest;
}

export function forgetReached(): void {
  memory.fill(table, 0, slots * SLOT);
  filled = 0;
}

/** `first` is the first recent operation. */
export function wasReached(keyA: u64, keyB: u64, first: i32): bool {
  for (let at = load<usize>(slotOf(keyA, keyB), 16); at != 0; at = changetype<Cell>(at).rest) {
    if (isSpent(changetype<Cell>(at).value, first)) return true;
  }
  return false;
}

/** Whether all operations of the list are spent now, or no longer recent. */
function isSpent(list: usize, first: i32): bool {
  for (let at = list; at != 0; at = changetype<Cell>(at).rest) {
    addWork(1);
    const open = <i32>changetype<Cell>(at).value;
    const own = <usize>get(cells, open);
    if (own == at) return true;
    // A search that leaves out operations refutes nothing, so it need not look at those that were spent even earlier.
    if (open < first) return true;
    if (own == 0) return false;
  }
  return true;
}

/** Returns false if out of memory. */
export function noteReached(keyA: u64, keyB: u64): bool {
  if (filled >= (slots / 10) * 7 && !grow()) return false;
  const slot = slotOf(keyA, keyB);
  if (load<u64>(slot) == 0) filled++;
  const sets = prepend(spent, load<usize>(slot, 16));
  store<u64>(slot, keyA);
  store<u64>(slot, keyB, 8);
  store<usize>(slot, sets, 16);
  unshared = 0;
  return sets != 0;
}

/** Returns 0 if out of memory. */
function prepend(value: usize, rest: usize): usize {
  if (freeCell == blockEnd) {
    const block = allocate(BLOCK_BYTES);
    if (block == 0) return 0;
    freeCell = block;
    blockEnd = block + BLOCK_BYTES;
  }
  const cell = changetype<Cell>(freeCell);
  freeCell += offsetof<Cell>();
  cell.value = value;
  cell.rest = rest;
  return changetype<usize>(cell);
}

function slotOf(keyA: u64, keyB: u64): usize {
  return findSlot(table, slots, SLOT, keyA, keyB);
}

function grow(): bool {
  const larger = doubled(table, slots, SLOT);
  if (larger == 0) return false;
  table = larger;
  slots <<= 1;
  return true;
}

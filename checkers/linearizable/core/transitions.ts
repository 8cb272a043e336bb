/**
 * The transition table: the state that follows from each state and class of operations. It is filled on demand, and
 * asks the host once for each missing pair. A small table is dense, with one row for each state. A larger one is
 * hashed.
 */
import { AVOIDS, GENERAL, kindOf, PRODUCES, producedBy, REQUIRES, requiredBy } from './classes';
import { mix } from './hash';
import { allocate, get, set } from './memory';

export const ILLEGAL: i32 = -1;
/** All four bytes are equal, so `memory.fill` can initialise a table. */
const UNKNOWN: i32 = 0x80808080;
const UNKNOWN_BYTE: u8 = 0x80;
export const EXHAUSTED: i32 = -3;

/** A larger table would be mostly empty, and clearing it would take longer than hashing. */
const DENSE_BYTES: u64 = 128 << 10;
const FIRST_ROWS: i32 = 16;
const FIRST_SLOTS: usize = 1 << 12;
/** A table that may forget is emptied at this size. A search seldom returns to old states, and a large table is slow. */
const FORGETFUL_SLOTS: usize = 1 << 17;
/** The work of a step of the model, and of one that also makes a state and its key. A look into the table is 1. */
const STEP_WORK: i32 = 6;
const CHANGE_WORK: i32 = 60;

/**
 * Implemented by the host. Returns the next state, or ILLEGAL. If `operationClass` is `classCount` or more, the
 * question is whether class `operationClass - classCount` can still become legal after this state. The answer is then
 * ILLEGAL or any state.
 */
// @ts-ignore: decorator
@external('host', 'transition')
declare function askHost(state: i32, operationClass: i32): i32;

/** Twice the number of classes: one half for transitions, the other half for `canBecomeLegal`. */
let classes: i32 = 0;

/** For each class, 1 if it was illegal in some state so far. */
let illegalFlags: usize = 0;

let rows: i32 = 0;
let dense: usize = 0;

let keys: usize = 0;
let values: usize = 0;
let slots: usize = 0;
let count: usize = 0;

let mayForget: bool = false;
let work: i64 = 0;

/** An estimate of the time that the search has taken, which is the same on every machine. */
export function workDone(): f64 {
  return <f64>work;
}

// @ts-ignore: decorator
@inline
export function addWork(amount: i32): void {
  work += amount;
}

export function resetTransitions(classCount: i32, isForgetful: bool): bool {
  mayForget = isForgetful;
  work = 0;
  classes = 2 * classCount;
  rows = 0;
  dense = 0;
  keys = 0;
  illegalFlags = allocate(<usize>classes);
  if (illegalFlags == 0) return false;
  memory.fill(illegalFlags, 0, <usize>classes);
  if (<u64>FIRST_ROWS * <u64>classes * 4 > DENSE_BYTES) return startHashed(FIRST_SLOTS);
  dense = denseTable(FIRST_ROWS);
  rows = FIRST_ROWS;
  return dense != 0;
}

/** Returns the next state, ILLEGAL, or EXHAUSTED if out of memory. */
// @ts-ignore: decorator
@inline
export function transition(state: i32, operationClass: i32): i32 {
  addWork(1);
  const kind = kindOf(operationClass);
  if (kind == GENERAL) return lookUp(state, operationClass);
  if (kind == PRODUCES) return producedBy(operationClass);
  const named = requiredBy(operationClass);
  if (kind == AVOIDS) return state == named ? ILLEGAL : state;
  if (state != named) return ILLEGAL;
  return kind == REQUIRES ? state : producedBy(operationClass);
}

/** Whether the class can become legal after this state or a later one. True if the model does not know. */
export function canBecomeLegal(state: i32, operationClass: i32): bool {
  return lookUp(state, operationClass + (classes >> 1)) >= 0;
}

// @ts-ignore: decorator
@inline
function lookUp(state: i32, operationClass: i32): i32 {
  if (dense != 0 && state < rows) {
    const known = get(dense, state * classes + operationClass);
    if (known != UNKNOWN) return known;
  }
  return transitionSlow(state, operationClass);
}

function transitionSlow(state: i32, operationClass: i32): i32 {
  while (dense != 0 && state >= rows) if (!growDense()) return EXHAUSTED;
  if (dense != 0) {
    const next = askAndNote(state, operationClass);
    set(dense, state * classes + operationClass, next);
    return next;
  }
  const key = keyOf(state, operationClass);
  let at = <usize>mix(key) & (slots - 1);
  for (;;) {
    const found = load<u64>(keys + (at << 3));
    if (found == key) return get(values, <i32>at);
    if (found == 0) break;
    at = (at + 1) & (slots - 1);
  }
  const next = askAndNote(state, operationClass);
  store<u64>(keys + (at << 3), key);
  set(values, <i32>at, next);
  if (++count > slots >> 1 && !growHashed()) return EXHAUSTED;
  return next;
}

function askAndNote(state: i32, operationClass: i32): i32 {
  const next = askHost(state, operationClass);
  addWork(next < 0 || next == state ? STEP_WORK : CHANGE_WORK);
  if (next < 0) store<u8>(illegalFlags + <usize>operationClass, 1);
  return next;
}

/** Whether the class may be illegal in some state, as far as the search knows. */
// @ts-ignore: decorator
@inline
export function mayBeIllegal(operationClass: i32): bool {
  const kind = kindOf(operationClass);
  return kind == GENERAL ? load<u8>(illegalFlags + <usize>operationClass) != 0 : kind != PRODUCES;
}

/** Adds 1, because 0 marks a free slot. */
// @ts-ignore: decorator
@inline
function keyOf(state: i32, operationClass: i32): u64 {
  return (((<u64>(<u32>state)) << 32) | <u64>(<u32>operationClass)) + 1;
}

function denseTable(rowCount: i32): usize {
  const cells = <usize>rowCount * <usize>classes;
  const table = allocate(cells << 2);
  if (table == 0) return 0;
  memory.fill(table, UNKNOWN_BYTE, cells << 2);
  return table;
}

function growDense(): bool {
  const wanted = rows * 2;
  if (<u64>wanted * <u64>classes * 4 > DENSE_BYTES) return moveToHashed();
  const larger = denseTable(wanted);
  if (larger == 0) return false;
  memory.copy(larger, dense, (<usize>rows * <usize>classes) << 2);
  dense = larger;
  rows = wanted;
  return true;
}

function moveToHashed(): bool {
  const old = dense;
  if (!startHashed(FIRST_SLOTS)) return false;
  dense = 0;
  for (let state = 0; state < rows; state++) {
    for (let c = 0; c < classes; c++) {
      const next = get(old, state * classes + c);
      if (next == UNKNOWN) continue;
      insert(keyOf(state, c), next);
      if (++count > slots >> 1 && !growHashed()) return false;
    }
  }
  return true;
}

function startHashed(slotCount: usize): bool {
  keys = allocate(slotCount << 3);
  values = allocate(slotCount << 2);
  if (keys == 0 || values == 0) return false;
  memory.fill(keys, 0, slotCount << 3);
  slots = slotCount;
  count = 0;
  return true;
}

function growHashed(): bool {
  if (mayForget && slots >= FORGETFUL_SLOTS) {
    memory.fill(keys, 0, slots << 3);
    count = 0;
    return true;
  }
  const oldKeys = keys;
  const oldValues = values;
  const oldSlots = slots;
  const oldCount = count;
  if (!startHashed(slots << 1)) return false;
  for (let i: usize = 0; i < oldSlots; i++) {
    const key = load<u64>(oldKeys + (i << 3));
    if (key != 0) insert(key, get(oldValues, <i32>i));
  }
  count = oldCount;
  return true;
}

function insert(key: u64, value: i32): void {
  let at = <usize>mix(key) & (slots - 1);
  while (load<u64>(keys + (at << 3)) != 0) at = (at + 1) & (slots - 1);
  store<u64>(keys + (at << 3), key);
  set(values, <i32>at, value);
}

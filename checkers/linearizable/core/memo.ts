/**
 * The configurations that the just-in-time search has refuted. A configuration is also refuted if it is no better than
 * a refuted one with the same fingerprints. It is better if its last overwriting operation came later, so that more
 * operations can be absorbed; if it has used fewer operations of unknown outcome; or if it has fewer burdens (see
 * burdens.ts). A configuration is stored when the search leaves it, because it cannot occur again below itself. So a
 * history without dead ends needs no memory. If both fingerprints collide, a legal order can be missed, but an illegal
 * one is never accepted.
 */
import { burdensAt, burdenWords, gatherBurdens } from './burdens';
import { allocate, get, set } from './memory';
import { groups, largestGroup, usedOf } from './optional';
import { ANTICHAIN_IGNORES_BURDENS, ANTICHAIN_IGNORES_USES, BROKEN, MEMO_IGNORES_ABSORPTION } from './rules';
import { doubled, findSlot } from './slots';
import { addWork } from './transitions';

const FIRST_SLOTS: usize = 1 << 10;
/** Size of a slot in bytes: two fingerprints, the last overwriting operation, and the first record. */
const SLOT: usize = 24;
/** With more groups of operations of unknown outcome than this, their use is hashed instead of compared. */
const MAX_GROUPS: i32 = 32;
const MAX_IN_GROUP: i32 = 65535;

let table: usize = 0;
let slots: usize = 0;
let entries: usize = 0;
let growable: bool = true;

/**
 * Linked lists of records, one list for each pair of fingerprints. A record has the next record, the last overwriting
 * operation, the burdens, and the number of used operations for each group.
 */
let records: usize = 0;
let recordBytes: usize = 0;
let recordCount: i32 = 0;
let recordCapacity: i32 = 0;
let freeRecord: i32 = 0;
let words: i32 = 0;
let comparedGroups: i32 = 0;

export function resetMemo(): bool {
  slots = FIRST_SLOTS;
  table = allocate(slots * SLOT);
  records = 0;
  recordCapacity = 0;
  recordBytes = 0;
  growable = true;
  return table != 0;
}

/** Forgets all configurations, but keeps the memory of the table. */
export function startMemo(comparesUses: bool): void {
  memory.fill(table, 0, slots * SLOT);
  entries = 0;
  recordCount = 1;
  freeRecord = 0;
  comparedGroups = comparesUses && groups() <= MAX_GROUPS && largestGroup() <= MAX_IN_GROUP ? groups() : 0;
  words = burdenWords();
  const wantedBytes: usize = 8 + (<usize>words << 2) + ((<usize>comparedGroups * 2 + 3) & ~3);
  if (wantedBytes == recordBytes) return;
  recordBytes = wantedBytes;
  recordCapacity = 0;
}

/** Whether used operations of unknown outcome are compared. If so, they must not be part of the fingerprint. */
export function comparesUses(): bool {
  return comparedGroups > 0;
}

/** Whether this configuration, or one that is at least as good, was refuted. */
export function isRefuted(keyA: u64, keyB: u64, lastOverwrite: i32, blocked: i32): bool {
  const slot = slotOf(keyA, keyB);
  if (load<u64>(slot) == 0) return false;
  const ignoresAbsorption = BROKEN == MEMO_IGNORES_ABSORPTION;
  if (comparesNothing()) return load<i32>(slot, 16) >= lastOverwrite || ignoresAbsorption;
  gatherBurdens(blocked);
  for (let record = load<i32>(slot, 20); record != 0; record = load<i32>(recordAt(record))) {
    const at = recordAt(record);
    addWork(2);
    const recordOverwrite = load<i32>(at, 4);
    if ((recordOverwrite >= lastOverwrite || ignoresAbsorption) && isAtLeastAsGood(at)) return true;
  }
  return false;
}

/** Stores that this configuration is refuted. Returns false if out of memory. */
export function noteRefuted(keyA: u64, keyB: u64, lastOverwrite: i32, blocked: i32): bool {
  let slot = slotOf(keyA, keyB);
  const isNew = load<u64>(slot) == 0;
  if (isNew) {
    if (entries >= (slots / 10) * 6) {
      if (growable) growable = grow();
      if (!growable && entries >= (slots / 10) * 9) return false;
      slot = slotOf(keyA, keyB);
    }
    store<u64>(slot, keyA);
    store<u64>(slot, keyB, 8);
    store<i32>(slot, lastOverwrite, 16);
    store<i32>(slot, 0, 20);
    entries++;
  }
  if (comparesNothing()) {
    if (load<i32>(slot, 16) < lastOverwrite) store<i32>(slot, lastOverwrite, 16);
    return true;
  }
  gatherBurdens(blocked);
  if (!isNew) dropRedundant(slot, lastOverwrite);
  return addRecord(slot, lastOverwrite);
}

// @ts-ignore: decorator
@inline
function comparesNothing(): bool {
  return words == 0 && comparedGroups == 0;
}

/** Removes the records that refute nothing more than the new record will refute. */
function dropRedundant(slot: usize, lastOverwrite: i32): void {
  let link = slot + 20;
  for (let record = load<i32>(link); record != 0; ) {
    const at = recordAt(record);
    const next = load<i32>(at);
    if (load<i32>(at, 4) <= lastOverwrite && isRedundant(at)) {
      store<i32>(link, next);
      store<i32>(at, freeRecord);
      freeRecord = record;
    } else {
      link = at;
    }
    record = next;
  }
}

/**
 * Whether the refuted configuration of this record is at least as good as the current one: it has used no more
 * operations, and has no other burdens. The overwriting operations that only the current one has placed can be absorbed
 * in the record's configuration, because they were called before its last overwriting operation.
 */
function isAtLeastAsGood(record: usize): bool {
  const burdens = burdensAt();
  for (let group: i32 = 0; group < comparedGroups; group++) {
    if (<i32>load<u16>(countAt(record, group)) > usedOf(group)) return BROKEN == ANTICHAIN_IGNORES_USES;
  }
  for (let word: i32 = 0; word < words; word++) {
    if (get(record + 8, word) & ~get(burdens, word)) return BROKEN == ANTICHAIN_IGNORES_BURDENS;
  }
  return true;
}

/**
 * The reverse of `isAtLeastAsGood`. Requires equal burdens, because the bits of an old record can stand for operations
 * that are no longer known.
 */
function isRedundant(record: usize): bool {
  const burdens = burdensAt();
  for (let group: i32 = 0; group < comparedGroups; group++) {
    if (<i32>load<u16>(countAt(record, group)) < usedOf(group)) return false;
  }
  for (let word: i32 = 0; word < words; word++) {
    if (get(record + 8, word) != get(burdens, word)) return false;
  }
  return true;
}

function addRecord(slot: usize, lastOverwrite: i32): bool {
  let record = freeRecord;
  if (record != 0) {
    freeRecord = load<i32>(recordAt(record));
  } else {
    if (recordCount >= recordCapacity && !growRecords()) return false;
    record = recordCount;
    recordCount++;
  }
  const at = recordAt(record);
  store<i32>(at, load<i32>(slot, 20));
  store<i32>(at, lastOverwrite, 4);
  memory.copy(at + 8, burdensAt(), <usize>words << 2);
  for (let group: i32 = 0; group < comparedGroups; group++) store<u16>(countAt(at, group), <u16>usedOf(group));
  store<i32>(slot, record, 20);
  return true;
}

// @ts-ignore: decorator
@inline
function countAt(record: usize, group: i32): usize {
  return record + 8 + (<usize>words << 2) + (<usize>group << 1);
}

// @ts-ignore: decorator
@inline
function recordAt(record: i32): usize {
  return records + <usize>record * recordBytes;
}

function growRecords(): bool {
  const capacity: i32 = recordCapacity == 0 ? 1024 : recordCapacity << 1;
  if (<u64>capacity * <u64>recordBytes >= 1 << 31) return false;
  const larger = allocate(<usize>capacity * recordBytes);
  if (larger == 0) return false;
  if (recordCapacity != 0) memory.copy(larger, records, <usize>recordCount * recordBytes);
  records = larger;
  recordCapacity = capacity;
  return true;
}

function grow(): bool {
  const larger = doubled(table, slots, SLOT);
  if (larger == 0) return false;
  table = larger;
  slots <<= 1;
  return true;
}

function slotOf(keyA: u64, keyB: u64): usize {
  return findSlot(table, slots, SLOT, keyA, keyB);
}

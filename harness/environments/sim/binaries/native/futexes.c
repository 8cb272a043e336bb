/* The waits behind mutexes, conditions and semaphores. The seed chooses which waiter is woken. */
#include "layer.h"

enum { SPACE_SHIFT = 48 };

/* Processes may map a file at different addresses. Other shared memory comes from a fork, and has one address. */
static long key_of(const int *address, int operation) {
  const struct mapping *mapping = operation & FUTEX_PRIVATE_FLAG ? nullptr : mapping_at((long)address);
  if (mapping && mapping->is_shared)
    return -((mapping->file->slot << SLOT_BITS) + mapping->offset + (long)address - mapping->start);
  long space = operation & FUTEX_PRIVATE_FLAG ? self->process->space - node->spaces + 1 : 0;
  return space << SPACE_SHIFT | (long)address;
}

/* Gives waiters another key. The key 0 wakes them. */
static long move_waiters(long key, long new_key, int most, uint32_t bits) {
  long moved = 0, first = draw(&node->schedule_seed) >> 32;
  for (int i = 0; i < node->thread_count; i++) {
    struct thread *thread = node->threads + (first + i) % node->thread_count;
    if (!thread->id || thread->call.futex != key || !(thread->call.futex_bits & bits)) continue;
    /* Another process may have memory of its own at this address. Its waiter must not use up the wake-up. */
    bool is_certain = key < 0 || thread->process->space == self->process->space;
    if (is_certain && most-- <= 0) continue;
    thread->call.futex = is_certain ? new_key : 0;
    thread->is_runnable |= !thread->call.futex;
    moved++;
  }
  return moved;
}

static long wait_at(const int *address, int operation, int value, const struct timespec *time, uint32_t bits) {
  if (self->call.is_retry) return self->call.futex ? block_for(0, -ETIMEDOUT) : 0;
  if (is_bad_time(time) || !bits) return -EINVAL;
  if (*address != value) return -EAGAIN;
  self->call.futex = key_of(address, operation);
  self->call.futex_bits = bits;
  self->call.is_restartable = !time;
  if (!time || (operation & FUTEX_CMD_MASK) == FUTEX_WAIT) return block_for(ns_of(time), -ETIMEDOUT);
  return block_for(ns_until(time, operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC), -ETIMEDOUT);
}

long sys_futex(int *address, int operation, int value, struct timespec *time, int *other, int third) {
  const uint32_t any = FUTEX_BITSET_MATCH_ANY;
  int command = operation & FUTEX_CMD_MASK;
  long key = key_of(address, operation);
  if ((long)address % sizeof *address) return -EINVAL;
  switch (command) {
  case FUTEX_WAIT: return wait_at(address, operation, value, time, any);
  case FUTEX_WAIT_BITSET: return wait_at(address, operation, value, time, third);
  case FUTEX_WAKE: return move_waiters(key, 0, MAX(value, 1), any);
  case FUTEX_WAKE_BITSET: return third ? move_waiters(key, 0, MAX(value, 1), third) : -EINVAL;
  case FUTEX_REQUEUE:
  case FUTEX_CMP_REQUEUE: {
    if (command == FUTEX_CMP_REQUEUE && *address != third) return -EAGAIN;
    long woken = move_waiters(key, 0, value, any);
    return woken + move_waiters(key, key_of(other, operation), (long)time, any);
  }
  default: return gap("with the operation %", command, ENOSYS);
  }
}

/* Marks the robust mutexes of a thread that ends, so that their next owner learns of it. */
void abandon_mutexes(const struct thread *thread) {
  struct robust_list_head head;
  if (!thread->robust_list || !try_copy(&head, thread->robust_list, sizeof head)) return;
  char *entry = (char *)head.list.next;
  for (int left = ROBUST_LIST_LIMIT, value; left > 0 && entry != (char *)thread->robust_list; left--) {
    int *address = (int *)(entry + head.futex_offset);
    if (!try_copy(&value, address, sizeof value) || !try_copy(&entry, entry, sizeof entry)) return;
    if ((value & FUTEX_TID_MASK) != thread->id) continue;
    value = (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED;
    try_copy(address, &value, sizeof value);
    sys_futex(address, FUTEX_WAKE, 1, nullptr, nullptr, 0);
  }
}

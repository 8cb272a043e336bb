/*
 * Chooses all addresses, so that they repeat although containers do not let us turn off their randomisation. These
 * calls are quiet, because their number depends on details such as the length of a path.
 */
#include "layer.h"

#define HEAP_START 0x0f0000000000L
#define MAPS_START 0x100000000000L
#define MAPS_END 0x500000000000L
/* A file of the machine takes a multiple of this, so that a longer /etc/ld.so.cache moves no later address. */
#define FILE_UNIT (1L << 24)

enum { LOWEST_ADDRESS = 65536, LAST_HINT = 23 };

static long next_address, heap_end;

static bool is_outside(long address, long size) {
  self->call.is_quiet = true;
  tell_dirty_pages();
  return address < 0 || size < 0 || size > LAYER_BASE - address;
}

static long map_anywhere(long hint, long size, int protection, int flags, long fd, long offset) {
  long result = -EEXIST, step = ROUND_UP(size, fd < 0 || fd == STORE_FD ? PAGE : FILE_UNIT);
  flags |= MAP_FIXED_NOREPLACE;
  if (hint >= LOWEST_ADDRESS && !is_outside(hint, size))
    result = REAL(mmap, hint & -PAGE, size, protection, flags, fd, offset);
  for (; result == -EEXIST; step *= 2) {
    if (step > MAPS_END - MAPS_START) return -ENOMEM;
    if (next_address + size > MAPS_END) next_address = MAPS_START;
    result = REAL(mmap, next_address, size, protection, flags, fd, offset);
    next_address += step;
  }
  return result == -ENOMEM ? gap("for % bytes, which this machine refused", size, ENOMEM) : result;
}

long map(long address, long size, int protection, int flags, struct object *file, long offset) {
  bool is_fixed = flags & (MAP_FIXED | MAP_FIXED_NOREPLACE);
  if (is_outside(0, size) || flags & MAP_HUGETLB) return -ENOMEM;
  if (is_fixed && is_outside(address, size))
    return flags & MAP_FIXED ? gap("at the address %", address, ENOMEM) : -EEXIST;
  if (flags & MAP_32BIT) return gap("with MAP_32BIT", 0, ENOMEM);
  if (file && offset + size > 1L << SLOT_BITS) return gap("for % bytes of a file", offset + size, ENOMEM);
  if (is_fixed) spare_range(address, size);
  if (file && protection & PROT_EXEC && !(file->slot && flags & MAP_SHARED)) note_new_code();
  long fd = file ? file->fd : -1, position = file ? (file->slot << SLOT_BITS) + offset : offset;
  flags = (flags & ~(MAP_LOCKED | MAP_POPULATE)) | MAP_NORESERVE;
  long start = is_fixed ? REAL(mmap, address, size, protection, flags, fd, position)
                        : map_anywhere(address, size, protection, flags, fd, position);
  if (start < 0) return start;
  long end = start + ROUND_UP(size, PAGE);
  if (is_fixed) remove_mappings(start, end);
  if (file && file->slot) add_mapping((struct mapping){start, end, offset, protection, flags & MAP_SHARED, file, 0});
  return start;
}

void clear_memory(void) {
  sys_munmap(0, LAYER_BASE);
  next_address = MAPS_START;
  heap_end = HEAP_START;
}

long sys_mmap(long address, long size, int protection, int flags, int fd, long offset) {
  if (flags & MAP_ANONYMOUS) return map(address, size, protection, flags, nullptr, offset);
  struct object *file = object_at(fd);
  if (!file || file->flags & O_PATH) return -EBADF;
  if (!file->fd) return FORWARD;
  if (offset < 0) return -EINVAL;
  bool writes = flags & MAP_SHARED && protection & PROT_WRITE;
  if (!(file->state & READS_HERE) || (writes && !(file->state & WRITES_HERE))) return -EACCES;
  return map(address, size, protection, flags, file, offset);
}

long sys_munmap(long address, long size) {
  spare_range(address, size);
  long error = is_outside(address, size) ? -EINVAL : REAL(munmap, address, size);
  if (!error) remove_mappings(address, address + ROUND_UP(size, PAGE));
  return error;
}

long sys_mprotect(long address, long size, int protection) {
  const struct mapping *mapping = mapping_at(address);
  if (mapping && mapping->is_shared && protection & PROT_WRITE && !(mapping->file->state & WRITES_HERE)) return -EACCES;
  spare_range(address, size);
  long error = is_outside(address, size) ? -ENOMEM : REAL(mprotect, address, size, protection & ~PROT_GROWSDOWN);
  if (!error) protect_mappings(address, address + ROUND_UP(size, PAGE), protection);
  return error;
}

static long remap(long address, long size, long new_size, int flags, long wanted) {
  if (flags & MREMAP_FIXED)
    return is_outside(wanted, new_size) ? -EINVAL : REAL(mremap, address, size, new_size, flags, wanted);
  long start = REAL(mremap, address, size, new_size, 0);
  if (start != -ENOMEM || !flags) return start;
  start = map(0, new_size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, nullptr, 0);
  return start < 0 ? start : REAL(mremap, address, size, new_size, flags | MREMAP_FIXED, start);
}

long sys_mremap(long address, long size, long new_size, int flags, long wanted) {
  if (flags & ~(MREMAP_MAYMOVE | MREMAP_FIXED)) return gap("with the flags %", flags, EINVAL);
  spare_range(address, size);
  if (flags & MREMAP_FIXED) spare_range(wanted, new_size);
  if (mapping_at(address)) lift_ends_of_files();
  long start = is_outside(address, size) ? -EFAULT : remap(address, size, new_size, flags, wanted);
  if (start < 0) return start;
  const struct mapping *found = mapping_at(address);
  struct mapping moved = found ? *found : (struct mapping){0};
  moved.offset += address - moved.start;
  moved.start = start;
  moved.end = start + ROUND_UP(new_size, PAGE);
  if (found) moved.file->references++;
  remove_mappings(address, address + ROUND_UP(size, PAGE));
  remove_mappings(moved.start, moved.end);
  if (!found) return start;
  add_mapping(moved);
  release(moved.file);
  return start;
}

long sys_madvise(long address, long size, int advice) {
  if (is_outside(address, size)) return -ENOMEM;
  spare_range(address, size);
  switch (advice) {
  /* After MADV_FREE, the content would depend on the free memory of the machine. */
  case MADV_FREE: return REAL(madvise, address, size, MADV_DONTNEED);
  case MADV_REMOVE:
    return mapping_at(address) ? gap("with MADV_REMOVE", 0, EINVAL) : REAL(madvise, address, size, advice);
  case MADV_DONTNEED:
  case MADV_DONTFORK:
  case MADV_DOFORK:
  case MADV_WIPEONFORK:
  case MADV_KEEPONFORK: return REAL(madvise, address, size, advice);
  default: return advice < 0 || advice > LAST_HINT ? -EINVAL : REAL(madvise, address, size, MADV_NORMAL);
  }
}

/* The simulated machine has all pages in memory. */
long sys_mincore(long address, long size, char *pages) {
  long error = is_outside(address, size) ? -ENOMEM : REAL(mincore, address, size, pages);
  if (!error) memset(pages, 1, ROUND_UP(size, PAGE) / PAGE);
  return error;
}

/* Each try of the call syncs the next mapping in the range. */
long sys_msync(long address, long size, int flags) {
  if (self->call.hold == HELD) return BLOCKS;
  long error = self->call.hold == RELEASED ? self->call.hold_result : REAL(msync, address, size, flags);
  long next = address + self->call.progress;
  const struct mapping *mapping = first_shared_mapping(next, address + size);
  if (error || !mapping || !(flags & MS_SYNC)) return error;
  long end = MIN(address + size, mapping->end), shift = mapping->offset - mapping->start;
  self->call.progress = end - address;
  self->call.hold = NOT_HELD;
  return sync_file(mapping->file, MAX(next, mapping->start) + shift, end + shift);
}

long sys_brk(long end) {
  self->call.is_quiet = true;
  if (end < HEAP_START || end >= MAPS_START) return heap_end;
  long mapped = ROUND_UP(heap_end, PAGE), wanted = ROUND_UP(end, PAGE);
  int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
  if (wanted > mapped && map(mapped, wanted - mapped, PROT_READ | PROT_WRITE, flags, nullptr, 0) < 0) return heap_end;
  if (wanted < mapped) sys_munmap(wanted, mapped - wanted);
  heap_end = end;
  return end;
}

/*
 * The contents of files. Those of the node are in memory, and each write also goes to the simulation, which decides
 * what survives a crash. Those of the machine are only read. The simulation has all names.
 */
#include "layer.h"
#include <unistd.h>

#define SLOT_SIZE (1L << SLOT_BITS)

/* Reads into the chunk. A negative position stands for the offset of the file, here and in write_file. */
long read_file(struct object *file, long size, long position) {
  long start = position < 0 ? file->offset : position;
  if (file->slot) size = MIN(size, node->sizes[file->slot] - start);
  self->call.is_quiet = !(file->state & IS_ON_DISK);
  if (size <= 0) return 0;
  size = REAL(pread64, file->fd, node->chunk, size, file->slot * SLOT_SIZE + start);
  if (size > 0 && position < 0) file->offset += size;
  return size;
}

static void set_size(long slot, long size) {
  node->resizes += ROUND_UP(size, PAGE) != ROUND_UP(node->sizes[slot], PAGE);
  node->sizes[slot] = size;
}

void store(long slot, long position, const char *bytes, long size) {
  if (REAL(pwrite64, STORE_FD, bytes, size, slot * SLOT_SIZE + position) != size)
    give_up("has more data than fits into the memory of this machine", 0);
  set_size(slot, MAX(node->sizes[slot], position + size));
}

long write_file(struct object *file, long size, long position) {
  long start = position < 0 ? file->offset : position;
  if (file->flags & O_APPEND) start = node->sizes[file->slot];
  if (!size) return 0;
  if (start > SLOT_SIZE - size) return gap("behind byte % of a file", SLOT_SIZE, EFBIG);
  if (node->is_disk_full && file->state & IS_ON_DISK && start + size > node->sizes[file->slot])
    return ask(CALL_REFUSED, VALUES(0));
  store(file->slot, start, node->chunk, size);
  tell(NOTE_WROTE, VALUES(index_of(file), start, node->now_ns), node->chunk, size);
  self->call.written_end = start + size;
  if (position < 0) file->offset = start + size;
  return size;
}

void resize(long slot, long size) {
  long kept = MIN(size, node->sizes[slot]);
  REAL(fallocate, STORE_FD, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, slot * SLOT_SIZE + kept, SLOT_SIZE - kept);
  set_size(slot, size);
}

/* Syncs whole pages. The one before the file stands for its inode, and no file for all. DO_SYNCED comes with the id. */
void begin_sync(const struct object *file, long id, long start, long end) {
  tell_dirty_pages();
  tell(NOTE_SYNC, VALUES(file ? index_of(file) : -1, id, start & -PAGE, ROUND_UP(end, PAGE)), nullptr, 0);
}

/* Only this thread waits for the disk, so another one can answer a client too early. */
long sync_file(struct object *file, long start, long end) {
  if (self->call.hold == NOT_HELD) {
    begin_sync(file, self->id, start, end);
    self->call.hold = HELD;
  }
  return self->call.hold == HELD ? BLOCKS : self->call.hold_result;
}

static long sync_from(int fd, long start) {
  struct object *file = object_at(fd);
  if (self->call.hold != NOT_HELD) return sync_file(file, start, SLOT_SIZE);
  if (!file || file->flags & O_PATH) return -EBADF;
  return file->type == FILE_OBJECT ? sync_file(file, start, SLOT_SIZE) : -EINVAL;
}

long sys_fsync(int fd) { return sync_from(fd, -PAGE); }
long sys_fdatasync(int fd) { return sync_from(fd, 0); }

long sys_syncfs(int fd) {
  bool is_open = object_at(fd) && !(object_at(fd)->flags & O_PATH);
  return is_open || self->call.hold != NOT_HELD ? sync_file(nullptr, 0, 0) : -EBADF;
}

/* As on Linux, it reports no error. */
long sys_sync() { return sync_file(nullptr, 0, 0) == BLOCKS ? BLOCKS : 0; }

long sys_lseek(int fd, long offset, int whence) {
  struct object *file = object_at(fd);
  if (!file || file->flags & O_PATH) return -EBADF;
  if (!file->fd) return file->type == STREAM ? -ESPIPE : FORWARD;
  long size = file->slot ? node->sizes[file->slot] : REAL(lseek, file->fd, 0, SEEK_END);
  self->call.is_quiet = !(file->state & IS_ON_DISK);
  if (whence < SEEK_SET || whence > SEEK_HOLE) return -EINVAL;
  if (whence >= SEEK_DATA && (offset < 0 || offset >= size)) return -ENXIO;
  if (whence == SEEK_CUR) offset += file->offset;
  if (whence == SEEK_END) offset += size;
  if (whence == SEEK_HOLE) offset = size;
  if (offset < 0) return -EINVAL;
  file->offset = offset;
  return offset;
}

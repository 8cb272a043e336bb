/* All forms of read and write. The bytes pass through the chunk of the node, so each kind of object has one form. */
#include "layer.h"

enum { MAX_PARTS = 1024, AT_OFFSET = -1, SECTOR_SIZE = 512 };

struct transfer {
  int fd;
  const struct iovec *parts;
  long count, position;
  int flags;
  void *name;
  long name_size; /* For a read, its address. */
  struct msghdr *message;
  bool is_truncated;
};
#define TRANSFER(...) (&(struct transfer){.fd = fd, .parts = __VA_ARGS__})
#define ONE_PART (&(struct iovec){bytes, size}), 1

/* Returns the size, or why the transfer is impossible. */
static long size_of(const struct transfer *transfer, const struct object *object) {
  long size = 0;
  self->call.is_transfer = true;
  if (!object) return -EBADF;
  if (transfer->position >= 0 && object->type != FILE_OBJECT) return -ESPIPE;
  if (transfer->count < 0 || transfer->count > MAX_PARTS) return -EINVAL;
  if (transfer->flags & (MSG_OOB | MSG_ERRQUEUE | MSG_FASTOPEN))
    return gap("with the flags %", transfer->flags, EINVAL);
  for (long i = 0; i < transfer->count && size >= 0; i++) size += transfer->parts[i].iov_len;
  return size < 0 ? -EINVAL : size;
}

/* Copies between the chunk and the parts, behind those bytes that the call has already moved. */
static bool copy_parts(const struct transfer *transfer, long size, bool to_chunk) {
  long skipped = self->call.progress, done = 0;
  for (const struct iovec *part = transfer->parts; done < size; part++) {
    long start = MIN(skipped, (long)part->iov_len), length = MIN(size - done, (long)part->iov_len - start);
    char *theirs = (char *)part->iov_base + start, *ours = node->chunk + done;
    if (!try_copy(to_chunk ? ours : theirs, to_chunk ? theirs : ours, length)) return false;
    skipped -= start;
    done += length;
  }
  return true;
}

/*
 * O_DIRECT moves whole sectors, as on ext4 and XFS. Each buffer must be aligned to a sector, too, which is the default
 * of Linux for a device (queue/dma_alignment).
 */
static bool is_unaligned(const struct transfer *transfer, const struct object *file, long size, bool writes) {
  if (!(file->flags & O_DIRECT) || !(file->state & IS_ON_DISK) || size <= 0) return false;
  long start = transfer->position < 0 ? file->offset : transfer->position, end = node->sizes[file->slot];
  if (writes && file->flags & O_APPEND) start = end;
  size_t bits = start;
  for (const struct iovec *part = transfer->parts; part < transfer->parts + transfer->count; part++)
    if (part->iov_len) bits |= (size_t)part->iov_base | part->iov_len;
  return bits % SECTOR_SIZE && (writes ? file->state & WRITES_HERE : file->state & READS_HERE && start < end);
}

static long position_of(const struct transfer *transfer) {
  return transfer->position < 0 ? AT_OFFSET : transfer->position + self->call.progress;
}

static bool reads_here(const struct object *object) {
  return object->state & READS_HERE || object->start < object->end;
}

static long forward(long call, const struct transfer *transfer, long size) {
  return ask(call, VALUES(transfer->fd, node->chunk, size, transfer->flags, transfer->name, transfer->name_size));
}

static long read_chunk(const struct transfer *transfer, struct object *object, long size) {
  if (!reads_here(object)) return forward(SYS_recvfrom, transfer, size);
  if (transfer->name) *(socklen_t *)transfer->name_size = 0;
  switch (object->type) {
  case FILE_OBJECT: return read_file(object, size, position_of(transfer));
  case COUNTER: return read_counter(object, size);
  case SIGNALS: return read_signals(object, size);
  default: return read_stream(object, size, transfer->flags);
  }
}

static long write_chunk(const struct transfer *transfer, struct object *object, long size) {
  tell_dirty_pages();
  if (!(object->state & WRITES_HERE)) size = forward(SYS_sendto, transfer, size);
  else if (object->type == FILE_OBJECT) size = write_file(object, size, position_of(transfer));
  else if (object->type == COUNTER) size = write_counter(object, size);
  else size = write_stream(object, size, transfer->flags);
  hash_bytes(node->chunk, size);
  return size;
}

static long progress_or(long result) { return result != BLOCKS && self->call.progress ? self->call.progress : result; }

static long read_bytes(struct transfer *transfer, struct object *object, long total) {
  long *done = &self->call.progress;
  for (;;) {
    bool is_stream = object->type == STREAM && reads_here(object), peeks = transfer->flags & MSG_PEEK;
    /* The error of a connection stays for the next call. */
    if (*done && object->type == STREAM && !is_stream) return *done;
    long wanted = MIN(total - *done, CHUNK_SIZE), size = read_chunk(transfer, object, wanted);
    if (size <= 0) return progress_or(size);
    if (!copy_parts(transfer, MIN(size, wanted), false)) {
      if (object->fd && transfer->position < 0) object->offset -= size;
      return progress_or(-EFAULT);
    }
    transfer->is_truncated = size > wanted;
    if (transfer->is_truncated) return transfer->flags & MSG_TRUNC ? size : wanted;
    if (is_stream && !peeks) consume(object, size);
    *done += size;
    bool has_more = is_stream ? transfer->flags & MSG_WAITALL || object->start < object->end : size == CHUNK_SIZE;
    if (*done == total || peeks || !has_more) return *done;
  }
}

static long read_all(struct transfer *transfer) {
  struct object *object = object_at(transfer->fd);
  long size = size_of(transfer, object);
  if (object && is_unaligned(transfer, object, size, false)) return -EINVAL;
  if (size >= 0)
    size = read_bytes(transfer, object, self->call.progress + size_before_rights(object, size - self->call.progress));
  if (size < 0) return size;
  if (transfer->message) transfer->message->msg_flags = transfer->is_truncated ? MSG_TRUNC : 0;
  take_rights(object, transfer->message, transfer->flags);
  return size;
}

static long synced_if_asked(struct object *object) {
  if (self->call.hold == NOT_HELD && !(object->slot && object->flags & O_DSYNC)) return self->call.progress;
  long error = sync_file(object, self->call.written_end - self->call.progress, self->call.written_end);
  return error ? error : self->call.progress;
}

static long write_all(const struct transfer *transfer) {
  struct object *object = object_at(transfer->fd);
  if (self->call.hold != NOT_HELD) return synced_if_asked(object);
  long total = size_of(transfer, object), *done = &self->call.progress;
  if (total < 0) return total;
  if (is_unaligned(transfer, object, total, true)) return -EINVAL;
  do {
    if (*done && object->type == STREAM && !(object->state & WRITES_HERE)) break;
    long size = MIN(total - *done, CHUNK_SIZE);
    size = copy_parts(transfer, size, true) ? write_chunk(transfer, object, size) : -EFAULT;
    if (size == BLOCKS || (size <= 0 && !*done)) return size;
    if (size <= 0) break;
    if (transfer->message && !*done) send_rights(object->peer, transfer->message->msg_control, size);
    *done += size;
  } while (*done < total);
  return synced_if_asked(object);
}

long sys_read(int fd, void *bytes, long size) { return read_all(TRANSFER(ONE_PART, AT_OFFSET)); }
long sys_write(int fd, void *bytes, long size) { return write_all(TRANSFER(ONE_PART, AT_OFFSET)); }
long sys_readv(int fd, struct iovec *parts, int count) { return read_all(TRANSFER(parts, count, AT_OFFSET)); }
long sys_writev(int fd, struct iovec *parts, int count) { return write_all(TRANSFER(parts, count, AT_OFFSET)); }
long sys_pread64(int fd, void *bytes, long size, long position) { return sys_preadv(fd, ONE_PART, position); }
long sys_pwrite64(int fd, void *bytes, long size, long position) { return sys_pwritev(fd, ONE_PART, position); }

long sys_preadv(int fd, struct iovec *parts, int count, long position) {
  return position < 0 ? -EINVAL : read_all(TRANSFER(parts, count, position));
}

long sys_pwritev(int fd, struct iovec *parts, int count, long position) {
  return position < 0 ? -EINVAL : write_all(TRANSFER(parts, count, position));
}

long sys_preadv2(int fd, struct iovec *parts, int count, long position, long high, int flags) {
  (void)high;
  return flags ? gap("with the flags %", flags, EOPNOTSUPP) : read_all(TRANSFER(parts, count, position));
}

long sys_pwritev2(int fd, struct iovec *parts, int count, long position, long high, int flags) {
  (void)high;
  struct object *object = object_at(fd);
  if (flags & ~(RWF_DSYNC | RWF_SYNC | RWF_APPEND)) return gap("with the flags %", flags, EOPNOTSUPP);
  if (!object) return -EBADF;
  int before = object->flags;
  object->flags |= (flags & RWF_APPEND ? O_APPEND : 0) | (flags & ~RWF_APPEND ? O_DSYNC : 0);
  long size = write_all(TRANSFER(parts, count, position));
  object->flags = before;
  return size;
}

static bool is_no_socket(int fd) { return object_at(fd) && !(object_at(fd)->state & IS_SOCKET); }

long sys_recvfrom(int fd, void *bytes, long size, int flags, void *name, socklen_t *name_size) {
  return is_no_socket(fd) ? -ENOTSOCK : read_all(TRANSFER(ONE_PART, AT_OFFSET, flags, name, (long)name_size));
}

long sys_sendto(int fd, void *bytes, long size, int flags, void *name, socklen_t name_size) {
  return is_no_socket(fd) ? -ENOTSOCK : write_all(TRANSFER(ONE_PART, AT_OFFSET, flags, name, name_size));
}

long sys_recvmsg(int fd, struct msghdr *message, int flags) {
  if (is_no_socket(fd)) return -ENOTSOCK;
  return read_all(TRANSFER(message->msg_iov, message->msg_iovlen, AT_OFFSET, flags, message->msg_name,
                           (long)&message->msg_namelen, message));
}

long sys_sendmsg(int fd, struct msghdr *message, int flags) {
  if (is_no_socket(fd)) return -ENOTSOCK;
  bool has_rights = message->msg_controllen && object_at(fd) && !self->call.progress;
  long error = has_rights ? check_rights(object_at(fd), message) : 0;
  if (error) return error;
  return write_all(TRANSFER(message->msg_iov, message->msg_iovlen, AT_OFFSET, flags, message->msg_name,
                            message->msg_namelen, has_rights ? message : nullptr));
}

/* Counts a message that was moved, and returns its size. A signal ends a message of which a part was moved. */
static long count_message(struct mmsghdr *message, long size) {
  if (size == BLOCKS && self->call.progress && next_signal()) size = self->call.progress;
  if (size < 0) return size;
  message->msg_len = size;
  self->call.messages++;
  self->call.progress = 0;
  return size;
}

static long messages_or(long result) {
  return self->call.messages && (result != BLOCKS || next_signal()) ? self->call.messages : result;
}

/* As in Linux, the timeout is only checked after each message. */
long sys_recvmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags, struct timespec *time) {
  const struct object *socket = object_at(fd);
  struct call *call = &self->call;
  if (is_bad_time(time)) return -EINVAL;
  if (!socket || is_no_socket(fd)) return socket ? -ENOTSOCK : -EBADF;
  if (!call->is_retry) call->batch_end_ns = time ? node->now_ns + ns_of(time) : NEVER;
  /* An error after the first message stays for the next call. */
  while (call->messages < count && !(call->messages && socket->ready & POLLERR)) {
    struct mmsghdr *message = messages + call->messages;
    int waiting = call->messages && flags & MSG_WAITFORONE ? MSG_DONTWAIT : 0;
    long size = count_message(message, sys_recvmsg(fd, &message->msg_hdr, flags | waiting));
    if (size < 0) return messages_or(size);
    if (time) *time = timespec_of(MAX(0, call->batch_end_ns - node->now_ns));
    if (node->now_ns >= call->batch_end_ns) break;
  }
  return call->messages;
}

long sys_sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags) {
  const struct object *socket = object_at(fd);
  if (!socket || is_no_socket(fd)) return socket ? -ENOTSOCK : -EBADF;
  while (self->call.messages < MIN(count, MAX_PARTS)) {
    struct mmsghdr *message = messages + self->call.messages;
    struct msghdr *header = &message->msg_hdr;
    long size = count_message(message, sys_sendmsg(fd, header, flags));
    if (size < 0) return messages_or(size);
    if (size < size_of(TRANSFER(header->msg_iov, header->msg_iovlen, AT_OFFSET), socket)) break;
  }
  return self->call.messages;
}

/* Takes from the source only what the receiver has accepted. */
static long move_chunk(struct transfer *from, struct transfer *to, long size) {
  struct object *source = object_at(from->fd);
  bool is_buffered = reads_here(source);
  long got = read_chunk(from, source, size);
  if (got <= 0) return got;
  long moved = write_chunk(to, object_at(to->fd), MIN(got, size));
  self->call.is_quiet = false;
  if (source->fd && from->position < 0) source->offset -= got - MAX(moved, 0);
  if (source->type == STREAM && is_buffered && moved > 0) consume(source, moved);
  return moved;
}

long sys_splice(int from, long *from_position, int to, long *to_position, size_t size, int flags) {
  struct object *source = object_at(from), *receiver = object_at(to);
  if (!source || !receiver) return -EBADF;
  if ((from_position && source->type == STREAM) || (to_position && receiver->type == STREAM)) return -ESPIPE;
  if (receiver->flags & O_APPEND) return -EINVAL;
  int waiting = flags & SPLICE_F_NONBLOCK ? MSG_DONTWAIT : 0;
  struct transfer in = {.fd = from, .position = from_position ? *from_position : AT_OFFSET, .flags = waiting};
  struct transfer out = {.fd = to, .position = to_position ? *to_position : AT_OFFSET, .flags = waiting};
  long *done = &self->call.progress;
  while (self->call.hold == NOT_HELD && (size_t)*done < size && (source->fd || !*done)) {
    long moved = move_chunk(&in, &out, MIN(size - *done, CHUNK_SIZE));
    if (moved <= 0 && !*done) return moved;
    if (moved == BLOCKS && receiver->state & IS_SOCKET && !next_signal()) return BLOCKS;
    if (moved <= 0) break;
    *done += moved;
  }
  long result = synced_if_asked(receiver);
  if (result > 0 && from_position) *from_position += result;
  if (result > 0 && to_position) *to_position += result;
  return result;
}

long sys_sendfile(int to, int from, long *position, size_t size) {
  return object_at(from) && !object_at(from)->fd ? -EINVAL : sys_splice(from, position, to, nullptr, size, 0);
}

long sys_copy_file_range(int from, long *from_position, int to, long *to_position, size_t size, int flags) {
  if (!object_at(from) || !object_at(to) || object_at(to)->flags & O_APPEND) return -EBADF;
  if (flags || !object_at(from)->fd || !object_at(to)->fd) return -EINVAL;
  return sys_splice(from, from_position, to, to_position, size, 0);
}

/*
 * The bytes of pipes and connected sockets, and the counters of eventfd. A stream writes into its peer on this node, or
 * else to the simulation, which gives it credit as the TCP window allows. The simulation handles ends and errors.
 */
#include "layer.h"

enum { ATOMIC_SIZE = 4096, TELL_AFTER = 32768 };

/* For new data, room in a full stream, a new connection and its end. */
void signal_owner(const struct object *stream) {
  if (stream->flags & O_ASYNC)
    send_signal(process_with(stream->owner), (struct pending_signal){.number = SIGIO, .code = SI_KERNEL});
}

void feed(struct object *stream, const char *bytes, long size) {
  char *buffer = buffer_of(stream);
  if (stream->start == stream->end || stream->end + size > BUFFER_SIZE) {
    stream->end -= stream->start;
    memcpy(buffer, buffer + stream->start, stream->end);
    stream->start = 0;
  }
  if (stream->end + size > BUFFER_SIZE) give_up("has more than % unread bytes on a socket", BUFFER_SIZE);
  memcpy(buffer + stream->end, bytes, size);
  stream->end += size;
  changed(stream);
  signal_owner(stream);
}

/* None, unless a write that must not be split would fit. */
long room_in(const struct object *stream) {
  long room = stream->value - (stream->peer ? stream->peer->end - stream->peer->start : 0);
  return room < ATOMIC_SIZE ? 0 : room;
}

void consume(struct object *stream, long size) {
  if (stream->peer && !room_in(stream->peer)) {
    changed(stream->peer);
    signal_owner(stream->peer);
  }
  stream->start += size;
  stream->offset += size;
  stream->untold += size;
  if (stream->peer || stream->untold < TELL_AFTER) return;
  tell(NOTE_CONSUMED, VALUES(index_of(stream), stream->untold), nullptr, 0);
  stream->untold = 0;
}

long wait_for(struct object *object, bool writes, int flags) {
  if (object->flags & O_NONBLOCK || flags & MSG_DONTWAIT) return -EAGAIN;
  long timeout_ns = object->timeouts_ns[writes];
  hold_during_call(object);
  self->call.is_restartable = !timeout_ns;
  return block_for(timeout_ns ? timeout_ns : -1, -EAGAIN);
}

/* Copies to the chunk. The caller consumes what it has used. */
long read_stream(struct object *stream, long size, int flags) {
  long unread = stream->end - stream->start;
  long needed = flags & MSG_PEEK && flags & MSG_WAITALL && stream->state & READS_HERE ? size : MIN(size, 1);
  if (unread < needed) return wait_for(stream, false, flags);
  memcpy(node->chunk, buffer_of(stream) + stream->start, MIN(size, unread));
  return MIN(size, unread);
}

long write_stream(struct object *stream, long size, int flags) {
  if (!size) return 0;
  size = MIN(size, room_in(stream));
  if (!size) return wait_for(stream, true, flags);
  if (stream->peer) feed(stream->peer, node->chunk, size);
  else {
    stream->value -= size;
    tell(NOTE_SENT, VALUES(index_of(stream)), node->chunk, size);
  }
  return size;
}

long read_counter(struct object *counter, long size) {
  if (size < 8) return -EINVAL;
  if (!counter->value) return wait_for(counter, false, 0);
  uint64_t taken = counter->state & IS_SEMAPHORE ? 1 : counter->value;
  *(uint64_t *)node->chunk = taken;
  counter->value -= taken;
  changed(counter);
  return 8;
}

long write_counter(struct object *counter, long size) {
  uint64_t added = *(uint64_t *)node->chunk;
  if (size < 8 || added == UINT64_MAX) return -EINVAL;
  if (added >= UINT64_MAX - counter->value) return wait_for(counter, true, 0);
  counter->value += added;
  changed(counter);
  return 8;
}

/* The pipes to the simulation. Notes are collected until the layer waits for a command. */
#include "layer.h"

enum { MAX_PATH = 4096 };

[[noreturn]] static void end_node(void) {
  for (;;) REAL(exit, 1);
}

static void flush(void) {
  for (long done = 0, size; done < node->out_end; done += size) {
    size = REAL(write, NOTES_FD, node->out + done, node->out_end - done);
    if (size <= 0) end_node();
  }
  node->out_end = 0;
}

static void append(const char *bytes, long size) {
  for (long part; size > 0; bytes += part, size -= part) {
    if (node->out_end == sizeof node->out) flush();
    part = MIN(size, (long)sizeof node->out - node->out_end);
    memcpy(node->out + node->out_end, bytes, part);
    node->out_end += part;
  }
}

void tell(enum note kind, const long values[6], const void *bytes, long size) {
  struct message message = {kind, size, {values[0], values[1], values[2], values[3], values[4], values[5]}};
  append((const char *)&message, sizeof message);
  append(bytes, size);
}

void receive(void *to, long size) {
  for (long done = 0, part; done < size; done += part) {
    if (node->in_start == node->in_end) {
      flush();
      node->in_start = 0;
      node->in_end = REAL(read, COMMANDS_FD, node->in, sizeof node->in);
      if (node->in_end <= 0) end_node();
    }
    part = MIN(size - done, node->in_end - node->in_start);
    memcpy((char *)to + done, node->in + node->in_start, part);
    node->in_start += part;
  }
}

static void tell_text(enum note kind, const char *text, long number) {
  long size = 0;
  while (text[size]) size++;
  tell(kind, VALUES(number, self->registers[REG_RAX], self->process ? self->process->id : 0, self->id), text, size);
}

/* Reports a form of the present call that the layer lacks, and fails it. A % in `what` stands for the number. */
long gap(const char *what, long number, int error) {
  tell_text(NOTE_GAP, what, number);
  return -error;
}

void give_up(const char *why, long number) {
  tell_text(NOTE_STUCK, why, number);
  flush();
  end_node();
}

/* Tells the paths, and the object that each argument would name as a descriptor. Returns the error of a bad path. */
static long tell_call(enum note kind, long call, const long arguments[6]) {
  struct {
    long arguments[6], objects[6], flags, offset;
    char texts[2 * MAX_PATH];
  } request;
  char *end = request.texts;
  for (int i = 0; i < 6; i++) {
    request.arguments[i] = arguments[i];
    request.objects[i] = index_of(object_at(arguments[i]));
    if (call < 0 || call >= CALL_COUNT || !(node->text_arguments[call] >> i & 1)) continue;
    long size = copy_text(end, arguments[i] ? (const char *)arguments[i] : "", MAX_PATH);
    if (size < 0 && kind == NOTE_CALL) return size;
    end += MAX(size, 0);
  }
  const struct object *first = object_at(arguments[0]);
  request.flags = first ? first->flags : 0;
  request.offset = first ? first->offset : 0;
  const struct process *process = self->process;
  tell(kind, VALUES(call, process->id, self->id, node->now_ns, self->call.is_retry, process->spent_ns), &request,
       end - (char *)&request);
  return 0;
}

/* Lets the simulation answer a call. */
long ask(long call, const long arguments[6]) {
  tell_dirty_pages();
  long error = tell_call(NOTE_CALL, call, arguments);
  return error ? error : obey();
}

/* These two must not spend time, draw or hash, because a run with a list has to be the same as without. */
void list_entry(long call, const long arguments[6]) {
  if (node->lists_calls && !self->call.is_retry && call < CALL_START) tell_call(NOTE_ENTERED, call, arguments);
}

void list_return(long result) {
  if (node->lists_calls) tell(NOTE_RETURNED, VALUES(self->id, node->now_ns, result, result != JUMPED), nullptr, 0);
}

/* Carries out the commands of the simulation. Those with addresses or descriptors come only during a call. */
#include "layer.h"

static void reply(const void *bytes, long size) { tell(NOTE_REPLY, VALUES(size), bytes, MAX(size, 0)); }

static long copy_texts(char *const *list) {
  long end = 0;
  for (char *text; list; list++) {
    if (!try_copy(&text, list, sizeof text)) return -EFAULT;
    if (!text) break;
    long size = copy_text(node->payload + end, text, CHUNK_SIZE - end);
    if (size < 0) return size;
    end += size;
  }
  return end;
}

static void list_descriptors(void) {
  int *list = (int *)node->payload;
  for (int fd = 0; fd < self->process->fd_end; fd++) list[fd] = index_of(object_at(fd));
  reply(list, self->process->fd_end * sizeof *list);
}

static void list_threads(int process) {
  int *list = (int *)node->payload, count = 0;
  EACH_THREAD (thread) {
    if (thread->process->id == process) list[count++] = thread->id;
  }
  reply(list, count * sizeof *list);
}

/* With a path, it opens a file of the machine, and only for reading. */
static void create(struct object *object, const long *values, const char *path) {
  *object = (struct object){.type = values[1], .flags = values[2], .state = values[3], .references = 1, .changes = 1};
  object->generation = ++node->generations;
  if (object->type != FILE_OBJECT) {
    object->value = values[4];
    return;
  }
  object->slot = values[4];
  if (object->slot) object->fd = STORE_FD;
  if (path) object->fd = REAL(open, path, O_RDONLY);
  if (object->fd < 0) give_up("cannot open a file of this machine (error %)", -object->fd);
}

static long install_at(struct object *object, bool closes_at_exec, int *address) {
  int fd = install(object, 0, closes_at_exec);
  return address && fd >= 0 && !try_copy(address, &fd, sizeof fd) ? -EFAULT : fd;
}

static long block_on(long object, long timeout_ns, long result) {
  if (object >= 0) hold_during_call(node->objects + object);
  self->call.is_restartable = timeout_ns < 0;
  return block_for(timeout_ns, result);
}

static long change_object(const struct message *command) {
  const long *values = command->values;
  struct object *object = node->objects + values[0];
  switch (command->kind) {
  case DO_INSTALL: return install_at(object, values[1], (int *)values[2]);
  case DO_CREATE: create(object, values, command->size ? node->payload : nullptr); break;
  case DO_FLAGS: object->flags = values[1]; break;
  case DO_COUNT: tell(NOTE_REPLY, VALUES(object->references), nullptr, 0); break;
  case DO_DROP: release(object); break;
  case DO_FEED: feed(object, node->payload, command->size); break;
  case DO_FETCH:
    /* The file may be /proc/self/maps. */
    if (!object->slot) lift_ends_of_files();
    reply(node->chunk, read_file(object, values[2], values[1]));
    break;
  case DO_TIMEOUTS: memcpy(object->timeouts_ns, values + 1, sizeof object->timeouts_ns); break;
  case DO_JOIN:
    object->peer = node->objects + values[1];
    object->peer->peer = object;
    break;
  case DO_STATE:
    if (values[1] & ~object->state & WRITES_HERE || values[2] & (POLLIN | POLLHUP | POLLERR)) signal_owner(object);
    object->state = values[1];
    object->ready = values[2];
    changed(object);
    break;
  case DO_CREDIT:
    if (!room_in(object)) signal_owner(object);
    object->value += values[1];
    changed(object);
    break;
  default: give_up("got the unknown command %", command->kind);
  }
  return 0;
}

static long carry_out(const struct message *command) {
  const long *values = command->values;
  char *bytes = node->payload;
  switch (command->kind) {
  case DO_BOOT:
    node->schedule_seed = values[0];
    node->entropy_seed = draw(&node->schedule_seed);
    node->next_id = values[1];
    memcpy(node->text_arguments, bytes, CALL_COUNT);
    break;
  case DO_SPAWN: spawn(values[0]); break;
  case DO_SIGNAL:
    send_signal(process_with(values[0]),
                (struct pending_signal){values[1], values[2], values[3], values[4], values[5], 0});
    break;
  case DO_WAKE: wake_process(process_with(values[0])); break;
  case DO_WATCH_PLACES: watch_places(values[0], values[1], values[2]); break;
  case DO_RELEASE_THREAD: release_thread(values[0]); break;
  case DO_ADD_SITES:
    add_sites(values[0], values[1], values[2], (struct site_record *)bytes, command->size / sizeof(struct site_record));
    break;
  case DO_REPEAT_TRAPS:
    node->changes_code = values[0];
    add_traps((struct trap *)bytes, command->size / sizeof(struct trap));
    break;
  case DO_RECORD_EACH_TRAP: node->records_each_trap = true; break;
  case DO_SYNCED:
    if (values[0] < 0) finish_async_sync(values[0], values[1]);
    else release_hold(values[0], values[1]);
    break;
  case DO_PEEK: reply(bytes, try_copy(bytes, (void *)values[0], values[1]) ? values[1] : -EFAULT); break;
  case DO_PEEK_TEXTS: reply(bytes, copy_texts((char **)values[0])); break;
  case DO_POKE: return try_copy((void *)values[0], bytes, command->size) ? 0 : -EFAULT;
  case DO_LIST_DESCRIPTORS: list_descriptors(); break;
  case DO_LIST_THREADS: list_threads(values[0]); break;
  case DO_LIST_REGISTERS: tell_threads(); break;
  case DO_LIST_CALLS: node->lists_calls = true; break;
  case DO_SLOW_CLOCK: node->has_slow_clock = true; break;
  case DO_LIMIT_DESCRIPTORS: self->process->fd_limit = values[0]; break;
  case DO_STORE: store(values[0], values[1], bytes, command->size); break;
  case DO_RESIZE: resize(values[0], values[1]); break;
  case DO_RESET: reset_process(); break;
  case DO_MAP:
    return map(values[0], values[1], values[2], values[3], values[4] < 0 ? nullptr : node->objects + values[4],
               values[5]);
  case DO_UNMAP: {
    const struct mapping *mapping = mapping_at(values[0]);
    return mapping && mapping->start == values[0] ? sys_munmap(values[0], mapping->end - values[0]) : -EINVAL;
  }
  default: return change_object(command);
  }
  return 0;
}

/* Returns with the answer to a call, or at the start of a turn. The error of a command replaces the answer. */
long obey(void) {
  for (long error = 0, last = 0;;) {
    struct message command;
    receive(&command, sizeof command);
    receive(node->payload, command.size);
    const long *values = command.values;
    switch (command.kind) {
    case DO_TURN: begin_turn(values[0], values[1], values[2]); return 0;
    case DO_BLOCK: return block_on(values[0], values[1], values[2]);
    case DO_ANSWER:
    case DO_ANSWER_LAST:
      self->call.is_quiet = values[1];
      if (error) return error;
      return command.kind == DO_ANSWER ? values[0] : last;
    case DO_JUMP:
      if (error) give_up("cannot be loaded (error %)", -error);
      self->registers[REG_RIP] = values[0];
      self->registers[REG_RSP] = values[1];
      return JUMPED;
    default: break;
    }
    long result = carry_out(&command);
    if (result < 0) error = result;
    if (command.kind == DO_INSTALL || command.kind == DO_MAP) last = result;
  }
}

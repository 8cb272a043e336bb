/* The descriptors of a process. The simulation creates their objects, and learns when the last reference is gone. */
#include "layer.h"
#include <sys/ioctl.h>

enum { RANGE_CLOSES_AT_EXEC = 4, CHANGEABLE_FLAGS = O_NONBLOCK | O_APPEND | O_DIRECT | O_NOATIME };

struct object *object_at(int fd) {
  if (self->call.object && fd == (int)self->registers[REG_RDI]) return self->call.object;
  return fd >= 0 && fd < self->process->fd_end ? self->process->fds[fd].object : nullptr;
}

long install(struct object *object, int lowest, bool closes_at_exec) {
  struct process *process = self->process;
  int fd = lowest;
  while (fd < process->fd_end && process->fds[fd].object) fd++;
  if (fd >= MAX_FDS) return gap("with more than % descriptors", MAX_FDS, EMFILE);
  if (fd >= process->fd_limit) return -EMFILE;
  process->fds[fd] = (struct descriptor){object, closes_at_exec};
  process->fd_end = MAX(process->fd_end, fd + 1);
  object->references++;
  return fd;
}

void release(struct object *object) {
  if (--object->references) return;
  if (object->fd && !object->slot) REAL(close, object->fd);
  if (object->peer) {
    object->peer->peer = nullptr;
    object->peer->state &= ~WRITES_HERE;
    node->must_settle = true;
  }
  object->offset = NEVER;
  take_rights(object, nullptr, 0);
  object->generation = 0;
  tell(NOTE_RELEASED, VALUES(index_of(object), object->end - object->start), nullptr, 0);
}

void hold_during_call(struct object *object) {
  watch(object);
  if (!object || self->call.object || object != object_at(self->registers[REG_RDI])) return;
  self->call.object = object;
  object->references++;
}

void drop_held_object(struct thread *thread) {
  if (thread->call.object) release(thread->call.object);
  thread->call.object = nullptr;
}

long sys_close(int fd) {
  struct object *object = object_at(fd);
  if (!object) return -EBADF;
  self->process->fds[fd] = (struct descriptor){0};
  self->call.is_quiet = object->type == FILE_OBJECT && !(object->state & IS_ON_DISK);
  /* Each close of a file ends the POSIX locks of the process on it. */
  if (object->fd) tell(NOTE_CLOSED, VALUES(index_of(object), self->process->id), nullptr, 0);
  release(object);
  return 0;
}

long sys_close_range(unsigned first, unsigned last, int flags) {
  if (first > last) return -EINVAL;
  for (unsigned fd = first; fd <= last && fd < (unsigned)self->process->fd_end; fd++) {
    if (flags & RANGE_CLOSES_AT_EXEC) self->process->fds[fd].closes_at_exec = true;
    else sys_close(fd);
  }
  self->call.is_quiet = false;
  return 0;
}

long sys_dup(int fd) { return sys_fcntl(fd, F_DUPFD, 0); }

long sys_dup2(int fd, int to) {
  if (fd == to) return object_at(fd) ? to : -EBADF;
  return sys_dup3(fd, to, 0);
}

long sys_dup3(int fd, int to, int flags) {
  if (fd == to || flags & ~O_CLOEXEC) return -EINVAL;
  if (!object_at(fd) || to < 0 || to >= self->process->fd_limit) return -EBADF;
  sys_close(to);
  return install(object_at(fd), to, flags);
}

/* As in Linux, files and the objects of event loops cannot send SIGIO. */
static long set_async(struct object *object, bool is_on) {
  if (is_on && object->type != STREAM) return -ENOTTY;
  object->flags = is_on ? object->flags | O_ASYNC : object->flags & ~O_ASYNC;
  return 0;
}

long sys_fcntl(int fd, int command, int argument) {
  struct object *object = object_at(fd);
  if (!object) return -EBADF;
  switch (command) {
  case F_DUPFD:
  case F_DUPFD_CLOEXEC:
    return argument < 0 || argument >= self->process->fd_limit ? -EINVAL
                                                               : install(object, argument, command != F_DUPFD);
  case F_GETFD: return self->process->fds[fd].closes_at_exec;
  case F_SETFD: self->process->fds[fd].closes_at_exec = argument & FD_CLOEXEC; return 0;
  case F_GETFL: return object->flags;
  case F_SETFL:
    set_async(object, argument & O_ASYNC);
    object->flags = (object->flags & ~CHANGEABLE_FLAGS) | (argument & CHANGEABLE_FLAGS);
    return 0;
  case F_SETOWN:
    if (argument < 0) return gap("with F_SETOWN for a group of processes", 0, EINVAL);
    if (argument && !process_with(argument)) return -ESRCH;
    object->owner = argument;
    return 0;
  default: return FORWARD;
  }
}

long sys_ioctl(int fd, unsigned request, int *argument) {
  struct object *object = object_at(fd);
  if (!object) return -EBADF;
  switch (request) {
  case FIONBIO: return sys_fcntl(fd, F_SETFL, *argument ? object->flags | O_NONBLOCK : object->flags & ~O_NONBLOCK);
  case FIOASYNC: return set_async(object, *argument);
  case FIOCLEX:
  case FIONCLEX: return sys_fcntl(fd, F_SETFD, request == FIOCLEX);
  case FIONREAD:
    if (object->peer && (object->flags & O_ACCMODE) == O_WRONLY) object = object->peer;
    if (object->start == object->end) return FORWARD;
    *argument = object->end - object->start;
    return 0;
  default: return FORWARD;
  }
}

/* Creates and ends threads and processes. The simulation knows their parents and groups, and loads their programs. */
#include "layer.h"

#define CLEARS_HANDLERS (1L << 32)
enum {
  WITH_PIDFD = 0x1000,
  OF_THREADS = CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD,
  OPTIONAL = CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | CLONE_SYSVSEM |
             CLONE_DETACHED | WITH_PIDFD | CSIGNAL,
};

/* The first fields of the argument of clone3. */
struct clone_request {
  long flags;
  int *pidfd, *child_id, *parent_id;
  long exit_signal, stack, stack_size, fs;
};

struct thread *thread_with(int id) {
  EACH_THREAD (thread) {
    if (thread->id == id) return thread;
  }
  return nullptr;
}

struct process *process_with(int id) {
  EACH_THREAD (thread) {
    if (thread->process->id == id) return thread->process;
  }
  return nullptr;
}

static struct thread *new_thread(int id, struct process *process) {
  struct thread *thread = node->threads;
  while (thread->id)
    if (++thread == node->threads + MAX_THREADS) give_up("has more than % threads", MAX_THREADS);
  if (thread == node->threads + node->thread_count) node->thread_count++;
  *thread = (struct thread){.id = id, .process = process, .is_runnable = true, .deadline_ns = NEVER};
  thread->signal_stack.ss_flags = SS_DISABLE;
  return thread;
}

static struct process *new_process(int id, struct space *space) {
  struct process *process = node->processes;
  while (process->id)
    if (++process == node->processes + MAX_PROCESSES) give_up("has more than % processes", MAX_PROCESSES);
  *process = (struct process){.id = id, .space = space, .fds = node->fds[process - node->processes]};
  process->fd_limit = MAX_FDS;
  space->users++;
  return process;
}

/* A command begins like the child of a vfork in the first address space, with a call that loads its program. */
void spawn(int id) {
  struct thread *thread = new_thread(id, new_process(id, node->spaces));
  thread->registers[REG_RAX] = CALL_START;
  thread->call.is_open = true;
}

static void clear_handlers(struct process *process) {
  for (int i = 1; i < NSIG; i++)
    if (process->actions[i].handler != (long)SIG_IGN) process->actions[i] = (struct action){0};
}

static struct process *copy_process(int id, long flags) {
  struct process *parent = self->process, *child = new_process(id, flags & CLONE_VM ? parent->space : new_space());
  memcpy(child->actions, parent->actions, sizeof child->actions);
  if (flags & CLEARS_HANDLERS) clear_handlers(child);
  child->creator = parent->id;
  child->fd_limit = parent->fd_limit;
  child->fd_end = parent->fd_end;
  for (int fd = 0; fd < parent->fd_end; fd++) {
    child->fds[fd] = parent->fds[fd];
    if (object_at(fd)) object_at(fd)->references++;
  }
  if (flags & CLONE_VFORK) child->vfork_parent = self->id;
  return child;
}

static long clone_as(struct clone_request request) {
  if (self->call.hold != NOT_HELD) return self->call.hold == HELD ? BLOCKS : self->call.hold_result;
  long flags = request.flags, shared = flags & ~(OPTIONAL | CLEARS_HANDLERS);
  if (shared != OF_THREADS && shared & ~(CLONE_VM | CLONE_VFORK)) return gap("with the flags %", flags, EINVAL);
  int id = node->next_id++;
  struct thread *thread = new_thread(id, flags & CLONE_THREAD ? self->process : copy_process(id, flags));
  memcpy(thread->registers, self->registers, sizeof thread->registers);
  memcpy(thread->fpu, self->fpu, FPU_SIZE);
  thread->registers[REG_RAX] = 0;
  if (request.stack) thread->registers[REG_RSP] = request.stack + request.stack_size;
  thread->mask = self->mask;
  thread->fs = flags & CLONE_SETTLS ? request.fs : self->fs;
  if (flags & CLONE_CHILD_CLEARTID) thread->clear_at_exit = request.child_id;
  struct space *space = thread->process->space;
  if (!(flags & CLONE_VM) && fork_space()) {
    enter_space(space);
    if (flags & CLONE_CHILD_SETTID) try_copy(request.child_id, &id, sizeof id);
    await_baton_and_resume();
  }
  if (flags & CLONE_VM && flags & CLONE_CHILD_SETTID) *request.child_id = id;
  if (flags & CLONE_PARENT_SETTID) *request.parent_id = id;
  if (flags & CLONE_THREAD) return id;
  thread->signal_stack = self->signal_stack;
  ask(CALL_FORKED, VALUES(id, request.exit_signal, flags & WITH_PIDFD ? request.pidfd : nullptr));
  if (!(flags & CLONE_VFORK)) return id;
  self->call.hold = HELD;
  return BLOCKS;
}

long sys_clone(long flags, long stack, int *parent_id, int *child_id, long fs) {
  return clone_as(
      (struct clone_request){(uint32_t)flags, parent_id, child_id, parent_id, flags & CSIGNAL, stack, 0, fs});
}

long sys_clone3(const long *arguments) { return clone_as(*(const struct clone_request *)arguments); }
long sys_fork(void) { return sys_clone(SIGCHLD, 0, nullptr, nullptr, 0); }
long sys_vfork(void) { return sys_clone(CLONE_VM | CLONE_VFORK | SIGCHLD, 0, nullptr, nullptr, 0); }

static void end_thread(struct thread *thread) {
  abandon_mutexes(thread);
  drop_held_object(thread);
  thread->id = 0;
}

/* What exec and exit have in common. */
static void leave_program(struct process *process) {
  EACH_THREAD (thread) {
    if (thread->process == process) end_thread(thread);
  }
  end_contexts(process);
  release_hold(process->vfork_parent, process->id);
  process->vfork_parent = 0;
}

/* Empties the process for a new program. */
void reset_process(void) {
  enum { USUAL_X87_CONTROL = 0x37f, USUAL_SSE_CONTROL = 0x1f80 };
  struct process *process = self->process;
  leave_program(process);
  if (process->space->users > 1) {
    process->space->users--;
    process->space = new_space();
    process->space->users++;
    if (!fork_space()) await_baton_and_resume();
    enter_space(process->space);
  }
  clear_memory();
  map_vdso();
  clear_handlers(process);
  for (int fd = 0; fd < process->fd_end; fd++)
    if (process->fds[fd].closes_at_exec) sys_close(fd);
  *self = (struct thread){.id = process->id, .process = process, .mask = self->mask, .call.is_open = true};
  self->signal_stack.ss_flags = SS_DISABLE;
  ((fpregset_t)self->fpu)->cwd = USUAL_X87_CONTROL;
  ((fpregset_t)self->fpu)->mxcsr = USUAL_SSE_CONTROL;
}

long end_process(int status) {
  struct process *process = self->process;
  leave_program(process);
  tell_dirty_pages();
  if (!--process->space->users) remove_mappings(0, LAYER_BASE);
  sys_close_range(0, MAX_FDS, 0);
  node->must_settle = false;
  const struct process *parent = process_with(process->creator);
  struct action action = parent ? parent->actions[SIGCHLD] : (struct action){0};
  ask(CALL_EXITED, VALUES(status, action.handler == (long)SIG_IGN || action.flags & SA_NOCLDWAIT));
  process->id = 0;
  return JUMPED;
}

long sys_exit(int code) {
  int zero = 0;
  if (self->clear_at_exit && try_copy(self->clear_at_exit, &zero, sizeof zero))
    sys_futex(self->clear_at_exit, FUTEX_WAKE, 1, nullptr, nullptr, 0);
  end_thread(self);
  return process_with(self->process->id) ? JUMPED : sys_exit_group(code);
}

long sys_exit_group(int code) { return end_process((code & 255) << 8); }
long sys_getpid(void) { return self->process->id; }
long sys_gettid(void) { return self->id; }

long sys_set_tid_address(int *address) {
  self->clear_at_exit = address;
  return self->id;
}

long sys_set_robust_list(struct robust_list_head *list) {
  self->robust_list = list;
  return 0;
}

/* All threads run on processor 0. */
long sys_rseq(struct rseq *area, int size, int flags) {
  (void)size;
  area->cpu_id_start = area->cpu_id = 0;
  self->rseq = flags & RSEQ_FLAG_UNREGISTER ? nullptr : area;
  return 0;
}

/* A restartable sequence has no calls, so only a breakpoint or the preemption of a spinner can interrupt one. */
void abort_sequence(void) {
  struct rseq_cs sequence;
  void *address = nullptr;
  if (!self->rseq || !try_copy(&address, &self->rseq->rseq_cs, sizeof address)) return;
  if (!address || !try_copy(&sequence, address, sizeof sequence)) return;
  greg_t *code = self->registers + REG_RIP;
  if (*code - sequence.start_ip < sequence.post_commit_offset) *code = (greg_t)sequence.abort_ip;
}

long sys_arch_prctl(int operation, long address) {
  enum { SET_GS = 0x1001, SET_FS, GET_FS, GET_GS };
  /* The C library asks for further features only on some processors. */
  self->call.is_quiet = true;
  switch (operation) {
  case SET_FS: self->fs = address; return 0;
  case GET_FS: *(long *)address = self->fs; return 0;
  case SET_GS:
  case GET_GS: return gap("for the register GS", 0, EINVAL);
  default: return -EINVAL;
  }
}

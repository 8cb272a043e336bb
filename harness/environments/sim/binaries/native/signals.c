/* The signals of the program. None is real: a handler is entered by changing the saved registers of a thread. */
#include "layer.h"
#include <sys/signalfd.h>

#define UNBLOCKABLE (SIGNAL_BIT(SIGKILL) | SIGNAL_BIT(SIGSTOP))
#define IGNORED (SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH) | SIGNAL_BIT(SIGCONT))
#define STOPPING (SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

enum { FIRST_QUEUED = 32, RED_ZONE = 128, DIRECTION_FLAG = 0x400, SMALLEST_STACK = 2048, USER = 1000 };

/* What Linux puts on the stack of a handler. */
struct frame {
  long restorer, flags, link;
  stack_t stack;
  mcontext_t machine;
  uint64_t mask;
  siginfo_t info;
};

void wake_process(const struct process *process) {
  EACH_THREAD (thread) {
    if (thread->process == process) thread->is_runnable = true;
  }
}

void send_signal(struct process *process, struct pending_signal signal) {
  if (!process || !signal.number) return;
  int kept = 0;
  bool is_pending = false;
  for (int i = 0; i < process->pending_count; i++) {
    struct pending_signal other = process->pending[i];
    bool merges = signal.number < FIRST_QUEUED || (signal.code == SI_TIMER && other.sender == signal.sender);
    if (merges && other.number == signal.number && other.thread == signal.thread) {
      is_pending = true;
      other.overruns++;
    }
    if (!other.thread || thread_with(other.thread)) process->pending[kept++] = other;
  }
  if (kept == MAX_SIGNALS) give_up("has more than % pending signals", MAX_SIGNALS);
  if (!is_pending) process->pending[kept++] = signal;
  process->pending_count = kept;
  process->signal_count++;
  struct thread *receiver = thread_with(signal.thread);
  if (receiver) receiver->is_runnable = true;
  else wake_process(process);
}

static uint64_t pending_for(int thread) {
  uint64_t set = 0;
  for (int i = 0; i < self->process->pending_count; i++)
    if (self->process->pending[i].thread == thread) set |= SIGNAL_BIT(self->process->pending[i].number);
  return set;
}

uint64_t pending_signals(void) { return pending_for(0) | pending_for(self->id); }

/* The signal must be pending. */
static siginfo_t take(int number) {
  struct process *process = self->process;
  struct pending_signal *found = process->pending;
  int thread = pending_for(self->id) & SIGNAL_BIT(number) ? self->id : 0;
  while (found->number != number || found->thread != thread) found++;
  siginfo_t info;
  memset(&info, 0, sizeof info);
  info.si_signo = number;
  info.si_code = found->code;
  info.si_pid = found->sender;
  info.si_uid = found->code == SI_TIMER ? found->overruns : USER; /* The same field as si_overrun. */
  if (found->code == SI_TIMER) process->last_overruns = found->overruns;
  info.si_value.sival_ptr = (void *)found->value;
  process->pending_count--;
  memcpy(found, found + 1, (process->pending + process->pending_count - found) * sizeof *found);
  return info;
}

static bool is_ignored(int number) {
  long handler = self->process->actions[number].handler;
  return handler == (long)SIG_IGN || (!handler && IGNORED & SIGNAL_BIT(number));
}

/* As on Linux, the first thread gets the signals of the process unless it blocks them. Python relies on that. */
int next_signal(void) {
  while (self->process->pending_count) {
    const struct thread *first = thread_with(self->process->id);
    uint64_t left_over = first && first != self ? first->mask : UINT64_MAX;
    int number = __builtin_ffsl((pending_for(self->id) | (pending_for(0) & left_over)) & ~self->mask);
    if (!number || !is_ignored(number)) return number;
    take(number);
  }
  return 0;
}

static bool is_on_signal_stack(void) {
  return (size_t)(self->registers[REG_RSP] - (long)self->signal_stack.ss_sp) < self->signal_stack.ss_size;
}

static void enter_handler(const siginfo_t *info) {
  struct action *action = self->process->actions + info->si_signo;
  greg_t *registers = self->registers;
  stack_t other = self->signal_stack;
  bool moves = action->flags & SA_ONSTACK && other.ss_size && !is_on_signal_stack();
  long top = moves ? (long)other.ss_sp + (long)other.ss_size : registers[REG_RSP] - RED_ZONE;
  long fpu = (top - FPU_SIZE) & -64L, start = ((fpu - (long)sizeof(struct frame)) & -16L) - 8;
  struct frame frame = {.restorer = action->restorer, .stack = other, .machine.fpregs = (fpregset_t)fpu, .info = *info};
  frame.mask = self->has_saved_mask ? self->saved_mask : self->mask;
  memcpy(frame.machine.gregs, registers, sizeof(gregset_t));
  if (!try_copy((void *)fpu, self->fpu, FPU_SIZE) || !try_copy((void *)start, &frame, sizeof frame)) {
    end_process(SIGSEGV);
    return;
  }
  registers[REG_RSP] = start;
  registers[REG_RIP] = action->handler;
  registers[REG_RDI] = info->si_signo;
  registers[REG_RSI] = start + offsetof(struct frame, info);
  registers[REG_RDX] = start + offsetof(struct frame, flags);
  registers[REG_RAX] = 0;
  registers[REG_EFL] &= ~DIRECTION_FLAG;
  self->mask |= (action->mask | (action->flags & SA_NODEFER ? 0 : SIGNAL_BIT(info->si_signo))) & ~UNBLOCKABLE;
  self->has_saved_mask = false;
  if (action->flags & SA_RESETHAND) action->handler = 0;
}

void deliver_signal(int number) {
  siginfo_t info = take(number);
  if (self->process->actions[number].handler) enter_handler(&info);
  else if (STOPPING & SIGNAL_BIT(number)) give_up("was to be stopped by signal %, which is not simulated", number);
  else end_process(number);
}

/* A fault of an instruction can be neither blocked nor ignored. */
void deliver_fault(const siginfo_t *info) {
  int number = info->si_signo;
  if (self->process->actions[number].handler <= (long)SIG_IGN || self->mask & SIGNAL_BIT(number)) end_process(number);
  else enter_handler(info);
}

static void set_mask(uint64_t mask) {
  /* Another thread must take what this one now blocks. */
  if (pending_for(0) & mask & ~self->mask) wake_process(self->process);
  self->mask = mask & ~UNBLOCKABLE;
}

long sys_rt_sigreturn(void) {
  const struct frame *frame = (struct frame *)(self->registers[REG_RSP] - 8);
  memcpy(self->registers, frame->machine.gregs, sizeof(gregset_t));
  memcpy(self->fpu, frame->machine.fpregs, FPU_SIZE);
  set_mask(frame->mask);
  return JUMPED;
}

void mask_during_call(const uint64_t *mask) {
  if (!mask || self->call.is_retry) return;
  self->saved_mask = self->mask;
  set_mask(*mask);
  self->has_saved_mask = true;
}

long sys_rt_sigaction(int number, const struct action *action, struct action *old) {
  if (number < 1 || number >= NSIG || (action && UNBLOCKABLE & SIGNAL_BIT(number))) return -EINVAL;
  struct action before = self->process->actions[number];
  if (action) self->process->actions[number] = *action;
  if (old) *old = before;
  while (action && is_ignored(number) && pending_signals() & SIGNAL_BIT(number)) take(number);
  return 0;
}

/* Some libraries call it only to find out whether an address can be read. */
long sys_rt_sigprocmask(int how, const uint64_t *set, uint64_t *old) {
  uint64_t before = self->mask, given;
  if (set) {
    if (!try_copy(&given, set, sizeof given)) return -EFAULT;
    if (how == SIG_BLOCK) set_mask(before | given);
    else if (how == SIG_UNBLOCK) set_mask(before & ~given);
    else if (how == SIG_SETMASK) set_mask(given);
    else return -EINVAL;
  }
  if (old) *old = before;
  return 0;
}

long sys_rt_sigpending(uint64_t *set) {
  *set = pending_signals() & self->mask;
  return 0;
}

long sys_rt_sigtimedwait(const uint64_t *set, siginfo_t *info, const struct timespec *time) {
  int number = __builtin_ffsl(pending_signals() & *set & ~UNBLOCKABLE);
  if (is_bad_time(time)) return -EINVAL;
  if (!number) return block_for(ns_of(time), -EAGAIN);
  siginfo_t taken = take(number);
  if (info) *info = taken;
  return number;
}

long read_signals(struct object *object, long size) {
  struct signalfd_siginfo *all = (struct signalfd_siginfo *)node->chunk;
  long count = 0, most = size / sizeof *all;
  if (!most) return -EINVAL;
  for (int number; count < most && (number = __builtin_ffsl(pending_signals() & object->value));) {
    siginfo_t info = take(number);
    all[count++] = (struct signalfd_siginfo){.ssi_signo = number,
                                             .ssi_code = info.si_code,
                                             .ssi_pid = info.si_pid,
                                             .ssi_uid = info.si_uid,
                                             .ssi_status = info.si_status,
                                             .ssi_int = info.si_int,
                                             .ssi_ptr = (long)info.si_ptr};
  }
  return count ? count * (long)sizeof *all : wait_for(object, false, 0);
}

long sys_signalfd4(int fd, const uint64_t *set, long size, int flags) {
  uint64_t wanted = *set & ~UNBLOCKABLE;
  if (fd == -1) fd = ask(SYS_signalfd4, VALUES(fd, set, size, flags));
  struct object *object = object_at(fd);
  if (!object) return -EBADF;
  if (object->type != SIGNALS) return -EINVAL;
  object->value = wanted;
  changed(object);
  return fd;
}

long sys_rt_sigsuspend(const uint64_t *mask) {
  mask_during_call(mask);
  return BLOCKS;
}

long sys_pause(void) { return BLOCKS; }
long sys_timer_getoverrun(void) { return self->process->last_overruns; }

long sys_sigaltstack(const stack_t *stack, stack_t *old) {
  stack_t before = self->signal_stack;
  if (is_on_signal_stack()) before.ss_flags = SS_ONSTACK;
  if (stack) {
    if (is_on_signal_stack()) return -EPERM;
    if (stack->ss_flags & ~(SS_DISABLE | SS_ONSTACK)) return gap("with the flags %", stack->ss_flags, EINVAL);
    bool is_off = stack->ss_flags & SS_DISABLE;
    if (!is_off && stack->ss_size < SMALLEST_STACK) return -ENOMEM;
    self->signal_stack.ss_sp = is_off ? nullptr : stack->ss_sp;
    self->signal_stack.ss_size = is_off ? 0 : stack->ss_size;
    self->signal_stack.ss_flags = stack->ss_flags & SS_DISABLE;
  }
  if (old) *old = before;
  return 0;
}

long sys_tkill(int thread, int number) {
  const struct thread *receiver = thread_with(thread);
  if (number < 0 || number >= NSIG) return -EINVAL;
  if (!receiver) return -ESRCH;
  send_signal(receiver->process, (struct pending_signal){number, thread, SI_TKILL, self->process->id, 0, 0});
  return 0;
}

long sys_tgkill(int process, int thread, int number) {
  const struct thread *receiver = thread_with(thread);
  return receiver && receiver->process->id == process ? sys_tkill(thread, number) : -ESRCH;
}

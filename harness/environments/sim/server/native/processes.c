/* The processes of a server: their turns, ids, signals and semaphores. */
#include "library.h"

#include <semaphore.h>

/* Without a keeper, as in initdb, time stands still shortly before the start of every simulation. */
static struct shared alone;
static const int64_t ALONE_WALL_US = 1735689000000000;

struct shared *shared = &alone;
thread_local bool takes_turns;
static struct process *self;
static int control = CONTROL_FD;

bool is_helper(void) { return self != nullptr && !takes_turns; }

void tell(struct header header, const char *text, int descriptor) {
  struct note note = {.header = header};
  note.header.size = text ? strnlen(text, sizeof note.text) : 0;
  if (text) memcpy(note.text, text, note.header.size);
  if (!send_packet(control, &note, sizeof header + note.header.size, descriptor)) _exit(1);
}

/* Handlers must not run between two turns. */
static sigset_t block_signals(void) {
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  return before;
}

/* The keeper sees the end of a child a moment before the kernel tells its parent. */
static void await_ended_children(void) {
  for (int i = 0; i < shared->count; i++) {
    struct process *child = &shared->processes[i];
    siginfo_t info;
    if (child->id && child->parent_id == self->id && child->has_ended) waitid(P_PID, child->real_id, &info, WEXITED | WNOWAIT);
  }
}

/* Waits for the turn, and then restores the mask of signals. Returns whether it let a signal through. */
static bool take_turn(const sigset_t *mask) {
  char token;
  if (read(control, &token, 1) != 1) _exit(1);
  uint64_t signals = self->signals;
  self->signals = 0;
  if (signals & bit_of(SIGCHLD)) await_ended_children();
  bool is_interrupted = false;
  for (int signal = 1; signals != 0; signal++, signals >>= 1) {
    if (!(signals & 1)) continue;
    if (signal != SIGCHLD) raise(signal);
    is_interrupted |= !sigismember(mask, signal);
  }
  sigprocmask(SIG_SETMASK, mask, nullptr);
  return is_interrupted;
}

bool end_turn(struct header header, const char *text) {
  sigset_t mask = block_signals();
  tell(header, text, -1);
  return take_turn(&mask);
}

__attribute__((constructor)) static void join(void) {
  alone.wall_us = ALONE_WALL_US;
  const char *mode = getenv("HARNESS_TURNS");
  if (mode == nullptr) return;
  if (strcmp(mode, "probe") == 0) {
    fputs("takes turns\n", stderr);
    return;
  }
  /* Programs that the server starts, such as that of COPY ... PROGRAM, run within its turn. */
  unsetenv("HARNESS_TURNS");
  unsetenv("LD_PRELOAD");
  shared = mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, SHARED_FD, 0);
  if (shared == MAP_FAILED) _exit(1);
  close(SHARED_FD);
  close(LIBRARY_FD);
  fcntl(control, F_SETFD, FD_CLOEXEC);
  self = &shared->processes[0];
  takes_turns = true;
  sigset_t mask = block_signals();
  take_turn(&mask);
}

REPLACES pid_t fork(void) {
  if (!takes_turns) return REAL(fork)();
  watch_commits();
  struct process *child = process_with(shared, 0);
  if (child == nullptr && shared->count == MAX_PROCESSES) return fail(EAGAIN);
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) return -1;
  if (child == nullptr) child = &shared->processes[shared->count++];
  sigset_t mask = block_signals();
  pid_t real_id = REAL(fork)();
  if (real_id == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(control);
    close(ends[0]);
    control = ends[1];
    self = child;
    forget_alarm();
    take_turn(&mask);
    return 0;
  }
  if (real_id > 0) {
    *child = (struct process){.id = shared->next_id++, .parent_id = self->id, .real_id = real_id};
    tell((struct header){.kind = FORKED, .id = child->id}, nullptr, ends[0]);
  }
  close(ends[0]);
  close(ends[1]);
  sigprocmask(SIG_SETMASK, &mask, nullptr);
  return real_id > 0 ? child->id : fail(EAGAIN);
}

REPLACES pid_t waitpid(pid_t id, int *status, int options) {
  if (!takes_turns) return REAL(waitpid)(id, status, options);
  for (;;) {
    bool has_children = false;
    for (int i = 0; i < shared->count; i++) {
      struct process *child = &shared->processes[i];
      pid_t child_id = child->id;
      if (child_id == 0 || child->parent_id != self->id || (id > 0 && child_id != id)) continue;
      has_children = true;
      if (!child->has_ended) continue;
      child->id = 0;
      REAL(waitpid)(child->real_id, status, 0);
      return child_id;
    }
    if (!has_children) return fail(ECHILD);
    if (options & WNOHANG) return 0;
    wait_until(NEVER);
  }
}

REPLACES pid_t wait3(int *status, int options, struct rusage *usage) {
  (void)usage;
  return waitpid(-1, status, options);
}

REPLACES pid_t getpid(void) { return self ? self->id : 2; }

REPLACES pid_t getppid(void) { return self ? self->parent_id : 1; }

/* All processes stay in one group, so that the keeper can kill them at once. */
REPLACES pid_t setsid(void) { return getpid(); }

/* A signal for a group goes to its leader. No signal reaches a process outside of the server. */
REPLACES int kill(pid_t id, int signal) {
  if (signal < 0 || signal > 64) return fail(EINVAL);
  if (id == 0 || abs(id) == getpid()) return signal == 0 ? 0 : raise(signal);
  struct process *other = process_with(shared, abs(id));
  if (other == nullptr) return fail(ESRCH);
  if (signal == 0 || other->has_ended) return 0;
  other->signals |= bit_of(signal);
  tell((struct header){.kind = WOKEN, .id = other->id}, nullptr, -1);
  return 0;
}

/* PostgreSQL waits here for a lock whose holder has ended its turn, such as that of the log during a sync. */
REPLACES int sem_wait(sem_t *semaphore) {
  if (!takes_turns) return REAL(sem_wait)(semaphore);
  while (sem_trywait(semaphore) < 0) {
    self->semaphore = semaphore;
    wait_until(NEVER);
    self->semaphore = nullptr;
  }
  return 0;
}

REPLACES int sem_post(sem_t *semaphore) {
  for (int i = 0; takes_turns && i < shared->count; i++) {
    struct process *other = &shared->processes[i];
    if (other->id && other->semaphore == semaphore) tell((struct header){.kind = WOKEN, .id = other->id}, nullptr, -1);
  }
  return REAL(sem_post)(semaphore);
}

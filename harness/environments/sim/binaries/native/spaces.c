/* The real processes of a node. Each is one address space, and sleeps until another one hands it the baton. */
#include "layer.h"
#include <sys/prctl.h>

static struct space *own;

struct space *new_space(void) {
  struct space *space = node->spaces;
  while (space->users)
    if (++space == node->spaces + MAX_PROCESSES) give_up("has more than % processes", MAX_PROCESSES);
  return space;
}

void enter_space(struct space *space) {
  struct itimerval watchdog = {{0, WATCHDOG_MS * 1000L}, {0, WATCHDOG_MS * 1000L}};
  own = space;
  own->real_process = REAL(getpid, 0);
  REAL(setitimer, ITIMER_VIRTUAL, &watchdog);
}

/* Returns true in the copy. Both have the same real descriptors and the same parent. */
bool fork_space(void) {
  tell_dirty_pages();
  hold_mappings();
  long parent = REAL(getppid, 0), child = REAL(clone, CLONE_FILES | CLONE_PARENT | SIGCHLD);
  if (child < 0) give_up("cannot get a process from this machine (error %)", -child);
  if (child) return false;
  REAL(prctl, PR_SET_PDEATHSIG, SIGKILL);
  if (REAL(getppid, 0) != parent) REAL(exit, 1);
  return true;
}

static void await_baton(void) {
  while (!__atomic_exchange_n(&own->baton, 0, __ATOMIC_SEQ_CST)) REAL(futex, &own->baton, FUTEX_WAIT, 0);
}

void await_baton_and_resume(void) {
  await_baton();
  resume_scheduler();
}

/* Returns when a thread of this real process is chosen, which is then `self`. */
void switch_to(struct thread *thread) {
  struct space *next = thread->process->space;
  self = thread;
  if (next == own) return;
  tell_dirty_pages();
  bool is_unused = !own->users;
  __atomic_store_n(&next->baton, 1, __ATOMIC_SEQ_CST);
  REAL(futex, &next->baton, FUTEX_WAKE, 1);
  if (is_unused) REAL(exit, 0);
  await_baton();
}

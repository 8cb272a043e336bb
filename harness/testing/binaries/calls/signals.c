// Handlers, masks, interrupted calls, and the ways to wait for a signal.
#include "show.h"
#include <sys/epoll.h>
#include <sys/signalfd.h>

static volatile sig_atomic_t handled, blocked_in_handler, on_other_stack;
static siginfo_t info;
static char other_stack[1 << 17];
static int ends[2];

static int is_blocked(int number) {
  sigset_t set;
  sigprocmask(SIG_BLOCK, NULL, &set);
  return sigismember(&set, number);
}

static int is_pending(int number) {
  sigset_t set;
  return sigpending(&set) ? -1 : sigismember(&set, number);
}

static void record(int number, siginfo_t *details, void *context __attribute__((unused))) {
  handled++;
  info = *details;
  blocked_in_handler = is_blocked(number);
  on_other_stack = (uintptr_t)&number - (uintptr_t)other_stack < sizeof other_stack;
  if (number == SIGSEGV) MUST(mprotect(info.si_addr, 1, PROT_READ | PROT_WRITE));
}

static int handle(int number, int flags) {
  handled = 0;
  return sigaction(number, &(struct sigaction){.sa_sigaction = record, .sa_flags = SA_SIGINFO | flags}, NULL);
}

static void handlers(void) {
  SHOW(handle(SIGKILL, 0));
  SHOW(kill(getpid(), 65));
  SHOW(raise(SIGURG));
  SHOW(handle(SIGUSR1, 0));
  SHOW(kill(getpid(), SIGUSR1));
  SHOW(info.si_code == SI_USER && info.si_pid == getpid() && info.si_uid == getuid());
  SHOW(blocked_in_handler);
  SHOW(is_blocked(SIGUSR1));
  SHOW(handle(SIGUSR1, SA_NODEFER | SA_RESETHAND));
  SHOW(raise(SIGUSR1));
  SHOW(info.si_code == SI_TKILL);
  SHOW(blocked_in_handler);
  show_end(CHILD(raise(SIGUSR1)));
}

static void masks(void) {
  SHOW(handle(SIGUSR1, 0));
  SHOW(sigprocmask(SIG_BLOCK, only(SIGKILL), NULL));
  SHOW(is_blocked(SIGKILL));
  SHOW(sigprocmask(SIG_BLOCK, only(SIGUSR1), NULL));
  for (int i = 0; i < 2; i++) SHOW(kill(getpid(), SIGUSR1));
  SHOW(is_pending(SIGUSR1));
  show_end(CHILD(SHOW(is_blocked(SIGUSR1) && !is_pending(SIGUSR1))));
  SHOW(handled);
  SHOW(sigprocmask(SIG_UNBLOCK, only(SIGUSR1), NULL));
  SHOW(handled);
  SHOW(sigprocmask(SIG_BLOCK, only(SIGUSR1), NULL));
  SHOW(raise(SIGUSR1));
  signal(SIGUSR1, SIG_IGN);
  SHOW(is_pending(SIGUSR1));
}

static void temporary_masks(void) {
  sigset_t none = {0};
  SHOW(handle(SIGUSR1, SA_RESTART));
  pid_t child = CHILD(let_others_block(), kill(getppid(), SIGUSR1));
  SHOW(sigsuspend(&none));
  SHOW(info.si_pid == child);
  show_end(child);
  raise(SIGUSR1);
  SHOW(ppoll(NULL, 0, NULL, &none));
  raise(SIGUSR1);
  SHOW(pselect(0, NULL, NULL, NULL, NULL, &none));
  raise(SIGUSR1);
  SHOW(epoll_pwait(epoll_create1(0), &(struct epoll_event){0}, 1, -1, &none));
  SHOW(handled);
  SHOW(is_blocked(SIGUSR1));
}

static void write_at_third(int number __attribute__((unused))) {
  static int count;
  if (++count == 3) MUST(write(ends[1], "x", 1));
}

// The timer repeats, so a signal arrives during each call, however late that begins.
static void interruptions(void) {
  MUST(pipe(ends));
  SHOW(handle(SIGALRM, 0));
  MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, 3000}, {0, 3000}}, NULL));
  SHOW(read(ends[0], text, 1));
  SHOW(handle(SIGALRM, SA_RESTART));
  SHOW(poll(NULL, 0, -1));
  SHOW(pause());
  SHOW(sigwaitinfo(only(SIGUSR1), NULL));
  struct timespec left = {0};
  SHOW(nanosleep(&MS(1000000), &left));
  SHOW(left.tv_sec > 0 && left.tv_sec <= 1000);
  MUST(sigaction(SIGALRM, &(struct sigaction){.sa_handler = write_at_third, .sa_flags = SA_RESTART}, NULL));
  SHOW_TEXT(read(ends[0], text, 1));
  signal(SIGALRM, SIG_IGN);
  SHOW(poll(NULL, 0, 10));
  alarm(0);
}

static void queues(void) {
  sigset_t set = *only(SIGUSR1);
  sigaddset(&set, SIGRTMIN);
  sigaddset(&set, SIGRTMIN + 1);
  MUST(sigprocmask(SIG_BLOCK, &set, NULL));
  const int numbers[] = {SIGRTMIN + 1, SIGRTMIN, SIGUSR1};
  for (int i = 0; i < 6; i++) MUST(sigqueue(getpid(), numbers[i % 3], (union sigval){i}));
  for (int i = 0; i < 5; i++) {
    SHOW(sigtimedwait(&set, &info, &MS(0)));
    SHOW(info.si_value.sival_int);
  }
  SHOW(sigtimedwait(&set, &info, &MS(2)));
  int fd = MUST(signalfd(-1, &set, SFD_NONBLOCK));
  struct signalfd_siginfo records[3] = {0};
  SHOW(read(fd, records, sizeof records));
  pid_t child = CHILD(let_others_block(), kill(getppid(), SIGUSR1));
  wait_for(fd, POLLIN);
  show_end(child);
  SHOW(kill(getpid(), SIGRTMIN));
  SHOW(read(fd, records, 8));
  SHOW(read(fd, records, sizeof records));
  SHOW(records[0].ssi_signo == SIGUSR1 && (pid_t)records[0].ssi_pid == child);
  SHOW(is_pending(SIGUSR1));
}

static void stacks_and_faults(void) {
  stack_t old;
  SHOW(sigaltstack(&(stack_t){other_stack, 0, 16}, NULL));
  SHOW(sigaltstack(&(stack_t){other_stack, 0, sizeof other_stack}, &old));
  SHOW(old.ss_flags == SS_DISABLE);
  SHOW(handle(SIGUSR2, 0) == 0 && raise(SIGUSR2) == 0 && !on_other_stack);
  SHOW(handle(SIGUSR2, SA_ONSTACK) == 0 && raise(SIGUSR2) == 0 && on_other_stack);
  SHOW(handle(SIGSEGV, SA_ONSTACK | SA_RESETHAND));
  volatile char *guard = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  *guard = 7;
  SHOW(*guard);
  SHOW(info.si_code == SEGV_ACCERR && info.si_addr == guard);
  SHOW(on_other_stack);
}

static void broken_pipes(void) {
  close(ends[0]);
  show_end(CHILD(signal(SIGPIPE, SIG_DFL), SHOW(write(ends[1], "x", 1))));
  MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
  close(ends[0]);
  SHOW(handle(SIGPIPE, 0));
  SHOW(send(ends[1], "x", 1, MSG_NOSIGNAL));
  SHOW(handled);
  SHOW(write(ends[1], "x", 1));
  SHOW(handled);
}

int main(void) {
  RUN(handlers);
  RUN(masks);
  RUN(temporary_masks);
  RUN(interruptions);
  RUN(queues);
  RUN(stacks_and_faults);
  RUN(broken_pipes);
}

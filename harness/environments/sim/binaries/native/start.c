/*
 * The start and the end of a node. The first real process is the parent of all others and runs no program. It ends
 * them when its standard input closes, or when one of them ends in an unplanned way.
 */
#include "layer.h"
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

enum { HAS_RESTORER = 0x04000000 };

void boot(void);
void leave_trap(void);
__asm__(".text\n"
        ".globl _start, leave_trap\n"
        "_start: call boot\n"
        "leave_trap: mov $15, %eax\n" /* rt_sigreturn */
        "  syscall");

static long required(long result) {
  if (result < 0) give_up("cannot be simulated on this machine (error %)", -result);
  return result;
}

/* Only the layer's own code reaches Linux. Every other call becomes a SIGSYS. */
static void trap_calls(void) {
  struct sock_filter filter[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, instruction_pointer) + 4),
      BPF_JUMP(BPF_JMP | BPF_JEQ, LAYER_BASE >> 32, 0, 2),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ, CALL_YIELD, 0, 1),
      BPF_STMT(BPF_RET, SECCOMP_RET_TRAP),
      BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  required(REAL(prctl, PR_SET_TSC, PR_TSC_SIGSEGV));
  required(REAL(prctl, PR_SET_NO_NEW_PRIVS, 1));
  required(REAL(seccomp, SECCOMP_SET_MODE_FILTER, 0, &program));
}

static void run_first_space(void) {
  static char stack[1 << 18];
  static const int trapped[] = {SIGSYS, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGVTALRM};
  stack_t own_stack = {stack, 0, sizeof stack};
  struct action action = {(long)on_trap, SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER | HAS_RESTORER,
                          (long)leave_trap, 0};
  self = node->threads;
  obey();
  required(REAL(sigaltstack, &own_stack));
  for (size_t i = 0; i < sizeof trapped / sizeof *trapped; i++) required(REAL(rt_sigaction, trapped[i], &action, 0, 8));
  required(REAL(dup2, required(REAL(memfd_create, "files")), STORE_FD));
  required(REAL(ftruncate, STORE_FD, (long)MAX_SLOTS << SLOT_BITS));
  node->spaces[0].users++;
  enter_space(node->spaces);
  trap_calls();
  real_call(CALL_YIELD, VALUES(0));
}

static void watch_node(long group) {
  uint64_t child = SIGNAL_BIT(SIGCHLD);
  REAL(rt_sigprocmask, SIG_BLOCK, &child, 0, 8);
  struct pollfd events[] = {{0, POLLIN, 0}, {REAL(signalfd4, -1, &child, 8, O_NONBLOCK), POLLIN, 0}};
  for (int status = 0; !status && !events[0].revents;) {
    if (REAL(wait4, -1, &status, WNOHANG) > 0) continue;
    siginfo_t signal;
    REAL(poll, events, 2, -1);
    REAL(read, events[1].fd, &signal, sizeof signal);
  }
  REAL(kill, -group, SIGKILL);
  while (REAL(wait4, -1) != -ECHILD) continue;
}

static void open_pipe(int reading, int writing) {
  int ends[2] = {-1, -1};
  if (REAL(pipe, ends) || REAL(dup2, ends[0], reading) < 0 || REAL(dup2, ends[1], writing) < 0) REAL(exit, 1);
}

void boot(void) {
  struct rlimit no_core = {0, 0};
  REAL(setrlimit, RLIMIT_CORE, &no_core);
  int flags = MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
  if (REAL(mmap, node, sizeof *node, PROT_READ | PROT_WRITE, flags, -1) != (long)node) REAL(exit, 1);
  open_pipe(COMMANDS_FD, COMMANDS_END_FD);
  open_pipe(NOTES_END_FD, NOTES_FD);
  long first = REAL(fork, 0);
  if (first < 0) REAL(exit, 1);
  REAL(setpgid, first, first);
  if (first) watch_node(first);
  else {
    REAL(prctl, PR_SET_PDEATHSIG, SIGKILL);
    run_first_space();
  }
  REAL(exit, 0);
}

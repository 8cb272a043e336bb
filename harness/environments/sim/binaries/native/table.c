/*
 * The system calls that the layer answers itself, because they are frequent or need registers. All others go to the
 * simulation (../calls/table.ts), and so does a call whose function returns FORWARD.
 */
#include "layer.h"

/* Older headers lack these. */
#ifndef SYS_epoll_pwait2
#undef SYS_clone3
#undef SYS_close_range
enum { SYS_clone3 = 435, SYS_close_range = 436, SYS_epoll_pwait2 = 441 };
#endif

typedef void (*any_function)(void);
/* On x86-64, a function may take fewer or narrower arguments than it is given. */
typedef long (*call_function)(long, long, long, long, long, long);

#define CALL(name) [SYS_##name] = (any_function)sys_##name

static const any_function CALLS[CALL_COUNT] = {
    /* bytes.c */
    CALL(getrandom),
    /* scheduler.c */
    CALL(sched_yield),
    [CALL_YIELD] = (any_function)sys_yield_if_spent,
    /* descriptors.c */
    CALL(close),
    CALL(close_range),
    CALL(dup),
    CALL(dup2),
    CALL(dup3),
    CALL(fcntl),
    CALL(ioctl),
    /* files.c */
    CALL(fsync),
    CALL(fdatasync),
    CALL(syncfs),
    CALL(sync),
    CALL(lseek),
    /* async-io.c */
    CALL(io_setup),
    CALL(io_submit),
    CALL(io_getevents),
    CALL(io_pgetevents),
    CALL(io_cancel),
    CALL(io_destroy),
    /* transfers.c */
    CALL(read),
    CALL(write),
    CALL(pread64),
    CALL(pwrite64),
    CALL(readv),
    CALL(writev),
    CALL(preadv),
    CALL(pwritev),
    CALL(preadv2),
    CALL(pwritev2),
    CALL(recvfrom),
    CALL(sendto),
    CALL(recvmsg),
    CALL(sendmsg),
    CALL(recvmmsg),
    CALL(sendmmsg),
    CALL(splice),
    CALL(sendfile),
    CALL(copy_file_range),
    /* polling.c */
    CALL(poll),
    CALL(ppoll),
    CALL(select),
    CALL(pselect6),
    CALL(epoll_ctl),
    CALL(epoll_wait),
    CALL(epoll_pwait),
    CALL(epoll_pwait2),
    /* memory.c */
    CALL(mmap),
    CALL(munmap),
    CALL(mprotect),
    CALL(mremap),
    CALL(madvise),
    CALL(mincore),
    CALL(msync),
    CALL(brk),
    /* threads.c */
    CALL(clone),
    CALL(clone3),
    CALL(fork),
    CALL(vfork),
    CALL(exit),
    CALL(exit_group),
    CALL(getpid),
    CALL(gettid),
    CALL(set_tid_address),
    CALL(set_robust_list),
    CALL(rseq),
    CALL(arch_prctl),
    /* futexes.c */
    CALL(futex),
    /* signals.c */
    CALL(rt_sigaction),
    CALL(rt_sigprocmask),
    CALL(rt_sigpending),
    CALL(rt_sigtimedwait),
    CALL(rt_sigsuspend),
    CALL(rt_sigreturn),
    CALL(sigaltstack),
    CALL(signalfd4),
    CALL(pause),
    CALL(timer_getoverrun),
    CALL(tkill),
    CALL(tgkill),
    /* clocks.c */
    CALL(clock_gettime),
    CALL(gettimeofday),
    CALL(time),
    CALL(nanosleep),
    CALL(clock_nanosleep),
};

long make_call(long number, const long arguments[6]) {
  list_entry(number, arguments);
  call_function function = number >= 0 && number < CALL_COUNT ? (call_function)CALLS[number] : nullptr;
  if (!function) return ask(number, arguments);
  long result = function(arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
  return result == FORWARD ? ask(number, arguments) : result;
}

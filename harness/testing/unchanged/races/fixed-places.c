/*
 * Link it with registers.c, -no-pie and -Wl,--section-start=.fixed=0x10000000. It has places whose numbers no compiler
 * or C library changes: a wake-up without frame pointers, and a call with three frames.
 */
#include <sys/socket.h>
#include <sys/stat.h>

#define FRAME(code) "push %rbp; mov %rsp, %rbp;" code "; pop %rbp; ret\n"
void wake(int *word);
ssize_t send_in_frames(int peer, const void *bytes, size_t size, int flags);
__asm__(".pushsection .fixed, \"ax\"\n"
        "wake: mov %rsp, %r8; mov %rbp, %r9; and $-4096, %rsp; xor %ebp, %ebp\n"
        "  mov $129, %esi; mov $1, %edx; mov $202, %eax; syscall; mov %r8, %rsp; mov %r9, %rbp; ret\n"
        "send_in_frames: push %rbp; xor %ebp, %ebp; call 1f; pop %rbp; ret\n"
        "1:" FRAME("call 2f") "2:" FRAME("call 3f")
        "3:" FRAME("mov %rcx, %r10; xor %r8d, %r8d; xor %r9d, %r9d; mov $44, %eax; syscall")
        ".popsection");

ssize_t send(int peer, const void *bytes, size_t size, int flags) {
  static int word;
  struct stat status;
  /* It was no place in 0.6.0, so it must not count as the previous call of the next one. */
  stat("log", &status);
  wake(&word);
  return send_in_frames(peer, bytes, size, flags);
}

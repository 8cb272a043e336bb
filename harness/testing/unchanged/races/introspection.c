/* Link it with registers.c. Each answer aborts the server if it can see a breakpoint. */
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

/* The tables look like `lock incl (%rax); ret`, and lie within their functions. */
#define TABLE ".byte 0xf0, 0xff, 0x00, 0xc3\n"
#define FUNCTION(name, code) ".type " name ", @function\n" name ": " code ".size " name ", . - " name "\n"
const char *after_return(void), *after_abort(long is_fine), *after_call(void);
long in_red_zone(long value), patched(void);
__asm__(".text\n"
        FUNCTION("after_return", "lea 1f(%rip), %rax; ret; nop; 1:" TABLE)
        FUNCTION("after_abort", "lea 1f(%rip), %rax; test %rdi, %rdi; jz 2f; ret; 2: call abort@PLT; 1:" TABLE)
        FUNCTION("after_call", "call 1f;" TABLE "1: pop %rax; ret\n")
        FUNCTION("in_red_zone", "mov %rdi, -128(%rsp); lock incq -128(%rsp); mov -128(%rsp), %rax; ret\n")
        ".balign 4096\n"
        FUNCTION("patched", "lock incl -8(%rsp); mov $1, %eax; ret\n")
        ".balign 4096\n");

static thread_local sigjmp_buf after_fault;
static thread_local volatile int traps;
static void on_trap(int) { traps++; }
static void on_fault(int) { siglongjmp(after_fault, 1); }

static void expect(bool is_so) {
  if (!is_so) abort();
}

__attribute__((constructor)) static void begin(void) {
  signal(SIGTRAP, on_trap);
  signal(SIGSEGV, on_fault);
}

static void check_signals(void) {
  int before = traps;
  __asm__ volatile("int3" : : : "memory");
  expect(traps == before + 1);
  sigset_t all, usual;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &usual);
  expect(in_red_zone(41) == 42);
  pthread_sigmask(SIG_SETMASK, &usual, nullptr);
  expect(traps == before + 1);
}

static void check_protection(void) {
  if (sigsetjmp(after_fault, 1)) return;
  *(volatile char *)in_red_zone = 0;
  abort();
}

/* Replaces the first instruction by `mov $2, %eax; ret`, once the breakpoints are there. */
static void check_patch(void) {
  static int calls;
  if (++calls == 50) {
    mprotect(patched, 4096, PROT_READ | PROT_WRITE);
    expect(*(unsigned char *)patched == 0xf0);
    memcpy(patched, "\xb8\2\0\0\0\xc3", 6);
    mprotect(patched, 4096, PROT_READ | PROT_EXEC);
    expect(patched() == 2);
  } else if (calls > 50) expect(patched() == 2);
}

ssize_t send(int peer, const void *bytes, size_t size, int flags) {
  check_patch();
  const char *tables[] = {after_return(), after_abort(1), after_call()};
  for (int i = 0; i < 3; i++) expect(!memcmp(tables[i], "\xf0\xff\0\xc3", 4));
  check_signals();
  check_protection();
  return sendto(peer, bytes, size, flags, nullptr, 0);
}

/*
 * Link it with registers.c and -Wl,--wrap=pthread_mutex_lock. The server is correct, but uses its own code as data.
 * CHECKSUM: it compares a sum before each lock. LATE: it does so only when it is 50 ms late, which needs a stall.
 * COPY: it runs a copy of a function. STEPS: it reads no code, but notices the single steps of a control.
 */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

int __real_pthread_mutex_lock(pthread_mutex_t *lock);
void count(long *counter);
__asm__(".text\n.type count, @function\ncount: lock incq (%rdi); ret\n.size count, . - count\n");

static long counter, first_sum;
static void *copy;

static long sum(void) {
  long total = 0;
  for (int i = 0; i < 5; i++) total += ((const volatile char *)count)[i];
  return total;
}

__attribute__((constructor)) static void begin(void) {
  first_sum = sum();
  copy = mmap(nullptr, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}

static long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int __wrap_pthread_mutex_lock(pthread_mutex_t *lock) {
#if defined(CHECKSUM)
  if (sum() != first_sum) abort();
#elif defined(COPY)
  ((typeof(&count))memcpy(copy, count, 5))(&counter);
#elif defined(STEPS)
  enum { TRAP_FLAG = 0x100 };
  if (__builtin_ia32_readeflags_u64() & TRAP_FLAG) sched_yield();
#elif defined(LATE)
  long before_ms = now_ms();
  count(&counter);
  if (now_ms() - before_ms > 50 && sum() != first_sum) abort();
#endif
  return __real_pthread_mutex_lock(lock);
}

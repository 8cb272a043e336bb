/* Linked with a server, it makes each look at the clock once inside a spinlock, and once after it. */
#include <stdatomic.h>
#include <sys/time.h>
#include <time.h>

int clock_gettime(clockid_t clock, struct timespec *to) {
  static atomic_flag lock = ATOMIC_FLAG_INIT;
  struct timeval now;
  (void)clock;
  while (atomic_flag_test_and_set(&lock)) continue;
  gettimeofday(&now, NULL);
  atomic_flag_clear(&lock);
  gettimeofday(&now, NULL);
  *to = (struct timespec){now.tv_sec, now.tv_usec * 1000};
  return 0;
}

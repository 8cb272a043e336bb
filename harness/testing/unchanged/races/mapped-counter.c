/* Link it with registers.c and -Wl,--wrap=pthread_mutex_unlock. It counts in a mapped file before and after each unlock. */
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

int __real_pthread_mutex_unlock(pthread_mutex_t *lock);
static long *counter;

__attribute__((constructor)) static void begin(void) {
  int file = open("counter", O_RDWR | O_CREAT, 0600);
  ftruncate(file, 4096);
  counter = mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *lock) {
  ++*counter;
  int result = __real_pthread_mutex_unlock(lock);
  ++*counter;
  return result;
}

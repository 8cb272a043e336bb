/* Two threads take two locks in opposite orders, and three others are idle. */
#include <pthread.h>
#include <unistd.h>

static pthread_mutex_t accounts = PTHREAD_MUTEX_INITIALIZER, journal = PTHREAD_MUTEX_INITIALIZER;

static void *transfer(void *unused) {
  pthread_mutex_lock(&accounts);
  usleep(1000);
  pthread_mutex_lock(&journal);
  return unused;
}

static void *audit(void *unused) {
  pthread_mutex_lock(&journal);
  usleep(1000);
  pthread_mutex_lock(&accounts);
  return unused;
}

static void *idle(void *unused) {
  pause();
  return unused;
}

int main(void) {
  pthread_t thread;
  for (int i = 0; i < 3; i++) pthread_create(&thread, nullptr, idle, nullptr);
  pthread_create(&thread, nullptr, transfer, nullptr);
  pthread_create(&thread, nullptr, audit, nullptr);
  return pthread_join(thread, nullptr);
}

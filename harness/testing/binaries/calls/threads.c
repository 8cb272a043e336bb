// Threads, and what they and processes use to wait for each other.
#include "show.h"
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int turn, word;

static pthread_t start(void *(*body)(void *), long argument) {
  pthread_t thread;
  MUST((errno = pthread_create(&thread, NULL, body, (void *)argument)) ? -1 : 0);
  return thread;
}

static void *join(pthread_t thread) {
  void *result;
  MUST((errno = pthread_join(thread, &result)) ? -1 : 0);
  return result;
}

static void *take_turns(void *index) {
  for (int i = 0; i < 5; i++) {
    pthread_mutex_lock(&mutex);
    while (turn % 4 != (long)index) pthread_cond_wait(&changed, &mutex);
    text[turn++] = 'a' + (long)index;
    pthread_cond_broadcast(&changed);
    sched_yield();
    pthread_mutex_unlock(&mutex);
  }
  return index;
}

static void conditions(void) {
  pthread_t threads[4];
  for (int i = 3; i >= 0; i--) threads[i] = start(take_turns, i);
  for (int i = 0; i < 4; i++) SHOW(join(threads[i]));
  SHOW_STRING(text);
}

static void timed_waits(void) {
  pthread_mutex_lock(&mutex);
  for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
    struct timespec end = in_ms(clock, 3);
    SHOW_ERROR(pthread_cond_clockwait(&changed, &mutex, clock, &end));
    SHOW(has_passed(clock, end));
    SHOW_ERROR(pthread_mutex_clocklock(&mutex, clock, &end));
  }
  pthread_mutex_unlock(&mutex);
}

static long futex(int *address, int operation, int value, void *limit, int bits) {
  return syscall(SYS_futex, address, operation | FUTEX_PRIVATE_FLAG, value, limit, NULL, bits);
}

static void *wait_for_bits(void *bits) { return (void *)futex(&word, FUTEX_WAIT_BITSET, 0, NULL, (long)bits); }

static void futexes(void) {
  SHOW(futex(&word, FUTEX_WAIT, 1, NULL, 0));
  SHOW(futex(&word, FUTEX_WAIT, 0, &MS(2), 0));
  SHOW(futex(&word, FUTEX_WAKE, 1, NULL, 0));
  SHOW(futex(&word, FUTEX_WAIT_BITSET, 0, &MS(0), 0));
  SHOW(futex(bad_pointer, FUTEX_WAIT, 0, &MS(0), 0));
  int other = 0;
  pthread_t threads[] = {start(wait_for_bits, 1), start(wait_for_bits, 1)};
  // The count of moved waiters proves that both threads wait.
  for (int moved = 0; moved < 2; let_others_block())
    moved += MUST(syscall(SYS_futex, &word, FUTEX_CMP_REQUEUE_PRIVATE, 0, 2L, &other, 0));
  SHOW(futex(&word, FUTEX_WAKE, 9, NULL, 0));
  show_end(CHILD(SHOW(futex(&other, FUTEX_WAKE, 9, NULL, 0))));
  SHOW(futex(&other, FUTEX_WAKE_BITSET, 9, NULL, 2));
  SHOW(futex(&other, FUTEX_WAKE, 1, NULL, 0));
  SHOW(futex(&other, FUTEX_WAKE, 9, NULL, 0));
  for (int i = 0; i < 2; i++) SHOW(join(threads[i]));
}

static void *read_byte(void *fd) { return (void *)read((long)fd, &(char){0}, 1); }

static void names_and_cancelling(void) {
  int ends[2];
  MUST(pipe(ends));
  SHOW_ERROR(pthread_setname_np(pthread_self(), "first"));
  pthread_t thread = start(read_byte, ends[0]);
  SHOW_ERROR(pthread_setname_np(thread, "second"));
  SHOW_ERROR(pthread_getname_np(thread, text, sizeof text));
  SHOW_STRING(text);
  SHOW_ERROR(pthread_getname_np(pthread_self(), text, sizeof text));
  SHOW_STRING(text);
  struct timespec end = in_ms(CLOCK_REALTIME, 3);
  SHOW_ERROR(pthread_timedjoin_np(thread, NULL, &end));
  SHOW_ERROR(pthread_cancel(thread));
  SHOW(join(thread) == PTHREAD_CANCELED);
  SHOW(write(ends[1], "x", 1));
  SHOW(join(start(read_byte, ends[0])));
}

static void *take_signal(void *number) { return (void *)TEMP_FAILURE_RETRY(sigwaitinfo(only((long)number), NULL)); }

static void signals(void) {
  pthread_sigmask(SIG_BLOCK, only(SIGUSR1), NULL);
  pthread_t thread = start(take_signal, SIGUSR1);
  SHOW_ERROR(pthread_kill(thread, SIGUSR1));
  SHOW(sigtimedwait(only(SIGUSR1), NULL, &MS(0)));
  SHOW(join(thread));
  thread = start(take_signal, SIGUSR1);
  let_others_block();
  SHOW(setgid(getgid())); // The C library signals each thread to make this call, too.
  SHOW(kill(getpid(), SIGUSR1));
  SHOW(join(thread));
}

static void *exit_process(void *code) {
  let_others_block();
  _exit((long)code);
}

static void exits(void) {
  show_end(CHILD(start(exit_process, 4), pause()));
  show_end(CHILD(start(exit_process, 5), pthread_exit(NULL)));
}

static void *shared(int fd) {
  return (void *)MUST(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | (fd < 0 ? MAP_ANONYMOUS : 0), fd, 0));
}

static void semaphores_across_fork(void) {
  int fd = file_with("semaphore", "");
  MUST(ftruncate(fd, 4096));
  sem_t *request = shared(-1), *answer = shared(fd);
  sem_init(request, 1, 0);
  sem_init(answer, 1, 0);
  SHOW(sem_timedwait(request, &MS(1)));
  pid_t child = CHILD({
    SHOW(sem_wait(request));
    let_others_block();
    sem_post(shared(fd)); // The same semaphore has another address here.
  });
  let_others_block();
  sem_post(request);
  SHOW(sem_wait(answer));
  show_end(child);
}

static void dead_owner(void) {
  pthread_mutex_t *robust = shared(-1);
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
  SHOW_ERROR(pthread_mutex_init(robust, &attributes));
  show_end(CHILD(pthread_mutex_lock(robust)));
  SHOW_ERROR(pthread_mutex_trylock(robust));
}

static void *read_one(void *fd) {
  char byte;
  return (void *)read(*(int *)fd, &byte, 1);
}

// A read that waits keeps its pipe, although its number is closed. If it had not begun, it fails.
static void closed_during_read(void) {
  int ends[2];
  pthread_t reader;
  void *result;
  MUST(pipe(ends));
  pthread_create(&reader, NULL, read_one, ends);
  let_others_block();
  close(ends[0]);
  close(ends[1]);
  SHOW(pthread_join(reader, &result) == 0 && (long)result <= 0);
}

int main(void) {
  RUN(closed_during_read);
  RUN(conditions);
  RUN(timed_waits);
  RUN(futexes);
  RUN(names_and_cancelling);
  RUN(signals);
  RUN(exits);
  RUN(semaphores_across_fork);
  RUN(dead_owner);
}

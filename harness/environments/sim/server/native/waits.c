/* The calls in which a process waits. Each of them ends the turn, and its timeout becomes a timer of the simulation. */
#include "library.h"

#include <dirent.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/time.h>

static const int64_t NS_PER_US = 1000, NS_PER_MS = 1000000, NS_PER_S = 1000000000;

/* A process that polls this often without waiting needs time to pass. */
enum { MAX_POLLS = 1000 };

static int64_t alarm_ns = NEVER;
static int polls;

static bool helpers_may_run;

/* Redis leaves work such as FLUSHALL to other threads. Whether they have finished it must not depend on real time. */
static bool helpers_sleep(void) {
  DIR *threads = opendir("/proc/self/task");
  if (threads == nullptr) return true;
  bool all_sleep = true;
  for (struct dirent *thread; all_sleep && (thread = readdir(threads));) {
    int id = atoi(thread->d_name);
    if (id == 0 || id == syscall(SYS_gettid)) continue;
    char path[64], stat[128] = "";
    snprintf(path, sizeof path, "/proc/self/task/%d/stat", id);
    int file = open(path, O_RDONLY);
    char *name_end = read(file, stat, sizeof stat - 1) > 0 ? strrchr(stat, ')') : nullptr;
    all_sleep = name_end == nullptr || name_end[2] == 'S';
    close(file);
  }
  closedir(threads);
  return all_sleep;
}

/* Looks twice, because a thread may wake another one before it sleeps. */
static void await_helpers(void) {
  if (!helpers_may_run) return;
  helpers_may_run = false;
  while (!helpers_sleep() || !helpers_sleep()) REAL(nanosleep)(&(struct timespec){.tv_nsec = 50 * NS_PER_US}, nullptr);
}

/* On x86, `dlsym` may find the functions for the condition variables of glibc 2.2. */
static int wake_helpers(void **found, const char *name, pthread_cond_t *condition) {
#ifdef __GLIBC__
  if (*found == nullptr) *found = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
#endif
  if (*found == nullptr) *found = dlsym(RTLD_NEXT, name);
  if (takes_turns) helpers_may_run = true;
  return ((int (*)(pthread_cond_t *))*found)(condition);
}

REPLACES int pthread_cond_signal(pthread_cond_t *condition) {
  static void *found;
  return wake_helpers(&found, "pthread_cond_signal", condition);
}

REPLACES int pthread_cond_broadcast(pthread_cond_t *condition) {
  static void *found;
  return wake_helpers(&found, "pthread_cond_broadcast", condition);
}

void forget_alarm(void) { alarm_ns = NEVER; }

/* Only single alarms. Redis uses a repeated one for its watchdog, which watches real time. */
REPLACES int setitimer(
#ifdef __GLIBC__
    __itimer_which_t which,
#else
    int which,
#endif
    const struct itimerval *value, struct itimerval *old) {
  if (!takes_turns || which != ITIMER_REAL) return REAL(setitimer)(which, value, old);
  int64_t delay_ns = value->it_value.tv_sec * NS_PER_S + value->it_value.tv_usec * NS_PER_US;
  alarm_ns = delay_ns > 0 ? shared->monotonic_ns + delay_ns : NEVER;
  if (old) memset(old, 0, sizeof *old);
  return 0;
}

bool wait_until(int64_t deadline_ns) {
  if (alarm_ns < deadline_ns) deadline_ns = alarm_ns;
  polls = 0;
  struct header header = {.kind = WAITS, .number = blocked_writers, .first = deadline_ns == NEVER ? -1 : deadline_ns};
  bool is_interrupted = end_turn(header, nullptr);
  if (alarm_ns > shared->monotonic_ns) return is_interrupted;
  alarm_ns = NEVER;
  raise(SIGALRM);
  return true;
}

/* `look` asks the kernel what is ready, without waiting. A negative timeout never ends. */
static int wait_for(int (*look)(void *), void *question, int64_t timeout_ns) {
  if (timeout_ns == 0 && ++polls > MAX_POLLS) timeout_ns = NS_PER_MS;
  int64_t deadline_ns = timeout_ns < 0 ? NEVER : shared->monotonic_ns + timeout_ns;
  for (;;) {
    await_helpers();
    int ready = look ? look(question) : 0;
    if (ready != 0 || shared->monotonic_ns >= deadline_ns) return ready;
    if (wait_until(deadline_ns)) return fail(EINTR);
  }
}

struct epoll_question {
  int descriptor, count;
  struct epoll_event *events;
};

static int look_epoll(void *given) {
  struct epoll_question *question = given;
  return REAL(epoll_wait)(question->descriptor, question->events, question->count, 0);
}

REPLACES int epoll_wait(int descriptor, struct epoll_event *events, int count, int timeout_ms) {
  if (!takes_turns) return REAL(epoll_wait)(descriptor, events, count, timeout_ms);
  return wait_for(look_epoll, &(struct epoll_question){descriptor, count, events}, timeout_ms * NS_PER_MS);
}

REPLACES int epoll_ctl(int descriptor, int operation, int watched, struct epoll_event *event) {
  if (takes_turns) watch_socket(watched, operation == EPOLL_CTL_DEL ? 0 : event->events);
  return REAL(epoll_ctl)(descriptor, operation, watched, event);
}

struct poll_question {
  struct pollfd *descriptors;
  nfds_t count;
};

static int look_poll(void *given) {
  struct poll_question *question = given;
  return REAL(poll)(question->descriptors, question->count, 0);
}

REPLACES int poll(struct pollfd *descriptors, nfds_t count, int timeout_ms) {
  if (!takes_turns) return REAL(poll)(descriptors, count, timeout_ms);
  return wait_for(look_poll, &(struct poll_question){descriptors, count}, timeout_ms * NS_PER_MS);
}

struct select_question {
  int count;
  fd_set *sets[3], asked[3];
};

static int look_select(void *given) {
  struct select_question *question = given;
  fd_set **sets = question->sets;
  for (int i = 0; i < 3; i++)
    if (sets[i]) *sets[i] = question->asked[i];
  return REAL(select)(question->count, sets[0], sets[1], sets[2], &(struct timeval){0});
}

REPLACES int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  if (!takes_turns) return REAL(select)(count, reads, writes, errors, timeout);
  struct select_question question = {.count = count, .sets = {reads, writes, errors}};
  for (int i = 0; i < 3; i++)
    if (question.sets[i]) question.asked[i] = *question.sets[i];
  return wait_for(look_select, &question, timeout ? timeout->tv_sec * NS_PER_S + timeout->tv_usec * NS_PER_US : -1);
}

REPLACES int nanosleep(const struct timespec *duration, struct timespec *left) {
  if (!takes_turns) return REAL(nanosleep)(duration, left);
  int64_t duration_ns = duration->tv_sec * NS_PER_S + duration->tv_nsec, end_ns = shared->monotonic_ns + duration_ns;
  int result = wait_for(nullptr, nullptr, duration_ns);
  int64_t left_ns = end_ns > shared->monotonic_ns ? end_ns - shared->monotonic_ns : 0;
  if (left) *left = (struct timespec){left_ns / NS_PER_S, left_ns % NS_PER_S};
  return result;
}

REPLACES int usleep(useconds_t us) { return nanosleep(&(struct timespec){us / 1000000, us % 1000000 * NS_PER_US}, nullptr); }

REPLACES unsigned sleep(unsigned seconds) {
  struct timespec left = {0};
  nanosleep(&(struct timespec){.tv_sec = seconds}, &left);
  return left.tv_sec;
}

/* A sync takes the time that the simulated disk draws. The real disk need not sync, because its power never fails. */
REPLACES int fsync(int descriptor) {
  if (!takes_turns) return 0;
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) < 0) return fail(EBADF);
  end_turn((struct header){.kind = SYNCS}, path);
  return 0;
}

REPLACES int fdatasync(int descriptor) { return fsync(descriptor); }

REPLACES int syncfs(int descriptor) { return fsync(descriptor); }

REPLACES int sync_file_range(int descriptor, off64_t offset, off64_t size, unsigned flags) {
  (void)descriptor, (void)offset, (void)size, (void)flags;
  return 0;
}

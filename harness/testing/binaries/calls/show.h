// The programs of this folder must print the same on Linux and in the simulation. Each runs in an empty directory.
// They print nothing that depends on the kernel, the file system, the user or the load. Include this header first.
#pragma once
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// Prints an expression with its value, or with the name of errno if the value is -1.
#define SHOW(...) show(#__VA_ARGS__, (long)(__VA_ARGS__))
// For an expression whose value is 0 or the number of an error.
#define SHOW_ERROR(...) show_error(#__VA_ARGS__, (__VA_ARGS__))
// For a call that fills `text` and returns the count of bytes.
#define SHOW_TEXT(...) show_text(#__VA_ARGS__, (__VA_ARGS__))
#define SHOW_STRING(...) print("%s -> \"%s\"\n", #__VA_ARGS__, (__VA_ARGS__))
// Gives the value without printing it, and ends the program if it is -1.
#define MUST(...) must(#__VA_ARGS__, (long)(__VA_ARGS__))
#define RUN(part) (print("# %s\n", #part), part())
// Runs statements in a new process, and gives its id.
#define CHILD(...)                                                                                                     \
  ({                                                                                                                   \
    pid_t forked = MUST(fork());                                                                                       \
    if (forked == 0) {                                                                                                 \
      __VA_ARGS__;                                                                                                     \
      _exit(0);                                                                                                        \
    }                                                                                                                  \
    forked;                                                                                                            \
  })

#define MS(count) ((struct timespec){(count) / 1000, (count) % 1000 * 1000000L})
#define CLOSED_FD 199

char text[256];
// It is volatile so that the compiler does not warn of its use.
void *volatile bad_pointer = (void *)8;

// Makes one write and no other call, so the output needs little of the layer under test.
__attribute__((format(printf, 1, 2))) static inline void print(const char *format, ...) {
  char line[1024];
  va_list values;
  va_start(values, format);
  vsnprintf(line, sizeof line, format, values);
  va_end(values);
  if (write(1, line, strlen(line)) == -1) _exit(2);
}

static inline void show_error(const char *expression, int error) {
  print("%s -> %s\n", expression, error ? strerrorname_np(error) : "0");
}

static inline void show(const char *expression, long value) {
  if (value == -1) show_error(expression, errno);
  else print("%s -> %ld\n", expression, value);
}

static inline void show_text(const char *expression, long count) {
  for (long i = 0; i < count && i < (long)sizeof text; i++)
    if (text[i] < ' ') text[i] = '.';
  if (count <= 0) show(expression, count);
  else print("%s -> %ld \"%.*s\"\n", expression, count, (int)count, text);
  memset(text, 0, sizeof text);
}

static inline long must(const char *expression, long value) {
  if (value != -1) return value;
  show(expression, value);
  _exit(1);
}

// Waits for a child, and prints how it ended.
static inline void show_end(pid_t child) {
  int status;
  MUST(waitpid(child, &status, 0));
  if (WIFEXITED(status)) print("the child exited with %d\n", WEXITSTATUS(status));
  else print("the child was ended by SIG%s\n", sigabbrev_np(WTERMSIG(status)));
}

// Makes it likely that another thread or process blocks first. The output is the same if it does not.
static inline void let_others_block(void) { nanosleep(&MS(5), NULL); }

static inline void wait_for(int fd, short events) { MUST(poll(&(struct pollfd){fd, events, 0}, 1, -1)); }

// The names of the events that poll reports at once.
static inline const char *events_of(int fd) {
  static char names[40];
  struct pollfd entry = {fd, POLLIN | POLLOUT | POLLRDHUP, 0};
  MUST(poll(&entry, 1, 0));
  short got = entry.revents;
  sprintf(names, "%s%s%s%s%s%s", got & POLLIN ? " IN" : "", got & POLLOUT ? " OUT" : "",
          got & POLLRDHUP ? " RDHUP" : "", got & POLLHUP ? " HUP" : "", got & POLLERR ? " ERR" : "",
          got & POLLNVAL ? " NVAL" : "");
  return *names ? names + 1 : names;
}

static inline int unread(int fd) {
  int count;
  return ioctl(fd, FIONREAD, &count) ? -1 : count;
}

static inline struct stat stat_of(int fd) {
  struct stat status;
  MUST(fstat(fd, &status));
  return status;
}

// Writes a file, and gives a descriptor for reading and writing at its start.
static inline int file_with(const char *path, const char *content) {
  int fd = MUST(open(path, O_RDWR | O_CREAT | O_TRUNC, 0666));
  MUST(pwrite(fd, content, strlen(content), 0));
  return fd;
}

static inline int option(int fd, int level, int name) {
  int value;
  return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ? -1 : value;
}

// A set of one signal, which is valid until the next call.
static inline sigset_t *only(int number) {
  static _Thread_local sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, number);
  return &set;
}

static inline struct timespec in_ms(clockid_t clock, long count) {
  struct timespec now;
  MUST(clock_gettime(clock, &now));
  long nanoseconds = now.tv_nsec + count * 1000000;
  return (struct timespec){now.tv_sec + nanoseconds / 1000000000, nanoseconds % 1000000000};
}

static inline int has_passed(clockid_t clock, struct timespec end) {
  struct timespec now = in_ms(clock, 0);
  return now.tv_sec == end.tv_sec ? now.tv_nsec >= end.tv_nsec : now.tv_sec > end.tv_sec;
}

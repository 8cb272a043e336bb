/* What a server learns from its machine: clocks, devices, files and System V shared memory. */
#include "library.h"

#include <stdarg.h>
#include <sys/shm.h>
#include <sys/time.h>

/* Helper threads keep the real clocks, because they sleep in real time. */
REPLACES int clock_gettime(clockid_t clock, struct timespec *time) {
  if (is_helper() || (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC)) return syscall(SYS_clock_gettime, clock, time);
  int64_t ns = clock == CLOCK_REALTIME ? shared->wall_us * 1000 : shared->monotonic_ns;
  *time = (struct timespec){ns / 1000000000, ns % 1000000000};
  return 0;
}

/* Under another name, because the type of `zone` differs between versions of glibc. */
REPLACES int time_of_day(struct timeval *time, struct timezone *zone) __asm__("gettimeofday");
int time_of_day(struct timeval *time, struct timezone *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (time) *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  if (zone) *zone = (struct timezone){0};
  return 0;
}

REPLACES time_t time(time_t *copy) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (copy) *copy = now.tv_sec;
  return now.tv_sec;
}

/* Kept migrations depend on these files, such as that of COPY FROM. Relative paths begin in the server's own directory. */
static void tell_read(const char *path) {
  if (!takes_turns || path[0] != '/') return;
  bool fits = strlen(path) <= sizeof((struct note){}).text;
  tell((struct header){.kind = OPENS}, fits ? path : nullptr, -1);
}

/* Nobody sees which files the program of COPY FROM PROGRAM reads. */
REPLACES FILE *popen(const char *command, const char *mode) {
  if (takes_turns) tell((struct header){.kind = OPENS}, nullptr, -1);
  return REAL(popen)(command, mode);
}

REPLACES int open(const char *path, int flags, ...) {
  /* For PostgreSQL without OpenSSL. */
  if (is_random_device(path)) return open_random_device();
  if ((flags & O_ACCMODE) == O_RDONLY) tell_read(path);
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

REPLACES FILE *fopen(const char *path, const char *mode) {
  if (is_random_device(path)) return fdopen(open_random_device(), "r");
  /* Redis and Valkey would read the time from the processor if they found its features here. */
  if (strcmp(path, "/proc/cpuinfo") == 0) path = "/dev/null";
  if (mode[0] == 'r') tell_read(path);
  return REAL(fopen)(path, mode);
}

#ifdef __GLIBC__
REPLACES FILE *fopen64(const char *path, const char *mode) { return fopen(path, mode); }
#endif

/* A segment of System V would outlive a killed server. PostgreSQL needs one, which only its children use. */
static size_t segment_size;

REPLACES int shmget(key_t key, size_t size, int flags) {
  (void)key;
  if (!(flags & IPC_CREAT)) return fail(ENOENT);
  segment_size = size;
  return 1;
}

REPLACES void *shmat(int segment, const void *address, int flags) {
  (void)segment, (void)address, (void)flags;
  return mmap(nullptr, segment_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

REPLACES int shmdt(const void *address) { return munmap((void *)address, segment_size); }

REPLACES int shmctl(int segment, int command, struct shmid_ds *state) {
  (void)segment, (void)state;
  return command == IPC_RMID ? 0 : fail(EINVAL);
}

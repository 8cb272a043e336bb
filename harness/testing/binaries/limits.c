/* What only the simulation can show, chosen by the first argument: its gaps, its schedules and its disk. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <immintrin.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static volatile int is_set;

static void *set_later(void *unused) {
  usleep(1000);
  is_set = 1;
  return unused;
}

static void *chatter(void *letter) {
  for (int i = 0; i < 300; i++) dprintf(1, "%s", (char *)letter);
  return NULL;
}

/* As Go's sweepers do: one looks at the clock while the other spins for it. */
static void *take_turns(void *unused) {
  for (int i = 0; i < 300; i++) {
    while (is_set) continue;
    is_set = 1;
    for (int look = 0; look < 100; look++) time(NULL);
    is_set = 0;
    dprintf(1, ".");
  }
  return unused;
}

/* All that differs between two runs on Linux. */
static void print_chance(void) {
  pthread_t other;
  struct timespec now;
  long number = 0;
  pthread_create(&other, NULL, chatter, "a");
  chatter("b");
  pthread_join(other, NULL);
  clock_gettime(CLOCK_REALTIME, &now);
  if (getrandom(&number, sizeof number, 0) < 0) abort();
  printf("\n%ld %ld %llu %d %p %p\n", number, now.tv_nsec, __rdtsc(), getpid(), (void *)&now, malloc(1 << 20));
}

static void write_mapped(const char *name, int syncs) {
  int fd = open(name, O_CREAT | O_RDWR, 0600);
  if (write(fd, "old\n", 4) != 4 || fsync(fd)) abort();
  char *bytes = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  memcpy(bytes, "new", 3);
  if (syncs) msync(bytes, 4, MS_SYNC);
}

/* Writes a letter into each page of a file, and syncs those in upper case. */
static void sync_ranges(void) {
  enum { PAGE = 4096 };
  int fd = open("pages", O_CREAT | O_RDWR, 0600), through = open("pages", O_RDWR | O_DSYNC);
  if (ftruncate(fd, 7 * PAGE) || fsync(fd)) abort();
  char *bytes = mmap(NULL, 6 * PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, PAGE);
  for (int page = 0; page < 6; page++) bytes[page * PAGE] = "aBCdEg"[page];
  mprotect(bytes + 2 * PAGE, PAGE, PROT_READ);
  if (msync(bytes + PAGE, PAGE + 1, MS_SYNC) || pwrite(through, "F", 1, 5 * PAGE + 9) != 1) abort();
}

static void submit(aio_context_t context, struct iocb block, int waits) {
  if (syscall(SYS_io_submit, context, 1, &(struct iocb *){&block}) != 1) abort();
  if (syscall(SYS_io_getevents, context, waits, 1, &(struct io_event){0}, NULL) != waits) abort();
}

/* The same with Linux AIO. The program ends while the sync of its last letter is under way. */
static void sync_with_aio(void) {
  enum { PAGE = 4096 };
  int fd = open("pages", O_CREAT | O_RDWR, 0600), through = open("pages", O_RDWR | O_DSYNC);
  aio_context_t context = 0;
  if (ftruncate(fd, 5 * PAGE) || fsync(fd) || syscall(SYS_io_setup, 1, &context)) abort();
  for (int page = 0; page < 5; page++) {
    char letter = "AbCDe"[page];
    struct iocb block = {.aio_lio_opcode = IOCB_CMD_PWRITE, .aio_buf = (long)&letter, .aio_nbytes = 1};
    block.aio_offset = page * PAGE;
    block.aio_fildes = letter == 'C' || letter == 'e' ? through : fd;
    block.aio_rw_flags = letter == 'D' ? RWF_DSYNC : 0;
    submit(context, block, letter != 'e');
    if (letter == 'A') submit(context, (struct iocb){.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = fd}, 1);
  }
}

/* As .NET does at its start. */
static void measure_loop(void) {
  struct timespec start, end;
  clock_gettime(CLOCK_MONOTONIC, &start);
  clock_gettime(CLOCK_MONOTONIC, &end);
  printf("%ld\n", (end.tv_sec - start.tv_sec) * 1000000000 + end.tv_nsec - start.tv_nsec);
}

/* Prints how many microseconds each of these sleeps takes. Go's monitor makes those of 20. */
static void measure_sleeps(void) {
  static const int wanted[] = {20, 20, 20, 5, 5, 100};
  for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
    struct timespec start, end;
    clock_gettime(CLOCK_MONOTONIC, &start);
    usleep(wanted[i]);
    clock_gettime(CLOCK_MONOTONIC, &end);
    printf("%ld\n", (end.tv_sec - start.tv_sec) * 1000000 + (end.tv_nsec - start.tv_nsec) / 1000);
  }
}

static void move_sectors(void) {
  alignas(4096) static char bytes[1024];
  int fd = open("direct", O_RDWR | O_CREAT | O_DIRECT, 0600);
  long cases[][2] = {{1024, 0}, {512, 512}, {100, 0}, {512, 100}, {0, 100}, {100, 2048}};
  for (long (*one)[2] = cases; one < cases + sizeof cases / sizeof *cases; one++) {
    long written = pwrite(fd, bytes, (*one)[0], (*one)[1]);
    printf("%ld %ld\n", written, pread(fd, bytes, (*one)[0], (*one)[1]));
  }
  struct iovec buffers[][2] = {{{bytes + 512, 512}, {bytes, 512}},
                               {{bytes + 16, 512}},
                               {{bytes, 512}, {bytes + 8, 512}},
                               {{bytes, 256}, {bytes + 512, 256}}};
  for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++) {
    long written = pwritev(fd, buffers[i], 2, 0);
    printf("%ld %ld\n", written, preadv(fd, buffers[i], 2, 0));
  }
}

int main(int count, char **words) {
  const char *what = count > 1 ? words[1] : "";
  pthread_t other;
  unsigned long long number = 0;
  if (!strcmp(what, "chance")) print_chance();
  if (!strcmp(what, "io_uring") && syscall(SYS_io_uring_setup, 1, NULL) < 0) abort();
  if (!strcmp(what, "stop")) raise(SIGSTOP);
  if (!strcmp(what, "rdrand") && _rdrand64_step(&number)) printf("%016llx\n", number);
  if (!strcmp(what, "mapped")) {
    write_mapped("synced", 1);
    write_mapped("unsynced", 0);
  }
  if (!strcmp(what, "ranges")) sync_ranges();
  if (!strcmp(what, "measure")) measure_loop();
  if (!strcmp(what, "sleeps") && !sleep(1)) measure_sleeps();
  if (!strcmp(what, "direct")) move_sectors();
  if (!strcmp(what, "aio")) sync_with_aio();
  if (!strcmp(what, "ioctl") && !isatty(1)) ioctl(1, FIOQSIZE, &number);
  if (!strcmp(what, "take-turns") && !pthread_create(&other, NULL, take_turns, NULL)) take_turns(NULL);
  if (!strncmp(what, "spin", 4)) pthread_create(&other, NULL, set_later, NULL);
  while (!strcmp(what, "spin") && !is_set) continue;
  while (!strcmp(what, "spin-on-clock") && !is_set) time(NULL);
  while (!strcmp(what, "spin-on-file") && !is_set) access("/missing", F_OK);
}

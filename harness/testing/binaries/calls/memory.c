// Mappings of files, and shared memory.
#include "show.h"
#include <setjmp.h>
#include <sys/shm.h>

enum { PAGE = 4096, RW = PROT_READ | PROT_WRITE };
static sigjmp_buf before_fault;

static void on_fault(int number) { siglongjmp(before_fault, number); }

static const char *try_access(volatile char *address, int stores) {
  signal(SIGSEGV, on_fault);
  signal(SIGBUS, on_fault);
  const char *result;
  switch (sigsetjmp(before_fault, 1)) {
  case 0:
    if (stores) *address = '!';
    result = stores ? "stored" : *address ? "loaded" : "loaded zero";
    break;
  case SIGBUS: result = "SIGBUS"; break;
  default: result = "SIGSEGV";
  }
  signal(SIGSEGV, SIG_DFL);
  signal(SIGBUS, SIG_DFL);
  return result;
}

static const char *try_store(char *address) { return try_access(address, 1); }
static const char *try_load(char *address) { return try_access(address, 0); }

static char *map(int fd, int pages, int flags) { return (char *)MUST(mmap(NULL, pages * PAGE, RW, flags, fd, 0)); }

static void shared_and_private(void) {
  int fd = file_with("shared", "abcdef");
  char *shared = map(fd, 1, MAP_SHARED), *second = map(fd, 1, MAP_SHARED), *private = map(fd, 1, MAP_PRIVATE);
  private[0] = 'P';
  shared[1] = 'S';
  SHOW_STRING(second);
  SHOW(pwrite(fd, "W", 1, 2));
  SHOW_STRING(shared);
  SHOW(read(file_with("source", "R"), shared + 3, 1));
  show_end(CHILD(shared[4] = private[4] = 'C'));
  SHOW_TEXT(pread(fd, text, 99, 0));
  SHOW_STRING(private);
  SHOW(msync(shared, PAGE, MS_SYNC));
  SHOW(close(fd));
  shared[5] = 'L';
  SHOW(munmap(shared, PAGE));
  SHOW_TEXT(read(open("shared", O_RDONLY), text, 99));
  SHOW(unlink("shared"));
  SHOW_STRING(second);
}

static void changing_size(void) {
  int fd = file_with("size", "abcdef");
  char *memory = map(fd, 2, MAP_SHARED);
  SHOW_STRING(try_store(memory + PAGE));
  SHOW(pwrite(fd, "grown", 5, PAGE));
  SHOW_STRING(memory + PAGE);
  SHOW(ftruncate(fd, 2));
  SHOW_STRING(memory);
  SHOW_STRING(try_store(memory + PAGE));
  SHOW(ftruncate(fd, 64 * PAGE));
  SHOW_STRING(memory + PAGE);
  memory = (char *)MUST(mremap(memory, 2 * PAGE, 64 * PAGE, MREMAP_MAYMOVE));
  strcpy(memory + 63 * PAGE, "far");
  SHOW_TEXT(pread(fd, text, 4, 63 * PAGE));
  SHOW_STRING((char *)MUST(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, fd, 63 * PAGE)));
}

static void behind_end_of(int fd, int protection, int flags) {
  MUST(ftruncate(fd, 1));
  char *memory = (char *)MUST(mmap(NULL, 3 * PAGE, protection, flags, fd, 0));
  MUST(madvise(memory, 3 * PAGE, MADV_DONTFORK));
  SHOW_STRING(try_load(memory + PAGE - 1));
  SHOW_STRING(try_load(memory + PAGE));
  SHOW_STRING(try_store(memory + PAGE));
  SHOW(write(file_with("copy", ""), memory + PAGE, 1));
  show_end(CHILD(MUST(pwrite(fd, "grown", 5, PAGE))));
  SHOW(write(file_with("copy", ""), memory + PAGE, 1));
  SHOW_STRING(try_load(memory + PAGE));
  SHOW_STRING(try_store(memory + PAGE));
  SHOW_STRING(try_load(memory + 2 * PAGE));
  memory = (char *)MUST(mremap(memory, 3 * PAGE, 64 * PAGE, MREMAP_MAYMOVE));
  SHOW_STRING(try_load(memory + PAGE));
  SHOW_STRING(try_load(memory + 63 * PAGE));
  SHOW(mprotect(memory, 64 * PAGE, RW));
  SHOW_STRING(try_load(memory + 2 * PAGE));
  SHOW_STRING(try_store(memory + PAGE));
  show_end(CHILD(MUST(ftruncate(fd, PAGE))));
  SHOW_STRING(try_load(memory + PAGE));
  SHOW(ftruncate(fd, 0));
  SHOW_STRING(try_load(memory));
  SHOW(munmap(memory, 64 * PAGE));
}

static void behind_the_end(void) {
  int fd = file_with("end", "");
  behind_end_of(fd, RW, MAP_SHARED);
  behind_end_of(fd, RW, MAP_PRIVATE);
  behind_end_of(fd, PROT_READ, MAP_SHARED);
  behind_end_of(fd, PROT_NONE, MAP_SHARED);
  behind_end_of(MUST(memfd_create("end", 0)), RW, MAP_SHARED);
  volatile char *memory = map(fd, 3, MAP_SHARED);
  show_end(CHILD(_exit(*memory)));
  SHOW(mmap((char *)memory + PAGE, PAGE, RW, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == memory + PAGE);
  SHOW_STRING(try_store((char *)memory + PAGE));
  SHOW_STRING(try_load((char *)memory + 2 * PAGE));
}

static void parts(void) {
  int fd = file_with("parts", "");
  MUST(ftruncate(fd, 3 * PAGE));
  char *memory = map(fd, 3, MAP_SHARED);
  strcpy(memory + PAGE, "middle");
  SHOW(munmap(memory + PAGE, PAGE));
  SHOW_STRING(try_store(memory + PAGE));
  SHOW(msync(memory, 3 * PAGE, MS_SYNC));
  strcpy(memory + 2 * PAGE, "last");
  SHOW_TEXT(pread(fd, text, 6, PAGE));
  SHOW_TEXT(pread(fd, text, 6, 2 * PAGE));
  SHOW(mprotect(memory, PAGE, PROT_READ));
  SHOW_STRING(try_store(memory));
  SHOW(pread(fd, memory, 1, PAGE));
  SHOW(mprotect(memory, PAGE, RW));
  SHOW_STRING(try_store(memory));
  SHOW(mmap(memory, PAGE, RW, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == memory);
  strcpy(memory, "anonymous");
  SHOW_TEXT(pread(fd, text, 6, 0));
  SHOW(madvise(memory, PAGE, MADV_DONTNEED));
  SHOW_STRING(memory);
}

static void refusals(void) {
  int fd = file_with("refusals", "abc"), reader = MUST(open("refusals", O_RDONLY));
  SHOW(mmap(NULL, 0, RW, MAP_SHARED, fd, 0));
  SHOW(mmap(NULL, PAGE, RW, MAP_SHARED, CLOSED_FD, 0));
  SHOW(mmap(NULL, PAGE, RW, MAP_SHARED, reader, 0));
  SHOW(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, open("refusals", O_WRONLY), 0));
  SHOW(mprotect(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, reader, 0), PAGE, RW));
  SHOW_STRING(try_store(map(reader, 1, MAP_PRIVATE)));
  SHOW(msync(map(fd, 1, MAP_SHARED) + 1, 1, MS_SYNC));
}

static void without_disk(void) {
  char name[64];
  sprintf(name, "/calls-%d-%ld", getpid(), in_ms(CLOCK_REALTIME, 0).tv_nsec);
  int fd = MUST(shm_open(name, O_RDWR | O_CREAT | O_EXCL, 0600));
  SHOW(shm_open(name, O_RDWR | O_CREAT | O_EXCL, 0600));
  SHOW_ERROR(posix_fallocate(fd, 0, PAGE));
  show_end(CHILD(strcpy(map(shm_open(name, O_RDWR, 0), 1, MAP_SHARED), "named")));
  SHOW(shm_unlink(name));
  SHOW(shm_open(name, O_RDWR, 0));
  SHOW_STRING(map(fd, 1, MAP_SHARED));
  fd = MUST(memfd_create("calls", MFD_CLOEXEC));
  SHOW(write(fd, "memfd", 5));
  SHOW(stat_of(fd).st_size);
  char *anonymous = map(-1, 1, MAP_SHARED | MAP_ANONYMOUS);
  show_end(CHILD(strcpy(anonymous, map(fd, 1, MAP_SHARED))));
  SHOW_STRING(anonymous);
}

static long attachments(int id) {
  struct shmid_ds status;
  return shmctl(id, IPC_STAT, &status) ? -1 : (long)status.shm_nattch;
}

// PostgreSQL counts the attachments to learn whether processes of an old server still live.
static void system_v(void) {
  SHOW(shmget(IPC_PRIVATE, 0, 0600));
  int id = MUST(shmget(IPC_PRIVATE, 56, 0600));
  SHOW(attachments(id));
  char *memory = (char *)MUST(shmat(id, NULL, 0));
  SHOW(shmctl(id, IPC_RMID, NULL));
  show_end(CHILD({
    SHOW(attachments(id));
    strcpy(memory, "segment");
  }));
  SHOW(attachments(id));
  SHOW_STRING(memory);
  SHOW(shmdt(memory));
  SHOW(shmdt(memory));
  SHOW(attachments(id));
}

static void show_listed(const void *address) {
  FILE *list = fopen("/proc/self/maps", "r");
  char line[4096], access[5];
  for (unsigned long start, end, offset; fgets(line, sizeof line, list);) {
    if (sscanf(line, "%lx-%lx %4s %lx", &start, &end, access, &offset) != 4) _exit(1);
    if (start <= (uintptr_t)address && (uintptr_t)address < end)
      print("%s %lx %s", access, offset, strchr(line, '/') ? strrchr(line, '/') : "\n");
  }
  fclose(list);
}

static void listed(void) {
  show_listed(fopen);
  show_listed(mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  show_end(CHILD(show_listed(mmap(NULL, 4096, PROT_READ, MAP_SHARED, file_with("listed", "text"), 8192))));
}

int main(void) {
  RUN(shared_and_private);
  RUN(changing_size);
  RUN(behind_the_end);
  RUN(parts);
  RUN(refusals);
  RUN(without_disk);
  RUN(system_v);
  RUN(listed);
}

// The three kinds of file locks: who owns them, what releases them, and waiting for them.
#include "show.h"
#include <sys/file.h>

static int lock(int fd, int command, short type, off_t start, off_t length) {
  return fcntl(fd, command, &(struct flock){.l_type = type, .l_start = start, .l_len = length});
}

// Describes the lock that keeps this process from writing a byte.
static const char *lock_at(int fd, off_t offset) {
  struct flock found = {.l_type = F_WRLCK, .l_start = offset, .l_len = 1};
  MUST(fcntl(fd, F_GETLK, &found));
  if (found.l_type == F_UNLCK) return "none";
  const char *owner = found.l_pid == -1 ? "an open file" : found.l_pid == getppid() ? "the parent" : "another process";
  sprintf(text, "%s %ld+%ld of %s", found.l_type == F_RDLCK ? "read" : "write", found.l_start, found.l_len, owner);
  return text;
}

static void whole_files(void) {
  int first = file_with("whole", ""), second = MUST(open("whole", O_RDONLY)), copy = dup(first);
  SHOW(flock(first, LOCK_SH));
  SHOW(flock(second, LOCK_SH | LOCK_NB));
  SHOW(flock(second, LOCK_EX | LOCK_NB)); // A conversion that fails also drops the old lock.
  SHOW(flock(first, LOCK_EX | LOCK_NB));
  SHOW(flock(first, 0));
  SHOW(close(first));
  show_end(CHILD(SHOW(flock(copy, LOCK_EX | LOCK_NB))));
  SHOW(flock(second, LOCK_SH | LOCK_NB));
  SHOW(lock(second, F_SETLK, F_RDLCK, 0, 0));
  show_end(CHILD(SHOW(flock(copy, LOCK_UN))));
  SHOW(flock(second, LOCK_EX | LOCK_NB));
  SHOW(rename("whole", "renamed"));
  SHOW(flock(open("renamed", O_RDONLY), LOCK_EX | LOCK_NB));
  SHOW(flock(file_with("whole", ""), LOCK_EX | LOCK_NB));
  SHOW(close(second));
  SHOW(flock(copy, LOCK_EX | LOCK_NB));
  SHOW(flock(open(".", O_RDONLY), LOCK_EX | LOCK_NB));
}

static void ranges(void) {
  int fd = file_with("ranges", "0123456789"), reader = MUST(open("ranges", O_RDONLY));
  SHOW(lock(reader, F_SETLK, F_WRLCK, 0, 1));
  SHOW(lock(fd, F_SETLK, F_WRLCK, -1, 1));
  SHOW(lock(fd, F_SETLK, F_WRLCK, 0, 30));
  SHOW(lock(fd, F_SETLK, F_UNLCK, 10, 5));
  SHOW(lock(reader, F_SETLK, F_RDLCK, 15, 5));
  SHOW(lock(fd, F_SETLK, F_WRLCK, 40, -10));
  SHOW(fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK, .l_whence = SEEK_END, .l_start = 90}));
  SHOW_STRING(lock_at(fd, 0));
  show_end(CHILD({
    SHOW_STRING(lock_at(fd, 9));
    SHOW_STRING(lock_at(fd, 10));
    SHOW_STRING(lock_at(fd, 15));
    SHOW_STRING(lock_at(fd, 25));
    SHOW_STRING(lock_at(fd, 1L << 40));
    SHOW(lock(fd, F_SETLK, F_UNLCK, 0, 0));
    SHOW(lock(fd, F_SETLK, F_RDLCK, 9, 2));
    SHOW(lock(fd, F_SETLK, F_RDLCK, 10, 10));
  }));
  SHOW_STRING(lock_at(fd, 10));
  SHOW(close(reader)); // Closing any descriptor of the file releases all locks of the process.
  show_end(CHILD(SHOW(lock(fd, F_SETLK, F_WRLCK, 0, 0))));
}

static void open_files(void) {
  int first = file_with("ofd", ""), second = MUST(open("ofd", O_RDWR)), copy = dup(first);
  SHOW(lock(first, F_OFD_SETLK, F_WRLCK, 0, 10));
  SHOW(lock(second, F_OFD_SETLK, F_RDLCK, 9, 1));
  SHOW(lock(first, F_SETLK, F_WRLCK, 0, 1));
  SHOW(fcntl(first, F_OFD_GETLK, &(struct flock){.l_type = F_WRLCK, .l_pid = 1}));
  show_end(CHILD(SHOW(lock(first, F_OFD_SETLK, F_WRLCK, 5, 10))));
  SHOW(close(first));
  SHOW_STRING(lock_at(second, 0));
  SHOW(close(copy));
  SHOW_STRING(lock_at(second, 0));
}

static void waiting(void) {
  const int commands[] = {0, F_SETLKW, F_OFD_SETLKW};
  for (int i = 0; i < 3; i++) {
    int command = commands[i], fd = file_with("waiting", "early");
    MUST(command ? lock(fd, command, F_WRLCK, 0, 0) : flock(fd, LOCK_EX));
    pid_t child = CHILD({
      close(fd);
      fd = MUST(open("waiting", O_RDWR));
      if (command) SHOW(lock(fd, command, F_RDLCK, 0, 1));
      else SHOW(flock(fd, LOCK_SH));
      SHOW_TEXT(read(fd, text, 99));
    });
    let_others_block();
    MUST(write(fd, "released", 8));
    close(fd);
    show_end(child);
  }
}

static void killed_owner(void) {
  int fd = file_with("killed", ""), ready[2];
  MUST(pipe(ready));
  pid_t child = CHILD({
    MUST(lock(fd, F_SETLK, F_WRLCK, 0, 0));
    MUST(write(ready[1], "x", 1));
    pause();
  });
  wait_for(ready[0], POLLIN);
  SHOW_STRING(lock_at(fd, 0));
  SHOW(kill(child, SIGKILL));
  SHOW(lock(fd, F_SETLKW, F_WRLCK, 0, 0));
  show_end(child);
}

int main(void) {
  RUN(whole_files);
  RUN(ranges);
  RUN(open_files);
  RUN(waiting);
  RUN(killed_owner);
}

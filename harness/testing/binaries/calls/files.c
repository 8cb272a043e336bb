// The contents of files, and their descriptors.
#include "show.h"
#include <sys/sendfile.h>

static void open_flags(void) {
  int fd = file_with("flags", "hello");
  SHOW(open("missing", O_RDONLY));
  SHOW(open("", O_RDONLY));
  SHOW(open("flags", O_RDWR | O_CREAT | O_EXCL, 0600));
  SHOW(open("flags", O_RDONLY | O_DIRECTORY));
  SHOW(open(".", O_WRONLY));
  SHOW(read(open(".", O_RDONLY), text, 1));
  SHOW(fsync(open(".", O_RDONLY)));
  SHOW(write(open("flags", O_RDONLY), "x", 1));
  SHOW(ftruncate(open("flags", O_RDONLY), 0));
  SHOW(read(open("flags", O_WRONLY), text, 1));
  SHOW(read(open("flags", O_PATH), text, 1));
  SHOW(stat_of(open("flags", O_PATH)).st_size);
  SHOW(stat_of(open("flags", O_RDWR | O_CREAT, 0600)).st_size);
  SHOW(write(open("flags", O_WRONLY | O_TRUNC | O_DSYNC), "x", 1));
  SHOW_TEXT(read(fd, text, 99));
  SHOW_STRING(events_of(fd));
}

static void offsets(void) {
  int fd = file_with("offsets", "abcdef");
  SHOW_TEXT(read(fd, text, 2));
  SHOW_TEXT(pread(fd, text, 99, 4));
  SHOW(pwrite(fd, "X", 1, 0));
  SHOW(lseek(fd, -3, SEEK_CUR));
  SHOW(lseek(fd, 0, 99));
  SHOW(lseek(fd, 0, SEEK_CUR));
  SHOW(lseek(fd, 0, SEEK_HOLE));
  SHOW(lseek(fd, 6, SEEK_DATA));
  SHOW(lseek(fd, 3, SEEK_END));
  SHOW(read(fd, text, 1));
  SHOW(write(fd, "", 0));
  SHOW(stat_of(fd).st_size);
  SHOW(write(fd, "z", 1));
  SHOW(pread(fd, text, 1, -1));
  SHOW(lseek(fd, 1L << 32, SEEK_SET));
  SHOW(read(fd, text, 1));
  int log = MUST(open("offsets", O_RDWR | O_APPEND));
  SHOW(lseek(log, 0, SEEK_CUR));
  SHOW(write(log, "1", 1));
  SHOW(pwrite(log, "2", 1, 0)); // Linux appends in spite of the offset.
  SHOW(lseek(log, 0, SEEK_CUR));
  SHOW_TEXT(pread(fd, text, 99, 0));
}

static void vectors(void) {
  int fd = file_with("vectors", "");
  struct iovec out[] = {{"ab", 2}, {NULL, 0}, {"cde", 3}}, swapped[] = {{text + 3, 2}, {text, 3}};
  static struct iovec too_many[1025];
  SHOW(writev(fd, out, 3));
  SHOW(pwritev(fd, out, 3, 7));
  SHOW_TEXT(preadv(fd, swapped, 2, 0));
  SHOW_TEXT(readv(fd, swapped, 2));
  SHOW(pwritev2(fd, out, 1, -1, RWF_DSYNC));
  SHOW(pwritev2(fd, out, 3, 0, RWF_APPEND));
  SHOW(writev(fd, out, 0));
  SHOW(writev(fd, too_many, 1025));
  SHOW_TEXT(pread(fd, text, 99, 0));
}

static void sizes(void) {
  int fd = file_with("sizes", "abcdef");
  SHOW(lseek(fd, 0, SEEK_END));
  SHOW(ftruncate(fd, 3));
  SHOW(lseek(fd, 0, SEEK_CUR));
  SHOW(truncate("sizes", 5));
  SHOW_TEXT(pread(fd, text, 99, 0));
  SHOW(ftruncate(fd, -1));
  SHOW(truncate(".", 0));
  SHOW(fallocate(fd, 0, 2, 8));
  SHOW(fallocate(fd, 0, 0, 1));
  SHOW(fallocate(fd, 0, 0, 0));
  SHOW(fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 8192));
  SHOW(fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 1, 1));
  SHOW_TEXT(pread(fd, text, 99, 0));
  SHOW(fdatasync(fd));
  SHOW(sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE));
  SHOW_ERROR(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED));
  static char large[3 << 20];
  SHOW(write(fd, large, sizeof large));
  SHOW(pread(fd, large, sizeof large, 7));
}

static void copies(void) {
  int from = file_with("from", "0123456789"), to = file_with("to", "");
  off_t source = 7, target = 9;
  SHOW(sendfile(to, from, &source, 99));
  SHOW(source);
  SHOW(sendfile(to, from, NULL, 2));
  SHOW(copy_file_range(from, NULL, to, NULL, 2, 0));
  SHOW(copy_file_range(from, &source, to, NULL, 2, 0));
  SHOW(copy_file_range(from, NULL, to, &target, 99, 0));
  SHOW(target);
  SHOW(lseek(to, 0, SEEK_CUR));
  SHOW(copy_file_range(from, NULL, open("to", O_WRONLY | O_APPEND), NULL, 1, 0));
  SHOW_TEXT(pread(to, text, 99, 0));
}

static void descriptors(void) {
  int fd = file_with("descriptors", "abcdef"), copy = MUST(dup(fd));
  SHOW_TEXT(read(fd, text, 2));
  SHOW_TEXT(read(copy, text, 2));
  SHOW(fcntl(fd, F_SETFL, O_APPEND | O_NONBLOCK | O_WRONLY));
  SHOW(fcntl(copy, F_GETFL) & (O_ACCMODE | O_APPEND | O_NONBLOCK | O_CREAT | O_TRUNC));
  SHOW(fcntl(fd, F_SETFD, FD_CLOEXEC));
  SHOW(fcntl(copy, F_GETFD));
  SHOW(fcntl(dup2(fd, fd), F_GETFD));
  SHOW(dup3(fd, fd, 0));
  SHOW(fcntl(dup2(fd, 100), F_GETFD));
  SHOW(fcntl(fd, F_DUPFD_CLOEXEC, 100));
  SHOW(dup2(CLOSED_FD, 101));
  SHOW(fcntl(101, F_GETFD));
  SHOW(close(fd));
  SHOW(close(fd));
  SHOW(open("descriptors", O_RDONLY) == fd);
  SHOW_TEXT(read(100, text, 99));
}

static void bad_arguments(void) {
  int fd = file_with("bad", "abc");
  SHOW(read(CLOSED_FD, text, 0));
  SHOW(write(-1, "x", 1));
  SHOW(fsync(CLOSED_FD));
  SHOW(ioctl(fd, TCGETS, text));
  SHOW(open(bad_pointer, O_RDONLY));
  SHOW(fstat(fd, bad_pointer));
  SHOW(read(fd, bad_pointer, 1));
  SHOW(write(fd, bad_pointer, 1));
  SHOW(writev(fd, bad_pointer, 1));
  SHOW_TEXT(read(fd, text, 99));
}

int main(void) {
  RUN(open_flags);
  RUN(offsets);
  RUN(vectors);
  RUN(sizes);
  RUN(copies);
  RUN(descriptors);
  RUN(bad_arguments);
}

// Pipes, counters of events, and the calls that wait for descriptors.
#include "show.h"
#include <sys/epoll.h>
#include <sys/eventfd.h>

static int reader, writer;

static void new_pipe(int flags) {
  int ends[2];
  MUST(pipe2(ends, flags));
  reader = ends[0];
  writer = ends[1];
}

static void bytes(void) {
  new_pipe(O_NONBLOCK);
  SHOW(S_ISFIFO(stat_of(reader).st_mode));
  SHOW(read(reader, text, 1));
  SHOW(read(reader, text, 0));
  SHOW(write(reader, "x", 1));
  SHOW(lseek(reader, 0, SEEK_CUR));
  SHOW(fsync(writer));
  SHOW(write(writer, "abc", 3));
  SHOW(splice(file_with("from", "def"), NULL, writer, NULL, 99, 0));
  SHOW(unread(reader));
  SHOW(splice(reader, NULL, file_with("to", ""), NULL, 2, 0));
  SHOW_TEXT(read(open("to", O_RDONLY), text, 99));
  SHOW(close(writer));
  SHOW_STRING(events_of(reader));
  SHOW_TEXT(read(reader, text, 99));
  SHOW_STRING(events_of(reader));
  SHOW(read(reader, text, 99));
}

static void full_pipe(void) {
  static char large[1 << 20];
  new_pipe(O_NONBLOCK);
  long count, total = 0;
  while ((count = write(writer, large, 3000)) == 3000) total += count;
  SHOW(count); // A write of at most PIPE_BUF bytes is never partial.
  SHOW_STRING(events_of(writer));
  SHOW(read(reader, large, sizeof large) == total);
  SHOW(close(reader));
  SHOW_STRING(events_of(writer));
  new_pipe(0);
  pid_t child = CHILD(SHOW(write(writer, large, sizeof large)));
  close(writer);
  for (total = 0; (count = MUST(read(reader, large, 50000)));) total += count;
  SHOW(total);
  show_end(child);
}

static long take(int fd) {
  eventfd_t value;
  return eventfd_read(fd, &value) ? -1 : (long)value;
}

static void counters(void) {
  int fd = MUST(eventfd(2, EFD_NONBLOCK));
  SHOW(eventfd_write(fd, 3));
  SHOW(read(fd, text, 4));
  SHOW(take(fd));
  SHOW(take(fd));
  SHOW(eventfd_write(fd, UINT64_MAX));
  SHOW(eventfd_write(fd, UINT64_MAX - 1));
  SHOW(eventfd_write(fd, 1));
  SHOW_STRING(events_of(fd));
  int semaphore = MUST(eventfd(2, EFD_NONBLOCK | EFD_SEMAPHORE));
  for (int i = 0; i < 3; i++) SHOW(take(semaphore));
}

static void poll_and_select(void) {
  new_pipe(0);
  struct pollfd entries[] = {{reader, POLLIN, 0}, {-1, POLLIN, 7}, {writer, POLLOUT, 0}, {CLOSED_FD, 0, 0}};
  SHOW(poll(entries, 2, 2));
  SHOW(ppoll(entries, 4, NULL, NULL));
  for (int i = 0; i < 4; i++) SHOW(entries[i].revents);
  fd_set in = {0}, out = {0};
  struct timeval limit = {0, 2000};
  FD_SET(reader, &in);
  SHOW(select(reader + 1, &in, NULL, NULL, &limit));
  SHOW(FD_ISSET(reader, &in));
  SHOW(limit.tv_usec);
  SHOW(write(writer, "x", 1));
  FD_SET(reader, &in);
  FD_SET(writer, &out);
  SHOW(select(writer + 1, &in, &out, NULL, NULL));
  SHOW(close(writer));
  SHOW(select(writer + 1, &in, &out, NULL, NULL));
}

static int epoll;

static int watch(int operation, int fd, uint32_t events) {
  return epoll_ctl(epoll, operation, fd, &(struct epoll_event){events, {.u64 = 0xfedcba9876543211}});
}

static const char *next_event(int timeout) {
  struct epoll_event event;
  if (MUST(epoll_wait(epoll, &event, 1, timeout)) == 0) return "none";
  sprintf(text, "events %#x, data %#lx", event.events, event.data.u64);
  return text;
}

static void epoll_modes(void) {
  const uint32_t modes[] = {0, EPOLLET, EPOLLONESHOT};
  const char *names[] = {"level", "edge", "oneshot"};
  for (int i = 0; i < 3; i++) {
    SHOW_STRING(names[i]);
    epoll = MUST(epoll_create1(0));
    int fd = MUST(eventfd(1, 0));
    SHOW(watch(EPOLL_CTL_ADD, fd, EPOLLIN | modes[i]));
    SHOW_STRING(events_of(epoll));
    SHOW_STRING(next_event(0));
    SHOW_STRING(next_event(1));
    SHOW(eventfd_write(fd, 1)); // This is a new edge, although nothing was read.
    SHOW_STRING(next_event(0));
    SHOW(watch(EPOLL_CTL_MOD, fd, EPOLLIN | modes[i]));
    SHOW_STRING(next_event(0));
    SHOW(eventfd_write(fd, 1));
    SHOW(take(fd));
    SHOW_STRING(next_event(0));
  }
}

static void epoll_members(void) {
  epoll = MUST(epoll_create1(0));
  new_pipe(0);
  SHOW(watch(EPOLL_CTL_ADD, file_with("file", ""), EPOLLIN));
  SHOW(watch(EPOLL_CTL_ADD, epoll, EPOLLIN));
  SHOW(watch(EPOLL_CTL_MOD, reader, EPOLLIN));
  SHOW(watch(EPOLL_CTL_DEL, reader, 0));
  SHOW(watch(EPOLL_CTL_ADD, reader, 0));
  SHOW(watch(EPOLL_CTL_ADD, reader, 0));
  pid_t child = CHILD(let_others_block());
  SHOW(close(writer));
  SHOW_STRING(next_event(-1));
  show_end(child);
  int copy = dup(reader);
  SHOW(close(reader)); // A member stays until its last descriptor is closed.
  SHOW_STRING(next_event(0));
  SHOW(close(copy));
  SHOW_STRING(next_event(0));
  // Ready members take turns if they do not fit into one answer.
  SHOW(watch(EPOLL_CTL_ADD, eventfd(1, 0), EPOLLIN));
  SHOW(watch(EPOLL_CTL_ADD, eventfd(1, 0), EPOLLOUT));
  for (int i = 0; i < 3; i++) SHOW_STRING(next_event(0));
}

int main(void) {
  RUN(bytes);
  RUN(full_pipe);
  RUN(counters);
  RUN(poll_and_select);
  RUN(epoll_modes);
  RUN(epoll_members);
}

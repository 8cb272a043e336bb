// Linux AIO, batches of messages, and SIGIO.
#include "show.h"
#include <linux/aio_abi.h>
#include <netinet/in.h>
#include <sys/eventfd.h>

static aio_context_t context;
static struct io_event events[4];

#define REQUEST(operation, fd, ...)                                                                                    \
  (&(struct iocb){.aio_lio_opcode = IOCB_CMD_##operation, .aio_fildes = fd, __VA_ARGS__})
#define BYTES(bytes, size) .aio_buf = (long)(bytes), .aio_nbytes = (size)

static long submit(struct iocb *block) { return syscall(SYS_io_submit, context, 1, &block); }
static long take(long least, struct timespec *time) {
  return syscall(SYS_io_getevents, context, least, 4, events, time);
}

static long result_of(struct iocb *block) {
  MUST(submit(block));
  MUST(take(1, NULL));
  return events[0].obj == (uintptr_t)block ? events[0].res : -2;
}

static void requests(void) {
  int fd = file_with("file", "0123456789"), reading = MUST(open("file", O_RDONLY)), counter = eventfd(0, 0);
  struct iovec parts[] = {{"xy", 2}, {"z", 1}};
  SHOW(syscall(SYS_io_setup, 0, &context));
  SHOW(syscall(SYS_io_setup, 4, &context));
  SHOW(syscall(SYS_io_setup, 4, &context));
  SHOW(take(0, NULL));
  SHOW(take(1, &MS(2)));
  SHOW(take(5, NULL));
  SHOW(result_of(REQUEST(PWRITE, fd, BYTES("ab", 2), .aio_offset = 1, .aio_data = 77)));
  SHOW(events[0].data);
  SHOW(result_of(REQUEST(PWRITEV, fd, BYTES(parts, 2), .aio_rw_flags = RWF_APPEND | RWF_DSYNC)));
  SHOW_TEXT(result_of(REQUEST(PREAD, fd, BYTES(text, 99))));
  SHOW(result_of(REQUEST(PREAD, fd, BYTES(text, 9), .aio_offset = 99)));
  SHOW(lseek(fd, 0, SEEK_CUR));
  SHOW(submit(REQUEST(PWRITE, reading, BYTES("a", 1))));
  SHOW(submit(REQUEST(PREAD, fd, BYTES(text, 1), .aio_offset = -1)));
  SHOW(submit(REQUEST(FSYNC, fd, BYTES(text, 1))));
  SHOW(submit(REQUEST(FSYNC, fd, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = fd)));
  SHOW(submit(bad_pointer));
  struct iocb *batch[] = {REQUEST(PWRITE, fd, BYTES("A", 1)), REQUEST(PWRITE, fd, BYTES("B", 1), .aio_offset = 3),
                          REQUEST(FSYNC, fd, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = counter),
                          REQUEST(FSYNC, CLOSED_FD)};
  SHOW(syscall(SYS_io_submit, context, 4, batch));
  SHOW(syscall(SYS_io_cancel, context, batch[2], events));
  close(fd);
  wait_for(counter, POLLIN);
  SHOW(take(3, NULL));
  SHOW_TEXT(read(reading, text, 99));
  show_end(CHILD(SHOW(take(0, NULL))));
  SHOW(submit(REQUEST(FDSYNC, reading)));
  SHOW(syscall(SYS_io_destroy, context));
  SHOW(take(0, NULL));
}

static void batches(void) {
  struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  struct iovec sent[] = {{"one", 3}, {"", 0}, {"three", 5}}, room[] = {{text, 4}, {text + 4, 4}, {text + 8, 4}};
  struct mmsghdr out[3], in[3];
  for (int i = 0; i < 3; i++) {
    out[i].msg_hdr = (struct msghdr){.msg_iov = sent + i, .msg_iovlen = 1};
    in[i].msg_hdr = (struct msghdr){.msg_iov = room + i, .msg_iovlen = 1};
  }
  int udp = socket(AF_INET, SOCK_DGRAM, 0), pair[2];
  MUST(bind(udp, &address, sizeof address));
  MUST(getsockname(udp, &address, &(socklen_t){sizeof address}));
  SHOW(sendmmsg(udp, out, 3, 0));
  MUST(connect(udp, &address, sizeof address));
  SHOW(sendmmsg(udp, out, 3, 0));
  SHOW(recvmmsg(udp, in, 3, 0, NULL));
  SHOW(in[0].msg_len + in[1].msg_len + in[2].msg_len);
  SHOW(sendmmsg(CLOSED_FD, NULL, 0, 0));
  SHOW(recvmmsg(file_with("file", ""), in, 1, 0, NULL));
  MUST(socketpair(AF_UNIX, SOCK_DGRAM, 0, pair));
  SHOW(recvmmsg(pair[0], in, 3, MSG_DONTWAIT, NULL));
  SHOW(sendmmsg(pair[1], out, 3, 0));
  SHOW(out[2].msg_len);
  SHOW(recvmmsg(pair[0], in, 3, 0, &MS(0)));
  SHOW(recvmmsg(pair[0], in, 3, MSG_WAITFORONE, NULL));
  SHOW(in[1].msg_hdr.msg_flags == MSG_TRUNC);
  memset(text, 0, sizeof text);
  pid_t child = CHILD(for (int i = 0; i < 3; i++) let_others_block(), sendmmsg(pair[1], out + i, 1, 0));
  SHOW_TEXT(4 * recvmmsg(pair[0], in, 3, 0, NULL));
  show_end(child);
  MUST(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair));
  sent[1] = (struct iovec){calloc(1, 1 << 26), 1 << 26};
  SHOW(sendmmsg(pair[1], out, 3, 0));
  SHOW(out[1].msg_len < sent[1].iov_len);
}

static int got_sigio(void) { return sigtimedwait(only(SIGIO), NULL, &MS(0)) == SIGIO; }

static void signals_of_streams(void) {
  int pair[2];
  sigprocmask(SIG_BLOCK, only(SIGIO), NULL);
  MUST(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair));
  SHOW(ioctl(file_with("file", ""), FIOASYNC, &(int){1}));
  SHOW(fcntl(pair[0], F_SETOWN, getpid()));
  SHOW(write(pair[1], "a", 1), got_sigio());
  SHOW(ioctl(pair[0], FIOASYNC, &(int){1}));
  SHOW(fcntl(pair[0], F_GETFL) & O_ASYNC);
  SHOW(write(pair[1], "b", 1), got_sigio());
  while (write(pair[0], text, sizeof text) > 0) continue;
  SHOW(got_sigio());
  while (read(pair[1], text, sizeof text) > 0) continue;
  SHOW(got_sigio());
  SHOW(close(pair[1]), got_sigio());
}

int main(void) {
  RUN(requests);
  RUN(batches);
  RUN(signals_of_streams);
}

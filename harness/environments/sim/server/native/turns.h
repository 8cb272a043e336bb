/*
 * What the keeper and the library share. The keeper (keeper.c) is a child of the harness and the parent of one server.
 * The library (all other files) is preloaded into the server, and lets each of its processes run only in its turn.
 *
 *     simulation <- two FIFOs -> keeper <- one control socket for each process -> library
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* keeper.ts has the same list, and says what the fields of each kind mean. */
enum kind {
  /* From the simulation. DATA and CLOSE go both ways. */
  START, KILL, TURN, SIGNAL, CONNECT, FINISH, RESUME, DATA, CLOSE,
  /* What happens in a turn. */
  FORKED, WOKEN, LISTENS, UNLISTENS, READS, KEEPS_ALIVE, HELD, PRINTED, OPENS, UNSUPPORTED,
  /* How a turn ends. */
  WAITS, SYNCS, COMMITS, ENDED, STUCK,
};

/* `size` bytes follow. Doubles hold whole numbers, because JavaScript reads them fastest. */
struct header {
  int32_t kind, id, number, size;
  double first, second;
};

struct note {
  struct header header;
  char text[256];
};

/* Comes with each new connection. */
struct arrival {
  int32_t connection;
  struct sockaddr_storage local, remote;
};

enum { MAX_PROCESSES = 4096, MAX_FILES = 16384 };

/* The descriptors that a server inherits. */
enum { CONTROL_FD = 3, SHARED_FD = 4, LIBRARY_FD = 5 };

struct process {
  /* Servers see only simulated ids, because ids appear in answers and seed random numbers. 0 marks a free entry. */
  pid_t id, parent_id, real_id;
  bool has_ended;
  /* Bit n - 1 stands for signal n. A process raises them itself, when it has the turn. */
  uint64_t signals;
  /* The semaphore that it waits for. */
  void *semaphore;
};

/* The latest UUID of version 1. */
struct uuid_clock {
  int64_t wall_us;
  uint64_t ticks;
  unsigned char sequence_and_node[8];
};

/* Memory of the keeper and all processes of the server. It needs no lock, because only one of them runs at a time. */
struct shared {
  int64_t wall_us, monotonic_ns;
  uint64_t random, entropy;
  struct uuid_clock uuid_clock;
  pid_t next_id;
  int count;
  struct process processes[MAX_PROCESSES];
};

static inline struct process *process_with(struct shared *shared, pid_t id) {
  for (int i = 0; i < shared->count; i++)
    if (shared->processes[i].id == id) return &shared->processes[i];
  return nullptr;
}

static inline uint64_t bit_of(int signal) { return 1ULL << (signal - 1); }

union descriptor_space {
  struct cmsghdr header;
  char bytes[CMSG_SPACE(sizeof(int))];
};

/* Sends one packet, and with it a descriptor unless that is -1. */
static inline bool send_packet(int socket, const void *bytes, size_t size, int descriptor) {
  union descriptor_space space = {.header = {.cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
  struct msghdr message = {.msg_iov = &(struct iovec){(void *)bytes, size}, .msg_iovlen = 1};
  if (descriptor >= 0) {
    memcpy(CMSG_DATA(&space.header), &descriptor, sizeof(int));
    message.msg_control = &space;
    message.msg_controllen = sizeof space;
  }
  ssize_t sent;
  do sent = sendmsg(socket, &message, MSG_NOSIGNAL);
  while (sent < 0 && errno == EINTR);
  return sent >= 0;
}

/* Receives one packet without waiting. `descriptor` becomes -1 if the packet has none. */
static inline ssize_t receive_packet(int socket, void *bytes, size_t size, int *descriptor) {
  union descriptor_space space;
  struct msghdr message = {.msg_iov = &(struct iovec){bytes, size}, .msg_iovlen = 1, .msg_control = &space, .msg_controllen = sizeof space};
  ssize_t received = recvmsg(socket, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  *descriptor = -1;
  if (received > 0 && message.msg_controllen > 0) memcpy(descriptor, CMSG_DATA(&space.header), sizeof(int));
  return received;
}

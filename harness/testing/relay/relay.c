// Registers on the first node, to which the others pass each request. Its mistake: if the first node does not answer a
// read in time, they say that the key has no value. The tests build it with -DREPAIRED, -DSLOWER, -DSTUCK, -DGAP,
// -DFATAL_GAP or -DRDRAND.
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SIZE = 2048, KEYS = 4096, PATIENCE_MS = 100, NONE = -1 };
static char names[KEYS][32];
static long values[KEYS];
static int has_value[KEYS];

static struct sockaddr_in address_of(char *text) {
  char *port = strchr(text, ':');
  *port++ = 0;
  return (struct sockaddr_in){AF_INET, htons(atoi(port)), {inet_addr(text)}, {0}};
}

static int is_ready(int fd, short events) { return poll(&(struct pollfd){fd, events, 0}, 1, PATIENCE_MS) == 1; }

static int read_until(int fd, char *text, const char *end) {
  for (ssize_t length = 0, size; is_ready(fd, POLLIN) && (size = read(fd, text + length, SIZE - 1 - length)) > 0;) {
    text[length += size] = 0;
    if (strstr(text, end)) return 1;
  }
  return 0;
}

static void answer(int fd, int status, long value) {
  dprintf(fd, "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 12\r\n\r\n%10ld\t\n", status, value);
}

static void serve(int fd, const char *request) {
  char name[32] = "";
  long key = 0, to = 0, from = NONE;
  int numbers = sscanf(request, "%*s /%31[^/ ]/%ld/%ld", name, &to, &from);
  while (key < KEYS - 1 && names[key][0] && strcmp(names[key], name) != 0) key++;
  strcpy(names[key], name);
  if (strcmp(name, "ready") == 0) answer(fd, 200, 0);
  else if (numbers == 1) answer(fd, has_value[key] ? 200 : 404, values[key]);
  else if (strncmp(request, "POST", 4) == 0 && (has_value[key] ? values[key] : NONE) != from) answer(fd, 409, 0);
  else {
    values[key] = to;
    has_value[key] = 1;
    answer(fd, 200, 0);
  }
}

static void pass_on(int fd, const char *request, struct sockaddr_in first) {
  char reply[SIZE];
  int peer = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), status = request[0] == 'G' ? 404 : 500;
#ifdef REPAIRED
  status = 500;
#endif
  connect(peer, (struct sockaddr *)&first, sizeof first);
  if (is_ready(peer, POLLOUT) && dprintf(peer, "%s", request) > 0 && read_until(peer, reply, "\t\n")) {
    dprintf(fd, "%s", reply);
  } else {
    dprintf(2, "warning: the first node is silent\n");
#ifdef STUCK
    pause();
#endif
    answer(fd, status, 0);
  }
  close(peer);
}

// As a program in Go does.
static void quit(int number) {
  dprintf(2, "signal %d\nstack of main\n", number);
  _exit(2);
}

int main(int count, char **words) {
  if (count != 3) return 1;
  int is_first = strcmp(words[1], words[2]) == 0, listener = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in own = address_of(words[1]), first = address_of(words[2]);
  signal(SIGQUIT, quit);
  signal(SIGPIPE, SIG_IGN);
#ifdef FATAL_GAP
  if (syscall(SYS_io_uring_setup, 0, NULL) < 0) return 1;
#endif
#ifdef RDRAND
  unsigned long id;
  __asm__ volatile("rdrand %0" : "=r"(id));
  dprintf(2, "id %016lx\n", id);
#endif
  if (bind(listener, (struct sockaddr *)&own, sizeof own) != 0 || listen(listener, 64) != 0) return 1;
  for (char request[SIZE];;) {
    int fd = accept(listener, NULL, NULL);
#ifdef SLOWER
    usleep(700);
#endif
    if (read_until(fd, request, "\r\n\r\n")) is_first ? serve(fd, request) : pass_on(fd, request, first);
#ifdef GAP
    if (request[0] == 'P') syscall(SYS_io_uring_setup, 0, NULL);
#endif
    close(fd);
  }
}

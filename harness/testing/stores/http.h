// An HTTP server with one thread for GET and PUT on /kv/KEY. Keys and values are numbers.
// The file that includes it defines the store. Usage: PROGRAM HOST:PORT DIRECTORY MODE
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { ABSENT = -1, FIRST_FINAL_KEY = 8000, MAX_SOCKETS = 1024, MAX_REQUEST = 1024 };

static void recover(void);
static long get(long key);
static void put(long key, long value);

static const char *mode;
static void (*after_acknowledgement)(void);

static inline bool is(const char *name) { return strcmp(mode, name) == 0; }

static void require(bool holds, const char *problem) {
  if (holds) return;
  fprintf(stderr, "fatal: %s\n", problem);
  exit(1);
}

// The last keys of a run have names such as final-3.
static long key_of(const char *request) {
  long key;
  if (sscanf(request, "%*s /kv/final-%ld", &key) == 1) return FIRST_FINAL_KEY + key;
  return sscanf(request, "%*s /kv/%ld", &key) == 1 ? key : ABSENT;
}

static void answer(int client, int status, long value) {
  char body[32] = "", text[160];
  if (value != ABSENT) sprintf(body, "%ld", value);
  int size = sprintf(text, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
  send(client, text, size, MSG_NOSIGNAL);
}

// Returns false if the request is not yet complete.
static bool handle(int client, const char *request) {
  const char *end = strstr(request, "\r\n\r\n"), *length = strcasestr(request, "content-length:");
  if (!end) return false;
  const char *body = end + 4;
  if (length && (long)strlen(body) < atol(strchr(length, ':') + 1)) return false;
  long key = key_of(request);
  if (key == ABSENT) {
    answer(client, 200, ABSENT);
  } else if (strncmp(request, "PUT", 3) == 0) {
    put(key, atol(body));
    answer(client, 204, ABSENT);
    if (after_acknowledgement) after_acknowledgement();
  } else {
    long value = get(key);
    answer(client, value == ABSENT ? 404 : 200, value);
  }
  return true;
}

// Returns false if the connection has ended.
static bool receive(int client) {
  static char requests[MAX_SOCKETS][MAX_REQUEST];
  require(client < MAX_SOCKETS, "too many open files");
  char *request = requests[client];
  long had = strlen(request), got = read(client, request + had, MAX_REQUEST - 1 - had);
  if (got > 0) request[had + got] = 0;
  if (got <= 0 || handle(client, request)) request[0] = 0;
  return got > 0;
}

static int listen_on(char *host) {
  char *port = strrchr(host, ':');
  *port++ = 0;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(port))};
  if (!inet_aton(host, &address.sin_addr)) memcpy(&address.sin_addr, gethostbyname(host)->h_addr, 4);
  int on = 1, server = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  require(bind(server, (void *)&address, sizeof address) == 0 && listen(server, 512) == 0, "cannot listen");
  return server;
}

int main(int count, char **words) {
  static struct pollfd sockets[MAX_SOCKETS];
  require(count == 4, "usage: PROGRAM HOST:PORT DIRECTORY MODE");
  require(chdir(words[2]) == 0, "no directory");
  mode = words[3];
  recover();
  int server = listen_on(words[1]), used = 1;
  sockets[0] = (struct pollfd){.fd = server, .events = POLLIN};
  for (;;) {
    if (poll(sockets, used, -1) < 0) continue;
    for (int i = used - 1; i > 0; i--) {
      if (!sockets[i].revents || receive(sockets[i].fd)) continue;
      close(sockets[i].fd);
      sockets[i] = sockets[--used];
    }
    int client = sockets[0].revents && used < MAX_SOCKETS ? accept(server, NULL, NULL) : -1;
    if (client >= 0) sockets[used++] = (struct pollfd){.fd = client, .events = POLLIN};
  }
}

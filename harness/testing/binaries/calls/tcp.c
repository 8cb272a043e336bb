// TCP on loopback, only between sockets of this program.
#include "show.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>

static int listener, client, server;
static struct sockaddr_in address;
static char sent[6 << 20], received[sizeof sent];

static int tcp(int flags) { return MUST(socket(AF_INET, SOCK_STREAM | flags, 0)); }

static void new_connection(void) {
  client = tcp(0);
  MUST(connect(client, &address, sizeof address));
  server = MUST(accept(listener, NULL, NULL));
}

// poll can see a reset half done. FIONREAD takes the lock of the socket, and so waits for the rest.
static void show_events_after(short events) {
  wait_for(client, events);
  SHOW(unread(client));
  SHOW_STRING(events_of(client));
}

static void before_listening(void) {
  signal(SIGPIPE, SIG_IGN);
  listener = tcp(0);
  address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  SHOW_STRING(events_of(listener));
  SHOW(read(listener, text, 1));
  SHOW(write(listener, "x", 1));
  SHOW(shutdown(tcp(0), SHUT_WR));
  SHOW(listen(file_with("file", ""), 1));
  SHOW(bind(listener, &address, 4));
  SHOW(bind(listener, &address, sizeof address));
  SHOW(bind(listener, &address, sizeof address));
  MUST(getsockname(listener, &address, &(socklen_t){sizeof address}));
  SHOW(bind(tcp(0), &address, sizeof address));
  SHOW(accept(listener, NULL, NULL));
  SHOW(connect(tcp(0), &address, sizeof address));
  client = tcp(SOCK_NONBLOCK);
  SHOW(connect(client, &address, sizeof address));
  show_events_after(POLLOUT);
  for (int i = 0; i < 2; i++) SHOW_ERROR(option(client, SOL_SOCKET, SO_ERROR));
  SHOW(getpeername(client, (struct sockaddr *)text, &(socklen_t){16}));
}

static void connecting(void) {
  SHOW(setsockopt(listener, SOL_TCP, TCP_NODELAY, &(int){7}, sizeof(int)));
  SHOW(listen(listener, 8));
  SHOW(ioctl(listener, FIONBIO, &(int){1}));
  SHOW(accept(listener, NULL, NULL));
  client = tcp(SOCK_NONBLOCK);
  SHOW(connect(client, &address, sizeof address));
  wait_for(client, POLLOUT);
  for (int i = 0; i < 2; i++) SHOW(connect(client, &address, sizeof address));
  SHOW(write(client, "early", 5));
  wait_for(listener, POLLIN);
  struct sockaddr_storage peer, own;
  socklen_t length = sizeof peer;
  server = MUST(accept4(listener, (struct sockaddr *)&peer, &length, SOCK_CLOEXEC));
  SHOW(length);
  SHOW(getsockname(client, (struct sockaddr *)&own, &length));
  SHOW(memcmp(&peer, &own, length) == 0);
  SHOW(fcntl(server, F_GETFL));
  SHOW(fcntl(server, F_GETFD));
  SHOW_TEXT(recv(server, text, 5, MSG_WAITALL));
  SHOW(fcntl(listener, F_SETFL, 0));
}

static void options(void) {
  SHOW(option(listener, SOL_SOCKET, SO_ACCEPTCONN));
  SHOW(option(server, SOL_SOCKET, SO_TYPE));
  SHOW(option(server, SOL_SOCKET, SO_PROTOCOL));
  SHOW(option(server, SOL_SOCKET, SO_SNDBUF) > 0);
  SHOW(option(server, SOL_SOCKET, SO_KEEPALIVE));
  SHOW(option(server, SOL_TCP, TCP_NODELAY));
  SHOW(setsockopt(server, SOL_TCP, TCP_KEEPIDLE, &(int){30}, sizeof(int)));
  SHOW(option(server, SOL_TCP, TCP_KEEPIDLE));
  SHOW(option(server, SOL_TCP, TCP_USER_TIMEOUT));
  SHOW(setsockopt(server, SOL_TCP, TCP_USER_TIMEOUT, &(int){600000}, sizeof(int)));
  SHOW(setsockopt(server, SOL_TCP, TCP_USER_TIMEOUT, &(int){-1}, sizeof(int)));
  SHOW(option(server, SOL_TCP, TCP_USER_TIMEOUT));
  SHOW(setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 5000}, sizeof(struct timeval)));
  SHOW(read(server, text, 1));
}

static void orderly_end(void) {
  new_connection();
  SHOW(recv(server, text, 1, MSG_DONTWAIT));
  SHOW(write(client, "abcdef", 6));
  SHOW(shutdown(client, SHUT_WR));
  SHOW(write(client, "x", 1));
  wait_for(server, POLLRDHUP);
  SHOW_STRING(events_of(server));
  SHOW_TEXT(recv(server, text, 3, MSG_PEEK));
  SHOW(unread(server));
  SHOW_TEXT(recv(server, text, 99, MSG_WAITALL));
  SHOW(read(server, text, 99));
  SHOW(write(server, "reply", 5));
  SHOW(close(server));
  wait_for(client, POLLRDHUP);
  SHOW_STRING(events_of(client));
  SHOW_TEXT(read(client, text, 99));
}

static void show_reset(void) {
  show_events_after(POLLHUP);
  for (int i = 0; i < 2; i++) SHOW(read(client, text, 1));
  SHOW(write(client, "x", 1));
}

static void resets(void) {
  new_connection();
  SHOW(write(client, "unread", 6));
  wait_for(server, POLLIN);
  SHOW(close(server));
  show_reset();
  new_connection();
  SHOW(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
  SHOW(close(server));
  show_reset();
  new_connection();
  SHOW(close(server));
  SHOW(read(client, text, 1));
  SHOW(write(client, "late", 4));
  show_reset();
}

static void full_window(void) {
  new_connection();
  int epoll = MUST(epoll_create1(0));
  struct epoll_event event = {.events = EPOLLOUT | EPOLLET};
  MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, client, &event));
  SHOW(epoll_wait(epoll, &event, 1, -1));
  long count, left = 0;
  while ((count = send(client, sent, 65536, MSG_DONTWAIT)) > 0 && left < 1 << 28) left += count;
  SHOW(count);
  while (left > 0 && (count = read(server, received, sizeof received)) > 0) left -= count;
  SHOW(left);
  SHOW(epoll_wait(epoll, &event, 1, -1));
  SHOW(send(client, "x", 1, MSG_DONTWAIT));
}

static void large_write(void) {
  new_connection();
  for (size_t i = 0; i < sizeof sent; i += 97) sent[i] = i % 251;
  pid_t child = CHILD(_exit(write(client, sent, sizeof sent) != sizeof sent));
  SHOW(close(client));
  SHOW(recv(server, received, sizeof received, MSG_WAITALL));
  SHOW(memcmp(sent, received, sizeof sent) == 0);
  SHOW(read(server, text, 1));
  show_end(child);
}

static void end_of_listener(void) {
  client = tcp(0);
  SHOW(connect(client, &address, sizeof address));
  wait_for(listener, POLLIN);
  SHOW(shutdown(listener, SHUT_RDWR));
  SHOW(accept(listener, NULL, NULL));
  show_reset();
}

int main(void) {
  RUN(before_listening);
  RUN(connecting);
  RUN(options);
  RUN(orderly_end);
  RUN(resets);
  RUN(full_window);
  RUN(large_write);
  RUN(end_of_listener);
}

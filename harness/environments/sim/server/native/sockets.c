/*
 * The TCP sockets of a server. Each is really one end of a pair of Unix sockets, whose other end the keeper has. The
 * server sees the addresses of the simulated network, and cannot reach the real one.
 */
#include "library.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>

/* With _GNU_SOURCE, glibc declares addresses as unions of pointers. */
#ifdef __GLIBC__
#define ADDRESS __SOCKADDR_ARG
#define CONST_ADDRESS __CONST_SOCKADDR_ARG
#define POINTER(address) (address).__sockaddr__
#else
#define ADDRESS struct sockaddr *
#define CONST_ADDRESS const struct sockaddr *
#define POINTER(address) (address)
#endif

static struct tcp {
  bool exists, is_watched, waits_for_room;
  /* Before `listen`: the end for the keeper. */
  int other_end;
  int is_ipv6_only, keeps_alive, idle_seconds, interval_seconds, probes;
  struct arrival arrival;
} sockets[MAX_FILES];

int blocked_writers;

static struct tcp *tcp_of(int descriptor) {
  return descriptor >= 0 && descriptor < MAX_FILES && sockets[descriptor].exists ? &sockets[descriptor] : nullptr;
}

static int add(int descriptor, int other_end, struct arrival arrival) {
  if (descriptor >= MAX_FILES) {
    close(descriptor);
    close(other_end);
    return fail(EMFILE);
  }
  /* The times are the defaults of Linux. */
  sockets[descriptor] = (struct tcp){
      .exists = true, .other_end = other_end, .idle_seconds = 7200, .interval_seconds = 75, .probes = 9, .arrival = arrival};
  return descriptor;
}

REPLACES int socket(int family, int type, int protocol) {
  if (family != AF_INET && family != AF_INET6) return REAL(socket)(family, type, protocol);
  int flags = type & (SOCK_NONBLOCK | SOCK_CLOEXEC), ends[2];
  if (!takes_turns || (type & ~flags) != SOCK_STREAM) return fail(EAFNOSUPPORT);
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | flags, 0, ends) < 0) return -1;
  return add(ends[0], ends[1], (struct arrival){.local.ss_family = family});
}

/* Writes the address as text, and returns its port. */
static int describe(const struct sockaddr_storage *address, char text[INET6_ADDRSTRLEN]) {
  const struct sockaddr_in *v4 = (const void *)address;
  const struct sockaddr_in6 *v6 = (const void *)address;
  bool is_v4 = address->ss_family == AF_INET;
  inet_ntop(address->ss_family, is_v4 ? (const void *)&v4->sin_addr : &v6->sin6_addr, text, INET6_ADDRSTRLEN);
  return ntohs(is_v4 ? v4->sin_port : v6->sin6_port);
}

static int copy_address(const struct sockaddr_storage *from, struct sockaddr *to, socklen_t *size) {
  if (to == nullptr) return 0;
  socklen_t whole = from->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
  memcpy(to, from, whole < *size ? whole : *size);
  *size = whole;
  return 0;
}

REPLACES int bind(int descriptor, CONST_ADDRESS address, socklen_t size) {
  struct tcp *tcp = tcp_of(descriptor);
  if (tcp == nullptr) return REAL(bind)(descriptor, address, size);
  if (size > sizeof tcp->arrival.local) return fail(EINVAL);
  memcpy(&tcp->arrival.local, POINTER(address), size);
  return 0;
}

REPLACES int listen(int descriptor, int backlog) {
  struct tcp *tcp = tcp_of(descriptor);
  if (tcp == nullptr) return REAL(listen)(descriptor, backlog);
  if (tcp->other_end < 0) return 0;
  char text[INET6_ADDRSTRLEN];
  int port = describe(&tcp->arrival.local, text);
  tell((struct header){.kind = LISTENS, .number = port, .first = tcp->is_ipv6_only, .second = backlog}, text, tcp->other_end);
  close(tcp->other_end);
  tcp->other_end = -1;
  return 0;
}

REPLACES int accept4(int descriptor, ADDRESS address, socklen_t *size, int flags) {
  if (tcp_of(descriptor) == nullptr) return REAL(accept4)(descriptor, address, size, flags);
  struct arrival arrival;
  int accepted;
  if (receive_packet(descriptor, &arrival, sizeof arrival, &accepted) < 0) return -1;
  if (accepted < 0) return fail(EMFILE);
  if (flags & SOCK_NONBLOCK) fcntl(accepted, F_SETFL, O_NONBLOCK);
  copy_address(&arrival.remote, POINTER(address), size);
  return add(accepted, -1, arrival);
}

REPLACES int accept(int descriptor, ADDRESS address, socklen_t *size) { return accept4(descriptor, address, size, 0); }

REPLACES int connect(int descriptor, CONST_ADDRESS address, socklen_t size) {
  if (!takes_turns) return REAL(connect)(descriptor, address, size);
  if (tcp_of(descriptor) == nullptr) return fail(ECONNREFUSED);
  struct sockaddr_storage to = {0};
  memcpy(&to, POINTER(address), size < sizeof to ? size : sizeof to);
  char host[INET6_ADDRSTRLEN], text[128];
  int port = describe(&to, host);
  snprintf(text, sizeof text, "connects to %s:%d", host, port);
  tell((struct header){.kind = UNSUPPORTED}, text, -1);
  return fail(ENETUNREACH);
}

/* The simulation learns here which process to wake for a connection. Its `events` are 0 when it stops watching. */
void watch_socket(int descriptor, uint32_t events) {
  struct tcp *tcp = tcp_of(descriptor);
  if (tcp == nullptr || tcp->arrival.connection == 0) return;
  bool waits_for_room = events & EPOLLOUT;
  blocked_writers += waits_for_room - tcp->waits_for_room;
  tcp->waits_for_room = waits_for_room;
  if (events != 0 && !tcp->is_watched) tell((struct header){.kind = READS, .id = tcp->arrival.connection}, nullptr, -1);
  tcp->is_watched = events != 0;
}

REPLACES int close(int descriptor) {
  struct tcp *tcp = tcp_of(descriptor);
  if (tcp != nullptr) {
    watch_socket(descriptor, 0);
    tcp->exists = false;
    if (tcp->other_end >= 0) close(tcp->other_end);
  }
  return syscall(SYS_close, descriptor);
}

REPLACES int getsockname(int descriptor, ADDRESS address, socklen_t *size) {
  struct tcp *tcp = tcp_of(descriptor);
  return tcp ? copy_address(&tcp->arrival.local, POINTER(address), size) : REAL(getsockname)(descriptor, address, size);
}

REPLACES int getpeername(int descriptor, ADDRESS address, socklen_t *size) {
  struct tcp *tcp = tcp_of(descriptor);
  return tcp ? copy_address(&tcp->arrival.remote, POINTER(address), size) : REAL(getpeername)(descriptor, address, size);
}

/* nullptr for an option that has no effect in the simulation. */
static int *option_of(struct tcp *tcp, int level, int name) {
  if (level == IPPROTO_IPV6 && name == IPV6_V6ONLY) return &tcp->is_ipv6_only;
  if (level == SOL_SOCKET && name == SO_KEEPALIVE) return &tcp->keeps_alive;
  if (level != IPPROTO_TCP) return nullptr;
  return name == TCP_KEEPIDLE ? &tcp->idle_seconds : name == TCP_KEEPINTVL ? &tcp->interval_seconds : name == TCP_KEEPCNT ? &tcp->probes : nullptr;
}

REPLACES int setsockopt(int descriptor, int level, int name, const void *value, socklen_t size) {
  struct tcp *tcp = tcp_of(descriptor);
  if (tcp == nullptr) return REAL(setsockopt)(descriptor, level, name, value, size);
  int *option = option_of(tcp, level, name);
  if (option == nullptr) return 0;
  *option = *(const int *)value;
  struct header times = {KEEPS_ALIVE, tcp->arrival.connection, tcp->probes, 0, tcp->idle_seconds, tcp->interval_seconds};
  if (tcp->keeps_alive && tcp->arrival.connection != 0) tell(times, nullptr, -1);
  return 0;
}

REPLACES int getsockopt(int descriptor, int level, int name, void *value, socklen_t *size) {
  struct tcp *tcp = tcp_of(descriptor);
  int *option = tcp ? option_of(tcp, level, name) : nullptr;
  if (tcp == nullptr || (option == nullptr && level == SOL_SOCKET)) return REAL(getsockopt)(descriptor, level, name, value, size);
  memset(value, 0, *size);
  if (option != nullptr) *(int *)value = *option;
  return 0;
}

/* No name server is asked. */
REPLACES int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
  numeric.ai_flags = (numeric.ai_flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  if (host && strcmp(host, "localhost") == 0) host = numeric.ai_family == AF_INET6 ? "::1" : "127.0.0.1";
  int error = REAL(getaddrinfo)(host, service, &numeric, found);
  if (error == EAI_NONAME && takes_turns && host && !(hints && hints->ai_flags & AI_NUMERICHOST)) {
    char text[128];
    snprintf(text, sizeof text, "looks up the name %s", host);
    tell((struct header){.kind = UNSUPPORTED}, text, -1);
  }
  return error;
}

REPLACES int getnameinfo(const struct sockaddr *address, socklen_t size, char *host, socklen_t host_size, char *service, socklen_t service_size, int flags) {
  return REAL(getnameinfo)(address, size, host, host_size, service, service_size, flags | NI_NUMERICHOST);
}

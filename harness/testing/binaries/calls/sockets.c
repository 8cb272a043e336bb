// Unix sockets, UDP on loopback, and the names of the local machine.
#include "show.h"
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/un.h>

#define PATH(name) &(struct sockaddr_un){AF_UNIX, name}, sizeof(struct sockaddr_un)

static int local(int type) { return MUST(socket(AF_UNIX, type, 0)); }

static void named(void) {
  int listener = local(SOCK_STREAM), client = local(SOCK_STREAM | SOCK_NONBLOCK);
  SHOW(connect(client, PATH("stream")));
  SHOW(bind(listener, PATH("missing/stream")));
  SHOW(bind(listener, PATH("stream")));
  struct stat status;
  SHOW(stat("stream", &status) == 0 && S_ISSOCK(status.st_mode));
  SHOW(chmod("stream", 0700));
  SHOW(connect(client, PATH("stream")));
  SHOW(listen(listener, 8));
  SHOW(connect(local(SOCK_DGRAM), PATH("stream")));
  pid_t child = CHILD(SHOW(connect(client, PATH("./stream"))));
  show_end(child);
  struct sockaddr_un peer = {0};
  socklen_t length = sizeof peer;
  int server = MUST(accept(listener, &peer, &length));
  SHOW(length);
  SHOW(getpeername(client, &peer, &(socklen_t){sizeof peer}));
  SHOW_STRING(peer.sun_path);
  struct ucred who = {0};
  SHOW(getsockopt(server, SOL_SOCKET, SO_PEERCRED, &who, &(socklen_t){sizeof who}));
  SHOW(who.pid == child && who.uid == geteuid() && who.gid == getegid());
  SHOW(close(listener));
  SHOW(connect(local(SOCK_STREAM), PATH("stream")));
  SHOW(bind(local(SOCK_STREAM), PATH("stream")));
  SHOW(unlink("stream"));
  SHOW(bind(local(SOCK_STREAM), PATH("stream")));
  SHOW(write(client, "ab", 2));
  SHOW(write(client, "cd", 2));
  SHOW_TEXT(read(server, text, 3));
  SHOW(close(server));
  SHOW_STRING(events_of(client));
  for (int i = 0; i < 2; i++) SHOW(read(client, text, 1));
  SHOW(send(client, "x", 1, MSG_NOSIGNAL));
}

static void abstract(void) {
  struct sockaddr_un name = {.sun_family = AF_UNIX};
  socklen_t length = 3 + sprintf(name.sun_path + 1, "calls-%d-%ld", getpid(), in_ms(CLOCK_REALTIME, 0).tv_nsec);
  int listener = local(SOCK_STREAM);
  MUST(bind(listener, &name, length));
  SHOW(listen(listener, 8));
  SHOW(bind(local(SOCK_STREAM), &name, length));
  SHOW(bind(local(SOCK_STREAM), &name, length + 1)); // A trailing zero is a part of the name.
  SHOW(connect(local(SOCK_STREAM), &name, length));
  SHOW(close(listener));
  SHOW(connect(local(SOCK_STREAM), &name, length));
  SHOW(bind(local(SOCK_STREAM), &name, length));
}

static void show_datagrams(int sender, int receiver) {
  SHOW(recv(receiver, text, 99, MSG_DONTWAIT));
  SHOW(writev(sender, (struct iovec[]){{"abc", 3}, {"def", 3}}, 2));
  wait_for(receiver, POLLIN);
  SHOW(send(sender, "next", 4, 0));
  SHOW(unread(receiver));
  SHOW(recv(receiver, text, 1, MSG_PEEK | MSG_TRUNC));
  struct msghdr message = {.msg_iov = &(struct iovec){text, 4}, .msg_iovlen = 1};
  SHOW_TEXT(recvmsg(receiver, &message, 0));
  SHOW(message.msg_flags == MSG_TRUNC);
  SHOW_TEXT(read(receiver, text, 99));
  SHOW(send(sender, "", 0, 0));
  SHOW(recv(receiver, text, 99, 0));
}

static void unix_datagrams(void) {
  int sender = local(SOCK_DGRAM), receiver = local(SOCK_DGRAM);
  SHOW(bind(receiver, PATH("datagram")));
  SHOW(send(sender, "x", 1, 0));
  SHOW(connect(sender, PATH("datagram")));
  show_datagrams(sender, receiver);
  SHOW(close(receiver));
  SHOW(send(sender, "x", 1, 0));
}

static int udp(struct sockaddr_in *address) {
  int fd = MUST(socket(AF_INET, SOCK_DGRAM, 0));
  *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  MUST(bind(fd, address, sizeof *address));
  MUST(getsockname(fd, address, &(socklen_t){sizeof *address}));
  return fd;
}

static void udp_datagrams(void) {
  static char too_large[65508];
  struct sockaddr_in from, to, seen;
  int sender = udp(&from), receiver = udp(&to);
  SHOW(listen(receiver, 1));
  SHOW(send(sender, "x", 1, 0));
  SHOW(sendto(sender, too_large, sizeof too_large, 0, &to, sizeof to));
  SHOW(sendto(sender, "hello", 5, 0, &to, sizeof to));
  SHOW_TEXT(recvfrom(receiver, text, 99, 0, &seen, &(socklen_t){sizeof seen}));
  SHOW(memcmp(&seen, &from, sizeof from) == 0);
  SHOW(connect(sender, &to, sizeof to));
  show_datagrams(sender, receiver);
}

static void local_names(void) {
  struct ifaddrs *interfaces = NULL;
  int has_loopback = 0;
  SHOW(getifaddrs(&interfaces));
  for (struct ifaddrs *each = interfaces; each; each = each->ifa_next) {
    struct sockaddr_in *address = (struct sockaddr_in *)each->ifa_addr;
    if (!address || address->sin_family != AF_INET || address->sin_addr.s_addr != htonl(INADDR_LOOPBACK)) continue;
    has_loopback = strcmp(each->ifa_name, "lo") == 0 && each->ifa_flags & IFF_LOOPBACK && each->ifa_flags & IFF_UP;
  }
  SHOW(has_loopback);
  SHOW(if_nametoindex("lo"));
  struct addrinfo *found = NULL;
  SHOW(getaddrinfo("localhost", NULL, &(struct addrinfo){.ai_family = AF_INET}, &found));
  if (found) SHOW_STRING(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
}

static void pairs(void) {
  int pair[2], file = file_with("file", "passed");
  MUST(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair));
  SHOW(read(pair[0], text, 1));
  struct {
    struct cmsghdr header;
    int fd;
  } rights = {{CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS}, file};
  struct msghdr message = {
      .msg_iov = &(struct iovec){text, 1}, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
  SHOW(sendmsg(pair[0], &message, 0));
  SHOW(close(file));
  rights.fd = -1;
  SHOW(recvmsg(pair[1], &message, MSG_CMSG_CLOEXEC));
  SHOW(fcntl(rights.fd, F_GETFD));
  SHOW_TEXT(read(rights.fd, text, 99));
  SHOW(shutdown(pair[0], SHUT_WR));
  SHOW_STRING(events_of(pair[1]));
  SHOW(close(pair[0]));
  SHOW_STRING(events_of(pair[1]));
  SHOW(send(pair[1], "x", 1, MSG_NOSIGNAL));
}

int main(void) {
  RUN(named);
  RUN(abstract);
  RUN(unix_datagrams);
  RUN(udp_datagrams);
  RUN(local_names);
  RUN(pairs);
}

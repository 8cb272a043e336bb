/* Link it with registers.c. Each answer calls a function that has the name of a lock, and makes system calls. */
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

void mtx_filelock(void) {
  struct stat status;
  getpid(); /* The breakpoint at the call of this function returns with the next trap. */
  stat("log", &status);
}

ssize_t send(int peer, const void *bytes, size_t size, int flags) {
  mtx_filelock();
  return sendto(peer, bytes, size, flags, nullptr, 0);
}

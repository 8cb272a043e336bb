/* The random numbers and UUIDs of a server, which follow the seed. */
#include "library.h"

/* SplitMix64. */
static void draw(uint64_t *state, void *bytes, size_t count) {
  for (size_t i = 0; i < count; i++) {
    uint64_t z = *state += 0x9e3779b97f4a7c15;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
    z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
    ((unsigned char *)bytes)[i] = z ^ (z >> 31);
  }
}

/* PostgreSQL itself gets all its random numbers from this function of OpenSSL. */
REPLACES int RAND_bytes(unsigned char *bytes, int count) {
  draw(&shared->random, bytes, count);
  return 1;
}

/* For libraries. They have a stream of their own, because how much they draw depends on their version. */
REPLACES ssize_t getrandom(void *bytes, size_t count, unsigned flags) {
  if (is_helper()) return syscall(SYS_getrandom, bytes, count, flags);
  draw(&shared->entropy, bytes, count);
  return count;
}

REPLACES int getentropy(void *bytes, size_t count) { return getrandom(bytes, count, 0) < 0 ? -1 : 0; }

/* The next two are functions of libuuid, for uuid-ossp. Its own mix in the id of the thread, the MAC address and a file in /var. */
REPLACES void uuid_generate_random(unsigned char uuid[16]) {
  draw(&shared->random, uuid, 16);
  uuid[6] = 0x40 | (uuid[6] & 0x0f);
  uuid[8] = 0x80 | (uuid[8] & 0x3f);
}

/* From 1582 to 1970, in the 100 ns in which version 1 counts (RFC 9562, section 5.1). */
static const uint64_t UUID_EPOCH = 0x01b21dd213814000;

REPLACES void uuid_generate_time(unsigned char uuid[16]) {
  struct uuid_clock *last = &shared->uuid_clock;
  /* A new clock sequence keeps ids unique when the clock has gone back. */
  if (last->ticks == 0 || shared->wall_us < last->wall_us) {
    draw(&shared->random, last->sequence_and_node, sizeof last->sequence_and_node);
    last->ticks = 0;
  }
  /* The clock stands still during a turn. */
  uint64_t now = shared->wall_us * 10 + UUID_EPOCH, ticks = now > last->ticks ? now : last->ticks + 1;
  last->ticks = ticks;
  last->wall_us = shared->wall_us;
  static const int SHIFTS[] = {24, 16, 8, 0, 40, 32, 56, 48};
  for (int i = 0; i < 8; i++) uuid[i] = ticks >> SHIFTS[i];
  memcpy(uuid + 8, last->sequence_and_node, 8);
  uuid[6] = 0x10 | (uuid[6] & 0x0f);
  uuid[8] = 0x80 | (uuid[8] & 0x3f);
}

bool is_random_device(const char *path) {
  return !is_helper() && (strcmp(path, "/dev/urandom") == 0 || strcmp(path, "/dev/random") == 0);
}

/* Servers open the device for each seed that they need. */
int open_random_device(void) {
  unsigned char bytes[256];
  RAND_bytes(bytes, sizeof bytes);
  int file = syscall(SYS_memfd_create, "random", 0);
  return file < 0 || pwrite(file, bytes, sizeof bytes, 0) < 0 ? -1 : file;
}

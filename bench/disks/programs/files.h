// File calls that end the program if they fail, and a checksum, for lsm.c and pager.c.
#include "http.h"

static int open_file(const char *name, int flags) {
  int file = open(name, O_RDWR | flags, 0644);
  if (file < 0) perror(name);
  require(file >= 0, "open failed");
  return file;
}

static void sync_file(int file) { require(fsync(file) == 0, "sync failed"); }
static void resize(int file, long size) { require(ftruncate(file, size) == 0, "truncate failed"); }

static bool read_at(int file, void *bytes, long size, long position) {
  return pread(file, bytes, size, position) == size;
}

static void write_at(int file, const void *bytes, long size, long position) {
  require(pwrite(file, bytes, size, position) == size, "write failed");
}

// Zeros have the checksum 0 only if the seed is 0.
static long checksum(long seed, const void *bytes, long size) {
  unsigned long sum = seed;
  for (long i = 0; i < size; i++) {
    sum = sum * 0x9e3779b97f4a7c15UL + ((const unsigned char *)bytes)[i];
    sum ^= sum >> 32;
  }
  return sum;
}

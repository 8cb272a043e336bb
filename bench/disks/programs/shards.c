// A correct store that spreads its keys over many files. A slot has the value plus one, so an empty slot is ABSENT.
#include "http.h"

enum { KEYS = 8192, SLOT = sizeof(long) };

static long files;

static long slot_of(long key) { return key / files * SLOT; }

static int open_shard(long key) {
  char name[32];
  sprintf(name, "shard-%ld", key % files);
  int file = open(name, O_RDWR | O_CREAT, 0644);
  require(file >= 0, "open failed");
  return file;
}

static void sync_and_close(int file) { require(fsync(file) == 0 && close(file) == 0, "sync failed"); }

static void recover(void) {
  require(sscanf(mode, "files-%ld", &files) == 1, "unknown mode");
  for (long n = 0; n < files; n++) {
    int file = open_shard(n);
    if (lseek(file, 0, SEEK_END) == 0) require(ftruncate(file, slot_of(KEYS) + SLOT) == 0, "truncate failed");
    sync_and_close(file);
  }
  sync_and_close(open(".", O_RDONLY));
}

static long get(long key) {
  int file = open_shard(key);
  long stored;
  require(pread(file, &stored, SLOT, slot_of(key)) == SLOT, "read failed");
  close(file);
  return stored - 1;
}

static void put(long key, long value) {
  int file = open_shard(key);
  require(pwrite(file, &(long){value + 1}, SLOT, slot_of(key)) == SLOT, "write failed");
  sync_and_close(file);
}

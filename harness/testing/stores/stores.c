// Tiny stores with four layouts on the disk. c.yaml describes the modes, and stores.mjs has the same ones for Node.js.
#include "http.h"
#include <sys/mman.h>

// 24 bytes, so some records cross the border of a page.
typedef struct {
  long key, value;
  unsigned long checksum;
} Record;

enum { KEYS = 8192, PAGE = 4096, RECORD = sizeof(Record), SLOT = 32, FULL_LOG = 100, REMEMBERED = 400 };

static long values[KEYS], key_limit, record_count, segment;
static int data, head, directory;
static char *mapping;
static Record buffer[1 << 17];

static bool replaces(void) { return is("ok-replace") || is("no-dir-sync") || is("rename-first") || is("truncates"); }
static bool has_slots(void) { return is("ok-slots") || is("ok-mmap") || is("wrong-range"); }
static bool has_head(void) { return is("ok-head") || is("head-first") || is("two-files"); }
static bool has_segments(void) { return is("ok-segments") || is("segment-name") || is("old-data"); }

static Record record_of(long key, long value) {
  return (Record){key, value, (key * 31 + value + 1) * 0x9e3779b97f4a7c15UL};
}

static bool is_intact(Record record) { return record.checksum == record_of(record.key, record.value).checksum; }

static void remember(Record record) {
  require(record.key < KEYS, "too many keys");
  values[record.key] = record.value;
  if (record.key >= key_limit) key_limit = record.key + 1;
}

static void sync_file(int file) { require(fsync(file) == 0, "sync failed"); }
static void sync_data(void) { sync_file(data); }
static void resize(int file, long size) { require(ftruncate(file, size) == 0, "truncate failed"); }
static void move(const char *from, const char *to) { require(rename(from, to) == 0, "rename failed"); }

static void write_at(int file, const void *bytes, long size, long position) {
  require(pwrite(file, bytes, size, position) == size, "write failed");
}

static int open_file(const char *name, int flags) {
  int file = open(name, O_RDWR | O_CREAT | flags, 0644);
  require(file >= 0, "open failed");
  return file;
}

// Returns the number of records before the first damaged one.
static long load(const char *name) {
  int file = open(name, O_RDONLY);
  if (file < 0) return 0;
  long n = 0, all = read(file, buffer, sizeof buffer) / RECORD;
  for (; n < all && is_intact(buffer[n]); n++) {
    if (!is("forgets-old") || n >= all - REMEMBERED) remember(buffer[n]);
  }
  require(n == all || !is("trusts-size"), "damaged record in log");
  close(file);
  return n;
}

// Layout 1: a snapshot of all values replaces the file `state`.

static int write_snapshot(const char *name) {
  int file = open_file(name, O_TRUNC), n = 0;
  for (long key = 0; key < key_limit; key++) {
    if (values[key] != ABSENT) buffer[n++] = record_of(key, values[key]);
  }
  write_at(file, buffer, n * RECORD, 0);
  return file;
}

static void replace_state(void) {
  int file = write_snapshot(is("truncates") ? "state" : "state.tmp");
  if (!is("rename-first")) sync_file(file);
  if (!is("truncates")) move("state.tmp", "state");
  if (is("rename-first")) sync_file(file);
  if (!is("no-dir-sync")) sync_file(directory);
  close(file);
}

// Layout 2: each key has a slot, behind a page for a header.

static long slot_of(long key) { return PAGE + key * SLOT; }

static void recover_slots(void) {
  data = open_file("slots", 0);
  resize(data, slot_of(KEYS));
  mapping = mmap(NULL, slot_of(KEYS), PROT_READ | PROT_WRITE, MAP_SHARED, data, 0);
  require(mapping != MAP_FAILED, "mmap failed");
  for (long key = 0; key < KEYS; key++) {
    Record *record = (Record *)(mapping + slot_of(key));
    if (is_intact(*record)) remember(*record);
  }
}

static void put_in_slot(Record record) {
  long position = slot_of(record.key), page = position / PAGE * PAGE;
  if (is("ok-slots")) {
    write_at(data, &record, RECORD, position);
    sync_file(data);
    return;
  }
  memcpy(mapping + position, &record, RECORD);
  require(msync(mapping + (is("wrong-range") ? page - PAGE : page), PAGE, MS_SYNC) == 0, "msync failed");
}

// Layout 3: records fill a file of fixed size, and a head says how many of them are committed.

static void recover_head(void) {
  head = data = open_file("data", 0);
  resize(data, 1 << 20);
  if (is("two-files")) {
    head = open_file("head", 0);
    resize(head, PAGE);
    sync_file(data);
    sync_file(head);
  }
  require(pread(head, &record_count, sizeof record_count, 0) >= 0, "read failed");
  require(pread(data, buffer, record_count * RECORD, PAGE) >= 0, "read failed");
  for (long n = 0; n < record_count; n++) {
    require(is_intact(buffer[n]), "the head counts a record that is missing");
    remember(buffer[n]);
  }
}

static void put_with_head(Record record) {
  write_at(data, &record, RECORD, PAGE + RECORD * record_count++);
  if (is("ok-head")) sync_file(data);
  write_at(head, &record_count, sizeof record_count, 0);
  sync_file(data);
  if (head != data) sync_file(head);
}

// Layout 4: a log, which may have checkpoints or segments.

static const char *segment_name(long number) {
  static char name[32];
  sprintf(name, "segment-%ld", number);
  return name;
}

static void recover_log(void) {
  while (has_segments() && access(segment_name(segment + 1), F_OK) == 0) load(segment_name(segment++));
  const char *name = has_segments() ? segment_name(segment) : "log";
  record_count = load(name);
  if (is("recovery-rewrites")) {
    close(write_snapshot(name));
    record_count = load(name);
  }
  data = open_file(name, O_APPEND | (is("ok-dsync") ? O_DSYNC : 0));
  if (!is("torn-tail") && lseek(data, 0, SEEK_END) != record_count * RECORD) resize(data, record_count * RECORD);
}

static void checkpoint(void) {
  if (is("cut-first")) resize(data, 0);
  replace_state();
  resize(data, 0);
  sync_file(data);
  record_count = 0;
}

static void compact(const char *name) {
  int from = open_file(name, 0), to = open_file("compacted", O_TRUNC);
  write_at(to, buffer, read(from, buffer, sizeof buffer), 0);
  if (!is("old-data")) sync_file(to);
  move("compacted", name);
  sync_file(directory);
  close(from);
  close(to);
}

static void begin_segment(void) {
  close(data);
  data = open_file(segment_name(++segment), O_APPEND);
  record_count = 0;
  if (is("segment-name")) return;
  sync_file(directory);
  if (segment >= 2) compact(segment_name(segment - 2));
}

static void sync_log(void) {
  if (is("no-sync") || is("answer-first") || is("ok-dsync")) return;
  if (is("ok-syncfs")) require(syncfs(data) == 0, "syncfs failed");
  else if (!is("retries-sync")) sync_file(data);
  else
    while (fsync(data) != 0) usleep(1000);
}

static void put_in_log(Record record) {
  long written = write(data, &record, RECORD);
  require(written == RECORD || is("ignores-enospc") || (is("short-write") && written > 0), "write failed");
  sync_log();
  if (++record_count < FULL_LOG) return;
  if (is("ok-checkpoint") || is("cut-first")) checkpoint();
  if (has_segments()) begin_segment();
}

static void check_format(void) {
  char text[8];
  bool is_new = access("FORMAT", F_OK) != 0;
  int file = open_file("FORMAT", 0);
  if (is_new) write_at(file, "v1\n", 3, 0);
  if (is("first-start")) sync_file(file);
  require(read(file, text, sizeof text) == 3, "FORMAT is empty");
}

static void recover(void) {
  for (long key = 0; key < KEYS; key++) values[key] = ABSENT;
  directory = open(".", O_RDONLY);
  if (is("first-start") || is("first-file")) check_format();
  load("state");
  if (has_slots()) recover_slots();
  else if (has_head()) recover_head();
  else recover_log();
  if (!is("recovery-no-sync")) sync_file(data);
  sync_file(directory);
  if (is("answer-first")) after_acknowledgement = sync_data;
}

static long get(long key) { return key < KEYS ? values[key] : ABSENT; }

static void put(long key, long value) {
  Record record = record_of(key, value);
  remember(record);
  if (replaces()) replace_state();
  else if (has_slots()) put_in_slot(record);
  else if (has_head()) put_with_head(record);
  else put_in_log(record);
}

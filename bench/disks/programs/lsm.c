// A small LSM tree: write-ahead logs, sorted tables, and a MANIFEST whose last edit names the live files.
// Reads come from memory, and files that a crash leaves behind are not collected.
#include "files.h"
#include <stddef.h>

typedef struct {
  long key, value, checksum;
} Record;

typedef struct {
  long first_wal, first_table, next_table, checksum;
} Edit;

// A flush comes FLUSH_DELAY writes after the switch to a new log, as if a background thread made it.
enum { KEYS = 8192, FULL_WAL = 40, FLUSH_DELAY = 8, MAX_TABLES = 3 };

static long values[KEYS], wal_number, wal_records, edits;
static bool in_memtable[KEYS];
static int directory, manifest, wal;
static Edit live;

static long record_checksum(Record record) { return checksum(1, &record, offsetof(Record, checksum)); }
static long edit_checksum(Edit edit) { return checksum(1, &edit, offsetof(Edit, checksum)); }
static Record record_of(long key) { return (Record){key, values[key], record_checksum((Record){key, values[key], 0})}; }

static const char *name_of(const char *kind, long number) {
  static char name[32];
  sprintf(name, "%s-%ld", kind, number);
  return name;
}

static void begin_wal(long number) {
  wal = open_file(name_of("wal", number), O_CREAT | O_TRUNC);
  wal_number = number;
  wal_records = 0;
  sync_file(wal);
  sync_file(directory);
}

static void write_table(bool all_keys) {
  static Record records[KEYS];
  long count = 0;
  for (long key = 0; key < KEYS; key++) {
    if (all_keys ? values[key] != ABSENT : in_memtable[key]) records[count++] = record_of(key);
  }
  int table = open_file(name_of("table", live.next_table++), O_CREAT | O_TRUNC);
  write_at(table, records, count * sizeof(Record), 0);
  sync_file(table);
  sync_file(directory);
  close(table);
}

static void append_edit(void) {
  live.checksum = edit_checksum(live);
  write_at(manifest, &live, sizeof live, edits++ * sizeof live);
}

static void flush(void) {
  long old = live.first_wal;
  write_table(false);
  memset(in_memtable, 0, sizeof in_memtable);
  live.first_wal = wal_number;
  append_edit();
  sync_file(manifest);
  while (old < live.first_wal) unlink(name_of("wal", old++));
}

static void compact(void) {
  long old = live.first_table;
  live.first_table = live.next_table;
  write_table(true);
  append_edit();
  // Failing sequence: the removal of an input reaches the disk, and the power fails before the next flush syncs the
  // edit. The MANIFEST names a table that is gone, so the store cannot start.
  if (!is("unsynced-edit")) sync_file(manifest);
  while (old < live.first_table) unlink(name_of("table", old++));
}

static void load(const char *name, bool is_wal) {
  int file = open_file(name, 0);
  Record record;
  while (read(file, &record, sizeof record) == sizeof record && record.checksum == record_checksum(record)) {
    values[record.key] = record.value;
    in_memtable[record.key] = is_wal;
  }
  if (is_wal) sync_file(file);
  close(file);
}

static void recover(void) {
  for (long key = 0; key < KEYS; key++) values[key] = ABSENT;
  directory = open(".", O_RDONLY);
  manifest = open_file("MANIFEST", O_CREAT);
  for (Edit edit; read_at(manifest, &edit, sizeof edit, edits * sizeof edit); edits++) {
    if (edit.checksum != edit_checksum(edit)) break;
    live = edit;
  }
  resize(manifest, edits * sizeof live);
  sync_file(manifest);
  sync_file(directory);
  for (long n = live.first_table; n < live.next_table; n++) load(name_of("table", n), false);
  long next = live.first_wal;
  while (access(name_of("wal", next), F_OK) == 0) load(name_of("wal", next++), true);
  // Failing sequence: wal-1 gets writes, and a kill comes before the flush, so the MANIFEST knows only wal-0. Recovery
  // replays both, and creates wal-1 again. A second kill before the next flush loses the writes that it held.
  if (is("reuses-number") && next > live.first_wal) next = live.first_wal + 1;
  begin_wal(next);
}

static long get(long key) { return key < KEYS ? values[key] : ABSENT; }

static void put(long key, long value) {
  require(key < KEYS, "too many keys");
  values[key] = value;
  in_memtable[key] = true;
  Record record = record_of(key);
  write_at(wal, &record, sizeof record, wal_records++ * sizeof record);
  sync_file(wal);
  if (wal_records == FLUSH_DELAY && live.first_wal < wal_number) {
    flush();
    if (live.next_table - live.first_table >= MAX_TABLES) compact();
  } else if (wal_records == FULL_WAL) {
    close(wal);
    begin_wal(wal_number + 1);
  }
}

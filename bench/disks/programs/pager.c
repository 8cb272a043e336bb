// A page store with an undo journal that is overwritten and never removed. Each write changes a leaf and the root,
// which holds the checksums of the leaves. Clearing the header of the journal is the commit.
#include "files.h"
#include <stddef.h>

enum { PAGE = 4096, SLOTS = PAGE / sizeof(long), LEAVES = 16, KEYS = LEAVES * SLOTS, ROOT = 0, CHANGED = 2 };

typedef struct {
  long number, page[SLOTS], checksum;
} Undo;

static struct { long is_hot, salt; } header;

// A slot holds its value plus 1, so a file of zeros is an empty store.
static long pages[1 + LEAVES][SLOTS];
static int data, journal;

static long leaf_of(long key) { return 1 + key % LEAVES; }

static long undo_checksum(const Undo *undo) {
  // Failing sequence: write A commits. The power fails while write B syncs the journal, and only the header reaches
  // the disk. The undo records of A are still behind it and look valid, so recovery rolls A back.
  return checksum(is("no-salt") ? 1 : header.salt, undo, offsetof(Undo, checksum));
}

static void mark_journal(bool is_hot) {
  header.is_hot = is_hot;
  write_at(journal, &header, sizeof header, 0);
  sync_file(journal);
}

// An incomplete journal means that no page was changed yet.
static void roll_back(void) {
  Undo undo[CHANGED];
  require(read_at(journal, undo, sizeof undo, PAGE), "read failed");
  for (int i = 0; i < CHANGED; i++) {
    if (undo[i].checksum != undo_checksum(&undo[i])) return;
  }
  for (int i = 0; i < CHANGED; i++) write_at(data, undo[i].page, PAGE, undo[i].number * PAGE);
  // Failing sequence: a power failure keeps the new leaf and the old root. Recovery restores the leaf and clears the
  // journal, and the power fails again before it syncs the pages. The store cannot start.
  if (!is("rollback-order")) sync_file(data);
}

static void recover(void) {
  data = open_file("pages", O_CREAT);
  journal = open_file("journal", O_CREAT);
  resize(data, sizeof pages);
  resize(journal, PAGE + CHANGED * sizeof(Undo));
  sync_file(journal);
  require(read_at(journal, &header, sizeof header, 0), "read failed");
  if (header.is_hot) {
    roll_back();
    mark_journal(false);
  }
  sync_file(data);
  sync_file(open(".", O_RDONLY));
  require(read_at(data, pages, sizeof pages, 0), "read failed");
  for (long leaf = 1; leaf <= LEAVES; leaf++) {
    require(pages[ROOT][leaf] == checksum(0, pages[leaf], PAGE), "a leaf does not match the root");
  }
}

static long get(long key) { return key < KEYS ? pages[leaf_of(key)][key / LEAVES] - 1 : ABSENT; }

static void put(long key, long value) {
  require(key < KEYS, "too many keys");
  long leaf = leaf_of(key);
  Undo undo[CHANGED] = {{.number = leaf}, {.number = ROOT}};
  header.salt++;
  for (int i = 0; i < CHANGED; i++) {
    memcpy(undo[i].page, pages[undo[i].number], PAGE);
    undo[i].checksum = undo_checksum(&undo[i]);
  }
  write_at(journal, undo, sizeof undo, PAGE);
  mark_journal(true);
  pages[leaf][key / LEAVES] = value + 1;
  pages[ROOT][leaf] = checksum(0, pages[leaf], PAGE);
  for (int i = 0; i < CHANGED; i++) write_at(data, pages[undo[i].number], PAGE, undo[i].number * PAGE);
  sync_file(data);
  mark_journal(false);
}

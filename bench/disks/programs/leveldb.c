// LevelDB behind http.h. With the smallest write buffer and values of 1,000 bytes, a short run has compactions.
#include "http.h"
#include <leveldb/c.h>

static leveldb_t *db;
static leveldb_readoptions_t *reading;
static leveldb_writeoptions_t *writing;
static char *error;

static void recover(void) {
  leveldb_options_t *options = leveldb_options_create();
  leveldb_options_set_create_if_missing(options, true);
  leveldb_options_set_write_buffer_size(options, 64 << 10);
  db = leveldb_open(options, ".", &error);
  require(!error, error);
  reading = leveldb_readoptions_create();
  writing = leveldb_writeoptions_create();
  leveldb_writeoptions_set_sync(writing, is("sync"));
}

static long get(long key) {
  size_t size;
  char *text = leveldb_get(db, reading, (char *)&key, sizeof key, &size, &error);
  require(!error, error);
  long value = text ? atol(text) : ABSENT;
  leveldb_free(text);
  return value;
}

static void put(long key, long value) {
  char text[1000];
  sprintf(text, "%999ld", value);
  leveldb_put(db, writing, (char *)&key, sizeof key, text, sizeof text, &error);
  require(!error, error);
}

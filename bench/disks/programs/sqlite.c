// SQLite behind http.h. Each row has 300 bytes of text and there is one index, so a commit changes several pages.
#include "http.h"
#include <sqlite3.h>

static sqlite3 *db;

static int take_row(void *value, int count, char **columns, char **names) {
  *(long *)value = columns[0] ? atol(columns[0]) : ABSENT;
  return 0;
}

static long run(char *sql) {
  long value = ABSENT;
  int status = sqlite3_exec(db, sql, take_row, &value, NULL);
  require(status == SQLITE_OK, sqlite3_errmsg(db));
  sqlite3_free(sql);
  return value;
}

static void recover(void) {
  char journal[16], level[16];
  require(sscanf(mode, "%15[a-z]-%15s", journal, level) == 2, "unknown mode");
  require(sqlite3_open("kv.db", &db) == SQLITE_OK, "cannot open");
  run(sqlite3_mprintf("pragma synchronous=%s; pragma journal_mode=%s", level, journal));
  run(sqlite3_mprintf("create table if not exists kv(k text primary key, v, note)"));
}

static long get(long key) { return run(sqlite3_mprintf("select v from kv where k='%ld'", key)); }

static void put(long key, long value) {
  run(sqlite3_mprintf("replace into kv values('%ld', %ld, '%300ld')", key, value, value));
}

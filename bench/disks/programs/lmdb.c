// LMDB behind http.h. Values have 300 bytes, so the tree soon has several pages.
#include "http.h"
#include <lmdb.h>

static MDB_env *env;
static MDB_dbi table;

static void check(int status) { require(status == 0, mdb_strerror(status)); }

static MDB_txn *begin(unsigned flags) {
  MDB_txn *txn;
  check(mdb_txn_begin(env, NULL, flags, &txn));
  return txn;
}

static void recover(void) {
  unsigned flags = is("no-sync")        ? MDB_NOSYNC
                   : is("no-meta-sync") ? MDB_NOMETASYNC
                   : is("write-map")    ? MDB_WRITEMAP
                                        : 0;
  check(mdb_env_create(&env));
  check(mdb_env_set_mapsize(env, 8 << 20));
  check(mdb_env_open(env, ".", flags, 0644));
  MDB_txn *txn = begin(0);
  check(mdb_dbi_open(txn, NULL, 0, &table));
  check(mdb_txn_commit(txn));
}

static long get(long key) {
  MDB_txn *txn = begin(MDB_RDONLY);
  MDB_val found;
  int status = mdb_get(txn, table, &(MDB_val){sizeof key, &key}, &found);
  if (status != MDB_NOTFOUND) check(status);
  long value = status == 0 ? atol(found.mv_data) : ABSENT;
  mdb_txn_abort(txn);
  return value;
}

static void put(long key, long value) {
  char text[300];
  sprintf(text, "%299ld", value);
  MDB_txn *txn = begin(0);
  check(mdb_put(txn, table, &(MDB_val){sizeof key, &key}, &(MDB_val){sizeof text, text}, 0));
  check(mdb_txn_commit(txn));
}

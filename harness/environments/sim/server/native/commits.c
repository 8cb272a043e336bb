/*
 * A commit of PostgreSQL ends the turn, also if it does not wait for the disk. Otherwise nobody could run between the
 * write of a statement and its commit, and two `insert ... where not exists` would never both insert.
 */
#include "library.h"

/* PostgreSQL exports these for extensions. In other servers their addresses are nullptr. */
#define OF_POSTGRES extern __attribute__((weak, visibility("default")))
OF_POSTGRES void RegisterXactCallback(void (*callback)(int event, void *argument), void *argument);
OF_POSTGRES uint32_t GetTopTransactionIdIfAny(void);
OF_POSTGRES bool enableFsync;
OF_POSTGRES int synchronous_commit;
/* 0 if the transaction has written nothing to the log, for example because its tables are unlogged. */
OF_POSTGRES uint64_t XactLastRecEnd;

enum { XACT_EVENT_PRE_COMMIT = 5, SYNCHRONOUS_COMMIT_OFF = 0 };

static void before_commit(int event, void *argument) {
  (void)argument;
  if (event != XACT_EVENT_PRE_COMMIT || GetTopTransactionIdIfAny() == 0) return;
  bool will_sync = enableFsync && synchronous_commit != SYNCHRONOUS_COMMIT_OFF && XactLastRecEnd != 0;
  if (!will_sync) end_turn((struct header){.kind = COMMITS}, nullptr);
}

void watch_commits(void) {
  static bool is_watching;
  if (is_watching || !RegisterXactCallback) return;
  is_watching = true;
  RegisterXactCallback(before_commit, nullptr);
}

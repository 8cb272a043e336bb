// early-look: the comparison reads the atomic value before it takes the lock, and not again.
#include "wire.h"
#include <atomic>
#include <mutex>

static std::atomic<long> values[KEYS];
static std::mutex writer;
static bool looks_early;

static void start(const char *flaw) {
  looks_early = !strcmp(flaw, "early-look");
  for (auto &value : values) value = NONE;
}

static void restore(long key, long value) { values[key] = value; }

static long get(long key) {
  std::lock_guard guard(writer);
  return values[key];
}

static bool put(long key, long from, long to) {
  long seen = get(key);
  std::lock_guard guard(writer);
  if (from != ANY && (looks_early ? seen : values[key].load()) != from) return false;
  persist(key, to);
  values[key] = to;
  return true;
}

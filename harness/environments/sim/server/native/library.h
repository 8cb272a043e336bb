/* What the files of the library share. Functions that are marked REPLACES take the place of those of the C library. */
#include "turns.h"

#include <dlfcn.h>
#include <sys/syscall.h>

#define REPLACES __attribute__((visibility("default")))

/* The function of the C library. */
#define REAL(name) ({ static void *found; (__typeof__(&name))(found ? found : (found = dlsym(RTLD_NEXT, #name))); })

#define NEVER INT64_MAX

extern struct shared *shared;

/* Whether the calling thread takes turns. Other threads of a server, and initdb, do not. */
extern thread_local bool takes_turns __attribute__((tls_model("initial-exec")));

/* Whether the calling thread is one that a server has started beside the one that takes turns. */
bool is_helper(void);

/* The number of connections on which this process waits for room to write. */
extern int blocked_writers;

/* Tells the simulation something. `text` may be nullptr, and `descriptor` -1. */
void tell(struct header header, const char *text, int descriptor);

/* Ends the turn, and returns in the next one. Returns whether a signal has interrupted the wait. */
bool end_turn(struct header header, const char *text);

/* Ends the turn until something happens to this process, or until the time on the monotonic clock. */
bool wait_until(int64_t deadline_ns);

/* A new process has no alarm. */
void forget_alarm(void);

/* To be called before a fork, when PostgreSQL has set up its memory. Its children inherit the effect. */
void watch_commits(void);

bool is_random_device(const char *path);

/* Returns a file with numbers that follow the seed. */
int open_random_device(void);

void watch_socket(int descriptor, uint32_t events);

static inline int fail(int code) {
  errno = code;
  return -1;
}

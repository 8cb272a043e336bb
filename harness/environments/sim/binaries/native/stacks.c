/* Tells where each thread stands between two turns. ../stack/threads.ts reads the records, and walks the stacks. */
#include "layer.h"

struct thread_record {
  long id, process, real_process, is_stalled, call, object, code, stack, frame;
};

void tell_threads(void) {
  static struct thread_record records[MAX_THREADS];
  long count = 0;
  EACH_THREAD (thread) {
    const greg_t *r = thread->registers;
    /* `code` is like a return address: the walk begins one byte before it. */
    struct place here = {.code = r[REG_RIP] + !thread->call.is_open, .stack = r[REG_RSP], .frame = r[REG_RBP]};
    if (thread->is_stalled) here = thread->place;
    records[count++] = (struct thread_record){
        .id = thread->id,
        .process = thread->process->id,
        .real_process = thread->process->space->real_process,
        .is_stalled = thread->is_stalled,
        .call = thread->call.is_open ? r[REG_RAX] : -1,
        .object = index_of(thread->call.object),
        .code = here.code,
        .stack = here.stack,
        .frame = here.frame,
    };
  }
  tell(NOTE_REPLY, VALUES(count), records, count * sizeof *records);
}

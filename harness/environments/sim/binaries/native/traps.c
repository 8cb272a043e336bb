/*
 * Records the traps at breakpoints, and repeats them in a run that changes no byte of the program. If that run is the
 * same, no breakpoint has changed what the program computes.
 *
 * A slice is what runs between two traps of another kind. Most traps in it only report a place, which can be done
 * anywhere in the slice. Where the thread has to stand still, it is led there from trap to trap: the page of the next
 * site cannot be executed, and within that page the thread takes single steps.
 *
 * A program can notice these steps, too. So they can also be taken with the breakpoints in place, which tests them.
 */
#include "layer.h"

enum { TRAP_FLAG = 0x100, MAX_RECORDED = CHUNK_SIZE / sizeof(struct trap) };

static struct trap recorded[MAX_RECORDED];
static long recorded_count;
static const struct trap *awaited;
static bool is_stepping, has_arrived;

static void tell_traps(void) {
  if (recorded_count) tell(NOTE_TRAPS, VALUES(0), recorded, recorded_count * sizeof *recorded);
  recorded_count = 0;
}

void record_trap(long address) {
  if (recorded_count == MAX_RECORDED) tell_traps();
  recorded[recorded_count++] = (struct trap){node->slice, address, 0};
}

/* About the last trap. `needs_thread`: it matters how far the thread has come. */
void record_report(long place, bool needs_thread) {
  if (node->repeats_traps) return;
  recorded[recorded_count - 1].place = place;
  if (needs_thread) tell_traps();
}

void add_traps(const struct trap *traps, long count) {
  if (node->trap_count + count > MAX_TRAPS) give_up("has passed more than % locks", MAX_TRAPS);
  memcpy(node->traps + node->trap_count, traps, count * sizeof *traps);
  node->trap_count += count;
  node->repeats_traps = true;
}

static bool is_in_awaited_page(long address) { return (address & -PAGE) == (awaited->address & -PAGE); }

static void set_stepping(bool is_wanted) {
  long page = awaited->address & -PAGE;
  protect_code(page, page + PAGE, is_wanted ? PROT_EXEC : 0);
  is_stepping = is_wanted;
}

/* Just before `self` goes on with its own code. */
void repeat_traps(void) {
  while (!awaited && node->next_trap < node->trap_count && node->traps[node->next_trap].slice == node->slice) {
    const struct trap *trap = node->traps + node->next_trap++;
    if (!trap->address) {
      repeat_site(trap->place, 0);
      stalls_here();
    } else if (step_at(trap->address) < 0) node->trap_count = 0;
    else {
      awaited = trap;
      set_stepping(false);
    }
  }
}

bool awaits_trap(void) { return awaited; }

/* Returns true if the signal is only a step on the way to the awaited trap. */
bool takes_step(const siginfo_t *info, greg_t *registers) {
  if (!awaited || info->si_code <= 0) return false;
  bool enters = info->si_signo == SIGSEGV && !is_stepping && is_in_awaited_page((long)info->si_addr);
  if (!enters && !(is_stepping && info->si_signo == SIGTRAP && info->si_code != SI_KERNEL)) return false;
  bool is_inside = enters || is_in_awaited_page(registers[REG_RIP]);
  if (is_inside != is_stepping) set_stepping(is_inside);
  registers[REG_EFL] = is_inside ? registers[REG_EFL] | TRAP_FLAG : registers[REG_EFL] & ~TRAP_FLAG;
  has_arrived = registers[REG_RIP] == awaited->address;
  return !has_arrived;
}

/* Returns false if the thread is not at the awaited trap. The run then differs from the recorded one. */
bool ends_at_trap(void) {
  if (!awaited) return false;
  if (is_stepping && !is_in_awaited_page(self->registers[REG_RIP] - 1) && !has_arrived)
    give_up("cannot take single steps on this machine", 0);
  if (!is_stepping) set_stepping(true);
  self->registers[REG_EFL] &= ~TRAP_FLAG;
  self->ms_without_call = 0;
  bool is_reached = has_arrived;
  if (is_reached && node->changes_code) {
    arrive_at_site(awaited->address);
    /* With and without the breakpoints, only the record says whether the place is reported. */
    self->place.id = 0;
  }
  if (!is_reached) node->trap_count = 0;
  else if (awaited->place) repeat_site(awaited->place, step_at(awaited->address));
  awaited = nullptr;
  is_stepping = has_arrived = false;
  return is_reached;
}

void end_slice(void) {
  if (node->records_each_trap) tell_traps();
  long count = 0;
  for (long i = 0; i < recorded_count; i++)
    if (recorded[i].place) recorded[count++] = (struct trap){node->slice, 0, recorded[i].place};
  recorded_count = count;
  tell_traps();
  node->slice++;
}

/*
 * Makes places of the sites that ../sites has found: while locks are watched, each site begins with an int3. A thread
 * that goes on from a site gets the real byte back, and the int3 returns at the next trap. So no single step is needed.
 * The state belongs to the address space, and a fork copies it together with the code.
 */
#include "layer.h"

enum { MAX_SITES = 1 << 20, MAX_GROUPS = 1024, INT3 = 0xcc };
/*
 * A trap takes microseconds, so a site loses its int3 for the rest of a watch when its credit is used up. Each report
 * adds to it, because the callers of one site make several places.
 */
enum { CREDIT = 1024, MOST_CREDIT = 16 * CREDIT, COST_IF_DUE_LATER = 1, COST_IF_NEVER_DUE = 128 };

static struct site {
  uint8_t *code, real_byte, step;
  uint32_t key;
  int credit;
} sites[MAX_SITES], *lifted;
/* Sites that lie in one mapping. Each group begins where the previous one ends. */
static struct group {
  long start, end;
  struct site *sites_end;
} groups[MAX_GROUPS];
static long site_count, group_count, watch_number;
static bool are_sites_known, are_set, has_waited, is_told_restless;

/* The program never runs while its code is writable. */
void protect_code(long start, long end, int protection) {
  long error = REAL(mprotect, start, end - start, PROT_READ | protection);
  if (error) give_up("cannot get breakpoints on this machine (error %)", -error);
}

static void set_all(bool is_wanted) {
  struct site *site = sites;
  bool changes_code = !node->repeats_traps || node->changes_code;
  for (const struct group *group = groups; changes_code && group < groups + group_count; group++) {
    protect_code(group->start, group->end, PROT_WRITE);
    for (; site < group->sites_end; site++) {
      *site->code = is_wanted && is_site_watched(site->key) ? INT3 : site->real_byte;
      site->credit = CREDIT;
    }
    protect_code(group->start, group->end, PROT_EXEC);
  }
  are_set = is_wanted;
  lifted = nullptr;
}

static long page_of(const struct site *site) { return site ? (long)site->code & -PAGE : 0; }

/* Either may be missing. They mostly share a page. */
static void swap_breakpoints(const struct site *to_set, const struct site *to_lift) {
  long page = page_of(to_set ? to_set : to_lift);
  protect_code(page, page + PAGE, PROT_WRITE);
  if (to_set) *to_set->code = INT3;
  if (to_lift) *to_lift->code = to_lift->real_byte;
  protect_code(page, page + PAGE, PROT_EXEC);
}

static void forget_sites(void) {
  if (are_set) set_all(false);
  site_count = group_count = watch_number = 0;
  are_sites_known = false;
}

/* A library may check its own code when it is loaded, as those for FIPS do. So breakpoints come after the next wait. */
void note_new_code(void) {
  forget_sites();
  has_waited = is_told_restless = false;
}

void note_wait(void) { has_waited = true; }

/* Before the program unmaps, moves or protects memory, for example to patch its code. */
void spare_range(long address, long size) {
  for (const struct group *group = groups; group < groups + group_count; group++)
    if (address < group->end && address + size > group->start) forget_sites();
}

/* The records ascend, also from one call to the next. Code that differs from its file gets no breakpoint. */
void add_sites(long start, long end, long offset, const struct site_record *records, long count) {
  if (site_count + count > MAX_SITES || group_count == MAX_GROUPS) give_up("has more than % locks", site_count);
  for (const struct site_record *record = records; record < records + count; record++) {
    uint8_t *code = (uint8_t *)start + (record->offset - offset), found[sizeof record->bytes];
    bool is_same = try_copy(found, code, sizeof found);
    for (size_t i = 0; is_same && i < sizeof found; i++) is_same = found[i] == record->bytes[i];
    if (is_same) sites[site_count++] = (struct site){code, *code, record->step, record->key, CREDIT};
  }
  groups[group_count++] = (struct group){start, end, sites + site_count};
}

static struct site *site_at(long address) {
  struct site *site = sites;
  for (long count = site_count; count > 1; count -= count / 2)
    if ((long)site[count / 2].code <= address) site += count / 2;
  return site_count && (long)site->code == address ? site : nullptr;
}

/* Returns -1 if there is no site. */
int step_at(long address) {
  const struct site *site = site_at(address);
  return site ? site->step : -1;
}

/* Makes a copy of the code at `address` what it would be without breakpoints. */
void hide_breakpoints(uint8_t *copy, long address, long size) {
  for (long i = 0; are_set && i < size; i++) {
    const struct site *site = copy[i] == INT3 ? site_at(address + i) : nullptr;
    if (site) copy[i] = site->real_byte;
  }
}

/* Just before `self` goes on with its own code. */
void update_breakpoints(void) {
  long passed = self->passed_site;
  bool is_watched = node->watched_kinds >> AT_LOCK & 1, is_wanted = is_watched && has_waited;
  self->passed_site = 0;
  if (is_watched && !has_waited && !is_told_restless) tell(NOTE_RESTLESS, VALUES(self->process->id), nullptr, 0);
  is_told_restless |= is_watched;
  if (!is_wanted && !are_set) return;
  if (!are_sites_known) ask(CALL_SITES, VALUES(-1));
  are_sites_known = true;
  if (watch_number != node->watch_number) set_all(is_wanted);
  watch_number = node->watch_number;
  struct site *next = is_wanted && passed == self->registers[REG_RIP] ? site_at(passed) : nullptr;
  const struct site *last = lifted && lifted->credit > 0 && is_site_watched(lifted->key) ? lifted : nullptr;
  if (next == lifted) return;
  lifted = next;
  if (last && page_of(last) == page_of(next)) swap_breakpoints(last, next);
  else {
    if (last) swap_breakpoints(last, nullptr);
    if (next) swap_breakpoints(nullptr, next);
  }
}

/* The thread stands at this site, which gets its real byte back when it goes on. */
void arrive_at_site(long address) {
  struct site *site = site_at(address);
  self->passed_site = address;
  long wait_ns = pass_site(site->key, site->step);
  if (wait_ns <= 0) site->credit = MIN(site->credit + CREDIT, MOST_CREDIT);
  else site->credit -= wait_ns > NEVER_DUE_NS ? COST_IF_NEVER_DUE : COST_IF_DUE_LATER;
}

/* Returns false for any other trap, such as an int3 of the program itself. */
bool pass_breakpoint(const siginfo_t *info) {
  bool is_int3 = are_set && info->si_signo == SIGTRAP && info->si_code == SI_KERNEL;
  if (!is_int3 || !site_at(self->registers[REG_RIP] - 1)) return false;
  record_trap(--self->registers[REG_RIP]);
  arrive_at_site(self->registers[REG_RIP]);
  return true;
}

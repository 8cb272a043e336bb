/*
 * The files of the node that this address space has mapped. Their pages are read-only until a write traps. Such pages
 * go to the simulation as writes, before anything else that the process does can be seen.
 */
#include "layer.h"

enum { MAX_MAPPINGS = 8192, MAX_DIRTY = 256 };

static struct mapping mappings[MAX_MAPPINGS];
static long dirty[MAX_DIRTY];
static int mapping_count, dirty_count;

struct mapping *mapping_at(long address) {
  for (struct mapping *one = mappings; one < mappings + mapping_count; one++)
    if (address >= one->start && address < one->end) return one;
  return nullptr;
}

const struct mapping *first_shared_mapping(long start, long end) {
  const struct mapping *first = nullptr;
  for (const struct mapping *one = mappings; one < mappings + mapping_count; one++)
    if (one->is_shared && MAX(start, one->start) < MIN(end, one->end) && (!first || one->start < first->start))
      first = one;
  return first;
}

static bool is_watched(const struct mapping *mapping) {
  return mapping->is_shared && mapping->protection & PROT_WRITE && mapping->file->state & IS_ON_DISK;
}

static void trap_writes(const struct mapping *mapping, long start, long end) {
  if (is_watched(mapping)) REAL(mprotect, start, end - start, (mapping->protection & ~PROT_WRITE) | PROT_READ);
}

void add_mapping(struct mapping mapping) {
  if (mapping_count == MAX_MAPPINGS) give_up("maps more than % files", MAX_MAPPINGS);
  mappings[mapping_count++] = mapping;
  mapping.file->references++;
  trap_writes(&mapping, mapping.start, mapping.end);
}

static void split_at(long address) {
  struct mapping *lower = mapping_at(address);
  if (!lower || lower->start == address) return;
  struct mapping upper = *lower;
  upper.offset += address - lower->start;
  upper.start = lower->end = address;
  add_mapping(upper);
}

void remove_mappings(long start, long end) {
  split_at(start);
  split_at(end);
  for (int i = mapping_count - 1; i >= 0; i--) {
    if (mappings[i].start < start || mappings[i].end > end) continue;
    release(mappings[i].file);
    mappings[i] = mappings[--mapping_count];
  }
}

void protect_mappings(long start, long end, int protection) {
  split_at(start);
  split_at(end);
  for (struct mapping *one = mappings; one < mappings + mapping_count; one++) {
    if (one->start < start || one->end > end) continue;
    one->protection = protection;
    trap_writes(one, one->start, one->end);
  }
}

/* For the copy that a fork makes. */
void hold_mappings(void) {
  for (int i = 0; i < mapping_count; i++) mappings[i].file->references++;
}

bool has_dirty_pages(void) { return dirty_count; }

void tell_dirty_pages(void) {
  for (int i = 0; i < dirty_count; i++) {
    const struct mapping *mapping = mapping_at(dirty[i]);
    long position = mapping->offset + dirty[i] - mapping->start;
    long size = MIN(PAGE, node->sizes[mapping->file->slot] - position);
    trap_writes(mapping, dirty[i], dirty[i] + PAGE);
    if (size <= 0) continue;
    hash_bytes((char *)dirty[i], size);
    tell(NOTE_WROTE, VALUES(index_of(mapping->file), position, node->now_ns), (char *)dirty[i], size);
  }
  dirty_count = 0;
}

/* Returns false if the fault has another cause. A write behind the end of the file becomes a SIGBUS. */
bool note_dirty_page(siginfo_t *fault) {
  long page = (long)fault->si_addr & -PAGE;
  const struct mapping *mapping = mapping_at(page);
  if (!mapping || !is_watched(mapping) || (dirty_count && dirty[dirty_count - 1] == page)) return false;
  if (mapping->offset + page - mapping->start >= node->sizes[mapping->file->slot]) {
    fault->si_signo = SIGBUS;
    fault->si_code = BUS_ADRERR;
    return false;
  }
  if (dirty_count == MAX_DIRTY) tell_dirty_pages();
  dirty[dirty_count++] = page;
  REAL(mprotect, page, PAGE, mapping->protection);
  return true;
}

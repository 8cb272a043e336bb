/*
 * The files of the node that this address space has mapped. Their pages are read-only until a write traps. Such pages
 * go to the simulation as writes, before anything else that the process does can be seen. Pages behind the end of a
 * file are protected, because for Linux they lie within the one file that holds all others.
 */
#include "layer.h"

enum { MAX_MAPPINGS = 8192, MAX_DIRTY = 256 };
/* Bits of the error code of a page fault. */
enum { FAULT_OF_WRITE = 2, FAULT_OF_FETCH = 16 };

static struct mapping mappings[MAX_MAPPINGS];
static long dirty[MAX_DIRTY];
static int mapping_count, dirty_count;
static long followed_resizes;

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

static long end_of_file(const struct mapping *mapping) { return mapping->start - mapping->offset + mapping->file_size; }

static void protect(const struct mapping *mapping, long start, long end) {
  long border = MAX(start, MIN(end, end_of_file(mapping)));
  int protection = is_watched(mapping) ? (mapping->protection & ~PROT_WRITE) | PROT_READ : mapping->protection;
  if (start < border) REAL(mprotect, start, border - start, protection);
  if (border < end) REAL(mprotect, border, end - border, PROT_NONE);
}

static long size_in_whole_pages(const struct object *file) { return ROUND_UP(node->sizes[file->slot], PAGE); }

static void move_end_of_file(struct mapping *mapping, long file_size) {
  long before = end_of_file(mapping);
  mapping->file_size = file_size;
  long after = end_of_file(mapping);
  protect(mapping, MAX(mapping->start, MIN(before, after)), MIN(mapping->end, MAX(before, after)));
}

/* Before this address space is used, because any process may have resized a file. */
void follow_file_sizes(void) {
  if (followed_resizes == node->resizes) return;
  followed_resizes = node->resizes;
  for (struct mapping *one = mappings; one < mappings + mapping_count; one++)
    move_end_of_file(one, size_in_whole_pages(one->file));
}

/* Until the next follow_file_sizes, each mapping is in one piece for Linux, as mremap and /proc/self/maps need it. */
void lift_ends_of_files(void) {
  followed_resizes = -1;
  for (struct mapping *one = mappings; one < mappings + mapping_count; one++) move_end_of_file(one, 1L << SLOT_BITS);
}

static void list_mapping(struct mapping mapping) {
  if (mapping_count == MAX_MAPPINGS) give_up("maps more than % files", MAX_MAPPINGS);
  mappings[mapping_count++] = mapping;
  mapping.file->references++;
}

void add_mapping(struct mapping mapping) {
  mapping.file_size = size_in_whole_pages(mapping.file);
  list_mapping(mapping);
  protect(&mapping, mapping.start, mapping.end);
}

/* It protects nothing, because other memory may have replaced the upper part already. */
static void split_at(long address) {
  struct mapping *lower = mapping_at(address);
  if (!lower || lower->start == address) return;
  struct mapping upper = *lower;
  upper.offset += address - lower->start;
  upper.start = lower->end = address;
  list_mapping(upper);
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
    protect(one, one->start, one->end);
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
    protect(mapping, dirty[i], dirty[i] + PAGE);
    if (size <= 0) continue;
    hash_bytes((char *)dirty[i], size);
    tell(NOTE_WROTE, VALUES(index_of(mapping->file), position, node->now_ns), (char *)dirty[i], size);
  }
  dirty_count = 0;
}

static bool allows(const struct mapping *mapping, long error_code) {
  if (error_code & FAULT_OF_FETCH) return mapping->protection & PROT_EXEC;
  return mapping->protection & (error_code & FAULT_OF_WRITE ? PROT_WRITE : PROT_READ | PROT_WRITE);
}

/* Returns false if the fault has another cause. An access behind the end of the file becomes a SIGBUS. */
bool note_dirty_page(siginfo_t *fault, long error_code) {
  long page = (long)fault->si_addr & -PAGE;
  const struct mapping *mapping = mapping_at(page);
  if (!mapping || !allows(mapping, error_code)) return false;
  if (page >= end_of_file(mapping)) {
    fault->si_signo = SIGBUS;
    fault->si_code = BUS_ADRERR;
    return false;
  }
  if (!is_watched(mapping) || (dirty_count && dirty[dirty_count - 1] == page)) return false;
  if (dirty_count == MAX_DIRTY) tell_dirty_pages();
  dirty[dirty_count++] = page;
  REAL(mprotect, page, PAGE, mapping->protection);
  return true;
}

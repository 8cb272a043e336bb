/* Copies, hashes and draws bytes. */
#include "layer.h"

/* It copies upwards, so it can also move bytes to a lower address. */
void *memcpy(void *to, const void *from, size_t size) {
  void *next = to;
  __asm__ volatile("rep movsb" : "+D"(next), "+S"(from), "+c"(size) : : "memory");
  return to;
}

void *memset(void *to, int byte, size_t size) {
  void *next = to;
  __asm__ volatile("rep stosb" : "+D"(next), "+c"(size) : "a"(byte) : "memory");
  return to;
}

/* try_copy returns false at a bad address, because recover_copy skips the instruction that sets its result. */
extern const char copy_instruction[], copy_return[];
__asm__(".text\n"
        ".globl try_copy, copy_instruction, copy_return\n"
        "try_copy: xor %eax, %eax\n"
        "  mov %rdx, %rcx\n"
        "copy_instruction: rep movsb\n"
        "  inc %eax\n"
        "copy_return: ret");

bool recover_copy(greg_t *registers) {
  if (registers[REG_RIP] != (long)copy_instruction) return false;
  registers[REG_RIP] = (long)copy_return;
  return true;
}

/* Returns the size with the null byte. Reads in aligned pieces, because the next page may be missing. */
long copy_text(char *to, const char *from, long room) {
  for (long size = 0; size < room;) {
    long end = MIN(room, size + 256 - ((long)from + size) % 256);
    if (!try_copy(to + size, from + size, end - size)) return -EFAULT;
    while (size < end)
      if (!to[size++]) return size;
  }
  return -ENAMETOOLONG;
}

/* SplitMix64. */
uint64_t draw(uint64_t *seed) {
  uint64_t mixed = *seed += 0x9e3779b97f4a7c15;
  mixed = (mixed ^ mixed >> 30) * 0xbf58476d1ce4e5b9;
  mixed = (mixed ^ mixed >> 27) * 0x94d049bb133111eb;
  return mixed ^ mixed >> 31;
}

void hash_word(uint64_t word) { node->hash = (node->hash ^ word) * 0x9e3779b97f4a7c15 + (node->hash >> 29); }

void hash_bytes(const char *bytes, long size) {
  long done = 0;
  for (; done + 8 <= size; done += 8) hash_word(*(const uint64_t *)(bytes + done));
  for (; done < size; done++) hash_word((uint8_t)bytes[done]);
}

long sys_getrandom(char *to, long size) {
  for (long i = 0; i < size; i++) to[i] = (char)draw(&node->entropy_seed);
  return size;
}

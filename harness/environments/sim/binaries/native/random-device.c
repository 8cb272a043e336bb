/*
 * A library for the programs, and no part of the layer. std::random_device of libstdc++ reads the random numbers of the
 * processor, which cannot be trapped. This replacement asks the layer.
 */
#include "layer.h"

__attribute__((visibility("default"))) unsigned next_random(void) __asm__("_ZNSt13random_device9_M_getvalEv");

unsigned next_random(void) {
  unsigned number = 0;
  REAL(getrandom, &number, sizeof number);
  return number;
}

// Prints numbers of std::random_device, which takes them from the processor if it can.
#include <cstdio>
#include <random>

int main() {
  std::random_device device;
  for (int i = 0; i < 4; i++) std::printf("%u\n", device());
}

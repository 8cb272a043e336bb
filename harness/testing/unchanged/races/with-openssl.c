/* Link it with registers.c. Each answer multiplies on P-256, with the table that OpenSSL has in its code and without it. */
#include <openssl/ec.h>
#include <openssl/obj_mac.h>
#include <stdlib.h>
#include <sys/socket.h>

ssize_t send(int peer, const void *bytes, size_t size, int flags) {
  EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
  EC_POINT *by_table = EC_POINT_new(group), *computed = EC_POINT_new(group);
  BIGNUM *factor = BN_new();
  BN_rand(factor, 255, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY);
  EC_POINT_mul(group, by_table, factor, nullptr, nullptr, nullptr);
  EC_POINT_mul(group, computed, nullptr, EC_GROUP_get0_generator(group), factor, nullptr);
  if (EC_POINT_cmp(group, by_table, computed, nullptr)) abort();
  BN_free(factor), EC_POINT_free(by_table), EC_POINT_free(computed), EC_GROUP_free(group);
  return sendto(peer, bytes, size, flags, nullptr, 0);
}

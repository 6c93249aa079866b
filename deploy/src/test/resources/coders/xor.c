// One parity, with all optional functions of `bench codec --library`. The coder is k itself.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
void *coder_create(int k, int l, int m) { return l == 0 && m == 1 ? (void *) (size_t) k : nullptr; }
static void sum(size_t k, uint8_t **shards, size_t length, size_t into) {
  memset(shards[into], 0, length);
  for (size_t i = 0; i <= k; i++)
    for (size_t at = 0; i != into && at < length; at++) shards[into][at] ^= shards[i][at];
}
void coder_encode(void *k, uint8_t **shards, size_t length) { sum((size_t) k, shards, length, (size_t) k); }
void coder_decode(void *k, uint8_t **shards, size_t length, const char *states) {
  sum((size_t) k, shards, length, strchr(states, 'w') - states);
}
int coder_verify(void *k, uint8_t **shards, size_t length) {
  for (size_t at = 0; at < length; at++) {
    uint8_t all = 0;
    for (size_t i = 0; i <= (size_t) k; i++) all ^= shards[i][at];
    if (all) return 0;
  }
  return 1;
}
void coder_update(void *k, uint8_t **shards, size_t length, int changed) {
  for (size_t at = 0; at < length; at++) shards[(size_t) k][at] ^= shards[changed][at];
}
int coder_reads(void *k, int lost, size_t length, size_t (*ranges)[3], int capacity) {
  for (size_t i = 0; i < (size_t) k; i++) {
    ranges[i][0] = i < lost ? i : i + 1;
    ranges[i][1] = 0;
    ranges[i][2] = length;
  }
  return (size_t) k;
}

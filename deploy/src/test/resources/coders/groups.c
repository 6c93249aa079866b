// Local parities for any groups, without global ones. It insists on the lengths that it declares.
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
struct coder { int k, n; const int *groups; };
void *coder_create(int k, int l, int m) { return nullptr; }
void *coder_create_lrc(int k, int l, int m, const int *groups) {
  struct coder *c = m == 0 ? malloc(sizeof *c) : nullptr;
  if (c) *c = (struct coder) {k, k + l, groups};
  return c;
}
int coder_alignment(void *coder) { return 32; }
int coder_subpacketization(void *coder) { return 3; }
static void sum(const struct coder *c, uint8_t **shards, size_t length, int into) {
  assert(length % (3 * 32) == 0 && (uintptr_t) shards[into] % 32 == 0);
  memset(shards[into], 0, length);
  for (int i = 0; i < c->n; i++)
    if (i != into && c->groups[i] == c->groups[into])
      for (size_t at = 0; at < length; at++) shards[into][at] ^= shards[i][at];
}
void coder_encode(struct coder *c, uint8_t **shards, size_t length) {
  for (int i = c->k; i < c->n; i++) sum(c, shards, length, i);
}
void coder_decode(struct coder *c, uint8_t **shards, size_t length, const char *states) {
  for (int i = 0; i < c->n; i++)
    if (states[i] == 'w') sum(c, shards, length, i);
}

// Reed-Solomon by interpolation, for `ninebark bench codec --library`. Shard x is the value at x
// of a polynomial over GF(2^8), so any k shards give all others by Lagrange's formula.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct coder {
  int k, n;
  uint8_t product[256][256], inverse[256];
};

// Returns nullptr for a scheme that is not supported. Each thread creates its own coder.
void *coder_create(int k, int l, int m) {
  struct coder *c = l == 0 && k + m <= 255 ? calloc(1, sizeof *c) : nullptr;
  if (!c) return nullptr;
  c->k = k;
  c->n = k + m;
  for (int a = 0; a < 256; a++)
    for (int b = 0; b < 256; b++) {
      for (int bit = 1, x = a; bit < 256; bit <<= 1, x = x << 1 ^ (x & 0x80 ? 0x11d : 0))
        if (b & bit) c->product[a][b] ^= x;
      if (c->product[a][b] == 1) c->inverse[a] = b;
    }
  return c;
}

// states has a letter for each shard: 'p' present, 'w' wanted, '-' neither.
void coder_decode(void *coder, uint8_t **shards, size_t length, const char *states) {
  const struct coder *c = coder;
  int known[255], count = 0;
  for (int i = 0; i < c->n && count < c->k; i++)
    if (states[i] == 'p') known[count++] = i;
  for (int x = 0; x < c->n; x++) {
    if (states[x] != 'w') continue;
    uint8_t *sum = memset(shards[x], 0, length);
    for (int i = 0; i < count; i++) {
      uint8_t factor = 1;
      for (int j = 0; j < count; j++)
        if (j != i)
          factor = c->product[factor][c->product[x ^ known[j]][c->inverse[known[i] ^ known[j]]]];
      const uint8_t *times = c->product[factor], *input = shards[known[i]];
      for (size_t at = 0; at < length; at++) sum[at] ^= times[input[at]];
    }
  }
}

void coder_encode(void *coder, uint8_t **shards, size_t length) {
  const struct coder *c = coder;
  char states[255];
  for (int i = 0; i < c->n; i++) states[i] = i < c->k ? 'p' : 'w';
  coder_decode(coder, shards, length, states);
}

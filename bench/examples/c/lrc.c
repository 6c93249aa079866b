// A locally reconstructible code, for `ninebark bench codec --library`. It decodes whatever its
// generator matrix allows, so to try another code, replace only the function coefficient.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct coder {
  int k, n;
  uint8_t generator[255][255], product[256][256], inverse[256];
};

// The factor of a data shard in a parity, of which the first l are local. This is a Pyramid code:
// a Cauchy matrix whose first row is divided among the local groups.
static uint8_t coefficient(const struct coder *c, int l, int parity, int data) {
  if (parity < l) return data / (c->k / l) == parity ? c->inverse[data ^ c->k] : 0;
  return c->inverse[data ^ (c->k + 1 + parity - l)];
}

void *coder_create(int k, int l, int m) {
  struct coder *c = l > 0 && k + l + m <= 255 ? calloc(1, sizeof *c) : nullptr;
  if (!c) return nullptr;
  c->k = k;
  c->n = k + l + m;
  for (int a = 0; a < 256; a++)
    for (int b = 0; b < 256; b++) {
      for (int bit = 1, x = a; bit < 256; bit <<= 1, x = x << 1 ^ (x & 0x80 ? 0x11d : 0))
        if (b & bit) c->product[a][b] ^= x;
      if (c->product[a][b] == 1) c->inverse[a] = b;
    }
  for (int i = 0; i < c->n; i++)
    for (int j = 0; j < k; j++) c->generator[i][j] = i < k ? i == j : coefficient(c, l, i - k, j);
  return c;
}

static void add(const struct coder *c, uint8_t *sum, uint8_t factor, const uint8_t *in, size_t length) {
  const uint8_t *times = c->product[factor];
  if (factor)
    for (size_t at = 0; at < length; at++) sum[at] ^= times[in[at]];
}

// Gaussian elimination. A row has k coefficients, and then the factor of each present shard that
// was added to it. Row j of the basis begins in column j, or is zero.
static void reduce(const struct coder *c, uint8_t *row, int shard, uint8_t (*basis)[c->k + c->n]) {
  memset(row, 0, c->k + c->n);
  memcpy(row, c->generator[shard], c->k);
  for (int j = 0; j < c->k; j++)
    add(c, row, c->product[row[j]][c->inverse[basis[j][j]]], basis[j], c->k + c->n);
}

// states has a letter for each shard: 'p' present, 'w' wanted, '-' neither.
void coder_decode(void *coder, uint8_t **shards, size_t length, const char *states) {
  const struct coder *c = coder;
  uint8_t basis[c->k][c->k + c->n], row[c->k + c->n];
  memset(basis, 0, sizeof basis);
  for (int i = 0; i < c->n; i++) {
    if (states[i] != 'p') continue;
    reduce(c, row, i, basis);
    row[c->k + i] = 1;
    int first = 0;
    while (!row[first]) first++;
    if (first < c->k) memcpy(basis[first], row, sizeof row);
  }
  for (int x = 0; x < c->n; x++) {
    if (states[x] != 'w') continue;
    reduce(c, row, x, basis);
    memset(shards[x], 0, length);
    for (int i = 0; i < c->n; i++) add(c, shards[x], row[c->k + i], shards[i], length);
  }
}

void coder_encode(void *coder, uint8_t **shards, size_t length) {
  const struct coder *c = coder;
  for (int x = c->k; x < c->n; x++) {
    memset(shards[x], 0, length);
    for (int j = 0; j < c->k; j++) add(c, shards[x], c->generator[x][j], shards[j], length);
  }
}

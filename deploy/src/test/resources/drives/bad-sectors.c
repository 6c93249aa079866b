// Gives a file system in memory bad sectors: pread fails with EIO for a page that is filled with the mark below.
// As on a real drive, the fault lasts until the page is overwritten or freed, and it survives a restart.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define MARK "this page is bad"
constexpr int MARK_BYTES = 16;
constexpr int PAGE_BYTES = 4096;

ssize_t pread64(int file, void *into, size_t length, off64_t offset) {
  static ssize_t (*real)(int, void *, size_t, off64_t);
  if (!real) real = dlsym(RTLD_NEXT, "pread64");
  ssize_t count = real(file, into, length, offset);
  for (off64_t at = (offset + MARK_BYTES - 1) / MARK_BYTES * MARK_BYTES; at + MARK_BYTES <= offset + count;
       at = (at / PAGE_BYTES + 1) * PAGE_BYTES) {
    if (!memcmp((char *)into + (at - offset), MARK, MARK_BYTES)) {
      errno = EIO;
      return -1;
    }
  }
  return count;
}

ssize_t pread(int file, void *into, size_t length, off_t offset) { return pread64(file, into, length, offset); }

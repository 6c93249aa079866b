// Puts all containers of a process on one drive that serves 50 reads a second, none of them from the page cache.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static pthread_mutex_t head = PTHREAD_MUTEX_INITIALIZER;

static int is_container(int file) {
  char link[64], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  ssize_t length = readlink(link, path, sizeof path);
  return length > 4 && !memcmp(path + length - 4, ".nbc", 4);
}

static ssize_t not_cached(int file, const struct iovec *parts, int count, off_t offset, int flags) {
  errno = EAGAIN;
  return -1;
}

// The store asks the page cache with a foreign function, which Java looks up in the C library itself.
void *dlsym(void *library, const char *name) {
  static void *(*real)(void *, const char *);
  if (!real) real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
  return !strcmp(name, "preadv2") ? not_cached : real(library, name);
}

ssize_t pread64(int file, void *into, size_t length, off64_t offset) {
  if (is_container(file)) {
    pthread_mutex_lock(&head);
    usleep(20000);
    pthread_mutex_unlock(&head);
  }
  return syscall(SYS_pread64, file, into, length, offset);
}

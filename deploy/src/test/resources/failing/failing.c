// A preloaded library that lets the file operations of a process fail, whether Java, Ratis or RocksDB makes them.
// FailingFiles.java controls it. Each watch covers one folder, whose subfolders are drives, so several stores can share a process.
#define _GNU_SOURCE
#include <ctype.h>
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { WATCHES = 32, NAME = 1024, KINDS = 1 << 16 };
enum { ONCE, DRIVE, ALL };

static struct watch {
  char root[NAME];        // empty if the watch is unused
  char kind[NAME];        // the kind of operation that begins the fault; empty for none
  char operations[NAME];  // those that the error can hit, as " write sync "
  char drive[NAME];       // the drive on which the fault has begun
  char kinds[KINDS];      // the kinds seen so far, each between two line feeds
  int error, extent, failed;
} watches[WATCHES];

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static __thread int is_exempt;

void failing_exempt_thread(void) { is_exempt = 1; }

void failing_watch(int number, const char *root, const char *kind, const char *operations, int error, int extent) {
  struct watch *watch = &watches[number];
  pthread_mutex_lock(&lock);
  snprintf(watch->root, NAME, "%s", root);
  snprintf(watch->kind, NAME, "%s", kind);
  snprintf(watch->operations, NAME, "%s", operations);
  strcpy(watch->kinds, "\n");
  watch->error = error, watch->extent = extent, watch->failed = 0;
  pthread_mutex_unlock(&lock);
}

int failing_count(int number) { return __atomic_load_n(&watches[number].failed, __ATOMIC_SEQ_CST); }

void failing_kinds(int number, char *into) {
  pthread_mutex_lock(&lock);
  strcpy(into, watches[number].kinds);
  pthread_mutex_unlock(&lock);
}

// Writes the kind of an operation: its name and its path, with # for each number and UUID.
static void classify(const char *operation, const char *path, char *kind) {
  char *out = kind + sprintf(kind, "%s:", operation);
  while (*path && out < kind + NAME - 2) {
    // The link of a pinned folder leads to that folder itself.
    if (!strncmp(path, "/.pin-", 6)) {
      path += 1 + strcspn(path + 1, "/");
      continue;
    }
    int is_uuid = strspn(path, "0123456789abcdef-") >= 36 && path[8] == '-';
    size_t length = is_uuid ? 36 : strspn(path, "0123456789");
    *out++ = length ? '#' : *path;
    path += length ? length : 1;
  }
  *out = 0;
}

static int is_hit(struct watch *watch, const char *operation, const char *path) {
  char kind[NAME], text[NAME + 3], drive[NAME];
  classify(operation, path, kind);
  snprintf(drive, NAME, "%.*s", (int)strcspn(path, "/"), path);
  sprintf(text, "\n%s\n", kind);
  if (!strstr(watch->kinds, text) && strlen(watch->kinds) + strlen(text) < KINDS) strcat(watch->kinds, text + 1);
  if (!watch->failed) {
    strcpy(watch->drive, drive);
    return !strcmp(kind, watch->kind);
  }
  sprintf(text, " %.*s ", (int)strcspn(operation, "-"), operation);
  return strstr(watch->operations, text) && (watch->extent == ALL || (watch->extent == DRIVE && !strcmp(drive, watch->drive)));
}

static int fails(const char *operation, const char *path) {
  int error = 0;
  if (is_exempt || !path || *path != '/') return 0;
  pthread_mutex_lock(&lock);
  for (struct watch *watch = watches; watch < watches + WATCHES; watch++) {
    size_t length = strlen(watch->root);
    if (length && !strncmp(path, watch->root, length) && path[length] == '/' && is_hit(watch, operation, path + length + 1)) {
      watch->failed++;
      error = watch->error;
    }
  }
  pthread_mutex_unlock(&lock);
  if (error) errno = error;
  return error;
}

static const char *path_of(int file, char *path) {
  char link[32];
  sprintf(link, "/proc/self/fd/%d", file);
  ssize_t length = readlink(link, path, NAME - 1);
  path[length < 0 ? 0 : length] = 0;
  return path;
}

// The write of a filler, its sync, and the sync of a container without any write are the steps of punching a hole.
// These get kinds of their own, because the first write and sync of a deletion are always those of its tombstone.
static __thread const char *next_sync;

static const char *writing(const struct iovec *buffers, int count) {
  const struct iovec *last = buffers + count - 1;
  int is_filler = count > 0 && last->iov_len == 64 && !memcmp(last->iov_base, "NBsh\1\3", 6);
  next_sync = is_filler ? "sync-filler" : "sync";
  return is_filler ? "write-filler" : "write";
}

static const char *syncing(int file) {
  char path[NAME];
  const char *operation = next_sync && strstr(path_of(file, path), ".nbc") ? next_sync : "sync";
  if (next_sync) next_sync = "sync-hole";
  return operation;
}

static int file_fails(const char *operation, int file) {
  char path[NAME];
  return !is_exempt && fails(operation, path_of(file, path));
}

static const char *opening(const char *path, int may_create, int writes) {
  return may_create && access(path, F_OK) ? "create" : writes ? "modify" : "open";
}

#define WRAP(type, name, parameters, arguments, has_failed, failure) \
  type name parameters {                                             \
    static type(*real) parameters;                                   \
    if (!real) real = dlsym(RTLD_NEXT, #name);                       \
    return has_failed ? failure : real arguments;                    \
  }

#define WRAP_OPEN(name)                                                                             \
  int name(const char *path, int flags, ...) {                                                      \
    static int (*real)(const char *, int, ...);                                                     \
    if (!real) real = dlsym(RTLD_NEXT, #name);                                                      \
    va_list more;                                                                                   \
    va_start(more, flags);                                                                          \
    int mode = va_arg(more, int);                                                                   \
    va_end(more);                                                                                   \
    return fails(opening(path, flags & O_CREAT, flags & O_ACCMODE), path) ? -1 : real(path, flags, mode); \
  }

// Java closes a forgotten file when it collects its object. That happens soon in a busy test, and would hide the leak,
// but it may never happen in an idle server. So the files that the JVM's cleaners close stay open.
// The exception is the new file of the Raft log that Ratis forgets if it cannot write its header (FAULT-MODEL.md).
static int is_leaked(int file) {
  char thread[16] = "", path[NAME];
  struct stat status;
  prctl(PR_GET_NAME, thread);
  return strstr(thread, "Cleaner") && !fstat(file, &status) && S_ISREG(status.st_mode) && !strstr(path_of(file, path), "/log_inprogress_");
}

typedef const char *Text;
WRAP(int, close, (int f), (f), is_leaked(f), 0)
WRAP_OPEN(open)
WRAP_OPEN(open64)
WRAP(FILE *, fopen, (Text p, Text m), (p, m), fails(opening(p, *m != 'r', *m != 'r'), p), nullptr)
WRAP(FILE *, fopen64, (Text p, Text m), (p, m), fails(opening(p, *m != 'r', *m != 'r'), p), nullptr)
WRAP(DIR *, opendir, (Text p), (p), fails("open", p), nullptr)
WRAP(int, mkdir, (Text p, mode_t m), (p, m), access(p, F_OK) && fails("mkdir", p), -1)
WRAP(int, link, (Text from, Text p), (from, p), fails("link", p), -1)
WRAP(int, symlink, (Text from, Text p), (from, p), fails("link", p), -1)
WRAP(int, rename, (Text from, Text p), (from, p), fails("rename", p), -1)
WRAP(int, unlink, (Text p), (p), fails("delete", p), -1)
WRAP(int, remove, (Text p), (p), fails("delete", p), -1)
WRAP(int, rmdir, (Text p), (p), fails("delete", p), -1)
WRAP(ssize_t, read, (int f, void *b, size_t n), (f, b, n), file_fails("read", f), -1)
WRAP(ssize_t, pread, (int f, void *b, size_t n, off_t at), (f, b, n, at), file_fails("read", f), -1)
WRAP(ssize_t, pread64, (int f, void *b, size_t n, off64_t at), (f, b, n, at), file_fails("read", f), -1)
WRAP(ssize_t, write, (int f, const void *b, size_t n), (f, b, n), file_fails("write", f), -1)
WRAP(ssize_t, writev, (int f, const struct iovec *b, int n), (f, b, n), file_fails(writing(b, n), f), -1)
WRAP(ssize_t, pwrite, (int f, const void *b, size_t n, off_t at), (f, b, n, at), file_fails("write", f), -1)
WRAP(ssize_t, pwrite64, (int f, const void *b, size_t n, off64_t at), (f, b, n, at), file_fails("write", f), -1)
WRAP(ssize_t, sendfile, (int f, int from, off_t *at, size_t n), (f, from, at, n), file_fails("write", f), -1)
WRAP(ssize_t, sendfile64, (int f, int from, off64_t *at, size_t n), (f, from, at, n), file_fails("write", f), -1)
WRAP(ssize_t, copy_file_range, (int from, off64_t *a, int f, off64_t *b, size_t n, unsigned o), (from, a, f, b, n, o), file_fails("write", f), -1)
WRAP(int, fallocate, (int f, int m, off_t at, off_t n), (f, m, at, n), file_fails("write", f), -1)
WRAP(int, ftruncate, (int f, off_t n), (f, n), file_fails("truncate", f), -1)
WRAP(int, ftruncate64, (int f, off64_t n), (f, n), file_fails("truncate", f), -1)
WRAP(int, fsync, (int f), (f), file_fails("sync", f), -1)
WRAP(int, fdatasync, (int f), (f), file_fails(syncing(f), f), -1)

static int punch(int file, int mode, off_t at, off_t length) {
  return mode & FALLOC_FL_PUNCH_HOLE && file_fails("write-hole", file) ? -1 : syscall(SYS_fallocate, file, mode, at, length);
}

// Java's foreign functions are looked up in the C library itself, which would bypass this library.
void *dlsym(void *library, const char *name) {
  static void *(*real)(void *, const char *);
  if (!real) real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
  return library != RTLD_NEXT && !strcmp(name, "fallocate") ? punch : real(library, name);
}

/* A model of a 7,200 rpm drive, as one file served by FUSE; put a loop device and a file system on it (see ModelledDrives.java).
 *
 *   spinning-disk IMAGE MOUNTPOINT     MOUNTPOINT/disk has the bytes of IMAGE, MOUNTPOINT/counters what was asked of it
 *
 * A digit that is written to the counters multiplies all delays: 0 turns them off, 1 is real time, and more is slow motion.
 *
 * One request at a time. A read elsewhere than the last one costs a seek. Writes go to a cache of 64 MiB; a flush, or a
 * full cache, writes it in the order of the addresses, with a short seek for each separate place, and takes one rotation at least.
 * That gives some 120 random reads or 120 flushes a second, and 200 MB/s in sequence. Queued reads are not reordered.
 */
#define FUSE_USE_VERSION 31
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const double SEEK = 0.008, SORTED_SEEK = 0.003, ROTATION = 0.00833, BYTES_PER_SECOND = 200e6;
enum { NEAR = 256 << 10, CACHE_BYTES = 64 << 20, CACHE_WRITES = 4096 };

typedef struct { off_t from, to; } Range;
static Range cached[CACHE_WRITES];
static size_t cached_count, cached_bytes;
static int image, delays = 1;
static off_t size, head;
static double owed, busy;
static long seeks, flushes, bytes_read, bytes_written;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

/* Sleeping and accessing the image both count towards the time of the drive. */
static void credit(double since) {
  owed -= now() - since;
  if (owed < -0.05 * delays) owed = -0.05 * delays;
}

/* Short times add up until they are worth a sleep. */
static void spend(double seconds) {
  busy += seconds;
  if (!delays || (owed += delays * seconds) < 0.002) return;
  double before = now();
  usleep(owed * 1e6);
  credit(before);
}

static int by_address(const void *a, const void *b) {
  off_t x = ((const Range *) a)->from, y = ((const Range *) b)->from;
  return (x > y) - (x < y);
}

static void write_cache(void) {
  if (cached_count == 0) return;
  qsort(cached, cached_count, sizeof *cached, by_address);
  double seconds = cached_bytes / BYTES_PER_SECOND;
  for (size_t i = 0; i < cached_count; head = cached[i++].to)
    if (llabs(cached[i].from - head) > NEAR) seconds += SORTED_SEEK, seeks++;
  cached_count = cached_bytes = 0;
  spend(seconds > ROTATION ? seconds : ROTATION);
}

static int disk_getattr(const char *path, struct stat *status, struct fuse_file_info *file) {
  *status = (struct stat) {.st_mode = path[1] ? S_IFREG | 0600 : S_IFDIR | 0700, .st_nlink = 1, .st_size = path[1] == 'd' ? size : 0};
  return !path[1] || !strcmp(path, "/disk") || !strcmp(path, "/counters") ? 0 : -ENOENT;
}

static int disk_open(const char *path, struct fuse_file_info *file) { file->direct_io = 1; return 0; }

static int disk_read(const char *path, char *buffer, size_t length, off_t offset, struct fuse_file_info *file) {
  if (path[1] == 'c')
    return offset ? 0 : snprintf(buffer, length, "seeks %ld flushes %ld read %ld written %ld busy %.3f\n", seeks, flushes, bytes_read, bytes_written, busy);
  int far = llabs(offset - head) > NEAR;
  seeks += far, bytes_read += length, head = offset + length;
  spend(far * SEEK + length / BYTES_PER_SECOND);
  double before = now();
  ssize_t done = pread(image, buffer, length, offset);
  credit(before);
  return done < 0 ? -errno : done;
}

static int disk_write(const char *path, const char *buffer, size_t length, off_t offset, struct fuse_file_info *file) {
  if (path[1] == 'c') return delays = buffer[0] - '0', length;
  if (cached_count && cached[cached_count - 1].to == offset) cached[cached_count - 1].to += length;
  else cached[cached_count++] = (Range) {offset, offset + length};
  cached_bytes += length, bytes_written += length;
  if (cached_bytes >= CACHE_BYTES || cached_count == CACHE_WRITES) write_cache();
  double before = now();
  ssize_t done = pwrite(image, buffer, length, offset);
  credit(before);
  return done < 0 ? -errno : done;
}

static int disk_flush(const char *path, int only_data, struct fuse_file_info *file) { flushes += cached_count > 0; write_cache(); return 0; }

/* The file system discards what it frees, so that IMAGE takes only the space of its files. That costs the model no time. */
static int disk_discard(const char *path, int mode, off_t offset, off_t length, struct fuse_file_info *file) {
  return fallocate(image, mode, offset, length) < 0 ? -errno : 0;
}

int main(int count, char **words) {
  if (count != 3) return fprintf(stderr, "usage: spinning-disk IMAGE MOUNTPOINT\n"), 2;
  if ((image = open(words[1], O_RDWR)) < 0) return perror(words[1]), 1;
  size = lseek(image, 0, SEEK_END);
  struct fuse_operations operations = {.getattr = disk_getattr, .open = disk_open, .read = disk_read, .write = disk_write, .fsync = disk_flush, .fallocate = disk_discard};
  char *options[] = {words[0], "-s", words[2], nullptr};
  return fuse_main(3, options, &operations, nullptr);
}

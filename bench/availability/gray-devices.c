/* A drive and a link that can become slow, for the benchmark of availability.
 *
 *   gray-devices drive CONTROL IMAGE MOUNTPOINT   serves IMAGE as MOUNTPOINT/disk, for a loop device
 *   gray-devices link CONTROL NAME                gives each packet of the TUN device NAME back after a delay
 *
 * CONTROL is a file with one 32-bit number that may change at any time. It is the time in microseconds that a flush of
 * the drive takes, or that a packet waits. With a negative number, the drive answers nothing until the number changes.
 * A flush does not reach the real disk, so other work on that disk does not disturb the measurement.
 */
#define _GNU_SOURCE
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static volatile int *micros;
static int image;

static void wait_while_hung(void) { while (*micros < 0) usleep(20000); }

static int drive_status(const char *path, struct stat *status, struct fuse_file_info *file) {
  if (path[1]) return fstat(image, status) ? -errno : 0;
  *status = (struct stat) {.st_mode = S_IFDIR | 0700, .st_nlink = 1};
  return 0;
}

static int drive_open(const char *path, struct fuse_file_info *file) { file->direct_io = 1; return 0; }

static int drive_read(const char *path, char *bytes, size_t length, off_t at, struct fuse_file_info *file) {
  wait_while_hung();
  ssize_t done = pread(image, bytes, length, at);
  return done < 0 ? -errno : done;
}

static int drive_write(const char *path, const char *bytes, size_t length, off_t at, struct fuse_file_info *file) {
  wait_while_hung();
  ssize_t done = pwrite(image, bytes, length, at);
  return done < 0 ? -errno : done;
}

static int drive_flush(const char *path, int only_data, struct fuse_file_info *file) {
  wait_while_hung();
  int wait = *micros;
  if (wait > 0) usleep(wait);
  return 0;
}

static long now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

/* Segments of up to 64 KiB pass in one piece, so that the relay does not limit the throughput. */
static int relay(const char *name) {
  enum { PLACES = 1 << 14 };
  static struct { long due; int length; char *bytes; } queue[PLACES];
  static char packet[1 << 17];
  unsigned long first = 0, next = 0;
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (ioctl(device, TUNSETIFF, &request) || ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)) return perror(name), 1;
  for (;;) {
    long wait = first == next ? 500000 : queue[first % PLACES].due - now();
    if (wait > 0) ppoll(&(struct pollfd) {device, POLLIN}, 1, &(struct timespec) {wait / 1000000, wait % 1000000 * 1000}, nullptr);
    for (int length; next - first < PLACES && (length = read(device, packet, sizeof packet)) > 0; next++) {
      queue[next % PLACES].due = now() + *micros, queue[next % PLACES].length = length;
      queue[next % PLACES].bytes = memcpy(malloc(length), packet, length);
    }
    for (; first < next && queue[first % PLACES].due <= now(); first++) {
      if (write(device, queue[first % PLACES].bytes, queue[first % PLACES].length) < 0) perror(name);
      free(queue[first % PLACES].bytes);
    }
  }
}

int main(int count, char **words) {
  if (count < 4) return fprintf(stderr, "usage: see the head of gray-devices.c\n"), 2;
  if ((micros = mmap(nullptr, 4, PROT_READ, MAP_SHARED, open(words[2], O_RDONLY), 0)) == MAP_FAILED) return perror(words[2]), 1;
  if (!strcmp(words[1], "link")) return relay(words[3]);
  if ((image = open(words[3], O_RDWR)) < 0) return perror(words[3]), 1;
  struct fuse_operations operations = {.getattr = drive_status, .open = drive_open, .read = drive_read, .write = drive_write, .fsync = drive_flush};
  char *options[] = {words[0], "-s", words[4], nullptr};
  return fuse_main(3, options, &operations, nullptr);
}

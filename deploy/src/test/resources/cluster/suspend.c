// Takes time out of the monotonic clock of a process, as Linux does while a machine is suspended.
// The file $SUSPENDED_FOLDER/PID has the nanoseconds, and a test raises them while the process is stopped.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

constexpr long long SECOND = 1'000'000'000;

static long long none;
static volatile long long *suspended = &none;

[[gnu::constructor]] static void map_file(void) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%d", getenv("SUSPENDED_FOLDER"), getpid());
  int file = open(path, O_RDWR | O_CREAT, 0600);
  if (file < 0 || ftruncate(file, sizeof none)) abort();
  suspended = mmap(0, sizeof none, PROT_READ, MAP_SHARED, file, 0);
  close(file);
}

static struct timespec plus(const struct timespec *time, long long nanos) {
  long long sum = time->tv_nsec + nanos, rest = (sum % SECOND + SECOND) % SECOND;
  return (struct timespec){time->tv_sec + (sum - rest) / SECOND, rest};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  static int (*real)(clockid_t, struct timespec *);
  if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
  long long nanos;
  int result;
  // The process may be stopped between the two readings.
  do {
    nanos = *suspended;
    result = real(clock, time);
  } while (nanos != *suspended);
  if (!result && clock == CLOCK_MONOTONIC) *time = plus(time, -nanos);
  return result;
}

// The kernel compares a deadline with its own clock, so each wait would otherwise end too early.
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock, const struct timespec *end) {
  static int (*real)(pthread_cond_t *, pthread_mutex_t *, clockid_t, const struct timespec *);
  if (!real) real = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
  struct timespec shifted = plus(end, clock == CLOCK_MONOTONIC ? *suspended : 0);
  return real(condition, mutex, clock, &shifted);
}

// The monotonic clock counts from the boot, so its deadlines are decades below those of the wall clock.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *end) {
  return pthread_cond_clockwait(condition, mutex, end->tv_sec < 1000000000 ? CLOCK_MONOTONIC : CLOCK_REALTIME, end);
}

// An external coder for two copies. Its results are right, but it reads one byte behind its input.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int main(int argc, char **argv) {
  int file = open(argv[1], O_RDWR);
  char *memory = mmap(0, lseek(file, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  char line[200], function[20], states[20];
  long length, offset, stride, step, count;
  setlinebuf(stdout);
  puts("ok");
  while (fgets(line, sizeof line, stdin)) {
    sscanf(line, "%19s %19s %ld %ld %ld %ld %ld", function, states, &length, &offset, &stride, &step, &count);
    if (strcmp(function, "encode") && strcmp(function, "decode")) {
      puts("unsupported");
      continue;
    }
    int from = states[0] != 'p';
    for (char *stripe = memory + offset; count--; stripe += step) {
      memcpy(stripe + !from * stride, stripe + from * stride, length);
      ((volatile char *) stripe)[from * stride + length];
    }
    puts("ok");
  }
}

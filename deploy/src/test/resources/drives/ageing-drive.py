"""A block device whose sectors can be made unreadable until they are written again, as those of a hard disk.

Usage: ageing-drive.py IMAGE DEVICE. It serves the image as the file DEVICE through FUSE, for use as a loop device, and
answers each line of its input with a number. It ends with its input.

  break OFFSET FILE   makes the sector with this offset of a file unreadable; answers 0 if the file system has no
                      sector of its own for those bytes, as Btrfs has none for a short file
  die                 makes every read and write fail
  failures            answers the number of failed reads
"""
import ctypes, errno, mmap, os, struct, sys, threading

SECTOR = 4096
INIT, GETATTR, SETATTR, OPEN, READ, WRITE, RELEASE, FSYNC, FLUSH = 26, 3, 4, 14, 15, 16, 18, 20, 25
WITHOUT_REPLY = (2, 36, 42)


class Drive:
    def __init__(self, image):
        self.image, self.bad, self.is_dead, self.failure_count = os.open(image, os.O_RDWR), set(), False, 0
        # The bytes of the sector that is to break. File systems differ in how they tell its place, but all read it.
        self.wanted = None

    def read(self, at, length):
        sectors = range(at // SECTOR, (at + length + SECTOR - 1) // SECTOR)
        if self.is_dead or not self.bad.isdisjoint(sectors):
            self.failure_count += 1
            return errno.EIO, b""
        found = os.pread(self.image, length, at)
        if self.wanted and length == SECTOR and found.startswith(self.wanted):
            self.bad.add(at // SECTOR)
            self.wanted = None
        return 0, found

    def write(self, at, content):
        if self.is_dead:
            return errno.EIO, b""
        self.bad.difference_update(range(at // SECTOR, (at + len(content)) // SECTOR))
        return 0, struct.pack("II", os.pwrite(self.image, content, at), 0)

    def serve(self, fuse):
        size = os.fstat(self.image).st_size
        attributes = struct.pack("QII6Q10I", 3600, 0, 0, 1, size, size // 512, 0, 0, 0, 0, 0, 0, 0o100600, 1, 0, 0, 0, SECTOR, 0)
        fixed = {INIT: struct.pack("4I2HI", 7, 31, 0, 32, 0, 0, 1 << 17).ljust(64, b"\0"), GETATTR: attributes,
                 SETATTR: attributes, OPEN: struct.pack("QII", 0, 1, 0), RELEASE: b"", FSYNC: b"", FLUSH: b""}
        while True:
            try:
                request = os.read(fuse, 1 << 18)
            except OSError:
                return
            _, kind, number = struct.unpack_from("IIQ", request)
            if kind in (READ, WRITE):
                at, length = struct.unpack_from("QI", request, 48)
                error, reply = self.read(at, length) if kind == READ else self.write(at, request[80:])
            else:
                error, reply = (0, fixed[kind]) if kind in fixed else (errno.ENOSYS, b"")
            if kind not in WITHOUT_REPLY:
                os.write(fuse, struct.pack("IiQ", 16 + len(reply), -error, number) + reply)

    def break_sector(self, offset, path):
        page, at = mmap.mmap(-1, SECTOR), offset // SECTOR * SECTOR
        try:
            file = os.open(path, os.O_RDONLY | os.O_DIRECT)
        except FileNotFoundError:
            return 0
        try:
            self.wanted = page[:os.preadv(file, [page], at)]
            os.preadv(file, [page], at)
            return int(self.wanted is None)
        except OSError:
            return 0
        finally:
            self.wanted = None
            os.close(file)


def main(image, device):
    drive, fuse = Drive(image), os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0".encode()
    if ctypes.CDLL(None).mount(b"ageing", device.encode(), b"fuse", 0, options):
        sys.exit("cannot mount " + device)
    threading.Thread(target=drive.serve, args=(fuse,), daemon=True).start()
    print(0, flush=True)
    for line in sys.stdin:
        command, *words = line.rstrip("\n").split(" ", 2)
        drive.is_dead |= command == "die"
        print(drive.break_sector(int(words[0]), words[1]) if command == "break" else drive.failure_count, flush=True)


main(*sys.argv[1:])

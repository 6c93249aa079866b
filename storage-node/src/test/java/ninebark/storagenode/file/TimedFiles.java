package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;

/** Files whose changes and reads take time, so that other threads run meanwhile. */
public final class TimedFiles implements DiskFiles {
  /** Waits as long as the device needs for one access. */
  @FunctionalInterface
  public interface Device {
    void access();
  }

  private final DiskFiles files;
  private final Device device;

  public TimedFiles(DiskFiles files, Device device) {
    this.files = files;
    this.device = device;
  }

  @Override
  public String description() {
    return files.description();
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new TimedFile(files.open(name));
  }

  @Override
  public DiskFile finished(String name) throws IOException {
    return new TimedFile(files.finished(name));
  }

  @Override
  public DiskFile create(String name) throws IOException {
    device.access();
    return new TimedFile(files.create(name));
  }

  @Override
  public boolean exists(String name) {
    return files.exists(name);
  }

  @Override
  public Object inode(String name) throws IOException {
    return files.inode(name);
  }

  @Override
  public void checkWritable() throws IOException {
    files.checkWritable();
  }

  @Override
  public List<String> list(String folder) throws IOException {
    return files.list(folder);
  }

  @Override
  public void makeFolder(String folder) throws IOException {
    files.makeFolder(folder);
  }

  @Override
  public void delete(String name) throws IOException {
    device.access();
    files.delete(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    device.access();
    files.rename(from, to);
  }

  @Override
  public void fsyncFolder(String folder) throws IOException {
    device.access();
    files.fsyncFolder(folder);
  }

  @Override
  public Closeable lock(String name) throws IOException {
    return files.lock(name);
  }

  @Override
  public DeviceClass deviceClass() {
    return files.deviceClass();
  }

  @Override
  public Drive drive() {
    return files.drive();
  }

  @Override
  public long capacityBytes() throws IOException {
    return files.capacityBytes();
  }

  @Override
  public long usableBytes() throws IOException {
    return files.usableBytes();
  }

  private final class TimedFile implements DiskFile {
    private final DiskFile file;

    TimedFile(DiskFile file) {
      this.file = file;
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
      device.access();
      return file.read(into, position);
    }

    @Override
    public boolean readCached(MemorySegment into, long position) {
      return file.readCached(into, position);
    }

    @Override
    public void write(List<ByteBuffer> from, long position) throws IOException {
      device.access();
      file.write(from, position);
    }

    @Override
    public void preallocate(long length) throws IOException {
      file.preallocate(length);
    }

    @Override
    public boolean punchHole(long from, long to) throws IOException {
      device.access();
      return file.punchHole(from, to);
    }

    @Override
    public void force() throws IOException {
      device.access();
      file.force();
    }

    @Override
    public long length() throws IOException {
      return file.length();
    }

    @Override
    public void truncate(long length) throws IOException {
      device.access();
      file.truncate(length);
    }

    @Override
    public void finishWriting() throws IOException {
      file.finishWriting();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}

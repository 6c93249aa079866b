package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/**
 * An open file or folder of a {@link SimulatedDrive}. It asks the drive before each access to the
 * real file, and fails for good once that drive has been unplugged.
 */
final class DriveChannel extends FileChannel {
  private static final int TRANSFER_BYTES = 1 << 20;

  private final SimulatedMachine machine;
  private final SimulatedDrive drive;
  private final Path path;
  private final FileChannel real;
  private final Object inode;
  private final int mountNumber;
  private final boolean appends;

  DriveChannel(
      SimulatedMachine machine,
      SimulatedDrive drive,
      Path path,
      Set<? extends OpenOption> options,
      FileAttribute<?>... attributes)
      throws IOException {
    this.machine = machine;
    this.drive = drive;
    this.path = path;
    real = FileChannel.open(path, options, attributes);
    machine.own(real);
    inode = SimulatedDrive.inode(path);
    mountNumber = drive.mountNumber();
    appends = options.contains(StandardOpenOption.APPEND);
    if (options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
      drive.truncated(inode, 0);
    }
  }

  /** Returns the real file. An interrupt closes it, and this channel must then be closed too. */
  private FileChannel connected() throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      try (var _ = this) {
        var _ = real.size();
      }
    }
    if (mountNumber != drive.mountNumber()) {
      throw SimulatedDrive.ioError();
    }
    return real;
  }

  @Override
  public int read(ByteBuffer into, long position) throws IOException {
    drive.requireReadable(inode, position, Math.min(size(), position + into.remaining()));
    return real.read(into, position);
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    int bytes = read(into, position());
    real.position(position() + Math.max(0, bytes));
    return bytes;
  }

  @Override
  public long read(ByteBuffer[] into, int offset, int length) throws IOException {
    throw new UnsupportedOperationException("scattering reads are not simulated");
  }

  private void prepareWrite(long position, long bytes) throws IOException {
    machine.countChange();
    drive.prepareWrite(inode, path, size(), position, position + bytes);
  }

  @Override
  public int write(ByteBuffer from, long position) throws IOException {
    prepareWrite(position, from.remaining());
    return real.write(from, position);
  }

  @Override
  public int write(ByteBuffer from) throws IOException {
    return (int) write(new ByteBuffer[] {from}, 0, 1);
  }

  @Override
  public long write(ByteBuffer[] from, int offset, int length) throws IOException {
    long bytes = 0;
    for (int at = offset; at < offset + length; at++) {
      bytes += from[at].remaining();
    }
    prepareWrite(appends ? size() : position(), bytes);
    return real.write(from, offset, length);
  }

  /** Only the writes before its beginning become durable. The real file needs no fsync. */
  @Override
  public void force(boolean withMetadata) throws IOException {
    var _ = size();
    machine.countChange();
    var synced = drive.beginFsync(inode);
    machine.awaitFsync();
    var _ = size();
    synced.run();
  }

  @Override
  public FileChannel truncate(long length) throws IOException {
    connected().truncate(length);
    drive.truncated(inode, length);
    return this;
  }

  @Override
  public long size() throws IOException {
    return connected().size();
  }

  @Override
  public long position() throws IOException {
    return connected().position();
  }

  @Override
  public FileChannel position(long position) throws IOException {
    connected().position(position);
    return this;
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel to) throws IOException {
    var bytes = ByteBuffer.allocate((int) Math.min(count, TRANSFER_BYTES));
    var _ = read(bytes, position);
    return to.write(bytes.flip());
  }

  @Override
  public long transferFrom(ReadableByteChannel from, long position, long count) {
    throw new UnsupportedOperationException("transfers from a channel are not simulated");
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long position, long length) {
    throw new UnsupportedOperationException("mapped files are not simulated");
  }

  @Override
  public FileLock lock(long position, long length, boolean isShared) throws IOException {
    return connected().lock(position, length, isShared);
  }

  @Override
  public FileLock tryLock(long position, long length, boolean isShared) throws IOException {
    return connected().tryLock(position, length, isShared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    real.close();
  }
}

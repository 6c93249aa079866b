package ninebark.storagenode.record;

import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Writes big-endian values in order. Long arrays are not copied until the result is created.
 * Threads: one.
 */
public final class RecordWriter extends OutputStream {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** From this length on, copying an array costs more than keeping a reference to it. */
  private static final int LONG_BYTES = 1024;

  private byte[] array;
  private int size;
  private List<Borrowed> borrowed = List.of();
  private int borrowedBytes;
  private int level = Since.FIRST;

  /** An array that is not copied yet, after so many other bytes. */
  @SuppressWarnings(
      "ArrayRecordComponent") // The array is only referenced, and two of these records are never
  // compared.
  private record Borrowed(int at, byte[] bytes) {}

  public RecordWriter(int capacity) {
    array = new byte[capacity];
  }

  @Override
  public void write(int b) {
    ensure(1);
    array[size++] = (byte) b;
  }

  @Override
  public void write(byte[] source) {
    write(source, 0, source.length);
  }

  @Override
  public void write(byte[] source, int offset, int length) {
    ensure(length);
    System.arraycopy(source, offset, array, size, length);
    size += length;
  }

  public void writeInt(int value) {
    ensure(Integer.BYTES);
    INT.set(array, size, value);
    size += Integer.BYTES;
  }

  public void writeLong(long value) {
    ensure(Long.BYTES);
    LONG.set(array, size, value);
    size += Long.BYTES;
  }

  /** Writes 7 bits a byte, the lowest first; all bytes but the last have the highest bit set. */
  public void writeCount(int count) {
    int left = count;
    while (left > 0x7f) {
      write(left | 0x80);
      left >>>= 7;
    }
    write(left);
  }

  void writeText(String text) {
    writeBytes(text.getBytes(StandardCharsets.UTF_8));
  }

  void writeBytes(byte[] bytes) {
    writeCount(bytes.length);
    if (bytes.length < LONG_BYTES) {
      write(bytes, 0, bytes.length);
    } else {
      if (borrowed.isEmpty()) {
        borrowed = new ArrayList<>();
      }
      borrowed.add(new Borrowed(size, bytes));
      borrowedBytes += bytes.length;
    }
  }

  /** Records that reading this value requires the given feature level. */
  void require(int needed) {
    level = Math.max(level, needed);
  }

  /** Returns the feature level that a build needs to read the written bytes. */
  public int level() {
    return level;
  }

  public int size() {
    return size + borrowedBytes;
  }

  public byte[] toArray() {
    return toArray(0);
  }

  /** Returns the bytes written, followed by this many zeros for the caller to fill. */
  public byte[] toArray(int more) {
    var all = new byte[size() + more];
    int from = 0;
    int to = 0;
    for (var each : borrowed) {
      System.arraycopy(array, from, all, to, each.at - from);
      to += each.at - from;
      from = each.at;
      System.arraycopy(each.bytes, 0, all, to, each.bytes.length);
      to += each.bytes.length;
    }
    System.arraycopy(array, from, all, to, size - from);
    return all;
  }

  private void ensure(int more) {
    if (array.length - size < more) {
      array = Arrays.copyOf(array, Math.max(array.length * 2, size + more));
    }
  }
}

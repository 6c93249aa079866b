package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StoredForm;

/** Decrypts and decompresses the stored bytes of an extent, without a store. */
public final class StripeDecoder {
  private StripeDecoder() {}

  /** Returns the object's bytes. Fails if the stored bytes were changed. */
  public static byte[] decode(DataCipher cipher, StoredForm form, byte[] stored)
      throws IOException {
    try (var arena = Arena.ofConfined()) {
      var plain = arena.allocateFrom(ValueLayout.JAVA_BYTE, stored).asSlice(0, form.plainLength());
      var tags = Arrays.copyOfRange(stored, form.plainLength(), form.storedLength());
      cipher.decrypt(plain, 0, tags, cipher.key(form.encryptionId()));
      var bytes = form.plainLength() == form.length() ? plain : decompress(plain, form, arena);
      return bytes.toArray(ValueLayout.JAVA_BYTE);
    }
  }

  private static MemorySegment decompress(MemorySegment frames, StoredForm form, Arena arena)
      throws IOException {
    int tableOffset = form.plainLength() - FrameTable.bytes(form.length());
    var table = FrameTable.read(frames.asSlice(tableOffset), form.length(), form.plainLength());
    var bytes = arena.allocate(form.length());
    try (var zstd = Compressor.decompressor()) {
      for (int frame = 0; frame < FrameTable.count(form.length()); frame++) {
        Compressor.decompress(
            zstd,
            frames.asSlice(table.start(frame), table.end(frame) - table.start(frame)),
            bytes.asSlice(
                (long) frame * FrameTable.FRAME_BYTES,
                FrameTable.frameLength(form.length(), frame)));
      }
    }
    return bytes;
  }
}

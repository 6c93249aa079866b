package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.fixture.HugeObject;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;

/** A store in memory with one object of very many short stripes, and an archive that has it. */
public record ArchivedHugeObject(Index index, Archive archive, Manifest manifest) {
  public static final int PART_COUNT = 10;
  public static final int PART_EXTENTS = 4_096;
  private static final int PART_BYTES = 5 << 20;

  public static ArchivedHugeObject create() throws IOException {
    var owner = new AccountId("a".repeat(64));
    var index = new MemoryIndex();
    var stripes = new MemoryStripes(PART_BYTES / PART_EXTENTS);
    var contents = new ArrayList<Content>();
    while (contents.size() < PART_COUNT) {
      try (var out = stripes.write(new StripeOwner(1, "huge", 7, 0), Scheme.rs(2, 1))) {
        out.write(ByteBuffer.allocate(PART_BYTES));
        contents.add(new Content.Striped(out.finish()));
      }
    }
    index.submit(new Command.CreateBucket(new BucketName("films"), owner, "here"));
    var object =
        new HugeObject(index.findBucket("films").orElseThrow(), new ObjectKey("huge"), PART_COUNT);
    object.upload(index, number -> contents.get(number - 1));
    var _ = object.complete(index);

    var provider = new MemoryProvider();
    var cipher = new DataCipher(new byte[RootKeys.KEY_BYTES]);
    var source = new ArchiveSource(new UUID(0, 1), index, stripes, new MemoryIdentities(owner));
    var round =
        new ManifestWriter(source, provider, cipher, Optional.empty())
            .write(Instant.now(), Duration.ofDays(1), Optional.empty());
    return new ArchivedHugeObject(index, new Archive(provider, cipher), round.manifest());
  }
}

package ninebark.storagenode.shard;

import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;

/** A record of a container. */
sealed interface ContainerRecord {
  /** Returns the length of the body, without header and padding. */
  int bodyBytes();

  /** A shard: a header, then its bytes. */
  record Shard(ShardLabel label, BlockChecksums checksums) implements ContainerRecord {
    public Shard {
      if (checksums.count() != BlockChecksums.blockCount(label.shardBytes())) {
        throw new IllegalArgumentException(
            "shard of %s bytes: expected one checksum per block, found %s"
                .formatted(label.shardBytes(), checksums.count()));
      }
    }

    ShardKey key() {
      return label.key();
    }

    @Override
    public int bodyBytes() {
      return label.shardBytes();
    }
  }

  /**
   * Marks a shard as erased, so that an index rebuilt from the containers does not contain it.
   *
   * @param target the container that held the shard at that time; the tombstone is needed until the
   *     shard's record has become a filler, or that container is deleted
   * @param asOf records of the key before this position are erased, later ones are not
   */
  record Tombstone(ShardKey key, int target, LogPosition asOf) implements ContainerRecord {
    @Override
    public int bodyBytes() {
      return 0;
    }
  }

  /**
   * Covers records that are no longer needed or were never finished, so that their region does not
   * count as damage, whatever it holds.
   */
  record Filler(int bodyBytes) implements ContainerRecord {}
}

package ninebark.bench.coder;

import java.io.Serializable;

/** A function of a {@link Coder}, with the shards that it gets and those that it must compute. */
public record CoderCall(Function function, Positions present, Positions wanted)
    implements Serializable {
  public enum Function {
    ENCODE,
    DECODE,
    VERIFY,
    UPDATE
  }

  public static CoderCall encode(Shape shape) {
    return new CoderCall(Function.ENCODE, shape.data(), shape.parity());
  }

  public static CoderCall decode(Positions present, Positions wanted) {
    return new CoderCall(Function.DECODE, present, wanted);
  }

  /** Returns the decoding of the lost shards from all others of the {@code n}. */
  static CoderCall repair(Positions lost, int n) {
    return decode(Positions.range(0, n).minus(lost), lost);
  }

  public static CoderCall verify(Shape shape) {
    return new CoderCall(Function.VERIFY, shape.all(), Positions.NONE);
  }

  public static CoderCall update(Shape shape, int changed) {
    return new CoderCall(Function.UPDATE, Positions.of(changed), shape.parity());
  }

  /** Returns a letter per shard, for coders in other languages: present, wanted or neither. */
  String states(int n) {
    var states = new StringBuilder();
    for (int shard = 0; shard < n; shard++) {
      states.append(present.contains(shard) ? 'p' : wanted.contains(shard) ? 'w' : '-');
    }
    return states.toString();
  }
}

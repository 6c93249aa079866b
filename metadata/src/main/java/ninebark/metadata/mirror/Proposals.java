package ninebark.metadata.mirror;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.mirror.Quorum.Witness;

/**
 * The quorums of a {@link MirrorSet} and of the successors that were proposed for it. The file lies
 * beside that of the set, so that release 0.4.0, which ignores it, can still read the set.
 *
 * <pre>
 * ninebark-index-quorums 1
 * holder ID                     the witness that has this file
 * history UUID
 * inherited UUID EPOCH          one line for each earlier history
 * quorum EPOCH UUID ID,DRIVE,FOLDER ...    oldest first; the three parts are URL-encoded
 * crc32c HEX
 * </pre>
 */
record Proposals(String holder, History history, List<Quorum> quorums) {
  static final Proposals NONE = new Proposals("", History.FIRST, List.of());

  private static final int VERSION = 1;
  private static final Pattern LINES =
      Pattern.compile("(?s)ninebark-index-quorums 1\nholder (\\S+)\nhistory (\\S+)\n(.*)");

  Proposals {
    quorums = List.copyOf(quorums);
  }

  long lastEpoch() {
    return quorums.isEmpty() ? 0 : quorums.getLast().epoch();
  }

  Proposals heldBy(String witness) {
    return new Proposals(witness, history, quorums);
  }

  static Proposals read(Path file) throws IOException {
    var lines = ChecksummedText.read(file, VERSION, LINES);
    var inherited = new HashMap<UUID, Long>();
    var quorums = new ArrayList<Quorum>();
    try {
      for (var line : lines.group(3).lines().toList()) {
        var words = List.of(line.split(" ", -1));
        if (words.getFirst().equals("inherited")) {
          inherited.put(UUID.fromString(words.get(1)), Long.parseLong(words.get(2)));
        } else {
          var witnesses = words.stream().skip(3).map(Proposals::witness).toList();
          quorums.add(
              new Quorum(Long.parseLong(words.get(1)), UUID.fromString(words.get(2)), witnesses));
        }
      }
      return new Proposals(
          lines.group(1), new History(UUID.fromString(lines.group(2)), inherited), quorums);
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      throw new DamagedIndexException(file + ": the format is wrong, the file is damaged");
    }
  }

  private static Witness witness(String word) {
    var parts = word.split(",", -1);
    return new Witness(decode(parts[0]), decode(parts[1]), decode(parts[2]));
  }

  void write(Path file) throws IOException {
    var text = new StringBuilder("ninebark-index-quorums " + VERSION + "\n");
    text.append("holder " + holder + "\nhistory " + history.id() + "\n");
    history.inherited().forEach((id, epoch) -> text.append("inherited " + id + " " + epoch + "\n"));
    for (var quorum : quorums) {
      text.append("quorum " + quorum.epoch() + " " + quorum.set());
      for (var one : quorum.witnesses()) {
        text.append(
            " " + encode(one.id()) + "," + encode(one.drive()) + "," + encode(one.folder()));
      }
      text.append('\n');
    }
    ChecksummedText.write(file, text.toString());
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }
}

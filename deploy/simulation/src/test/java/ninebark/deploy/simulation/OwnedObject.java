package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;

/**
 * An object that only one client changes, so each request has one right response. The client
 * renames it, changes its tags, and locks other objects. Threads: one.
 */
final class OwnedObject {
  static final String BUCKET = "owned";

  /** Bucket with Object Lock. */
  static final String LOCKED = "locked";

  private static final byte[] NOTHING = new byte[0];
  private static final String HOLD = "<LegalHold><Status>ON</Status></LegalHold>";

  /** A renaming without a response: one of both names must exist. */
  private record Renaming(String from, String to, long value) {}

  /** A version with a legal hold. */
  private record Locked(String path, String version, long value) {}

  private final Clients clients;
  private final Clients.Session session;
  private final String prefix;
  private final List<Renaming> renamings = new ArrayList<>();
  private final List<Locked> held = new ArrayList<>();
  private int count;

  /** Path of the object; empty if it must be created, because the last one's state is unknown. */
  private Optional<String> path = Optional.empty();

  private long value;
  private String tag = "";

  OwnedObject(Clients clients, String prefix) {
    this.clients = clients;
    this.session = clients.new Session();
    this.prefix = prefix;
  }

  private String newPath(String bucket) {
    return "/" + bucket + "/" + prefix + "-" + ++count;
  }

  void operate(int choice) throws IOException {
    if (path.isEmpty()) {
      create();
    } else {
      switch (choice % 4) {
        case 0 -> rename(path.get());
        case 1 -> setTag(path.get());
        case 2 -> lock();
        default -> check();
      }
    }
  }

  private HttpConnection.Response send(
      String method, String target, String query, Headers headers, byte[] body, int expected)
      throws IOException {
    var response = session.send(method, target, query, headers, body);
    if (response.status() != expected) {
      throw Clients.unexpected(method + " " + target + " " + query, response);
    }
    return response;
  }

  private void create() throws IOException {
    var body = clients.newBody();
    long written = clients.lastValue();
    var target = newPath(BUCKET);
    var _ = send("PUT", target, "", Headers.EMPTY, body, 200);
    path = Optional.of(target);
    value = written;
    tag = "";
  }

  private void rename(String from) throws IOException {
    var to = newPath(BUCKET);
    path = Optional.empty();
    try {
      var source = Headers.builder().add("x-amz-rename-source", from).build();
      var _ = send("PUT", to, "renameObject=", source, NOTHING, 200);
    } catch (IOException unknown) {
      renamings.add(new Renaming(from, to, value));
      throw unknown;
    }
    path = Optional.of(to);
    var _ = send("HEAD", from, "", Headers.EMPTY, NOTHING, 404);
  }

  private void setTag(String target) throws IOException {
    var changed = "tag-" + ++count;
    var document =
        "<Tagging><TagSet><Tag><Key>name</Key><Value>%s</Value></Tag></TagSet></Tagging>"
            .formatted(changed)
            .getBytes(StandardCharsets.UTF_8);
    path = Optional.empty();
    var _ = send("PUT", target, "tagging=", Clients.digest(document), document, 200);
    path = Optional.of(target);
    tag = changed;
  }

  /** Stores a version that must not be deleted, and tries to delete it. */
  private void lock() throws IOException {
    var body = clients.newBody();
    long written = clients.lastValue();
    var target = newPath(LOCKED);
    var version =
        send("PUT", target, "", Headers.EMPTY, body, 200)
            .headers()
            .first("x-amz-version-id")
            .orElseThrow();
    var hold = HOLD.getBytes(StandardCharsets.UTF_8);
    var _ = send("PUT", target, "legal-hold=", Clients.digest(hold), hold, 200);
    held.add(new Locked(target, version, written));
    var _ = send("DELETE", target, "versionId=" + version, Headers.EMPTY, NOTHING, 403);
  }

  /** Compares everything with what must be there. */
  void check() throws IOException {
    if (path.isPresent()) {
      read(path.get(), "", value);
      var tags = send("GET", path.get(), "tagging=", Headers.EMPTY, NOTHING, 200);
      if (!tags.element("Value").orElse("").equals(tag)) {
        throw new Violation(path.get() + ": the tag is not " + tag + ": " + tags.text());
      }
    }
    for (var renaming : renamings) {
      // It may be renamed between two requests, so their order matters.
      if (!exists(renaming.from) && !exists(renaming.to)) {
        throw new Violation(renaming + ": no name exists");
      }
      // Between partitions, both names stay until another request finishes the rename.
      if (!clients.wasSplit() && hasBothNames(renaming)) {
        throw new Violation(renaming + ": both names exist");
      }
    }
    for (var locked : held) {
      read(locked.path, "versionId=" + locked.version, locked.value);
    }
  }

  /** Waits until each object has one name, and checks its content. */
  void awaitRenames() throws IOException, InterruptedException {
    for (var renaming : renamings) {
      while (hasBothNames(renaming)) {
        Thread.sleep(Duration.ofMinutes(1));
      }
      read(exists(renaming.to) ? renaming.to : renaming.from, "", renaming.value);
    }
  }

  private boolean hasBothNames(Renaming renaming) throws IOException {
    return exists(renaming.to) && exists(renaming.from);
  }

  private boolean exists(String name) throws IOException {
    return session.send("HEAD", name, "", Headers.EMPTY, NOTHING).status() == 200;
  }

  private void read(String target, String query, long expected) throws IOException {
    clients.checkBody(target, send("GET", target, query, Headers.EMPTY, NOTHING, 200), expected, 0);
  }
}

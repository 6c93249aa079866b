package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import ninebark.gateway.http.message.Headers;

/** The target of a replication in one direction: its faults, and the check of the status. */
final class TargetOfReplication {
  private static final Pattern VERSION =
      Pattern.compile(
          "<Version>.*?<Key>([^<]*)<.*?<VersionId>([^<]*)<.*?<LastModified>([^<]*)<",
          Pattern.DOTALL);

  private static final String DENIAL =
      """
      {"Statement": {"Effect": "Deny", "Principal": "*", "Resource": "arn:aws:s3:::%s/*",
        "Action": ["s3:PutObject", "s3:DeleteObjectVersion"]}}
      """
          .formatted(VersionKeeper.REPLICA);

  private final Clients clients;
  private final BooleanSupplier areFaultsOver;

  /** By the path and id of the version; the latest time while its loss has an unknown outcome. */
  private final Map<String, Instant> lost = new HashMap<>();

  interface Fault {
    void cause(TargetOfReplication target) throws IOException, InterruptedException;
  }

  TargetOfReplication(Clients clients, BooleanSupplier areFaultsOver) {
    this.clients = clients;
    this.areFaultsOver = areFaultsOver;
  }

  void cause(Fault fault) throws InterruptedException {
    try {
      fault.cause(this);
    } catch (IOException unavailable) {
      // Then the fault happens only in part.
    }
  }

  /** Removes one in ten versions, or all. */
  void lose(Random random) throws IOException {
    boolean all = random.nextInt(3) == 0;
    for (var version : list(clients.replica).keySet()) {
      if ((all || random.nextInt(10) == 0) && !areFaultsOver.getAsBoolean()) {
        var parts = version.split("\\?", 2);
        lost.put(version, Instant.MAX);
        send(clients.replica, "DELETE", "/" + parts[0], parts[1], "");
        lost.put(version, Instant.ofEpochMilli(clients.scheduler().trueMillis()));
      }
    }
  }

  /** Refuses all changes for some time. */
  void refuse(Duration time, boolean resyncs) throws IOException, InterruptedException {
    try {
      send(clients.replica, "PUT", "", "policy=", DENIAL);
      if (resyncs) {
        send(clients.original, "PUT", "", "replication-reset=", "");
      }
    } finally {
      Thread.sleep(time);
      allow();
    }
  }

  private void allow() throws InterruptedException {
    while (true) {
      try {
        send(clients.replica, "DELETE", "", "policy=", "");
        return;
      } catch (IOException unavailable) {
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
  }

  /** Checks that the target has each older version of the source, unless it has lost it since. */
  void checkEqualUntil(Instant verified) throws IOException {
    if (!clients.clocksAreRight()) {
      return;
    }
    // The target first: a version that the source still has afterwards was not deleted meanwhile.
    var replicas = list(clients.replica);
    list(clients.original)
        .forEach((version, modified) -> {
          if (modified.isBefore(verified)
              && !replicas.containsKey(version)
              && lost.getOrDefault(version, Instant.MIN).isBefore(verified)) {
            throw new Violation(
                "the status calls the sites equal until %s, but the target lacks %s of %s"
                    .formatted(verified, version, modified));
          }
        });
  }

  /** Returns the times of all versions, by their paths and ids. */
  private Map<String, Instant> list(Clients.Place place) throws IOException {
    var versions = new LinkedHashMap<String, Instant>();
    var found = VERSION.matcher(send(place, "GET", "", "versions=", "").text());
    while (found.find()) {
      versions.put(found.group(1) + "?versionId=" + found.group(2), Instant.parse(found.group(3)));
    }
    return versions;
  }

  private HttpConnection.Response send(
      Clients.Place place, String method, String path, String query, String body)
      throws IOException {
    var bytes = body.getBytes(StandardCharsets.UTF_8);
    var response =
        clients.new Session(place)
            .send(method, "/" + place.bucket() + path, query, Headers.EMPTY, bytes);
    if (response.status() / 100 != 2) {
      throw new IOException(method + " " + query + ": status " + response.status());
    }
    return response;
  }
}

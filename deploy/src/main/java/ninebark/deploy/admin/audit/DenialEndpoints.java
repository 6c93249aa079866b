package ninebark.deploy.admin.audit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.audit.AuditFiles;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The admin endpoint {@code GET /audit/denials?text=...}: the last denied requests in the audit log
 * of this server whose line contains a text. Threads: safe.
 */
public record DenialEndpoints(Path folder) {
  private static final String DENIALS = "/audit/denials";
  private static final String TEXT = "text";
  private static final String DENIED = "\"decision\":\"denied\"";
  private static final String S3 = "s3:";
  private static final int MAX_DENIALS = 200;
  private static final JsonMapper JSON = new JsonMapper();

  /** Denied requests, the latest first. */
  record Denials(List<Denial> denials) {}

  /**
   * @param principal empty if the signature was refused
   * @param permission the IAM action that the request needed; empty if it is not one of S3
   * @param times number of equal requests within a minute
   */
  record Denial(
      Instant at,
      String request,
      String principal,
      String accessKeyId,
      String source,
      String action,
      Optional<String> permission,
      String resource,
      String error,
      long times) {}

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        DENIALS,
        AdminEndpoint.get(
            AdminAction.EXPLAIN_ACCESS,
            request ->
                Response.json(new Denials(latest(request.parameter(TEXT).orElse("").strip())))));
  }

  List<Denial> latest(String text) throws IOException {
    var found = new ArrayList<Denial>();
    for (var file : AuditFiles.list(folder).reversed()) {
      if (found.size() >= MAX_DENIALS) {
        break;
      }
      found.addAll(latest(file, text.toLowerCase(Locale.ROOT), MAX_DENIALS - found.size()));
    }
    return found;
  }

  private static List<Denial> latest(Path file, String text, int count) throws IOException {
    var last = new ArrayDeque<String>();
    try (var lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.contains(DENIED) && line.toLowerCase(Locale.ROOT).contains(text)) {
          last.addFirst(line);
          if (last.size() > count) {
            last.removeLast();
          }
        }
      }
    }
    return last.stream().map(DenialEndpoints::parse).flatMap(Optional::stream).toList();
  }

  /** Parses a line; empty if it is not completely written yet. */
  private static Optional<Denial> parse(String line) {
    try {
      var fields = JSON.readTree(line);
      var action = text(fields, "action");
      return Optional.of(
          new Denial(
              Instant.parse(text(fields, "time")),
              text(fields, "requestId"),
              text(fields, "principal"),
              text(fields, "accessKeyId"),
              text(fields, "source"),
              action,
              permission(action),
              text(fields, "resource"),
              text(fields, "error"),
              fields.path("times").asLong(1)));
    } catch (JacksonException incomplete) {
      return Optional.empty();
    }
  }

  private static String text(JsonNode fields, String name) {
    return fields.path(name).asString("");
  }

  private static Optional<String> permission(String action) {
    return Arrays.stream(S3Operation.values())
        .filter(operation -> action.equals(S3 + operation.label()))
        .map(S3Operation::action)
        .findFirst();
  }
}

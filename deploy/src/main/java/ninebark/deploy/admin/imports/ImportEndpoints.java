package ninebark.deploy.admin.imports;

import java.io.IOException;
import java.util.Map;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoint {@code POST /identities/import?dry-run=...}. It adds the {@link
 * IdentityImport} in the request body, and responds with the identities that it does not add.
 * Threads: safe.
 */
public record ImportEndpoints(Identities identities) {
  static final String IMPORT = "/identities/import";
  static final String DRY_RUN = "dry-run";

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(IMPORT, AdminEndpoint.post(AdminAction.IMPORT_IDENTITIES, this::add));
  }

  private Response add(Request request) throws IOException {
    IdentityImport all;
    try {
      all = AdminJson.read(request.document(), IdentityImport.class);
    } catch (JacksonException invalid) {
      // The cause may quote a secret.
      return Response.error(400, "the request body is not valid");
    }
    boolean isDryRun = request.parameter(DRY_RUN).filter("true"::equals).isPresent();
    return Response.json(identities.add(all, isDryRun));
  }
}

package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.util.Map;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminPage.Response;
import ninebark.lifecycle.rules.ReencodingWorker;

/**
 * The admin pages about re-encoding: {@code GET /reencoding} returns the progress, and the others
 * are commands, which return the same. The parameter {@code class=} names the storage class.
 */
public final class ReencodingPages {
  static final String STATUS = "/reencoding";
  static final String START = "/reencoding/start";
  static final String STOP = "/reencoding/stop";
  static final String CLASS = "class";

  private ReencodingPages() {}

  public static Map<String, AdminPage> of(ReencodingWorker worker) {
    return Map.of(
        STATUS,
        AdminPage.get(AdminAction.GET_STATUS, _ -> status(worker)),
        START,
        AdminPage.post(
            AdminAction.MANAGE_BACKGROUND_WORK,
            request -> {
              var name = request.parameter(CLASS).orElse("");
              return worker.startClass(name)
                  ? status(worker)
                  : Response.error(404, "unknown or unavailable storage class '" + name + "'");
            }),
        STOP,
        AdminPage.post(
            AdminAction.MANAGE_BACKGROUND_WORK,
            request -> {
              worker.stopClass(request.parameter(CLASS).orElse(""));
              return status(worker);
            }));
  }

  private static Response status(ReencodingWorker worker) throws IOException {
    return Response.json(ReencodingView.of(worker.status()));
  }
}

package ninebark.deploy.admin.clock;

import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.time.Timekeeper;

/** The admin endpoints {@code GET /clock} and {@code POST /clock/confirm?date=INSTANT}. */
public final class ClockEndpoints {
  static final String STATUS = "/clock";
  static final String CONFIRM = "/clock/confirm";
  static final String DATE = "date";

  private ClockEndpoints() {}

  /**
   * @param local reserves an endpoint for the command line of this machine. A confirmation can end
   *     compliance locks, so no access key suffices for it
   */
  public static Map<String, AdminEndpoint> of(
      Timekeeper time, Function<AdminEndpoint.Handler, AdminEndpoint> local) {
    return Map.of(
        STATUS,
        AdminEndpoint.get(
            AdminAction.GET_STATUS, _ -> Response.json(ClockView.of(time.freshState()))),
        CONFIRM,
        local.apply(request -> confirm(time, request.time(DATE))));
  }

  private static Response confirm(Timekeeper time, Instant date) throws IOException {
    return time.confirm(date)
        ? Response.json(ClockView.of(time.state()))
        : Response.error(
            409,
            "the clock no longer shows "
                + date
                + ", so nothing was changed; run the command again");
  }
}

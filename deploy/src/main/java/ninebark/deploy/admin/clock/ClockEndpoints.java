package ninebark.deploy.admin.clock;

import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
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
        local.apply(request -> confirm(time, request.parameter(DATE).orElse(""))));
  }

  private static Response confirm(Timekeeper time, String date) throws IOException {
    try {
      return time.confirm(Instant.parse(date))
          ? Response.json(ClockView.of(time.state()))
          : Response.error(
              409,
              "the clock no longer shows "
                  + date
                  + ", so nothing was changed; run the command again");
    } catch (DateTimeParseException _) {
      return Response.error(
          400, "date: found '%s', expected a time such as 2027-01-31T12:00:00Z".formatted(date));
    }
  }
}

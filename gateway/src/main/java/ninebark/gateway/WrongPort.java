package ninebark.gateway;

import com.google.re2j.Pattern;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;

/**
 * Refuses S3 clients at the admin listener, with an error that they print. Otherwise they would
 * take the page of the console for a success.
 *
 * @param s3 gives the refusal the form of S3
 */
record WrongPort(HttpService admin, HttpService s3, int s3Port) implements HttpService {
  private static final Pattern SIGNED_FOR_S3 =
      Pattern.compile("^AWS |\\bAWSAccessKeyId=|(/|%2[Ff])s3(/|%2[Ff])aws4_request");

  @Override
  public void serve(Exchange exchange) {
    // The parameters of the console's calls may contain any text, such as the key of an object.
    var query = exchange.target().path().contains("/console/") ? "" : exchange.target().query();
    if (SIGNED_FOR_S3.matcher(exchange.headers().first("authorization").orElse(query)).find()) {
      var refusal =
          s3.reject(
              Rejection.MALFORMED,
              "This is the port of the console. Send S3 requests to the server's port "
                  + s3Port
                  + ".");
      exchange.respond(refusal.head(), refusal.body());
    } else {
      admin.serve(exchange);
    }
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    return admin.reject(rejection, message);
  }
}

package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code ninebark lifecycle reencode}: applies a changed scheme to the objects of a storage class.
 */
@Command(
    name = "reencode",
    description = {
      "Re-encode the objects whose encoding no longer matches their storage class.",
      "",
      "Use it after a change of the class in the configuration. It runs in the background at the"
          + " speed",
      "of lifecycle transitions, and continues after a restart. Without CLASS: show the progress."
    })
public final class ReencodeCommand implements Callable<Integer> {
  @Mixin private AdminOptions server = new AdminOptions();

  @Parameters(paramLabel = "CLASS", arity = "0..1", description = "The storage class.")
  private Optional<String> storageClass = Optional.empty();

  @Option(names = "--stop", description = "Stop. Objects that were re-encoded stay as they are.")
  private boolean stop;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return server.print(
        to ->
            storageClass.isEmpty()
                ? to.query(ReencodingEndpoints.STATUS, Map.of())
                : to.command(
                    stop ? ReencodingEndpoints.STOP : ReencodingEndpoints.START,
                    Map.of(ReencodingEndpoints.CLASS, storageClass.get())),
        ReencodingView.class,
        ReencodingView::text);
  }
}

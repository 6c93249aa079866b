package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code ninebark lifecycle classes}: prints the size and the monthly price of each storage class.
 */
@Command(
    name = "classes",
    description = {
      "Show how much data each storage class holds, and what it costs per month.",
      "Reads the index entries of all object versions in all buckets; reads no object data."
    })
public final class ClassesCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofHours(1);

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return server.print(
        to -> to.query(ClassesEndpoints.CLASSES, Map.of(), TIMEOUT),
        ClassesView.class,
        ClassesView::text);
  }
}

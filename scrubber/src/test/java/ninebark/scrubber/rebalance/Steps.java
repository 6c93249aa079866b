package ninebark.scrubber.rebalance;

import java.io.IOException;
import ninebark.scrubber.failover.DiskFailover;

/** Lets tests of other packages run single steps of rebalancing. */
public final class Steps {
  private Steps() {}

  public static void look(DiskFailover watch) throws IOException {
    watch.update();
  }

  public static void round(Rebalancer rebalancer) throws IOException, InterruptedException {
    rebalancer.moveOnce();
  }
}

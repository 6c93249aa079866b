package ninebark.deploy.simulation.consensus;

import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;

/** Discards the metrics of Ratis, whose global registry would keep killed processes in memory. */
record NoMetrics(MetricRegistryInfo info) implements RatisMetricRegistry, LongCounter {
  @Override
  public Timekeeper timer(String name) {
    return () -> () -> 0;
  }

  @Override
  public LongCounter counter(String name) {
    return this;
  }

  @Override
  public boolean remove(String name) {
    return true;
  }

  @Override
  public <T> void gauge(String name, Supplier<Supplier<T>> value) {}

  @Override
  public MetricRegistryInfo getMetricRegistryInfo() {
    return info;
  }

  @Override
  public void inc(long count) {}

  @Override
  public void dec(long count) {}

  @Override
  public long getCount() {
    return 0;
  }
}

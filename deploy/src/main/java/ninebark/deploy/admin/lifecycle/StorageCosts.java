package ninebark.deploy.admin.lifecycle;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tier;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;

/**
 * Calculates the space that data takes in storage classes, and its cost per month. Pure.
 *
 * @param rates on the disks, by storage class
 * @param tiers the rates of the classes that lie at providers
 */
public record StorageCosts(Map<String, Rate> rates, Map<String, Rate> tiers) {
  private static final double TB = 1e12;

  /** The rate of a class that was removed from the configuration. */
  private static final Rate UNKNOWN = new Rate(Optional.empty(), 1);

  /**
   * @param price per stored TB and month; empty if the operator has named none
   * @param storedPerByte bytes stored for each byte of data
   */
  public record Rate(Optional<Double> price, double storedPerByte) {}

  /**
   * @param perMonth empty if any of the bytes have no price
   */
  record Cost(long storedBytes, Optional<Double> perMonth) {
    static final Cost NOTHING = new Cost(0, Optional.of(0.0));

    Cost plus(Cost other) {
      return new Cost(
          storedBytes + other.storedBytes,
          perMonth.flatMap(one -> other.perMonth.map(more -> one + more)));
    }

    /** Returns the cost with cents, and with two digits if it is less. */
    String text() {
      return perMonth
          .map(BigDecimal::valueOf)
          .map(amount ->
              amount
                  .setScale(
                      Math.max(2, amount.scale() - amount.precision() + 2), RoundingMode.HALF_UP)
                  .toPlainString())
          .orElse("-");
    }

    /** Returns a line on how to get the cost; nothing if it is known. */
    String advice() {
      return perMonth.isPresent()
          ? ""
          : "To see costs, name the price of each device class in the configuration: 'prices'. For a remote tier: 'lifecycle tier add --price'.\n";
    }
  }

  public StorageCosts(Map<String, Rate> rates) {
    this(rates, Map.of());
  }

  /** Returns the costs with the prices of remote tiers. */
  public StorageCosts with(List<Tier> remote) {
    return new StorageCosts(
        rates,
        remote.stream()
            .collect(
                Collectors.toMap(
                    Tier::name,
                    tier -> new Rate(tier.settings().price().map(Double::valueOf), 1))));
  }

  /** Returns the costs of classes on disks, from the prices of device classes. */
  public static StorageCosts of(
      StorageClasses classes, ClusterMap map, Map<String, Double> prices) {
    var rates = new HashMap<String, Rate>();
    classes.byName().forEach((name, one) -> rates.put(name, rate(one.longTermKind(), map, prices)));
    return new StorageCosts(rates);
  }

  /** Stripes on several device classes have the average price of their shards. */
  private static Rate rate(StripeKind kind, ClusterMap map, Map<String, Double> prices) {
    var shards =
        map.groups(kind).stream()
            .flatMap(group -> group.disks().stream())
            .map(disk -> map.location(disk).flatMap(DiskLocation::deviceClass).map(prices::get))
            .toList();
    return new Rate(
        shards.isEmpty() || shards.stream().anyMatch(Optional::isEmpty)
            ? Optional.empty()
            : Optional.of(shards.stream().mapToDouble(Optional::orElseThrow).sum() / shards.size()),
        (double) kind.scheme().n() / kind.scheme().k());
  }

  /** Returns the cost of space that a class takes on the disks. */
  Cost ofStored(String storageClass, long storedBytes) {
    return cost(rates.getOrDefault(storageClass, UNKNOWN), storedBytes);
  }

  Cost ofRemote(String tier, long storedBytes) {
    return cost(tiers.getOrDefault(tier, UNKNOWN), storedBytes);
  }

  private static Cost cost(Rate rate, long storedBytes) {
    return storedBytes == 0
        ? Cost.NOTHING
        : new Cost(storedBytes, rate.price.map(price -> price * (double) storedBytes / TB));
  }

  /** Estimates the cost of data, given by class, without the gain of compression. */
  Cost ofData(Map<String, Long> bytes) {
    return bytes.entrySet().stream()
        .map(data ->
            tiers.containsKey(data.getKey())
                ? ofRemote(data.getKey(), data.getValue())
                : ofStored(
                    data.getKey(),
                    Math.round(
                        data.getValue().doubleValue()
                            * rates.getOrDefault(data.getKey(), UNKNOWN).storedPerByte)))
        .reduce(Cost.NOTHING, Cost::plus);
  }
}

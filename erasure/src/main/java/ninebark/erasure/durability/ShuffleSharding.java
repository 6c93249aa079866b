package ninebark.erasure.durability;

/**
 * Customers on random sets of cells. A customer whose requests stop its own cells stops only the
 * customers with the same set, if the others retry in their remaining cells.
 *
 * <p>Source: MacCárthaigh, "Workload isolation using shuffle-sharding", Amazon Builders' Library.
 */
public record ShuffleSharding(int cellCount, int cellsPerCustomer) {
  public static final int MAX_CELLS = 1000;

  public ShuffleSharding {
    if (cellsPerCustomer < 1 || cellsPerCustomer > cellCount || cellCount > MAX_CELLS) {
      throw new IllegalArgumentException(
          "cells: found %d of %d for each customer, expected at least 1 of at most %d"
              .formatted(cellsPerCustomer, cellCount, MAX_CELLS));
    }
  }

  /** Returns the number of different sets of cells. */
  public double setCount() {
    return Combinatorics.choose(cellCount, cellsPerCustomer);
  }

  /** Returns the number of sets without shuffling, where no cell is in two sets. */
  public int fixedSetCount() {
    return cellCount / cellsPerCustomer;
  }

  /** Returns the probability that two customers have exactly so many cells in common. */
  public double sharing(int cells) {
    return Combinatorics.choose(cellsPerCustomer, cells)
        * Combinatorics.choose(cellCount - cellsPerCustomer, cellsPerCustomer - cells)
        / setCount();
  }
}

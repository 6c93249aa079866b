/**
 * Calculates what a set of drives holds and survives, before they are bought, added or removed.
 *
 * <p>For {@code ninebark plan}, an {@link Installation} describes the hardware and the load. {@link
 * Plan} gets the codes and the nines from the same code as a running store, so the two agree. The
 * rest comes from models: {@link WorkCosts} gives the {@link Load} of each kind of work, {@link
 * GarbageModel} the deleted data that stays in packs, and {@link Network} the traffic between
 * machines. From these, the plan finds the usable space, the memory, and whether each kind of
 * background work fits into its interval. {@link PlanText} prints the result.
 *
 * <p>For a running store, {@link ChangePreview} compares the present drives with those after a
 * change, and {@link Addition} adds what further drives would move.
 *
 * <p>A test compares the formulas of {@link WorkCosts} with the counted work of a real store, so
 * they must follow a change of the workers. Start at {@link Plan}.
 */
package ninebark.deploy.sizing;

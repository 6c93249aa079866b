/**
 * Runs the product's own code on one thread and on simulated time, so that a seed decides all that
 * happens and replays each failure.
 *
 * <p>A test starts a JVM of its own ({@link SimulationProcess}), in which {@link SimulationAgent}
 * hands threads, locks and clocks to the {@link Scheduler}. There, {@link World} builds a cluster,
 * {@link Clients} send requests and check the responses, and {@link Faults} disturbs it. {@link
 * PlantedBug} proves that the checks notice bugs.
 *
 * <p>Whole single servers run on the same scheduler, with Ratis, RocksDB and real files. {@link
 * ServerScenario} gives such a server the same clients, and {@link ServerFaults} on the drives of
 * its {@link SimulatedMachine}. {@link IdleDay} leaves servers alone, to find work that an idle
 * store should not do. The package {@code consensus} explores the real Ratis.
 *
 * <p>Start at {@link SimulationTest} or {@link ServerSimulationTest}.
 * deploy/docs/development/TEST-HARNESSES.md says what is replaced, and how to replay a seed.
 */
package ninebark.deploy.simulation;

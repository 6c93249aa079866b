/**
 * The explorer of the index's consensus: real replicas with the real Ratis, whose threads, clocks,
 * messages and fsyncs follow from a seed. Start with {@code Schedule}; metadata/CONSENSUS.md
 * describes how to use it.
 */
package ninebark.deploy.simulation.consensus;

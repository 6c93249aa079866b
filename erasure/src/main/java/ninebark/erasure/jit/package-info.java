/**
 * Prepares the JVM for the codec that uses the Vector API. Start at {@link
 * ninebark.erasure.jit.VectorApi}, which loads that incubator module only when it is needed,
 * because loading it at the start slows the start down. Vector code is fast only after the JIT
 * compiler C2 has compiled it, so {@code C1Compiler} keeps the other compiler away from such
 * methods. The package uses nothing else of this module.
 */
package ninebark.erasure.jit;

/**
 * The inner loops of the codecs, which multiply a matrix over GF(2^8) by the bytes of shards. The
 * same loop encodes and reconstructs, because only the matrix differs.
 *
 * <p>Start at {@link ninebark.erasure.kernel.Kernel}, which prepares a matrix once and returns a
 * reusable {@code Transform}. There are three implementations: {@code TableKernel} is portable
 * scalar code, {@code DoublingKernel} uses the JDK's Vector API, and {@code NativeKernel} calls
 * Intel's ISA-L if the system has it.
 *
 * <p>Which of them is fastest depends on the machine. {@code AdaptiveKernel} therefore begins with
 * the tables. Once the process has coded enough bytes, {@code KernelSelection} measures the
 * alternatives in the background, and accepts one only if it is faster and produces the same bytes.
 */
package ninebark.erasure.kernel;

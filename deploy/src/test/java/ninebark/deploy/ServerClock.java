package ninebark.deploy;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * The wall clock of a server in the JVM of a test. The module {@code gateway} gets the time of this
 * machine, because it compares that with the signatures of the test's requests. Real clients have
 * the same effect when they adapt their signatures to a server's clock.
 *
 * @param error returns how far the clock is ahead; negative if it is behind
 */
record ServerClock(Supplier<Duration> error) implements InstantSource {
  @Override
  public Instant instant() {
    boolean isGateway =
        StackWalker.getInstance()
            .walk(
                frames ->
                    frames
                        .map(StackWalker.StackFrame::getClassName)
                        .filter(
                            name ->
                                name.startsWith("ninebark.") && !name.equals(getClass().getName()))
                        .findFirst())
            .filter(name -> name.startsWith("ninebark.gateway."))
            .isPresent();
    return isGateway ? Instant.now() : Instant.now().plus(error.get());
  }
}

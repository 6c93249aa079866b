package ninebark.erasure.kernel;

import java.time.Duration;
import ninebark.erasure.gf.Matrix;

/**
 * The fastest kernel of this machine. Starts with the table coder, and switches to the winner of a
 * {@link KernelSelection} when that is known.
 */
public final class AdaptiveKernel implements Kernel {
  private final KernelSelection selection = KernelSelection.ofThisJvm();

  /** Returns the name of the kernel in use. */
  @Override
  public String name() {
    return selection.winner().name();
  }

  /** Starts the selection now and waits for it. Returns false on a timeout. */
  public boolean selectWithin(Duration timeout) throws InterruptedException {
    return selection.selectWithin(timeout);
  }

  /** Waits until the kernel is selected, which never happens if too little is coded. */
  public void awaitSelection() throws InterruptedException {
    selection.awaitSelection();
  }

  @Override
  public Transform prepare(Matrix coefficients) {
    return selection.isFinished()
        ? selection.winner().prepare(coefficients)
        : new Switching(coefficients);
  }

  /** A transform prepared before the selection ended; switches to the winner afterwards. */
  private final class Switching extends ForwardingTransform {
    private final Matrix coefficients;
    private final Transform first;
    private volatile Transform winner;

    Switching(Matrix coefficients) {
      this.coefficients = coefficients;
      this.first = selection.winner().prepare(coefficients);
    }

    @Override
    Transform transform(long bytes) {
      var known = winner;
      if (known != null) {
        return known;
      }
      if (!selection.isFinished()) {
        selection.countCoded(bytes);
        return first;
      }
      var made = selection.winner().prepare(coefficients);
      winner = made;
      return made;
    }
  }
}

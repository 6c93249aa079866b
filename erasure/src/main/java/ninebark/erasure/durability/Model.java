package ninebark.erasure.durability;

/** A method to compute the yearly loss rate of a stripe. */
public sealed interface Model permits ExactChain, FirstYearChain, ClosedForm, FixedWindow {
  Estimate estimate(StripeProcess process);

  /** Returns the name of the method on the command line. */
  String method();
}

package ninebark.erasure.durability;

import java.util.ArrayList;
import java.util.List;

/** The nines after each cause that the simple model ignores, added one after another. */
public record Waterfall(List<Step> steps) {
  /** The cause added in a step. */
  public enum Cause {
    INDEPENDENT("independent failures"),
    QUEUE("one repair at a time"),
    BATCHES("bad batches"),
    LATENT("silent corruption"),
    READ_ERRORS("read errors"),
    ONE_AZ("one AZ destroyed"),
    TWO_AZS("two AZs destroyed"),
    MASS("many nodes lost at once"),
    FLOOR("software and operators");

    private final String label;

    Cause(String label) {
      this.label = label;
    }

    public String label() {
      return label;
    }
  }

  /** One step down: the loss per stripe with this cause and all previous ones. */
  public record Step(Cause cause, double lossPerYear, boolean counted) {
    public Nines nines() {
      return Nines.ofYearlyLoss(lossPerYear);
    }
  }

  public Waterfall {
    steps = List.copyOf(steps);
  }

  public static Waterfall of(Assumptions assumptions) {
    return of(assumptions, ExactChain.orClosedForm(assumptions.redundancy()));
  }

  static Waterfall of(Assumptions assumptions, Model model) {
    var steps = new ArrayList<Step>();
    var with = Assumptions.of(assumptions.redundancy(), assumptions.disks(), assumptions.repair());
    steps.add(new Step(Cause.INDEPENDENT, loss(model, with), true));

    boolean queued = assumptions.order() == AssumedRepairOrder.SERIAL;
    with = with.withOrder(assumptions.order(), assumptions.spread());
    steps.add(new Step(Cause.QUEUE, loss(model, with), queued));

    with = with.withBatches(assumptions.batches());
    steps.add(new Step(Cause.BATCHES, loss(model, with), !assumptions.batches().none()));

    with = with.withLatent(assumptions.latent());
    steps.add(new Step(Cause.LATENT, loss(model, with), !assumptions.latent().none()));

    double loss = loss(model, with.withReadErrors(assumptions.readErrors()));
    steps.add(new Step(Cause.READ_ERRORS, loss, !assumptions.readErrors().none()));

    for (var added : beyondTheStripe(assumptions)) {
      loss += added.lossPerYear();
      steps.add(new Step(added.cause(), loss, added.counted()));
    }
    return new Waterfall(steps);
  }

  /** Returns the loss added by AZs, mass failures and the floor, each on its own. */
  static List<Step> beyondTheStripe(Assumptions assumptions) {
    var azLoss = assumptions.azLoss();
    double oneAz =
        assumptions
            .layout()
            .map(layout -> azLoss.oneAzPerYear(layout, assumptions.stripe()))
            .orElse(0.0);
    double twoAzs = assumptions.layout().map(azLoss::twoAzsPerYear).orElse(0.0);
    double mass =
        assumptions.massFailure().map(it -> it.perStripeAndYear(assumptions.stripe())).orElse(0.0);
    double floor = assumptions.floor().perYear();
    return List.of(
        new Step(Cause.ONE_AZ, oneAz, !azLoss.none()),
        new Step(Cause.TWO_AZS, twoAzs, !azLoss.none()),
        new Step(Cause.MASS, mass, assumptions.massFailure().isPresent()),
        new Step(Cause.FLOOR, floor, floor > 0));
  }

  private static double loss(Model model, Assumptions assumptions) {
    return model.estimate(assumptions.stripe()).lossPerYear();
  }

  public Step step(Cause cause) {
    return steps.stream().filter(step -> step.cause() == cause).findFirst().orElseThrow();
  }
}

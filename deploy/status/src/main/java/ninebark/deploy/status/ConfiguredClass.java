package ninebark.deploy.status;

import java.util.List;
import java.util.Optional;
import ninebark.storagenode.StripeKind;

/**
 * A storage class of the configuration.
 *
 * @param kind the kind of stripes of uploads, which selects the placement groups
 * @param longTermKind the same for data that is older than a day
 * @param survivedAzCount AZ failures that the configuration demands to survive
 * @param refusal why uploads to this class are refused, if they are
 */
public record ConfiguredClass(
    String name,
    StripeKind kind,
    StripeKind longTermKind,
    int survivedAzCount,
    Optional<String> refusal) {
  List<StripeKind> kinds() {
    return List.of(kind, longTermKind);
  }
}

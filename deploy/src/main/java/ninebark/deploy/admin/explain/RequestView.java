package ninebark.deploy.admin.explain;

import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reasons why a recent request was refused or slow, as {@code GET /explain/request} returns it.
 *
 * @param refusal the decision, if the access was denied
 * @param times the steps, if the request was slow
 */
record RequestView(Optional<AccessView> refusal, Optional<TimesView> times) {
  String text() {
    return Stream.of(refusal.map(AccessView::text), times.map(TimesView::text))
        .flatMap(Optional::stream)
        .collect(Collectors.joining("\n"));
  }
}

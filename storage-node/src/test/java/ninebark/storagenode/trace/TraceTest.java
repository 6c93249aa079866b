package ninebark.storagenode.trace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TraceTest {
  private static final long MILLISECOND = 1_000_000;

  @Test
  void short_steps_are_added_up_and_long_ones_are_kept() {
    var trace = Trace.local();
    for (int i = 0; i < 1000; i++) {
      trace.add(StepKind.SEND, "", 0, MILLISECOND / 2);
    }
    trace.add(StepKind.SHARD_READ, "disk", 7, 7 + 5 * MILLISECOND);
    assertThat(trace.totals())
        .containsExactly(
            new StepTotal(StepKind.SEND, 1000, 500 * MILLISECOND),
            new StepTotal(StepKind.SHARD_READ, 1, 5 * MILLISECOND));
    assertThat(trace.steps())
        .containsExactly(new Step(StepKind.SHARD_READ, "disk", 7, 5 * MILLISECOND));
  }

  @Test
  void the_longest_steps_of_many_are_kept_in_their_order() {
    var trace = Trace.local();
    for (int i = 1; i <= 5000; i++) {
      trace.add(StepKind.SHARD_WRITE, i, i, i + i * MILLISECOND);
    }
    assertThat(trace.steps()).hasSize(100).first().extracting(Step::subject).isEqualTo(4901);
    assertThat(trace.steps()).last().extracting(Step::subject).isEqualTo(5000);
  }

  @Test
  void other_threads_add_steps_to_the_request_that_started_them() throws Exception {
    var trace = Trace.local();
    var thread =
        trace.call(() ->
            Thread.ofVirtual()
                .start(
                    Trace.carry(() -> Trace.current().add(StepKind.MEMORY, "", 0, MILLISECOND))));
    thread.join();
    assertThat(trace.steps()).hasSize(1);
    assertThat(Trace.current().isRecording()).isFalse();
    Trace.current().add(StepKind.MEMORY, "", 0, MILLISECOND);
    assertThat(Trace.current().totals()).isEmpty();
  }

  @Test
  void an_exported_trace_has_short_steps_too() {
    var exported = new ArrayList<String>();
    var trace =
        Trace.exported(
            new SampledRequest() {
              @Override
              public String traceparent() {
                return "parent";
              }

              @Override
              public void end(String name, Map<String, String> attributes, List<Step> steps) {
                exported.add(name + attributes + steps.size());
              }
            });
    trace.add(StepKind.INDEX_QUERY, "", 0, 1);
    trace.end("GetObject", () -> Map.of("a", "b"));
    assertThat(exported).containsExactly("GetObject{a=b}1");
    assertThat(trace.traceparent()).isEqualTo(Optional.of("parent"));
  }
}

package ninebark.gateway.conformance;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import ninebark.gateway.TestStore;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Marks a test that cannot apply to a split index behind HTTPS. It is listed as skipped there. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(OneServerOnly.Condition.class)
@interface OneServerOnly {
  /** Returns the reason. */
  String value();

  final class Condition implements ExecutionCondition {
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext test) {
      var reason = test.getRequiredTestMethod().getAnnotation(OneServerOnly.class).value();
      return TestStore.IS_SPLIT
          ? ConditionEvaluationResult.disabled("runs on one server only, because " + reason)
          : ConditionEvaluationResult.enabled("one server");
    }
  }
}

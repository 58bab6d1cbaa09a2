package kafkatests;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.UniqueId;

/** Skips the tests that already have their result. JUnit loads this class as a service. */
public final class SettledTests implements ExecutionCondition {
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (ClassRun.current().isSettled(UniqueId.parse(context.getUniqueId()))) {
      return ConditionEvaluationResult.disabled("the test already has its result");
    }
    return ConditionEvaluationResult.enabled("the test has no result yet");
  }
}

package kafkatests;

import java.lang.reflect.Method;

/**
 * The test needs something that only a broker in its own JVM has. This is an {@link Error}, so that
 * the tests' retry loops let it through.
 */
final class NotApplicable extends Error {
  private static final long serialVersionUID = 1;

  NotApplicable(String reason) {
    super(reason);
    // The test may wrap or replace this error.
    ClassRun.current().progress().whyNotApplicable = reason;
  }

  NotApplicable(Method method) {
    this("calls " + method.getDeclaringClass().getSimpleName() + "." + method.getName());
  }
}

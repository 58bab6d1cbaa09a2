package kafkatests;

import java.lang.reflect.Method;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.SharedServer;
import net.bytebuddy.implementation.bind.annotation.AllArguments;
import net.bytebuddy.implementation.bind.annotation.Origin;
import net.bytebuddy.implementation.bind.annotation.RuntimeType;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import net.bytebuddy.implementation.bind.annotation.This;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.junit.jupiter.api.AssertionFailureBuilder;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.opentest4j.AssertionFailedError;

/** The code that runs in place of the methods which {@link Patches} replaces. */
public final class Hooks {
  private Hooks() {}

  /** Replaces Kafka's broker and controller with a {@link Node}. */
  public static final class Server {
    private Server() {}

    /** Handles a call of a server's method. */
    @RuntimeType
    public static Object call(
        @This Object server,
        @Origin Method method,
        @AllArguments Object[] arguments,
        @SuperCall Callable<?> original)
        throws Exception {
      Facade facade = node(server).facade;
      if (facade.has(method)) {
        return facade.call(method, arguments);
      }
      if (method.getName().equals("metrics")) {
        throw new NotApplicable(method);
      }

      // Kafka's server never starts, so the parts that it creates at its start are null.
      Object result = original.call();
      if (result == null && method.getReturnType() != void.class) {
        throw new NotApplicable(method);
      }
      return result;
    }

    private static Node node(Object server) {
      if (server instanceof BrokerServer broker) {
        return Node.forServer(broker.sharedServer());
      }
      if (server instanceof ControllerServer controller) {
        Node node = Node.forServer(controller.sharedServer());
        node.setup.controller.complete(controller);
        return node;
      }
      return Node.forServer((SharedServer) server);
    }
  }

  /** Adapts Kafka's test harnesses. */
  public static final class Harness {
    private Harness() {}

    /** Handles a call of a harness's method. */
    @RuntimeType
    public static Object call(
        @This Object harness, @Origin Method method, @SuperCall Callable<?> original)
        throws Exception {
      return switch (method.getName()) {
        case "provideTestTemplateInvocationContexts" -> preferSeparateNodes(original.call());
        case "unstableApiVersionsEnabled" -> false;
        case "close" -> {
          killNodes((KafkaClusterTestKit) harness);
          yield original.call();
        }
        // These look for leaked threads, and would find those of the other classes.
        case "beforeEach", "afterEach", "verifyNoUnexpectedThreads" -> null;
        default -> throw new IllegalStateException("no hook for " + method);
      };
    }

    /** A combined node is one process, so its broker cannot stop without its controller. */
    private static Stream<?> preferSeparateNodes(Object invocations) {
      var all = ((Stream<?>) invocations).map(TestTemplateInvocationContext.class::cast).toList();
      var separate =
          all.stream().filter(test -> test.getDisplayName(0).contains("Raft-Isolated")).toList();
      return separate.isEmpty() ? all.stream() : separate.stream();
    }

    private static void killNodes(KafkaClusterTestKit cluster) {
      for (BrokerServer broker : cluster.brokers().values()) {
        Node.forServer(broker.sharedServer()).kill();
      }
      for (ControllerServer controller : cluster.controllers().values()) {
        Node.forServer(controller.sharedServer()).kill();
      }
    }
  }

  /** Lets two responses count as equal if only their error messages differ. */
  public static final class Assertion {
    private static final Pattern MESSAGE =
        Pattern.compile("([eE]rrorMessage|statusDetail)=(null|'.*?')(?=, \\w+=|\\))");

    private Assertion() {}

    /** Handles a failed assertion. The test continues if this returns. */
    public static void call(@This Object builder) {
      AssertionFailedError failure = ((AssertionFailureBuilder) builder).build();
      boolean isRetried = failure.getMessage().startsWith("Condition not met");
      if (!failure.isExpectedDefined() || isRetried) {
        throw failure;
      }

      ClassRun run = ClassRun.current();
      String expected = failure.getExpected().getStringRepresentation();
      String actual = failure.getActual().getStringRepresentation();
      if (!expected.equals(actual) && withoutMessages(expected).equals(withoutMessages(actual))) {
        run.progress().hasOtherMessages = true;
      } else if (run.job.keepsGoing()) {
        run.progress().failures.add(failure);
      } else {
        throw failure;
      }
    }

    private static String withoutMessages(String response) {
      return MESSAGE.matcher(response).replaceAll("");
    }
  }
}

package kafkatests;

import static net.bytebuddy.matcher.ElementMatchers.isDeclaredBy;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;

import java.io.File;
import java.io.IOException;
import java.util.List;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.MethodDelegation;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;

/**
 * Writes copies of a few classes of Kafka and JUnit, in which some methods call {@link Hooks}. The
 * copies go first on the class path. No test is changed.
 */
public final class Patches {
  private Patches() {}

  /** The arguments are two directories: for runs with either broker, and for runs with Ottla. */
  public static void main(String[] arguments) throws Exception {
    patchHarness(new File(arguments[0]));
    patchServers(new File(arguments[1]));
  }

  private static void patchHarness(File directory) throws Exception {
    write(
        directory,
        "org.apache.kafka.common.test.junit.ClusterTestExtensions",
        namedOneOf("beforeEach", "afterEach", "provideTestTemplateInvocationContexts"),
        Hooks.Harness.class);
    write(
        directory,
        "kafka.server.QuorumTestHarness$",
        named("verifyNoUnexpectedThreads"),
        Hooks.Harness.class);

    write(directory, "org.apache.kafka.test.TestSslUtils", named("generateKeyPair"), KeyPool.class);
    KeyPool.generate(directory);
  }

  private static void patchServers(File directory) throws IOException {
    String[] unchanged = {
      "sharedServer",
      "config",
      "logger",
      "loggerName",
      "logIdent",
      "msgWithLogIdent",
      "time",
      "bootstrapMetadata"
    };
    ElementMatcher<MethodDescription> serverMethods =
        method ->
            method.isPublic()
                && !method.isStatic()
                && !method.getName().contains("$")
                && !List.of(unchanged).contains(method.getName());
    write(directory, "kafka.server.BrokerServer", serverMethods, Hooks.Server.class);
    write(directory, "kafka.server.ControllerServer", serverMethods, Hooks.Server.class);
    write(
        directory,
        "kafka.server.SharedServer",
        namedOneOf("loader", "raftManager", "controllerServerMetrics", "snapshotEmitter"),
        Hooks.Server.class);

    write(
        directory,
        "org.apache.kafka.common.test.KafkaClusterTestKit",
        named("close"),
        Hooks.Harness.class);
    write(
        directory,
        "kafka.server.KafkaConfig",
        named("unstableApiVersionsEnabled"),
        Hooks.Harness.class);
    write(
        directory,
        "org.junit.jupiter.api.AssertionFailureBuilder",
        named("buildAndThrow"),
        Hooks.Assertion.class);
  }

  private static void write(
      File directory, String className, ElementMatcher<MethodDescription> methods, Class<?> hook)
      throws IOException {
    TypeDescription type = TypePool.Default.ofSystemLoader().describe(className).resolve();
    new ByteBuddy()
        .with(TypeValidation.DISABLED)
        .rebase(type, ClassFileLocator.ForClassLoader.ofSystemLoader())
        .method(isDeclaredBy(type).and(methods))
        .intercept(MethodDelegation.to(hook))
        .make()
        .saveIn(directory);
  }
}

package kafkatests;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.opentest4j.TestAbortedException;

/** Runs the tests of one class, one after another, and reports the result of each. */
final class ClassRun implements Runnable, TestExecutionListener {
  private static final InheritableThreadLocal<ClassRun> CURRENT = new InheritableThreadLocal<>();
  private static final Pattern MISSING_METRIC =
      Pattern.compile("metric not found|Unable to find metric");
  private static final int FAILURE_COUNT_MAX = 50;
  private static final int DETAIL_LENGTH_MAX = 1_000;

  /** What has happened during one test or container. */
  static final class Progress {
    final Instant started = Instant.now();
    final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    volatile String whyNotApplicable;
    volatile boolean hasOtherMessages;
    volatile boolean hasBroker;
    final Path logDirectory;
    private final List<Node> earlierNodes;

    private Progress(Path logDirectory, List<Node> earlierNodes) {
      this.logDirectory = logDirectory;
      this.earlierNodes = earlierNodes;
      this.hasBroker = earlierNodes.stream().anyMatch(Node::isRunning);
    }
  }

  final Runner.Job job;
  private final String className;
  private final String methodPattern;

  /** The running test comes first, followed by its containers. */
  private final Deque<Progress> running = new ConcurrentLinkedDeque<>();

  ClassRun(Runner.Job job, String selector) {
    String[] parts = selector.split("#", 2);
    this.job = job;
    this.className = parts[0];
    this.methodPattern = parts.length > 1 ? parts[1] : ".*";
  }

  /** The run that has started the current thread. */
  static ClassRun current() {
    return CURRENT.get();
  }

  Progress progress() {
    return running.getFirst();
  }

  boolean isSettled(UniqueId id) {
    return job.settled().contains(name(id));
  }

  @Override
  public void run() {
    CURRENT.set(this);
    begin(containerName());

    // Kafka's own filter would leave out the tests that it has marked as flaky.
    var config = LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build();
    try {
      LauncherFactory.create(config).execute(request(), this);
    } catch (RuntimeException | LinkageError error) {
      progress().failures.add(error);
      report(containerName(), true);
    }
    Node.startedBy(this).forEach(Node::remove);
  }

  private LauncherDiscoveryRequest request() {
    PostDiscoveryFilter filter =
        test -> {
          if (test.getSource().orElse(null) instanceof MethodSource method) {
            return FilterResult.includedIf(method.getMethodName().matches(methodPattern));
          }
          return FilterResult.included("not a method");
        };
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(DiscoverySelectors.selectClass(className))
        .filters(filter)
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        .configurationParameter("junit.jupiter.execution.timeout.default", "240s")
        // The tests read their group protocol from the display name.
        .configurationParameter(
            "junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
        .build();
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    begin(name(test.getUniqueIdObject()));
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    if (!isSettled(test.getUniqueIdObject())) {
      executionStarted(test);
      executionFinished(test, TestExecutionResult.aborted(new TestAbortedException(reason)));
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Progress progress = progress();
    result.getThrowable().ifPresent(progress.failures::add);
    for (Node node : Node.startedBy(this)) {
      if (!node.isRunning() && !progress.earlierNodes.contains(node)) {
        node.remove();
      }
    }

    boolean isEngine = test.getParentId().isEmpty();
    if (!isEngine || !progress.failures.isEmpty()) {
      report(name(test.getUniqueIdObject()), !test.isTest());
    }
    running.removeFirst();
  }

  private void begin(String name) {
    String directory = name.replace('#', '/').replaceAll("[^\\w./]", "_");
    running.addFirst(new Progress(Path.of(job.directory(), directory), Node.startedBy(this)));
  }

  /** Returns {@code CLASS#METHOD}, followed by {@code .N} for each of a method's invocations. */
  private String name(UniqueId id) {
    String method = null;
    var invocation = new StringBuilder();
    for (UniqueId.Segment segment : id.getSegments()) {
      String value = segment.getValue();
      if (value.startsWith("#")) {
        invocation.append('.').append(value.substring(1));
      } else if (value.contains("(")) {
        method = value.substring(0, value.indexOf('('));
      }
    }
    return method == null ? containerName() + invocation : className + "#" + method + invocation;
  }

  private String containerName() {
    return className + "#(" + methodPattern + ")";
  }

  private void report(String name, boolean isContainer) {
    Progress progress = progress();
    Throwable failure = progress.failures.peek();
    Runner.Status status = Runner.Status.NOT_APPLICABLE;
    String detail = "";
    if (failure == null) {
      status =
          progress.hasOtherMessages
              ? Runner.Status.PASSED_WITH_OTHER_MESSAGES
              : Runner.Status.PASSED;
    } else if (progress.whyNotApplicable != null) {
      detail = progress.whyNotApplicable;
    } else if (failure instanceof TestAbortedException) {
      detail = "skips itself: " + failure.getMessage();
    } else if (MISSING_METRIC.matcher(failure.toString()).find()) {
      detail = "reads a metric in the broker's JVM";
    } else {
      status = Runner.Status.FAILED;
      detail = failure.toString();
    }

    String shortDetail = detail.substring(0, Math.min(detail.length(), DETAIL_LENGTH_MAX));
    boolean hasBroker = progress.hasBroker || job.program() == null;
    long seconds = Duration.between(progress.started, Instant.now()).toSeconds();
    try {
      writeFailures(progress);
      job.report(
          new Runner.Attempt(
              name, isContainer, status, shortDetail, hasBroker, job.build(), seconds));
    } catch (IOException error) {
      // JUnit would swallow an exception, and the test would be missing from the score.
      System.err.println("failed to write the result of " + name + ": " + error);
      Runtime.getRuntime().halt(1);
    }
  }

  private static void writeFailures(Progress progress) throws IOException {
    if (progress.failures.isEmpty()) {
      return;
    }
    Path path = Files.createDirectories(progress.logDirectory).resolve("failure.txt");
    try (var file = new PrintStream(path.toFile())) {
      progress.failures.stream()
          .limit(FAILURE_COUNT_MAX)
          .forEach(failure -> failure.printStackTrace(file));
    }
  }
}

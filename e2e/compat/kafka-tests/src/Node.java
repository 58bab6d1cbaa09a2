package kafkatests;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.SharedServer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.BrokerState;

/** The {@code ottla-broker} process that runs in place of one of Kafka's servers. */
final class Node {
  static final Duration STOP_LIMIT = Duration.ofSeconds(40);

  private static final Map<SharedServer, Node> ALL = new ConcurrentHashMap<>();
  private static final Duration START_LIMIT = Duration.ofMinutes(1);
  private static final Pattern UNKNOWN_KEY =
      Pattern.compile("unknown key '([^']+)'|'([^']+)' \\(line");

  /** The exit codes for an invalid configuration, and for an unsupported feature level. */
  private static final Set<Integer> REFUSALS = Set.of(10, 14);

  final NodeSetup setup;
  final Facade facade;
  private final ClassRun run = ClassRun.current();
  private volatile Process process;

  private Node(SharedServer server) {
    setup = new NodeSetup(server);
    facade = new ServerFacade(this).build();
  }

  static Node forServer(SharedServer server) {
    return ALL.computeIfAbsent(server, Node::new);
  }

  static List<Node> startedBy(ClassRun run) {
    return ALL.values().stream().filter(node -> node.run == run).toList();
  }

  int id() {
    return setup.config().nodeId();
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  BrokerState state() {
    if (process == null) {
      return BrokerState.NOT_RUNNING;
    }
    return isRunning() ? BrokerState.RUNNING : BrokerState.SHUTTING_DOWN;
  }

  /** Returns when the node is ready. */
  synchronized void start() throws Exception {
    if (isRunning()) {
      return;
    }
    run.progress().hasBroker = true;
    if (process == null) {
      setup.prepare();
    }

    Path directory = Files.createDirectories(run.progress().logDirectory);
    Path log = directory.resolve(id() + ".log");
    while (!launch(directory.resolve(id() + ".properties"), log)) {
      String reason = Files.readString(log).lines().reduce("", (earlier, later) -> later);
      if (removeUnknownKeys(reason)) {
        continue;
      }
      if (REFUSALS.contains(process.exitValue())) {
        throw new NotApplicable("Ottla refuses the configuration: " + reason);
      }
      throw new IllegalStateException(
          "node %d exited with code %d: %s".formatted(id(), process.exitValue(), reason));
    }
  }

  /** Returns true once the process is ready, and false if it exits before. */
  private boolean launch(Path propertiesFile, Path log) throws IOException, InterruptedException {
    try (var writer = Files.newBufferedWriter(propertiesFile)) {
      setup.properties.store(writer, null);
    }
    var builder = new ProcessBuilder(run.job.program(), propertiesFile.toString());
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().put("KAFKA_OPTS", securityOptions());

    int earlierLength = Files.exists(log) ? Files.readString(log).length() : 0;
    Instant deadline = Instant.now().plus(START_LIMIT);
    process = builder.start();
    while (!process.waitFor(50, TimeUnit.MILLISECONDS)) {
      if (Files.readString(log).indexOf("\"message\":\"ready\"", earlierLength) >= 0) {
        return true;
      }
      if (Instant.now().isAfter(deadline)) {
        throw new IllegalStateException("node " + id() + " is not becoming ready; see " + log);
      }
    }
    return false;
  }

  private static String securityOptions() {
    return Stream.of("java.security.auth.login.config", "java.security.krb5.conf")
        .filter(key -> System.getProperty(key) != null)
        .map(key -> "-D" + key + "=" + System.getProperty(key))
        .collect(Collectors.joining(" "));
  }

  /** Kafka ignores unknown keys, and the tests pass it some that are meant for clients. */
  private boolean removeUnknownKeys(String error) {
    List<String> keys =
        UNKNOWN_KEY
            .matcher(error)
            .results()
            .map(match -> Objects.requireNonNullElse(match.group(1), match.group(2)))
            .toList();
    return setup.properties.keySet().removeAll(keys);
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. */
  void stop(Duration grace) throws InterruptedException {
    if (!isRunning()) {
      return;
    }
    process.destroy();
    try {
      process.waitFor(Math.min(grace.toMillis(), STOP_LIMIT.toMillis()), TimeUnit.MILLISECONDS);
    } finally {
      kill();
    }
  }

  void kill() {
    if (isRunning()) {
      process.destroyForcibly().onExit().join();
    }
  }

  void remove() {
    kill();
    Utils.closeQuietly(setup.loginProxy, "login proxy");
    ALL.remove(setup.server);
  }
}

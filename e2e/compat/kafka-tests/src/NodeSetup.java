package kafkatests;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kafka.server.ControllerServer;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.util.BatchFileWriter;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;

/** The properties, ports and directories of a node, derived from those that its test has chosen. */
final class NodeSetup {
  private static final Pattern LISTENER = Pattern.compile("(?<name>\\w+)://[^,]*:(?<port>\\d+)");
  private static final Pattern UNBOUND_LISTENER = Pattern.compile("(\\w+)://[^,]*:0\\b");
  private static final AtomicInteger PORT_COUNT = new AtomicInteger();
  private static final String VOTERS = "controller.quorum.voters";

  final SharedServer server;
  final CompletableFuture<ControllerServer> controller = new CompletableFuture<>();
  final Properties properties = new Properties();
  final int httpPort = freePort();

  /** Null unless the test derives its users from the listeners. */
  volatile LoginProxy loginProxy;

  private final Map<String, Integer> ports =
      new ConcurrentSkipListMap<>(String.CASE_INSENSITIVE_ORDER);

  NodeSetup(SharedServer server) {
    this.server = server;
  }

  KafkaConfig config() {
    return server.brokerConfig();
  }

  /** The test's own value for a key. */
  String original(String key, String fallback) {
    return text(config().originals().getOrDefault(key, fallback));
  }

  Integer port(String listener) {
    return ports.get(listener);
  }

  String controllerAddresses() {
    return properties.getProperty(VOTERS).replaceAll("\\d+@", "");
  }

  /** Ottla's brokers keep the metadata in one of their log directories. */
  String metadataDirectory() {
    String desired = config().metadataLogDir();
    if (original("process.roles", "").equals("controller")
        || config().logDirs().contains(desired)) {
      return desired;
    }
    return config().logDirs().get(0);
  }

  /** Runs once, before the node's first start. */
  void prepare() throws Exception {
    for (var entry : config().originals().entrySet()) {
      if (entry.getValue() != null && !entry.getKey().contains(" ")) {
        properties.put(entry.getKey(), text(entry.getValue()));
      }
    }

    choosePorts();
    if (properties.getProperty("process.roles").contains("controller")) {
      // The harness waits for every controller's port before it names the voters.
      int port = port(config().controllerListenerNames().get(0));
      controller.get().socketServerFirstBoundPortFuture().complete(port);
      writeBootstrapCheckpoint();
    }
    resolveVoters();
    prepareDirectories();
    replacePrincipalBuilder();
  }

  private void choosePorts() throws IOException {
    Matcher listener = LISTENER.matcher(properties.getProperty("listeners"));
    while (listener.find()) {
      String name = listener.group("name");
      ports.put(name, takePort(name, Integer.parseInt(listener.group("port"))));
    }

    for (String key : List.of("listeners", "advertised.listeners")) {
      if (properties.containsKey(key)) {
        Matcher unbound = UNBOUND_LISTENER.matcher(properties.getProperty(key));
        properties.put(key, unbound.replaceAll(match -> "$1://localhost:" + port(match.group(1))));
      }
    }
    properties.put("ottla.http.listener", "127.0.0.1:" + httpPort);
  }

  /** Closes the socket that the harness may have bound in advance, and returns its port. */
  private int takePort(String listener, int desired) throws IOException {
    if (desired == 0 && server.socketFactory() == ServerSocketFactory.INSTANCE) {
      return freePort();
    }
    var address = new InetSocketAddress("localhost", desired);
    try (var channel = server.socketFactory().openServerSocket(listener, address, 50, -1)) {
      return channel.socket().getLocalPort();
    }
  }

  /** A port below the kernel's ephemeral range. This JVM has its network namespace to itself. */
  private static int freePort() {
    return 10_000 + PORT_COUNT.getAndIncrement() % 20_000;
  }

  private void resolveVoters() throws Exception {
    if (!properties.getProperty(VOTERS, "").endsWith(":0")) {
      return;
    }
    var voters = new StringJoiner(",");
    for (var voter : server.controllerQuorumVotersFuture().get().entrySet()) {
      voters.add(voter.getKey() + "@localhost:" + voter.getValue().getPort());
    }
    properties.put(VOTERS, voters.toString());
  }

  private void prepareDirectories() throws IOException {
    if (!properties.containsKey("log.dirs") && !properties.containsKey("log.dir")) {
      properties.put("log.dirs", metadataDirectory());
    }
    properties.replace("metadata.log.dir", metadataDirectory());

    // The harness gives a node other directory ids than those that it has formatted.
    for (var directory : server.metaPropsEnsemble().logDirProps().entrySet()) {
      try (var writer = Files.newBufferedWriter(Path.of(directory.getKey(), "meta.properties"))) {
        directory.getValue().toProperties().store(writer, null);
      }
    }
  }

  /** Lowers the unreleased feature levels that the harness chooses to the released ones. */
  private void writeBootstrapCheckpoint() throws Exception {
    Map<String, Short> released = new HashMap<>();
    released.put(MetadataVersion.FEATURE_NAME, MetadataVersion.latestProduction().featureLevel());
    for (Feature feature : Feature.PRODUCTION_FEATURES) {
      released.put(feature.featureName(), feature.latestProduction());
    }

    Path file = Path.of(metadataDirectory(), "bootstrap.checkpoint");
    Files.deleteIfExists(file);
    try (var writer = BatchFileWriter.open(file)) {
      for (ApiMessageAndVersion entry : controller.get().bootstrapMetadata().records()) {
        ApiMessage message = entry.message();
        if (message instanceof FeatureLevelRecord feature) {
          short levelMax = released.getOrDefault(feature.name(), (short) 0);
          short level = (short) Math.min(feature.featureLevel(), levelMax);
          message = feature.duplicate().setFeatureLevel(level);
        }
        writer.append(new ApiMessageAndVersion(message, entry.version()));
      }
    }
  }

  /**
   * The authorizer's tests derive the user from the listener, with a Java class. Here a proxy in
   * front of the clients' listener logs in as that user.
   */
  private void replacePrincipalBuilder() throws IOException {
    String builder = properties.getProperty("principal.builder.class", "");
    if (!builder.endsWith("AbstractAuthorizerIntegrationTest$PrincipalBuilder")) {
      return;
    }
    properties.remove("principal.builder.class");
    properties.merge("super.users", "User:ANONYMOUS", (users, added) -> users + ";" + added);
    if (!ports.containsKey("CLIENT")) {
      return;
    }

    int hiddenPort = freePort();
    loginProxy = new LoginProxy(port("CLIENT"), hiddenPort);
    properties.putIfAbsent("advertised.listeners", properties.get("listeners"));
    replaceIn("listeners", ":" + port("CLIENT"), ":" + hiddenPort);
    replaceIn("listener.security.protocol.map", "CLIENT:PLAINTEXT", "CLIENT:SASL_PLAINTEXT");
    properties.put("listener.name.client.sasl.enabled.mechanisms", "PLAIN");
    properties.put("listener.name.client.plain.sasl.jaas.config", LoginProxy.JAAS_CONFIG);
  }

  private void replaceIn(String key, String from, String to) {
    properties.put(key, properties.getProperty(key).replace(from, to));
  }

  /** A config's value as a properties file has it. */
  private static String text(Object value) {
    if (value instanceof Collection<?> items) {
      return items.stream().map(NodeSetup::text).collect(Collectors.joining(","));
    }
    if (value instanceof Password password) {
      return password.value();
    }
    if (value instanceof Class<?> type) {
      return type.getName();
    }
    return String.valueOf(value);
  }
}

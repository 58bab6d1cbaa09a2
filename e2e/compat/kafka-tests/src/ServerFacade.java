package kafkatests;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LogOffsetMetadata;

/** The parts of Kafka's broker and controller that the tests' helpers use, backed by a node. */
final class ServerFacade {
  private static final Duration GRACE_MIN = Duration.ofSeconds(5);

  private final Node node;
  private final NodeSetup setup;
  private final MetadataLog metadata;
  private final SecurityFacades security;

  ServerFacade(Node node) {
    this.node = node;
    this.setup = node.setup;
    this.metadata = new MetadataLog(node);
    this.security = new SecurityFacades(setup, metadata);
  }

  Facade build() {
    var replicas = new ReplicaFacades(node, metadata);
    return new Facade()
        .action("startup", arguments -> node.start())
        .action("shutdown", this::shutDown)
        // The shutdown itself waits for the process.
        .action("awaitShutdown", arguments -> {})
        .getter("isShutdown", () -> !node.isRunning())
        .getter("brokerState", node::state)
        .getter("lifecycleManager", ServerFacade::lifecycleManager)
        .function("boundPort", this::boundPort)
        .getter("socketServer", this::socketServer)
        .getter("dataPlaneRequestProcessor", this::requestProcessor)
        .getter("groupCoordinator", ServerFacade::groupCoordinator)
        .getter("metadataCache", metadata::cache)
        .getter("loader", () -> new Facade().getter("lastAppliedOffset", metadata::lastOffset))
        .getter("raftManager", this::raftManager)
        .getter("controller", this::controller)
        .getter("authorizerPlugin", security::authorizer)
        .getter("credentialProvider", security::credentials)
        .getter("tokenCache", () -> security.credentials().tokenCache)
        .getter("logManager", replicas::logManager)
        .getter("replicaManager", replicas::replicaManager);
  }

  /** Kafka closes its logs even with a timeout of zero, so the process always gets some time. */
  private void shutDown(Object[] arguments) throws InterruptedException {
    Duration grace = arguments.length == 0 ? Node.STOP_LIMIT : (Duration) arguments[0];
    node.stop(grace.compareTo(GRACE_MIN) < 0 ? GRACE_MIN : grace);
  }

  /** A node's start returns only when it is unfenced. */
  private static Facade lifecycleManager() {
    return new Facade().getter("initialUnfenceFuture", () -> completedFuture(null));
  }

  private Integer boundPort(Object[] arguments) {
    return setup.port(((ListenerName) arguments[0]).value());
  }

  private Facade socketServer() {
    return new Facade().function("boundPort", this::boundPort).getter("config", setup::config);
  }

  private Facade requestProcessor() {
    return new Facade()
        .getter("metadataCache", metadata::cache)
        .getter("authorizerPlugin", security::authorizer)
        .getter("isConsumerGroupProtocolEnabled", this::hasConsumerProtocol)
        .getter("brokerId", node::id)
        .getter("clusterId", setup.server::clusterId);
  }

  private boolean hasConsumerProtocol() throws Exception {
    Map<String, Short> levels = metadata.image().features().finalizedVersions();
    String protocols = setup.original("group.coordinator.rebalance.protocols", "consumer");
    return levels.getOrDefault("group.version", (short) 0) > 0 && protocols.contains("consumer");
  }

  /** The tests create the offsets topic themselves, with these configs. */
  private static Facade groupCoordinator() {
    var configs = new Properties();
    configs.put("cleanup.policy", "compact");
    configs.put("compression.type", "producer");
    configs.put("segment.bytes", "104857600");
    return new Facade().getter("groupMetadataTopicConfigs", () -> configs);
  }

  private Facade raftManager() {
    Facade log =
        new Facade().getter("endOffset", () -> new LogOffsetMetadata(metadata.lastOffset() + 1));
    Facade client = new Facade().getter("leaderAndEpoch", metadata::leader);
    return new Facade()
        .getter("replicatedLog", () -> log)
        .getter("raftLog", () -> log)
        .getter("client", () -> client.as(KafkaRaftClient.class));
  }

  private Facade controller() {
    return new Facade()
        .getter("isActive", this::isActive)
        .getter("curClaimEpoch", () -> isActive() ? metadata.leader().epoch() : -1)
        .function("waitForReadyBrokers", arguments -> awaitBrokers((int) arguments[0]))
        .getter("findAllTopicIds", () -> completedFuture(topicIds()))
        .getter("findTopicIds", () -> completedFuture(topicIdResults()));
  }

  private boolean isActive() throws IOException {
    return metadata.leader().isLeader(node.id());
  }

  private CompletableFuture<Void> awaitBrokers(int count) throws Exception {
    while (node.isRunning() && unfencedBrokerCount() < count) {
      Thread.sleep(50);
    }
    return completedFuture(null);
  }

  private long unfencedBrokerCount() throws Exception {
    var brokers = metadata.image().cluster().brokers().values();
    return brokers.stream().filter(broker -> !broker.fenced()).count();
  }

  private Map<String, Uuid> topicIds() throws Exception {
    return new HashMap<>(metadata.image().topics().topicNameToIdView());
  }

  private Map<String, ResultOrError<Uuid>> topicIdResults() throws Exception {
    Map<String, ResultOrError<Uuid>> results = new HashMap<>();
    topicIds().forEach((name, id) -> results.put(name, ResultOrError.of(id)));
    return results;
  }
}

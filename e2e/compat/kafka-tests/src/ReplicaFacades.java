package kafkatests;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/** Kafka's partitions and logs, backed by a node's metadata, directories and metrics. */
record ReplicaFacades(Node node, MetadataLog metadata) {
  Facade replicaManager() {
    Facade.Function log = arguments -> log((TopicPartition) arguments[0]);
    Facade.Function partition = arguments -> partition((TopicPartition) arguments[0]);
    return new Facade()
        .getter("logManager", this::logManager)
        .function("getLog", log)
        .function("localLog", log)
        .function("localLogOrException", log)
        .function("onlinePartition", partition)
        .function("getPartitionOrException", partition);
  }

  Facade logManager() {
    Facade.Function log =
        arguments -> {
          boolean isFutureLog = arguments.length > 1 && arguments[1].equals(true);
          return isFutureLog ? null : log((TopicPartition) arguments[0]);
        };
    return new Facade().function("getLog", log).getter("liveLogDirs", this::logDirectories);
  }

  private List<File> logDirectories() {
    return node.setup.config().logDirs().stream().map(File::new).toList();
  }

  /** Returns null unless the node is running and has a replica. */
  private Partition partition(TopicPartition partition) throws Exception {
    PartitionRegistration state = registration(partition);
    if (state == null || !node.isRunning() || log(partition) == null) {
      return null;
    }

    boolean isLeader = state.leader == node.id();
    return new Facade()
        .getter("log", () -> log(partition))
        .getter("localLogOrException", () -> log(partition))
        .getter("isLeader", () -> isLeader)
        .getter("leaderLogIfLocal", () -> isLeader ? log(partition) : null)
        .getter("leaderIdIfLocal", () -> isLeader ? state.leader : null)
        .getter("leaderReplicaIdOpt", () -> state.leader)
        .getter("getLeaderEpoch", () -> state.leaderEpoch)
        .as(Partition.class);
  }

  /** Returns null unless the node has a replica, or still has its directory. */
  private UnifiedLog log(TopicPartition partition) throws Exception {
    PartitionRegistration state = registration(partition);
    boolean isReplica = state != null && Replicas.contains(state.replicas, node.id());
    Facade log =
        new Facade()
            .getter("logStartOffset", () -> metric("kafka_log_log_logstartoffset", partition))
            .getter("logEndOffset", () -> metric("kafka_log_log_logendoffset", partition));

    for (File parent : logDirectories()) {
      var directory = new File(parent, partition.toString());
      if (directory.exists()) {
        return log.getter("dir", () -> directory)
            .getter("parentDir", directory::getParent)
            .as(UnifiedLog.class);
      }
    }
    // Ottla creates a replica's directory with its first record.
    return isReplica ? log.as(UnifiedLog.class) : null;
  }

  private PartitionRegistration registration(TopicPartition partition) throws Exception {
    var topic = metadata.image().topics().getTopic(partition.topic());
    return topic == null ? null : topic.partitions().get(partition.partition());
  }

  /** Returns -1 if the node does not report the partition. */
  private long metric(String name, TopicPartition partition) throws IOException {
    URI endpoint = URI.create("http://127.0.0.1:" + node.setup.httpPort + "/metrics");
    try (var body = endpoint.toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name + "{"))
          .filter(line -> line.contains("topic=\"" + partition.topic() + '"'))
          .filter(line -> line.contains("partition=\"" + partition.partition() + '"'))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .findAny()
          .orElse(-1);
    }
  }
}

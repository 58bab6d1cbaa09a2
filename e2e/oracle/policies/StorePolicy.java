import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** The policy `store` of steps.yaml, for Apache Kafka. */
public final class StorePolicy implements CreateTopicPolicy {
    @Override
    public void validate(RequestMetadata topic) {
        if (!topic.topic().startsWith("store.")) {
            return;
        }

        int partitions = topic.numPartitions() == null ? topic.replicasAssignments().size() : topic.numPartitions();
        long retentionMs = Long.parseLong(topic.configs().getOrDefault("retention.ms", "604800000"));
        if (!topic.topic().matches("store\\.[a-z]+") || partitions > 3 || retentionMs < 0 || retentionMs > 86_400_000) {
            throw new PolicyViolationException("the topic violates policy 'store'");
        }
    }

    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public void close() {}
}

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A member of a consumer group that polls on its own thread. */
final class Member implements ConsumerRebalanceListener {
    private final Thread thread;
    private volatile boolean isLeaving;
    private volatile String failure;
    private volatile ConsumerGroupMetadata metadata;
    private volatile List<Integer> partitions = List.of();

    /** Subscribes to `topic`, which is a regular expression if `isPattern`. */
    Member(Map<String, Object> config, String topic, boolean isPattern) {
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        if (isPattern) {
            consumer.subscribe(new SubscriptionPattern(topic), this);
        } else {
            consumer.subscribe(List.of(topic), this);
        }
        metadata = consumer.groupMetadata();
        thread = new Thread(() -> {
            try (consumer) {
                while (!isLeaving) {
                    consumer.poll(Duration.ofMillis(200));
                    partitions = consumer.assignment().stream().map(TopicPartition::partition).sorted().toList();
                    metadata = consumer.groupMetadata();
                }
            } catch (RuntimeException error) {
                failure = error.toString();
            }
        });
        thread.start();
    }

    /** Fails if the member has ever failed or been fenced. */
    ConsumerGroupMetadata metadata() {
        if (failure != null) {
            throw new IllegalStateException("member " + metadata.memberId() + " failed: " + failure);
        }
        return metadata;
    }

    List<Integer> partitions() {
        return partitions;
    }

    void leave() throws InterruptedException {
        isLeaving = true;
        thread.join(TimeUnit.MINUTES.toMillis(2));
        metadata();
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> assigned) {}

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}

    @Override
    public void onPartitionsLost(Collection<TopicPartition> lost) {
        failure = "it was fenced, and lost " + lost;
    }
}

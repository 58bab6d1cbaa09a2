import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A consumer with the default settings, which reads partitions from their start. */
final class SteadyReader {
  private final AtomicLong recordCount = new AtomicLong();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  SteadyReader(String bootstrap, List<TopicPartition> partitions) {
    var thread = new Thread(() -> consume(bootstrap, partitions));
    thread.setUncaughtExceptionHandler((failed, error) -> failure.set(error));
    thread.start();
  }

  /** The records read so far. Fails if the consumer has. */
  long recordCount() {
    if (failure.get() != null) {
      throw new IllegalStateException("the consumer has failed: " + failure.get());
    }
    return recordCount.get();
  }

  private void consume(String bootstrap, List<TopicPartition> partitions) {
    var bytes = new ByteArrayDeserializer();
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      while (true) {
        recordCount.addAndGet(consumer.poll(Duration.ofSeconds(1)).count());
      }
    }
  }
}

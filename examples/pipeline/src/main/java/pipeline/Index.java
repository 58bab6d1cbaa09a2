package pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Indexes the events in OpenSearch.
 *
 * <p>It commits offsets only after each event is a document or a dead letter, so a crash repeats
 * events and loses none. A repeated event replaces its document, because the id is the event's.
 */
final class Index {
  private Index() {}

  public static void main(String[] arguments) throws Exception {
    Properties config = Settings.kafka();
    config.put("group.id", "wiki-index");
    config.put("enable.auto.commit", "false");
    config.put("auto.offset.reset", "earliest");
    config.put("isolation.level", "read_committed");
    config.put("session.timeout.ms", 10_000);
    var search = new OpenSearch();
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(config, bytes, bytes);
        var producer =
            new KafkaProducer<>(
                Settings.kafka(), new StringSerializer(), new ByteArraySerializer())) {
      consumer.subscribe(List.of(Settings.CHANGES));
      while (true) {
        List<ConsumerRecord<byte[], byte[]>> parsed = new ArrayList<>();
        List<Change> changes = new ArrayList<>();
        List<Future<?>> deadLetters = new ArrayList<>();
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          try {
            changes.add(Change.parse(record.value()));
            parsed.add(record);
          } catch (IOException error) {
            deadLetters.add(producer.send(deadLetter(record, error.getMessage())));
          }
        }
        for (var refusal : search.index(changes).entrySet()) {
          var record = parsed.get(refusal.getKey());
          deadLetters.add(producer.send(deadLetter(record, refusal.getValue())));
        }
        for (var sent : deadLetters) {
          sent.get();
        }
        try {
          consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException error) {
          System.err.println("the partitions' next owner repeats these events: " + error);
        }
      }
    }
  }

  /** Its key is the event's place, so compaction removes one that was repeated. */
  private static ProducerRecord<String, byte[]> deadLetter(
      ConsumerRecord<byte[], byte[]> record, String reason) {
    String place = record.topic() + "-" + record.partition() + "@" + record.offset();
    byte[] value = record.value() == null ? new byte[0] : record.value();
    var letter = new ProducerRecord<>(Settings.DEAD_LETTERS, place, value);
    letter.headers().add("error", "%.1000s".formatted(reason).getBytes(UTF_8));
    return letter;
  }
}

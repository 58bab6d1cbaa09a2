package pipeline;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes the events of a stream to Kafka.
 *
 * <p>Idempotence keeps the producer's retries from writing an event twice. For a restart that is
 * not enough, so each transaction also holds the id of its last event.
 */
final class Ingest {
  private static final String WIKIMEDIA = "https://stream.wikimedia.org/v2/stream/recentchange";

  private Ingest() {}

  public static void main(String[] arguments) throws Exception {
    // Whatever fails ends the process; its next start continues from the last commit.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, error) -> {
          error.printStackTrace();
          System.exit(1);
        });
    Properties config = Settings.kafka();
    config.put("enable.idempotence", "true");
    config.put("transactional.id", "wiki-ingest");
    config.put("compression.type", "zstd");
    config.put("batch.size", 128 * 1024);
    config.put("linger.ms", 50);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    producer.initTransactions(); // Aborts what an earlier process left open.

    String source = Settings.get("SOURCE_URL", WIKIMEDIA);
    var stream = new EventStream(URI.create(source).toURL(), lastId(source));
    new Thread(stream::readForever).start();
    while (true) {
      List<EventStream.Event> events = new ArrayList<>(List.of(stream.events.take()));
      Thread.sleep(200); // Lets a batch gather.
      stream.events.drainTo(events);
      producer.beginTransaction();
      for (var event : events) {
        producer.send(new ProducerRecord<>(Settings.CHANGES, event.data()));
      }
      String id = events.get(events.size() - 1).id();
      producer.send(new ProducerRecord<>(Settings.POSITION, 0, source, id));
      producer.commitTransaction(); // Fails if any record has.
    }
  }

  /** The id of the last event of this source that was committed; empty at the first start. */
  private static String lastId(String source) throws Exception {
    Properties config = Settings.kafka();
    config.put("isolation.level", "read_committed");
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(config, text, text)) {
      var partition = new TopicPartition(Settings.POSITION, 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      String id = "";
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofMillis(200))) {
          id = source.equals(record.key()) ? record.value() : id;
        }
      }
      return id == null ? "" : id;
    }
  }
}

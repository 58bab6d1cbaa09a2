import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The application of kafka-clients; see README.md. */
public final class Application {
  private static final long PAUSE_MS = 200;

  /** Produces or consumes until it is killed. */
  public static void main(String[] arguments) throws InterruptedException {
    if (arguments[0].equals("produce")) {
      produce(arguments[1], arguments[2]);
    } else if (arguments[0].equals("read")) {
      read(arguments[1], arguments[3]);
    } else {
      consume(arguments[1], arguments[2]);
    }
  }

  private static void produce(String bootstrap, String topic) throws InterruptedException {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());

    while (true) {
      String value = Long.toString(System.currentTimeMillis());
      try {
        producer.send(new ProducerRecord<>(topic, value)).get();
        System.out.println("record " + value);
      } catch (ExecutionException | KafkaException error) {
        System.out.println("error " + error);
      }
      Thread.sleep(PAUSE_MS);
    }
  }

  private static void consume(String bootstrap, String group) throws InterruptedException {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", group);
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));

    while (true) {
      try {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println("record " + record.offset());
        }
      } catch (KafkaException error) {
        System.out.println("error " + error);
        Thread.sleep(PAUSE_MS);
      }
    }
  }

  private static void read(String bootstrap, String topic) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    var partitions = List.of(new TopicPartition(topic, 0));
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);

    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.println("record " + record.offset());
      }
    }
  }
}

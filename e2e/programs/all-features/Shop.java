import java.io.FileReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * One application of a shop. It writes the id of each order that it has finished to a journal, and
 * stops at the end of its standard input. An unexpected error ends it.
 */
public record Shop(Properties config, PrintStream journal, Future<byte[]> input) {
  private static final String ORDERS = "shop.orders";
  private static final StringDeserializer TEXT = new StringDeserializer();
  private static final Duration PAUSE = Duration.ofMillis(300);
  private static final int ABORT_EVERY = 4;

  /** The arguments are the application, client properties, a journal, a prefix and a schema id. */
  public static void main(String[] arguments) throws Exception {
    var config = new Properties();
    try (var file = new FileReader(arguments[1], StandardCharsets.UTF_8)) {
      config.load(file);
    }
    var input = new FutureTask<>(System.in::readAllBytes);
    var reader = new Thread(input);
    reader.setDaemon(true);
    reader.start();
    var shop = new Shop(config, new PrintStream(arguments[2], StandardCharsets.UTF_8), input);
    switch (arguments[0]) {
      case "ordering" -> shop.order(arguments[3], Integer.parseInt(arguments[4]));
      case "billing" -> shop.bill();
      case "shipping" -> shop.ship();
      case "clicking" -> new Clicks(config, shop.journal, input).write();
      case "counting" -> new Clicks(config, shop.journal, input).read();
      default -> throw new IllegalArgumentException("unknown application " + arguments[0]);
    }
  }

  /** An idempotent producer. A value is an Avro record with the id, in Confluent's framing. */
  private void order(String prefix, int schemaId) throws Exception {
    try (var producer = newProducer()) {
      for (int number = 0; !input.isDone(); number++) {
        String id = prefix + "-" + number;
        var value = ByteBuffer.allocate(6 + id.length()).put((byte) 0).putInt(schemaId);
        value.put((byte) (2 * id.length())).put(id.getBytes(StandardCharsets.UTF_8));
        producer.send(new ProducerRecord<>(ORDERS, id, value.array())).get();
        journal.println(id);
        Thread.sleep(50);
      }
    }
  }

  /** Writes one invoice for each order exactly once, between aborted transactions. */
  private void bill() throws InterruptedException {
    config.put("group.id", "shop.billing");
    config.put("group.protocol", "consumer");
    config.put("transactional.id", "shop.billing");
    config.put("auto.offset.reset", "earliest");
    config.put("enable.auto.commit", "false");
    try (var producer = newProducer();
        var consumer = new KafkaConsumer<>(config, TEXT, TEXT)) {
      producer.initTransactions();
      consumer.subscribe(List.of(ORDERS));
      for (int round = 0; !input.isDone(); round++) {
        Thread.sleep(PAUSE.toMillis());
        var orders = consumer.poll(PAUSE);
        if (orders.isEmpty()) {
          continue;
        }
        producer.beginTransaction();
        try {
          for (var order : orders) {
            producer.send(new ProducerRecord<>("shop.invoices", order.key(), new byte[0]));
          }
          producer.flush();
          producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
          if (round % ABORT_EVERY != 0) {
            producer.commitTransaction();
            orders.forEach(order -> journal.println(order.key()));
            continue;
          }
        } catch (CommitFailedException | TransactionAbortableException error) {
          error.printStackTrace();
        }
        producer.abortTransaction();
        for (var partition : orders.partitions()) {
          consumer.seek(partition, orders.records(partition).get(0).offset());
        }
      }
    }
  }

  /** A member of a share group, which rejects every hundredth order. */
  private void ship() throws InterruptedException {
    config.put("group.id", "shop.shipping");
    config.put("share.acknowledgement.mode", "explicit");
    try (var consumer = new KafkaShareConsumer<>(config, TEXT, TEXT)) {
      consumer.subscribe(List.of(ORDERS));
      while (!input.isDone()) {
        for (var order : consumer.poll(PAUSE)) {
          journal.println(order.key());
          boolean isRejected = order.key().endsWith("00");
          consumer.acknowledge(order, isRejected ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
        }
        consumer.commitSync();
        Thread.sleep(PAUSE.toMillis());
      }
    }
  }

  private KafkaProducer<String, byte[]> newProducer() {
    return new KafkaProducer<>(config, new StringSerializer(), new ByteArraySerializer());
  }
}

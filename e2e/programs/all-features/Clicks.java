import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A load of 1 MB/s on a topic with a short retention. A value follows from its partition and its
 * offset, so a lost, repeated or changed record ends the reader. Both sides write to their journal
 * how many records they have finished.
 */
record Clicks(Properties config, PrintStream journal, Future<byte[]> input) {
  private static final String TOPIC = "shop.clicks";
  private static final int PARTITION_COUNT = 6;
  private static final int VALUE_BYTES = 1000;
  private static final int ROUND_RECORDS = 250;
  private static final long ROUND_MS = 250;

  /** By this age, a record has been through a fault, and has usually left the brokers' disks. */
  private static final long READ_DELAY_MS = 60_000;

  /** Catches up after an outage, so that the amount does not depend on the faults. */
  void write() throws Exception {
    var bytes = new ByteArraySerializer();
    config.put("batch.size", "65536");
    try (var producer = new KafkaProducer<>(config, bytes, bytes)) {
      long count = 0;
      for (long dueMs = System.currentTimeMillis(); !input.isDone(); dueMs += ROUND_MS) {
        Thread.sleep(Math.max(0, dueMs - System.currentTimeMillis()));

        var results = new ArrayList<Future<RecordMetadata>>();
        while (results.size() < ROUND_RECORDS) {
          int partition = (int) (count % PARTITION_COUNT);
          results.add(producer.send(new ProducerRecord<>(TOPIC, partition, null, value(count))));
          count++;
        }

        for (var result : results) {
          result.get();
        }
        journal.println(count);
      }
    }
  }

  void read() {
    var bytes = new ByteArrayDeserializer();
    var partitions =
        IntStream.range(0, PARTITION_COUNT).mapToObj(it -> new TopicPartition(TOPIC, it)).toList();
    config.put("auto.offset.reset", "none");
    try (var consumer = new KafkaConsumer<>(config, bytes, bytes)) {
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));

      long[] nextOffsets = new long[PARTITION_COUNT];
      long[] dueMs = new long[PARTITION_COUNT];
      while (!input.isDone()) {
        // Each partition pauses by itself. A sleep would keep the others from catching up.
        long nowMs = System.currentTimeMillis();
        consumer.resume(partitions);
        consumer.pause(partitions.stream().filter(it -> dueMs[it.partition()] > nowMs).toList());

        for (var click : consumer.poll(Duration.ofMillis(ROUND_MS))) {
          dueMs[click.partition()] = click.timestamp() + READ_DELAY_MS;

          long offset = nextOffsets[click.partition()]++;
          byte[] expected = value(offset * PARTITION_COUNT + click.partition());
          if (click.offset() != offset || !Arrays.equals(click.value(), expected)) {
            throw new IllegalStateException("not what was written at " + offset + ": " + click);
          }
        }
        journal.println(Arrays.stream(nextOffsets).sum());
      }
    }
  }

  private static byte[] value(long number) {
    var value = new byte[VALUE_BYTES];
    new Random(number).nextBytes(value);
    return value;
  }
}

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** One producer of JSON events, and perhaps a consumer that times them. */
final class EventLoad {
  /**
   * Records are due at {@code perSecond} by the clock, or back to back if that is 0. They have
   * {@code keys} distinct keys, or none if that is 0. The latencies omit the first {@code
   * leadInRecords}, during which the clients connect.
   */
  record Plan(
      int records,
      int leadInRecords,
      int recordBytes,
      int keys,
      int perSecond,
      boolean consumes,
      Map<String, String> producer) {}

  /** Latencies run from the time at which a record was due, for each of the quantiles. */
  record Result(double seconds, double[] ackMs, double[] endToEndMs, List<Delay> delays) {}

  /** The slowest record of a series of slow ones. The times count from the Unix epoch. */
  record Delay(double dueMs, double receivedMs) {}

  private static final double[] QUANTILES = {0.5, 0.9, 0.99, 0.999};
  private static final long SLOW_NANOS = 20_000_000;
  private static final int EVENT_COUNT = 8192;
  private static final String[] KINDS = {"view", "click", "search", "cart", "order", "refund"};
  private static final String ITEM =
      "{\"id\":\"%x\",\"kind\":\"%s\",\"price\":%d,\"currency\":\"EUR\",\"status\":\"accepted\"},";

  private EventLoad() {}

  static Result run(String bootstrap, List<TopicPartition> partitions, Plan plan) throws Exception {
    Map<String, Object> settings =
        new HashMap<>(Map.of("bootstrap.servers", bootstrap, "enable.metrics.push", false));
    settings.putAll(plan.producer());
    byte[][] events = events(plan.recordBytes());
    long[] acks = new long[plan.records()];
    var failure = new AtomicReference<Exception>();
    var received = plan.consumes() ? consume(bootstrap, partitions, plan.records()) : null;
    String topic = partitions.get(0).topic();
    var bytes = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(settings, bytes, bytes)) {
      producer.partitionsFor(topic);
      final long startMs = System.currentTimeMillis();
      long start = System.nanoTime();
      for (int index = 0; index < plan.records(); index++) {
        long due =
            plan.perSecond() == 0
                ? System.nanoTime()
                : start + index * 1_000_000_000L / plan.perSecond();
        while (System.nanoTime() < due) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        byte[] value = events[index % EVENT_COUNT];
        if (plan.consumes()) {
          value = ByteBuffer.wrap(value.clone()).putLong(due).putInt(index).array();
        }
        byte[] key =
            plan.keys() == 0 ? null : ByteBuffer.allocate(4).putInt(index % plan.keys()).array();
        int slot = index;
        producer.send(
            new ProducerRecord<>(topic, key, value),
            (place, error) -> {
              acks[slot] = System.nanoTime() - due;
              failure.compareAndSet(null, error);
            });
      }
      producer.flush();
      if (failure.get() != null) {
        throw failure.get();
      }
      long[] delays = received == null ? acks : received.get();
      double seconds = (System.nanoTime() - start) / 1e9;
      List<Delay> slowest = plan.perSecond() == 0 ? List.of() : slowest(delays, plan, startMs);
      int first = plan.leadInRecords();
      return new Result(seconds, quantiles(acks, first), quantiles(delays, first), slowest);
    }
  }

  /** Returns once the consumer is at the ends of the partitions. */
  private static CompletableFuture<long[]> consume(
      String bootstrap, List<TopicPartition> partitions, int count) {
    // On loopback, the default buffer drops segments, which are sent again after 200 ms.
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", bootstrap,
            "enable.metrics.push", false,
            "receive.buffer.bytes", -1);
    var bytes = new ByteArrayDeserializer();
    var consumer = new KafkaConsumer<>(settings, bytes, bytes);
    consumer.assign(partitions);
    partitions.forEach(consumer::position);
    return CompletableFuture.supplyAsync(
        () -> {
          long[] delays = new long[count];
          long deadline = System.nanoTime() + BenchmarkClients.LIMIT.toNanos();
          try (consumer) {
            for (int index = 0; index < count; ) {
              if (System.nanoTime() > deadline) {
                throw new IllegalStateException("received " + index + " of " + count + " records");
              }
              for (var record : consumer.poll(Duration.ofMillis(100))) {
                var value = ByteBuffer.wrap(record.value());
                delays[value.getInt(Long.BYTES)] = System.nanoTime() - value.getLong();
                index++;
              }
            }
          }
          return delays;
        });
  }

  /** A series lasts while slow records are due before its slowest one is received. */
  private static List<Delay> slowest(long[] nanos, Plan plan, long startMs) {
    List<Delay> delays = new ArrayList<>();
    for (int index = plan.leadInRecords(); index < nanos.length; index++) {
      if (nanos[index] <= SLOW_NANOS) {
        continue;
      }
      double dueMs = startMs + index * 1e3 / plan.perSecond();
      var delay = new Delay(dueMs, dueMs + nanos[index] / 1e6);
      Delay last = delays.isEmpty() ? null : delays.get(delays.size() - 1);
      if (last == null || dueMs > last.receivedMs()) {
        delays.add(delay);
      } else if (nanos[index] / 1e6 > last.receivedMs() - last.dueMs()) {
        delays.set(delays.size() - 1, delay);
      }
    }
    return delays;
  }

  /** Sorts its argument. */
  private static double[] quantiles(long[] nanos, int first) {
    Arrays.sort(nanos, first, nanos.length);
    return Arrays.stream(QUANTILES)
        .map(share -> nanos[first + (int) ((nanos.length - first) * share)] / 1e6)
        .toArray();
  }

  /** Fixed field names, and values of which some repeat and some are random. */
  static byte[][] events(int size) {
    var random = new SplittableRandom(0);
    byte[][] events = new byte[EVENT_COUNT][];
    for (int index = 0; index < EVENT_COUNT; index++) {
      var text = new StringBuilder("{\"items\":[");
      while (text.length() < size) {
        text.append(
            ITEM.formatted(
                random.nextLong(), KINDS[random.nextInt(KINDS.length)], random.nextInt(10_000)));
      }
      events[index] = text.substring(0, size).getBytes(StandardCharsets.UTF_8);
    }
    return events;
  }
}

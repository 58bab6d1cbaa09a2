import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Producers that write until they are stopped, while the benchmark takes samples. */
final class SteadyLoad {
  /**
   * All producers together send {@code perSecond} records by the clock; 0 means back to back. With
   * 0 {@code keys}, the records have none.
   */
  record Plan(
      String topic,
      int producers,
      int recordBytes,
      int perSecond,
      int keys,
      Map<String, String> settings) {}

  /** The records acknowledged since the last sample. Latency counts from when one was due. */
  record Sample(long records, double seconds, double p50Ms, double p99Ms, double maxMs) {}

  /** A paced producer that woke up for each record would take much of a core. */
  private static final long SLEEP_NANOS_MIN = 1_000_000;

  /** Each bucket of the histogram is 1% wider than the one before it, from one microsecond. */
  private static final double BUCKET_GROWTH = Math.log(1.01);

  private static final int BUCKET_COUNT = 2400;

  private final Plan plan;
  private final byte[][] events;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLongArray latencies = new AtomicLongArray(BUCKET_COUNT);
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private volatile boolean isStopping;
  private long lastSampleNanos = System.nanoTime();

  SteadyLoad(String bootstrap, Plan plan) {
    this.plan = plan;
    events = EventLoad.events(plan.recordBytes());

    Map<String, Object> settings =
        new HashMap<>(Map.of("bootstrap.servers", bootstrap, "enable.metrics.push", false));
    settings.putAll(plan.settings());
    for (int index = 0; index < plan.producers(); index++) {
      var thread = new Thread(() -> produce(settings));
      thread.setUncaughtExceptionHandler((failed, error) -> failure.compareAndSet(null, error));
      thread.start();
      threads.add(thread);
    }
  }

  /** Fails if any record has failed. Without records, the latencies are zero. */
  Sample sample() {
    checkFailure();

    long[] counts = new long[BUCKET_COUNT];
    long records = 0;
    for (int bucket = 0; bucket < BUCKET_COUNT; bucket++) {
      counts[bucket] = latencies.getAndSet(bucket, 0);
      records += counts[bucket];
    }

    long now = System.nanoTime();
    double seconds = (now - lastSampleNanos) / 1e9;
    lastSampleNanos = now;
    return new Sample(
        records,
        seconds,
        latencyMs(counts, records / 2),
        latencyMs(counts, records * 99 / 100),
        latencyMs(counts, Math.max(records - 1, 0)));
  }

  /** Waits until all records are acknowledged. */
  void stop() throws InterruptedException {
    isStopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
    checkFailure();
  }

  private void produce(Map<String, Object> settings) {
    var bytes = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(settings, bytes, bytes)) {
      producer.partitionsFor(plan.topic());

      long start = System.nanoTime();
      for (long index = 0; !isStopping; index++) {
        long due = waitUntilDue(start, index);
        byte[] value = events[(int) (index % events.length)];
        byte[] key =
            plan.keys() == 0 ? null : ByteBuffer.allocate(8).putLong(index % plan.keys()).array();
        producer.send(
            new ProducerRecord<>(plan.topic(), key, value), (place, error) -> count(due, error));
      }
    }
  }

  private long waitUntilDue(long start, long index) {
    if (plan.perSecond() == 0) {
      return System.nanoTime();
    }

    long due = start + index * plan.producers() * 1_000_000_000L / plan.perSecond();
    while (System.nanoTime() < due) {
      LockSupport.parkNanos(Math.max(due - System.nanoTime(), SLEEP_NANOS_MIN));
    }
    return due;
  }

  private void count(long due, Exception error) {
    if (error != null) {
      failure.compareAndSet(null, error);
      return;
    }

    double micros = Math.max((System.nanoTime() - due) / 1e3, 1);
    int bucket = (int) (Math.log(micros) / BUCKET_GROWTH);
    latencies.incrementAndGet(Math.min(bucket, BUCKET_COUNT - 1));
  }

  private void checkFailure() {
    if (failure.get() != null) {
      throw new IllegalStateException("a producer has failed: " + failure.get());
    }
  }

  /** The upper end of the bucket that holds the latency of this rank, which counts from zero. */
  private static double latencyMs(long[] counts, long rank) {
    long passed = 0;
    for (int bucket = 0; bucket < BUCKET_COUNT; bucket++) {
      passed += counts[bucket];
      if (passed > rank) {
        return Math.exp((bucket + 1) * BUCKET_GROWTH) / 1e3;
      }
    }
    return 0;
  }
}

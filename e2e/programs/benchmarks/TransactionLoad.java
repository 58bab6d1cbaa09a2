import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Transactional producers, and a `read_committed` consumer that must receive exactly the committed records. */
final class TransactionLoad {
    /**
     * One run, which ends after `millis` or after `commits` transactions, whichever comes first. Transactions start at
     * `perSecond` by the clock, or back to back if that is 0.
     */
    record Plan(int producers, int recordsEach, int perSecond, long millis, long commits) {}

    /** A commit time is that of `commitTransaction` alone. A transaction time starts when the transaction was due. */
    record Result(int commits, double seconds, Percentiles commitMs, Percentiles transactionMs) {}

    record Percentiles(double p50, double p99, double max) {
        static Percentiles of(long[] nanos) {
            Arrays.sort(nanos);
            return new Percentiles(nanos[nanos.length / 2] / 1e6, nanos[(int) (nanos.length * 99L / 100)] / 1e6,
                nanos[nanos.length - 1] / 1e6);
        }
    }

    /** The values of `System.nanoTime` during one transaction. */
    private record Timing(long due, long flushed, long committed) {}

    private final List<TopicPartition> partitions;
    private final List<Producer<byte[], byte[]>> producers = new ArrayList<>();
    private final Consumer<byte[], byte[]> consumer;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final byte[] value;

    /** Each producer first aborts a transaction, so that the count is wrong if the consumer gets aborted records. */
    TransactionLoad(String bootstrap, List<TopicPartition> partitions, int producerCount, int recordBytes) {
        this.partitions = partitions;
        value = new byte[recordBytes];
        new Random(0).nextBytes(value);
        for (int number = 0; number < producerCount; number++) {
            Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", "bench-" + number,
                "linger.ms", 5, "batch.size", 16384, "enable.metrics.push", false);
            Producer<byte[], byte[]> producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
            producers.add(producer);
            producer.initTransactions();
            write(producer, partitions.size(), new byte[0]);
            producer.abortTransaction();
        }
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed",
            "auto.offset.reset", "earliest", "enable.metrics.push", false);
        consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(partitions);
    }

    /** Returns when the consumer has received everything that the run committed. */
    Result run(Plan plan) throws Exception {
        long start = System.nanoTime();
        List<Future<List<Timing>>> running = new ArrayList<>();
        for (int number = 0; number < plan.producers; number++) {
            int own = number;
            running.add(threads.submit(() -> produce(plan, own, start)));
        }
        long received = 0;
        while (!running.stream().allMatch(Future::isDone)) {
            received += poll();
        }
        List<Timing> timings = new ArrayList<>();
        for (Future<List<Timing>> producer : running) {
            timings.addAll(producer.get());
        }
        long expected = (long) timings.size() * plan.recordsEach;
        long deadline = System.nanoTime() + BenchmarkClients.LIMIT.toNanos();
        while ((received < expected || hasLag()) && System.nanoTime() < deadline) {
            received += poll();
        }
        if (received != expected) {
            throw new IllegalStateException("the consumer received " + received + " records, but " + expected + " were committed");
        }
        long end = timings.stream().mapToLong(Timing::committed).max().orElseThrow();
        return new Result(timings.size(), (end - start) / 1e9,
            Percentiles.of(timings.stream().mapToLong(timing -> timing.committed - timing.flushed).toArray()),
            Percentiles.of(timings.stream().mapToLong(timing -> timing.committed - timing.due).toArray()));
    }

    /** Runs the share of one producer, which is at least one transaction. */
    private List<Timing> produce(Plan plan, int number, long start) {
        Producer<byte[], byte[]> producer = producers.get(number);
        List<Timing> timings = new ArrayList<>();
        for (long serial = number; ; serial += plan.producers) {
            long due = plan.perSecond == 0 ? System.nanoTime() : start + serial * 1_000_000_000L / plan.perSecond;
            if (!timings.isEmpty() && (serial >= plan.commits || (due - start) / 1_000_000 >= plan.millis)) {
                return timings;
            }
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            write(producer, plan.recordsEach, value);
            long flushed = System.nanoTime();
            // Throws if any record of the transaction failed.
            producer.commitTransaction();
            timings.add(new Timing(due, flushed, System.nanoTime()));
        }
    }

    /** Begins a transaction, and writes records to each partition in turn. */
    private void write(Producer<byte[], byte[]> producer, int count, byte[] value) {
        producer.beginTransaction();
        for (int index = 0; index < count; index++) {
            TopicPartition partition = partitions.get(index % partitions.size());
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, value));
        }
        producer.flush();
    }

    private int poll() {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(20));
        for (ConsumerRecord<byte[], byte[]> record : records) {
            if (record.value().length == 0) {
                throw new IllegalStateException("the consumer received an aborted record: " + record);
            }
        }
        return records.count();
    }

    private boolean hasLag() {
        return partitions.stream().anyMatch(partition -> consumer.currentLag(partition).orElse(1) > 0);
    }
}

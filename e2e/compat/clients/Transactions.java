import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Commits, aborts and fences transactions on a topic with two partitions, and prints what other clients then see.
 * Arguments: the bootstrap servers and the topic, which is also the transactional id and the group.
 */
public final class Transactions {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String LAST = "last";

    private final String servers;
    private final String name;
    private final List<TopicPartition> partitions;

    private Transactions(String servers, String name) {
        this.servers = servers;
        this.name = name;
        this.partitions = List.of(new TopicPartition(name, 0), new TopicPartition(name, 1));
    }

    public static void main(String[] arguments) {
        try {
            new Transactions(arguments[0], arguments[1]).run();
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private void run() throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", servers));
                var reader = consumer("read_committed");
                var first = producer();
                var second = producer()) {
            var group = reader.groupMetadata();
            first.initTransactions();
            write(first, "committed", group, 1);
            first.commitTransaction();
            write(first, "aborted", group, 2);
            first.abortTransaction();
            write(first, "fenced", group, 3);
            var open = admin.describeTransactions(List.of(name)).description(name).get();
            System.out.println("open: " + open.state() + " in " + open.topicPartitions().size() + " partitions");

            second.initTransactions();
            try {
                first.commitTransaction();
                System.out.println("old producer: committed");
            } catch (ProducerFencedException | InvalidProducerEpochException expected) {
                System.out.println("old producer: fenced");
            }
            System.out.println("offset: " + reader.committed(Set.copyOf(partitions)).get(partitions.get(0)).offset());
            write(second, LAST, group, 4);
            second.commitTransaction();

            System.out.println("read_committed: " + read(reader));
            try (var uncommitted = consumer("read_uncommitted")) {
                System.out.println("read_uncommitted: " + read(uncommitted));
            }
            var listed = admin.listTransactions().all().get().stream();
            System.out.println("listed: " + listed.anyMatch(listing -> listing.transactionalId().equals(name)));
        }
    }

    /** Begins a transaction with one record in each partition, and an offset. */
    private void write(KafkaProducer<String, String> producer, String value, ConsumerGroupMetadata group, long offset) {
        producer.beginTransaction();
        partitions.forEach(partition -> producer.send(new ProducerRecord<>(name, partition.partition(), null, value)));
        producer.sendOffsetsToTransaction(Map.of(partitions.get(0), new OffsetAndMetadata(offset)), group);
        producer.flush();
    }

    /** The distinct sequences of values in the partitions, each up to its last record. */
    private String read(KafkaConsumer<String, String> consumer) throws TimeoutException {
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        List<List<String>> values = List.of(new ArrayList<>(), new ArrayList<>());
        Instant deadline = Instant.now().plus(TIMEOUT);
        while (!values.stream().allMatch(partition -> partition.contains(LAST))) {
            if (Instant.now().isAfter(deadline)) {
                throw new TimeoutException("received only " + values);
            }
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.get(record.partition()).add(record.value()));
        }
        return String.join(" | ", new TreeSet<>(values.stream().map(partition -> String.join(" ", partition)).toList()));
    }

    private KafkaProducer<String, String> producer() {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "transactional.id", name);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(String isolationLevel) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", servers, "group.id", name, "isolation.level", isolationLevel, "enable.auto.commit", false);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The bank's topics in one cluster. Values are JSON, and a record's key is the account that chooses its partition. */
record Bank(String bootstrap) {
    static final String ORDERS = "transfer-orders";
    static final String DEBITS = "debits";
    static final String CREDITS = "credits";
    static final String BALANCES = "balances";

    /** How long anything may wait for the brokers. */
    static final Duration LIMIT = Duration.ofSeconds(120);
    static final Duration POLL = Duration.ofMillis(20);

    private static final ObjectMapper JSON = new ObjectMapper();

    record Order(long id, int payer, int payee, long amount) {}

    /** A debit or a credit. */
    record Entry(long order, int account, long amount) {}

    record Balance(int account, long amount) {}

    static ProducerRecord<String, String> record(String topic, int account, Object value) throws JsonProcessingException {
        return new ProducerRecord<>(topic, Integer.toString(account), JSON.writeValueAsString(value));
    }

    static <T> T parse(ConsumerRecord<String, String> record, Class<T> type) throws JsonProcessingException {
        return JSON.readValue(record.value(), type);
    }

    Producer<String, String> producer(Map<String, Object> more) {
        return new KafkaProducer<>(settings(more), new StringSerializer(), new StringSerializer());
    }

    /** The consumer reads only committed records, and fails at an offset that its partition does not have. */
    Consumer<String, String> consumer(Map<String, Object> more) {
        Map<String, Object> settings = settings(Map.of("isolation.level", "read_committed", "auto.offset.reset", "none",
                "enable.auto.commit", false, "allow.auto.create.topics", false, "fetch.max.wait.ms", 50));
        settings.putAll(more);
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    /** The committed values of a topic, in the order of each partition. */
    List<JsonNode> readValues(String topic) throws JsonProcessingException {
        List<TopicPartition> partitions;
        try (Consumer<String, String> consumer = consumer(Map.of())) {
            partitions = consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
        }

        List<JsonNode> values = new ArrayList<>();
        for (ConsumerRecord<String, String> record : read(partitions)) {
            values.add(parse(record, JsonNode.class));
        }
        return values;
    }

    /** The committed records up to the high watermarks. A transaction that never ends fails it, and hides nothing. */
    List<ConsumerRecord<String, String>> read(List<TopicPartition> partitions) {
        Map<TopicPartition, Long> ends = highWatermarks(partitions);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (Consumer<String, String> consumer = consumer(Map.of())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("the last stable offsets are " + consumer.endOffsets(partitions)
                            + ", and the consumer did not reach the high watermarks " + ends);
                }
                consumer.poll(POLL).forEach(records::add);
            }
        }
        return records;
    }

    Map<TopicPartition, Long> highWatermarks(List<TopicPartition> partitions) {
        try (Consumer<String, String> consumer = consumer(Map.of("isolation.level", "read_uncommitted"))) {
            return consumer.endOffsets(partitions);
        }
    }

    private Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.putAll(Map.of("bootstrap.servers", bootstrap, "retry.backoff.ms", 20, "enable.metrics.push", false));
        return settings;
    }
}

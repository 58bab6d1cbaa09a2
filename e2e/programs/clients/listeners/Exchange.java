import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A producer and a consumer that stay connected. The arguments are the bootstrap address, the topic and a file with the
 * CAs. For each line of input, it writes a record to every partition, reads exactly those back, and prints the leaders as
 * "id=host:port". It exits at the first error.
 */
public final class Exchange {
    private static final Duration LIMIT = Duration.ofSeconds(120);

    public static void main(String[] arguments) throws Exception {
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
        String topic = arguments[1];
        Map<String, Object> config = Map.of(
            "bootstrap.servers", arguments[0],
            "security.protocol", "SSL",
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", arguments[2],
            "metadata.max.age.ms", 1000,
            "request.timeout.ms", 5000,
            "socket.connection.setup.timeout.ms", 3000);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        List<TopicPartition> partitions =
            producer.partitionsFor(topic).stream().map(it -> new TopicPartition(topic, it.partition())).toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);

        var input = new BufferedReader(new InputStreamReader(System.in));
        while (input.readLine() != null) {
            Map<Integer, String> unread = new HashMap<>();
            for (TopicPartition partition : partitions) {
                String value = UUID.randomUUID().toString();
                producer.send(new ProducerRecord<>(topic, partition.partition(), null, value)).get();
                unread.put(partition.partition(), value);
            }
            Instant deadline = Instant.now().plus(LIMIT);
            while (!unread.isEmpty()) {
                if (Instant.now().isAfter(deadline)) {
                    throw new IllegalStateException("no record came back from partitions " + unread.keySet());
                }
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    if (!unread.remove(record.partition(), record.value())) {
                        throw new IllegalStateException("an unexpected record came back: " + record);
                    }
                }
            }
            System.out.println(producer.partitionsFor(topic).stream()
                .map(PartitionInfo::leader)
                .filter(leader -> leader != null)
                .map(leader -> leader.id() + "=" + leader.host() + ":" + leader.port())
                .distinct().sorted().collect(Collectors.joining(" ")));
        }
    }
}

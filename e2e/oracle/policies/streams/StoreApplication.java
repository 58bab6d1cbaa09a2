import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.TimeWindows;

/**
 * A Kafka Streams application with each kind of internal topic. It exits once it has a result and has purged its
 * repartition topic. The arguments are the bootstrap address, the team's prefix, the group protocol and a state directory.
 */
public final class StoreApplication {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> connection = Map.of("bootstrap.servers", arguments[0]);
        String id = arguments[1] + "." + arguments[2];
        String orders = "store.orders." + id.replace('.', '_');
        String items = "store.items." + id.replace('.', '_');

        var settings = new Properties();
        settings.putAll(connection);
        settings.put("application.id", id);
        settings.put("group.protocol", arguments[2]);
        settings.put("state.dir", arguments[3]);
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("commit.interval.ms", "100");
        settings.put("repartition.purge.interval.ms", "100");

        var counted = new CountDownLatch(1);
        try (var admin = Admin.create(connection);
                var producer = new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer());
                var streams = new KafkaStreams(topology(orders, items, counted), settings)) {
            admin.createTopics(List.of(new NewTopic(orders, 1, (short) 3), new NewTopic(items, 1, (short) 3))).all().get();
            producer.send(new ProducerRecord<>(items, "tea", "drinks")).get();
            streams.start();

            // Streams purges only after it has committed new records.
            var repartition = new TopicPartition(id + "-categories-repartition", 0);
            for (int order = 0; counted.getCount() > 0 || startOffset(admin, repartition) == 0; order++) {
                producer.send(new ProducerRecord<>(orders, "order " + order, "tea")).get();
                Thread.sleep(200);
            }
        }
    }

    private static Topology topology(String ordersTopic, String itemsTopic, CountDownLatch counted) {
        var builder = new StreamsBuilder();
        KTable<String, String> orders = builder.table(ordersTopic);
        KTable<String, String> items = builder.table(itemsTopic);

        orders.join(items, (String item) -> item, (item, category) -> category)
            .toStream()
            .groupBy((order, category) -> category, Grouped.as("categories"))
            .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofDays(90)))
            .count()
            .toStream()
            .foreach((category, count) -> counted.countDown());
        return builder.build();
    }

    private static long startOffset(Admin admin, TopicPartition partition) throws Exception {
        return admin.listOffsets(Map.of(partition, OffsetSpec.earliest())).partitionResult(partition).get().offset();
    }
}

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The driver of kafka-clients; see README.md. */
public final class Driver {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    /** The settings that every client connects with. */
    private final Map<String, Object> connection = new HashMap<>();
    private final Admin admin;

    private Driver(List<String> settings) {
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            connection.put(parts[0], parts[1]);
        }
        // The library reads a token only from a URL that this property lists.
        if (connection.get("sasl.oauthbearer.token.endpoint.url") instanceof String url) {
            System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", url);
        }
        this.admin = Admin.create(connection);
    }

    public static void main(String[] arguments) {
        try {
            var driver = new Driver(List.of(arguments));
            var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line; (line = lines.readLine()) != null; ) {
                if (line.startsWith("connect ")) {
                    driver.admin.close();
                    driver = new Driver(Files.readAllLines(Path.of(line.split(" ", 2)[1])));
                    System.out.println("ok");
                } else {
                    System.out.println(driver.execute(List.of(line.split(" "))));
                }
            }
            driver.admin.close();
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private Object execute(List<String> fields) throws Exception {
        String topic = fields.get(1);
        return switch (fields.get(0)) {
            case "create" -> create(topic, Integer.parseInt(fields.get(2)));
            case "describe" -> describe(topic);
            case "await" -> await(topic, fields.get(2), Integer.parseInt(fields.get(3)));
            case "produce" ->
                produce(topic, fields.get(2), fields.get(3).equals("idempotent"), fields.subList(4, fields.size()));
            case "consume" -> consume(topic, fields.get(2), Integer.parseInt(fields.get(3)));
            case "committed" -> committed(new TopicPartition(topic, Integer.parseInt(fields.get(3))), fields.get(2));
            case "offset" ->
                offset(new TopicPartition(topic, Integer.parseInt(fields.get(2))), Long.parseLong(fields.get(3)));
            default -> throw new IllegalArgumentException("unknown command " + fields.get(0) + "; see README.md");
        };
    }

    private int create(String topic, int partitions) throws Exception {
        var newTopic = new NewTopic(topic, partitions, (short) 1).configs(Map.of("retention.ms", "-1"));
        admin.createTopics(List.of(newTopic)).all().get();
        Instant deadline = Instant.now().plus(COMMAND_TIMEOUT);
        // The broker's metadata may lag behind the controller's response.
        while (true) {
            try {
                return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size();
            } catch (ExecutionException error) {
                if (!(error.getCause() instanceof UnknownTopicOrPartitionException) || Instant.now().isAfter(deadline)) {
                    throw error;
                }
            }
        }
    }

    private Object describe(String topic) throws InterruptedException {
        try {
            return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size();
        } catch (ExecutionException error) {
            return "error: " + error.getCause().toString().replace('\n', ' ');
        }
    }

    private long await(String topic, String metric, int valueBytes) throws Exception {
        Instant deadline = Instant.now().plus(COMMAND_TIMEOUT);
        try (var producer = new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer())) {
            var record = new ProducerRecord<String, String>(topic, "x".repeat(valueBytes));
            // A maximum without samples is NaN.
            while (!(metric(producer, metric) > 0)) {
                if (Instant.now().isAfter(deadline)) {
                    throw new TimeoutException(metric + " did not rise above 0");
                }
                producer.send(record).get();
            }
            return (long) (metric(producer, "record-retry-total") + metric(producer, "failed-reauthentication-total"));
        }
    }

    private static double metric(KafkaProducer<?, ?> producer, String name) {
        return producer.metrics().entrySet().stream()
                .filter(entry -> entry.getKey().group().equals("producer-metrics") && entry.getKey().name().equals(name))
                .mapToDouble(entry -> (Double) entry.getValue().metricValue())
                .findAny().orElseThrow();
    }

    private String produce(String topic, String codec, boolean idempotent, List<String> records) throws Exception {
        var config = new HashMap<>(connection);
        config.put("compression.type", codec);
        config.put("enable.idempotence", idempotent);
        // Only flush() sends, so that a partition's records share a batch.
        config.put("linger.ms", 60_000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var sent = new ArrayList<Future<RecordMetadata>>();
            for (String text : records) {
                String[] fields = text.split(",");
                var record = new ProducerRecord<>(
                        topic, Integer.valueOf(fields[0]), Long.valueOf(fields[1]), fields[2], fields[3]);
                record.headers().add(fields[4], fields[5].getBytes(UTF_8));
                sent.add(producer.send(record));
            }
            producer.flush();
            var offsets = new StringJoiner(" ");
            for (var metadata : sent) {
                offsets.add(Long.toString(metadata.get().offset()));
            }
            return offsets.toString();
        }
    }

    private String consume(String topic, String group, int count) throws TimeoutException {
        var config = new HashMap<>(connection);
        config.put("group.id", group);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        Instant deadline = Instant.now().plus(COMMAND_TIMEOUT);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            var records = new ArrayList<String>();
            while (records.size() < count) {
                if (Instant.now().isAfter(deadline)) {
                    throw new TimeoutException("received " + records.size() + " of " + count + " records of " + topic);
                }
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    var text = new StringJoiner(",", "", "@" + record.offset());
                    text.add(record.partition() + "," + record.timestamp()).add(record.key()).add(record.value());
                    for (Header header : record.headers()) {
                        text.add(header.key()).add(new String(header.value(), UTF_8));
                    }
                    records.add(text.toString());
                }
            }
            consumer.commitSync();
            return String.join(" ", records);
        }
    }

    private long committed(TopicPartition partition, String group) throws Exception {
        var committed = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().get(partition);
        return committed == null ? -1 : committed.offset();
    }

    private long offset(TopicPartition partition, long timestamp) throws Exception {
        OffsetSpec spec = timestamp == -2 ? OffsetSpec.earliest()
                : timestamp == -1 ? OffsetSpec.latest()
                : OffsetSpec.forTimestamp(timestamp);
        return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
    }
}

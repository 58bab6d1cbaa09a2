import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.connect.mirror.*;

/**
 * Kafka's Java clients and MirrorMaker 2's classes, for the stages of mirror links. Reads one JSON object a line, with
 * `command`, `bootstrap` and the command's arguments, and prints `{"ok": result}` or `{"error": text}` for each.
 */
public class MirrorClients {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(50);
    /** Records have timestamps in the past, so that a copy with the time of the copy differs. */
    private static final long FIRST_TIMESTAMP = System.currentTimeMillis() - 3_600_000;

    private static final Map<String, Admin> admins = new HashMap<>();
    /** By cluster and transactional id. */
    private static final Map<List<String>, Producer<byte[], byte[]>> transactional = new HashMap<>();
    /** The producers with an open transaction, by transactional id. */
    private static final Map<String, Producer<byte[], byte[]>> open = new HashMap<>();
    /** Makes each record's value and timestamp unique. */
    private static long serial = 0;

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            Map<String, Object> response;
            try {
                response = Collections.singletonMap("ok", run(JSON.readTree(line)));
            } catch (Exception error) {
                response = Map.of("error", error.toString());
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    private static Object run(JsonNode request) throws Exception {
        String bootstrap = request.path("bootstrap").asText();
        String topic = request.path("topic").asText();
        String group = request.path("group").asText();
        switch (request.path("command").asText()) {
            case "create":
                NewTopic created = new NewTopic(topic, request.path("partitions").asInt(1), (short) 1);
                admin(bootstrap).createTopics(List.of(created.configs(strings(request.path("configs"))))).all().get();
                return null;
            case "delete":
                return admin(bootstrap).deleteTopics(List.of(topic)).all().get();
            case "produce":
                return produce(bootstrap, topic, request);
            case "begin":
                return begin(bootstrap, topic, request);
            case "commit-transaction":
                open.remove(request.path("id").asText()).commitTransaction();
                return null;
            case "abort-transaction":
                open.remove(request.path("id").asText()).abortTransaction();
                return null;
            case "read":
                return read(bootstrap, topic, request.path("isolation").asText()).stream().map(MirrorClients::describe).toList();
            case "ends":
                return ends(bootstrap, topic, request.path("isolation").asText());
            case "close":
                closeAll();
                return null;
            case "lookup":
                return lookup(bootstrap, new TopicPartition(topic, 0), request.path("time").asLong());
            case "commit":
                OffsetAndMetadata offset = new OffsetAndMetadata(request.path("offset").asLong(), "from the source");
                return admin(bootstrap).alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), offset)).all().get();
            case "committed":
                return offsets(admin(bootstrap).listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get());
            case "resume":
                return resume(bootstrap, group, topic);
            case "translate":
                return offsets(RemoteClusterUtils.translateOffsets(settings(bootstrap), request.path("alias").asText(), group, LIMIT));
            case "upstream":
                return new TreeSet<>(RemoteClusterUtils.upstreamClusters(settings(bootstrap)));
            case "decode":
                return decode(bootstrap, topic, request.path("format").asText());
            case "delay":
                return delay(bootstrap, topic, request);
            default:
                throw new IllegalArgumentException("unknown command in " + request);
        }
    }

    /** Closes the cached clients, which would otherwise reach the next cluster that gets the same port. */
    private static void closeAll() {
        transactional.values().forEach(producer -> producer.close(Duration.ZERO));
        admins.values().forEach(admin -> admin.close(Duration.ZERO));
        List.of(transactional, open, admins).forEach(Map::clear);
    }

    private static Map<String, Object> settings(String bootstrap) {
        return new HashMap<>(Map.of("bootstrap.servers", bootstrap, "retry.backoff.ms", "20"));
    }

    private static Map<String, String> strings(JsonNode object) {
        Map<String, String> strings = new HashMap<>();
        object.properties().forEach(entry -> strings.put(entry.getKey(), entry.getValue().asText()));
        return strings;
    }

    private static Admin admin(String bootstrap) {
        return admins.computeIfAbsent(bootstrap, key -> Admin.create(settings(key)));
    }

    private static Producer<byte[], byte[]> producer(String bootstrap, Map<String, String> more) {
        Map<String, Object> settings = settings(bootstrap);
        // A batch ends at a flush. A write that is retried instead of refused fails after 30 seconds.
        settings.putAll(Map.of("linger.ms", "1000", "request.timeout.ms", "20000", "delivery.timeout.ms", "30000"));
        settings.putAll(more);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static Consumer<byte[], byte[]> consumer(String bootstrap, Map<String, String> more) {
        Map<String, Object> settings = settings(bootstrap);
        settings.putAll(Map.of("enable.auto.commit", "false", "allow.auto.create.topics", "false", "fetch.max.wait.ms", "20"));
        settings.putAll(more);
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static long produce(String bootstrap, String topic, JsonNode request) throws Exception {
        try (Producer<byte[], byte[]> producer = producer(bootstrap, strings(request.path("settings")))) {
            return send(producer, topic, request);
        }
    }

    /** Sends records in a transaction, and leaves it open. */
    private static long begin(String bootstrap, String topic, JsonNode request) throws Exception {
        String id = request.path("id").asText();
        Producer<byte[], byte[]> producer = transactional.computeIfAbsent(List.of(bootstrap, id), key -> {
            Producer<byte[], byte[]> created = producer(bootstrap, Map.of("transactional.id", id, "transaction.timeout.ms", "900000"));
            created.initTransactions();
            return created;
        });
        producer.beginTransaction();
        open.put(id, producer);
        return send(producer, topic, request);
    }

    /**
     * Sends `count` records of `bytes` each, in turn to each partition, and returns the offset of the first. Every second
     * record has one of three keys, so that compaction leaves gaps inside batches.
     */
    private static long send(Producer<byte[], byte[]> producer, String topic, JsonNode request) throws Exception {
        int partitions = producer.partitionsFor(topic).size();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int index = 0; index < request.path("count").asInt(); index++, serial++) {
            byte[] key = (index % 2 == 0 ? "unique-" + serial : "repeated-" + index % 3).getBytes(StandardCharsets.UTF_8);
            byte[] value = ByteBuffer.allocate(request.path("bytes").asInt(100)).putLong(serial).array();
            ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, index % partitions, FIRST_TIMESTAMP + serial, key, value);
            if (request.path("headers").asBoolean(true)) {
                record.headers().add("serial", Long.toString(serial).getBytes(StandardCharsets.UTF_8));
            }
            sent.add(producer.send(record));
        }
        producer.flush();
        for (Future<RecordMetadata> each : sent) {
            each.get();
        }
        return sent.get(0).get().offset();
    }

    private static List<TopicPartition> partitions(String bootstrap, String topic) throws Exception {
        TopicDescription description = admin(bootstrap).describeTopics(List.of(topic)).allTopicNames().get().get(topic);
        return description.partitions().stream().map(partition -> new TopicPartition(topic, partition.partition())).toList();
    }

    private static List<Long> ends(String bootstrap, String topic, String isolation) throws Exception {
        List<TopicPartition> partitions = partitions(bootstrap, topic);
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        partitions.forEach(partition -> latest.put(partition, OffsetSpec.latest()));
        ListOffsetsOptions options = new ListOffsetsOptions(IsolationLevel.valueOf(isolation.toUpperCase(Locale.ROOT)));
        var ends = admin(bootstrap).listOffsets(latest, options).all().get();
        return partitions.stream().map(partition -> ends.get(partition).offset()).toList();
    }

    /** The offset, timestamp and leader epoch that ListOffsets returns for a time, or for one of its negative codes. */
    private static List<Number> lookup(String bootstrap, TopicPartition partition, long time) throws Exception {
        List<OffsetSpec> codes = List.of(OffsetSpec.latest(), OffsetSpec.earliest(), OffsetSpec.maxTimestamp(),
                OffsetSpec.earliestLocal(), OffsetSpec.latestTiered(), OffsetSpec.earliestPendingUpload());
        OffsetSpec spec = time < 0 ? codes.get((int) (-1 - time)) : OffsetSpec.forTimestamp(time);
        var found = admin(bootstrap).listOffsets(Map.of(partition, spec)).partitionResult(partition).get();
        return List.of(found.offset(), found.timestamp(), found.leaderEpoch().orElse(-1));
    }

    /** All records of a topic, by partition and offset. */
    private static List<ConsumerRecord<byte[], byte[]>> read(String bootstrap, String topic, String isolation) throws Exception {
        List<TopicPartition> partitions = partitions(bootstrap, topic);
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (Consumer<byte[], byte[]> consumer = consumer(bootstrap, Map.of("isolation.level", isolation))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("the consumer did not reach the end offsets " + ends);
                }
                consumer.poll(POLL).forEach(records::add);
            }
        }
        records.sort(Comparator.comparingInt(ConsumerRecord::partition));
        return records;
    }

    private static Map<String, Object> describe(ConsumerRecord<byte[], byte[]> record) {
        String key = record.key() == null ? null : new String(record.key(), StandardCharsets.UTF_8);
        int headers = Arrays.hashCode(record.headers().toArray());
        return Map.of(
                "partition", record.partition(),
                "offset", record.offset(),
                "timestamp", record.timestamp(),
                "timestampType", record.timestampType().name,
                "content", key + " " + Arrays.hashCode(record.value()) + " " + record.serializedValueSize() + " " + headers);
    }

    private static Map<String, Long> offsets(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<String, Long> named = new TreeMap<>();
        offsets.forEach((partition, offset) -> named.put(partition.toString(), offset.offset()));
        return named;
    }

    /** Joins the group, and returns the first record that it gets. Fails if the group has no committed offset. */
    private static Map<String, Object> resume(String bootstrap, String group, String topic) {
        try (Consumer<byte[], byte[]> consumer = consumer(bootstrap, Map.of("group.id", group, "auto.offset.reset", "none", "isolation.level", "read_committed"))) {
            consumer.subscribe(List.of(topic));
            return describe(consumer.poll(LIMIT).iterator().next());
        }
    }

    /** The records of one of MirrorMaker 2's topics, as its own classes decode them. */
    private static List<Object> decode(String bootstrap, String topic, String format) throws Exception {
        List<Object> decoded = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : read(bootstrap, topic, "read_committed")) {
            switch (format) {
                case "heartbeat" -> {
                    Heartbeat heartbeat = Heartbeat.deserializeRecord(record);
                    decoded.add(List.of(heartbeat.sourceClusterAlias(), heartbeat.targetClusterAlias()));
                }
                case "checkpoint" -> {
                    Checkpoint checkpoint = Checkpoint.deserializeRecord(record);
                    decoded.add(List.of(checkpoint.consumerGroupId(), checkpoint.topicPartition().toString(),
                            checkpoint.upstreamOffset(), checkpoint.downstreamOffset(), checkpoint.metadata()));
                }
                case "sync" -> {
                    OffsetSync sync = OffsetSync.deserializeRecord(record);
                    decoded.add(List.of(sync.topicPartition().toString(), sync.upstreamOffset(), sync.downstreamOffset()));
                }
                default -> throw new IllegalArgumentException("unknown format " + format);
            }
        }
        return decoded;
    }

    /**
     * Sends `count` records of 1 KiB, one each millisecond, and reads them from `copy` on `target`. Returns the median
     * and the 99th percentile of the time from sending to reading, in milliseconds. The first third is a warm-up, which
     * also covers the clients' connecting, and is not counted.
     */
    private static List<Double> delay(String bootstrap, String topic, JsonNode request) throws Exception {
        int count = request.path("count").asInt();
        String target = request.path("target").asText();
        List<TopicPartition> partitions = partitions(target, request.path("copy").asText());
        List<Long> delays = new ArrayList<>();
        try (Producer<byte[], byte[]> producer = producer(bootstrap, Map.of("linger.ms", "0"));
                Consumer<byte[], byte[]> consumer = consumer(target, Map.of("fetch.max.wait.ms", "500"))) {
            consumer.assign(partitions);
            consumer.seekToEnd(partitions);
            partitions.forEach(consumer::position);
            producer.partitionsFor(topic);
            long start = System.nanoTime();
            Thread sender = new Thread(() -> {
                for (int index = 0; index < count; index++) {
                    LockSupport.parkNanos(start + index * 1_000_000L - System.nanoTime());
                    byte[] value = ByteBuffer.allocate(1024).putLong(System.nanoTime()).array();
                    producer.send(new ProducerRecord<>(topic, index % partitions.size(), null, value));
                }
            });
            sender.start();
            while (delays.size() < count) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(LIMIT);
                if (records.isEmpty()) {
                    throw new IllegalStateException("only " + delays.size() + " of " + count + " records arrived");
                }
                long now = System.nanoTime();
                records.forEach(record -> delays.add(now - ByteBuffer.wrap(record.value()).getLong()));
            }
            sender.join();
        }
        List<Long> counted = delays.stream().skip(count / 3).sorted().toList();
        return List.of(counted.get(counted.size() / 2) / 1e6, counted.get(counted.size() * 99 / 100) / 1e6);
    }
}

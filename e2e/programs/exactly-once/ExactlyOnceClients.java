import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.*;

/**
 * Kafka's Java clients for the stages `streams`, `connect` and `mixed-coordinators`. Reads one JSON object a line, with
 * `command`, its arguments, and the `bootstrap` of the only cluster. Prints `{"ok": result}` or `{"error": text}` for each.
 */
public final class ExactlyOnceClients {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final String bootstrap;
    private final Admin admin;
    private final Map<String, Producer<String, String>> producers = new HashMap<>();
    private final Map<String, Member> members = new HashMap<>();
    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private Feed feed;

    private ExactlyOnceClients(String bootstrap) {
        this.bootstrap = bootstrap;
        this.admin = Admin.create(config());
    }

    public static void main(String[] arguments) throws Exception {
        ExactlyOnceClients clients = null;
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            Map<String, Object> response;
            try {
                JsonNode request = JSON.readTree(line);
                if (clients == null) {
                    clients = new ExactlyOnceClients(request.path("bootstrap").asText());
                }
                response = Collections.singletonMap("ok", clients.run(request));
            } catch (Exception error) {
                error.printStackTrace();
                response = Map.of("error", error + (error.getCause() == null ? "" : ", caused by " + error.getCause()));
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    private Object run(JsonNode request) throws Exception {
        String id = request.path("id").asText();
        String topic = request.path("topic").asText();
        String group = request.path("group").asText();
        switch (request.path("command").asText()) {
            case "feed-topic" -> {
                var producer = producer(config("delivery.timeout.ms", Integer.MAX_VALUE));
                feed = new Feed(line -> producer.send(new ProducerRecord<>(topic, line, line)), producer);
            }
            case "feed-file" -> {
                var file = new FileOutputStream(request.path("file").asText(), true);
                feed = new Feed(line -> file.write((line + "\n").getBytes(StandardCharsets.UTF_8)), file);
            }
            case "stop-feed" -> {
                return feed.stop();
            }
            case "read" -> {
                return read(topic, request.path("isolation").asText());
            }
            case "http" -> {
                return http(request.path("url").asText(), request.get("put"));
            }
            case "init" -> init(id);
            case "begin" -> producers.get(id).beginTransaction();
            case "send" -> {
                for (JsonNode partition : request.path("partitions")) {
                    var record = new ProducerRecord<>(topic, partition.asInt(), id, request.path("value").asText());
                    producers.get(id).send(record).get();
                }
            }
            case "send-offset" -> {
                var partition = new TopicPartition(topic, request.path("partition").asInt());
                var offsets = Map.of(partition, new OffsetAndMetadata(request.path("offset").asLong()));
                producers.get(id).sendOffsetsToTransaction(offsets, members.get(request.path("member").asText()).metadata());
            }
            case "commit" -> producers.get(id).commitTransaction();
            case "abort" -> producers.get(id).abortTransaction();
            case "fence" -> fence(id);
            case "join" -> {
                var config = config("group.id", group, "group.protocol", "consumer", "enable.auto.commit", false);
                if (request.path("static").asBoolean()) {
                    config.put("group.instance.id", id);
                }
                members.put(id, new Member(config, topic, request.path("pattern").asBoolean()));
            }
            case "leave" -> members.remove(id).leave();
            case "group" -> {
                return describe(group);
            }
            case "offsets" -> {
                return offsets(group, topic, request.path("partitions").asInt(), request.path("stable").asBoolean());
            }
            default -> throw new IllegalArgumentException("unknown command in " + request);
        }
        return null;
    }

    /** The bootstrap servers, and the given keys and values. */
    private Map<String, Object> config(Object... entries) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
        for (int index = 0; index < entries.length; index += 2) {
            config.put((String) entries[index], entries[index + 1]);
        }
        return config;
    }

    private static Producer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /** Starts a producer with the transactional id, and closes the previous one. */
    private void init(String id) {
        var previous = producers.remove(id);
        if (previous != null) {
            previous.close(Duration.ZERO);
        }
        // No transaction may end by a timeout.
        var producer = producer(config("transactional.id", id, "transaction.timeout.ms", 900_000, "linger.ms", 0));
        producers.put(id, producer);
        producer.initTransactions();
    }

    /** Starts a second producer with the transactional id, and fails if the first can still commit. */
    private void fence(String id) {
        try (var previous = producers.remove(id)) {
            init(id);
            try {
                previous.commitTransaction();
            } catch (ProducerFencedException | InvalidProducerEpochException expected) {
                return;
            }
        }
        throw new IllegalStateException("the fenced producer of " + id + " has committed");
    }

    /** The records of a topic, by partition and offset. */
    private List<Map<String, Object>> read(String topic, String isolation) throws TimeoutException {
        var config = config("isolation.level", isolation, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var partitions = consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            var ends = consumer.endOffsets(partitions);
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            Instant deadline = Instant.now().plus(LIMIT);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                if (Instant.now().isAfter(deadline)) {
                    throw new TimeoutException("did not reach the offsets " + ends + " within " + LIMIT);
                }
                consumer.poll(Duration.ofMillis(50)).forEach(records::add);
            }
            records.sort(Comparator.comparing(ConsumerRecord::partition));
            return records.stream().map(record -> Map.<String, Object>of(
                    "partition", record.partition(),
                    "offset", record.offset(),
                    "key", Objects.toString(record.key(), ""),
                    "value", record.value())).toList();
        }
    }

    /** The group as its coordinator describes it, and the members as they see themselves. */
    private Map<String, Object> describe(String group) throws Exception {
        var described = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
        Map<String, Object> atCoordinator = new TreeMap<>();
        for (var member : described.members()) {
            var partitions = member.assignment().topicPartitions().stream().map(TopicPartition::partition).sorted().toList();
            atCoordinator.put(member.consumerId(), Map.of("epoch", member.memberEpoch().orElse(-1), "partitions", partitions));
        }
        Map<String, Object> atClients = new TreeMap<>();
        for (var member : members.values()) {
            var metadata = member.metadata();
            atClients.put(metadata.memberId(), Map.of("epoch", metadata.generationId(), "partitions", member.partitions()));
        }
        return Map.of(
                "kind", described.type().toString(),
                "state", described.groupState().toString(),
                "coordinator", described.coordinator().id(),
                "members", atCoordinator,
                "clients", atClients);
    }

    /** A group's offsets in the first `count` partitions: -1 for none, and null for one that is not stable. */
    private List<Long> offsets(String group, String topic, int count, boolean requireStable) throws Exception {
        List<TopicPartition> partitions = new ArrayList<>();
        for (int partition = 0; partition < count; partition++) {
            partitions.add(new TopicPartition(topic, partition));
        }
        var spec = Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(partitions));
        var options = new ListConsumerGroupOffsetsOptions().requireStable(requireStable);
        // The admin client omits the partitions that have an error, and maps those without an offset to null.
        var found = admin.listConsumerGroupOffsets(spec, options).partitionsToOffsetAndMetadata().get();
        List<Long> offsets = new ArrayList<>();
        for (var partition : partitions) {
            var offset = found.get(partition);
            offsets.add(found.containsKey(partition) ? Long.valueOf(offset == null ? -1 : offset.offset()) : null);
        }
        return offsets;
    }

    /** Sends a PUT with the JSON `body`, or a GET without one, and fails unless it succeeds. */
    private JsonNode http(String url, JsonNode body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url)).timeout(LIMIT).header("Content-Type", "application/json");
        if (body != null) {
            request.PUT(HttpRequest.BodyPublishers.ofString(body.toString()));
        }
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2) {
            throw new IllegalStateException("status " + response.statusCode() + ": " + response.body());
        }
        return JSON.readTree(response.body());
    }
}

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/**
 * Kafka's Java share consumer, one call at a time. Reads one JSON object a line, with `command`, `bootstrap`, the `name` of
 * both a topic and its group, and the command's arguments. Prints `{"ok": result}` or `{"error": text}` for each.
 */
public final class ShareClients {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String bootstrap;
    private final Admin admin;
    private final Map<String, ShareConsumer<String, String>> members = new HashMap<>();
    /** The result of each member's last poll. */
    private final Map<String, ConsumerRecords<String, String>> held = new HashMap<>();

    private ShareClients(String bootstrap) {
        this.bootstrap = bootstrap;
        this.admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    public static void main(String[] arguments) throws Exception {
        ShareClients clients = null;
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            Map<String, Object> response;
            try {
                JsonNode request = JSON.readTree(line);
                String bootstrap = request.path("bootstrap").asText();
                if (clients != null && !clients.bootstrap.equals(bootstrap)) {
                    clients.admin.close(Duration.ZERO);
                    clients = null;
                }
                if (clients == null) {
                    clients = new ShareClients(bootstrap);
                }
                response = Collections.singletonMap("ok", clients.run(request));
            } catch (Exception error) {
                response = Map.of("error", error.toString());
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    private Object run(JsonNode request) throws Exception {
        String name = request.path("name").asText();
        String member = request.path("member").asText();
        Map<String, String> config = new HashMap<>();
        request.path("config").properties().forEach(entry -> config.put(entry.getKey(), entry.getValue().asText()));
        return switch (request.path("command").asText()) {
            case "create" -> admin.createTopics(List.of(new NewTopic(name, Optional.of(1), Optional.empty()).configs(config))).all().get();
            case "grow" -> admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all().get();
            case "delete-records" -> admin.deleteRecords(
                    Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(request.path("before").asLong()))).all().get();
            case "configure" -> configure(name, config);
            case "produce" -> produce(name, request);
            case "join" -> join(name, member, config);
            case "poll" -> poll(member);
            case "acknowledge" -> acknowledge(member, request.path("types"));
            case "leave" -> {
                members.values().forEach(ShareConsumer::close);
                members.clear();
                yield null;
            }
            case "positions" -> positions(name);
            case "members" -> admin.describeShareGroups(List.of(name)).all().get().get(name).members().stream()
                    .filter(one -> !one.assignment().topicPartitions().isEmpty()).map(ShareMemberDescription::consumerId).sorted().toList();
            case "tasks" -> tasks(request.path("group").asText());
            case "lead" -> lead(request.path("topic").asText(), request.path("node").asInt());
            default -> throw new IllegalArgumentException("unknown command in " + request);
        };
    }

    /** Sets configs of the group, and returns whether a broker reports them. */
    private boolean configure(String group, Map<String, String> config) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        List<AlterConfigOp> changes = new ArrayList<>();
        config.forEach((key, value) -> changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
        admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
        var found = admin.describeConfigs(List.of(resource)).all().get().get(resource);
        return config.entrySet().stream().allMatch(entry -> entry.getValue().equals(found.get(entry.getKey()).value()));
    }

    /** Writes one batch with a record for each letter of `keys`, in a transaction if `commit` is given. */
    private Object produce(String topic, JsonNode request) throws Exception {
        boolean isTransactional = request.has("commit");
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "linger.ms", 60_000));
        if (isTransactional) {
            config.put("transactional.id", topic);
        }
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            if (isTransactional) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (String key : request.path("keys").asText().split("")) {
                sent.add(producer.send(new ProducerRecord<>(topic, request.path("partition").asInt(), key, key)));
            }
            producer.flush();
            for (var record : sent) {
                record.get();
            }
            if (request.path("commit").asBoolean()) {
                producer.commitTransaction();
            } else if (isTransactional) {
                producer.abortTransaction();
            }
        }
        return null;
    }

    private Object join(String name, String member, Map<String, String> overrides) {
        Map<String, Object> config = new HashMap<>(Map.of(
                "bootstrap.servers", bootstrap, "group.id", name, "share.acknowledgement.mode", "explicit", "fetch.max.wait.ms", 100));
        config.putAll(overrides);
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        members.put(member, consumer);
        return null;
    }

    /** Each record's value and delivery count, such as `a1`. */
    private List<String> poll(String member) {
        held.put(member, members.get(member).poll(Duration.ofMillis(200)));
        List<String> deliveries = new ArrayList<>();
        held.get(member).forEach(record -> deliveries.add(record.value() + record.deliveryCount().orElseThrow()));
        return deliveries;
    }

    /** Accepts the member's records, except those whose value has another type in `types`. Returns the errors. */
    private List<String> acknowledge(String member, JsonNode types) {
        var consumer = members.get(member);
        held.remove(member).forEach(record -> consumer.acknowledge(record, AcknowledgeType.valueOf(types.path(record.value()).asText("ACCEPT"))));
        return consumer.commitSync().values().stream().flatMap(Optional::stream).map(error -> error.getClass().getSimpleName()).toList();
    }

    /** The start offset and the lag of each partition, or -1 where it is unknown. */
    private Collection<List<Long>> positions(String group) throws Exception {
        Map<Integer, List<Long>> positions = new TreeMap<>();
        admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo(group).get().forEach(
                (partition, info) -> positions.put(partition.partition(),
                        info == null ? List.of(-1L, -1L) : List.of(info.startOffset(), info.lag().orElse(-1L))));
        return positions.values();
    }

    /** The active tasks of each member of a streams group. */
    private Map<String, List<String>> tasks(String group) throws Exception {
        Map<String, List<String>> tasks = new TreeMap<>();
        for (var member : admin.describeStreamsGroups(List.of(group)).all().get().get(group).members()) {
            tasks.put(member.memberId(), member.assignment().activeTasks().stream()
                    .flatMap(ids -> ids.partitions().stream().map(partition -> ids.subtopologyId() + "_" + partition)).sorted().toList());
        }
        return tasks;
    }

    /** Returns whether the node leads partition 0, and starts an election if it does not. */
    private boolean lead(String topic, int node) throws Exception {
        var described = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().get(0);
        if (described.leader() != null && described.leader().id() == node) {
            return true;
        }
        var partition = new TopicPartition(topic, 0);
        var replicas = described.replicas().stream().map(Node::id).sorted(Comparator.comparing(id -> id != node)).toList();
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(replicas)))).all().get();
        admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();
        return false;
    }
}

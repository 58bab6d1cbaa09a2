import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends the requests of steps.yaml, one JSON object a line, and prints the error code and message of each topic. */
public final class PolicyClients {
    private static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            JsonNode step = JSON.readTree(line);
            var results = new ArrayList<List<Object>>();
            try (Admin admin = Admin.create(settings(step))) {
                for (Future<?> future : send(admin, step)) {
                    results.add(result(future));
                }
            }
            System.out.println(JSON.writeValueAsString(Map.of("ok", results)));
        }
    }

    private static Map<String, Object> settings(JsonNode step) {
        var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", step.get("bootstrap").asText()));
        if (step.has("user")) {
            settings.put("security.protocol", "SASL_PLAINTEXT");
            settings.put("sasl.mechanism", "PLAIN");
            settings.put("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username="
                + step.get("user") + " password=\"secret\";");
        }
        return settings;
    }

    private static List<? extends Future<?>> send(Admin admin, JsonNode step) throws Exception {
        String topic = step.path("topic").asText();
        var partition = new TopicPartition(topic, 0);
        boolean validateOnly = step.path("validateOnly").asBoolean();

        switch (step.get("command").asText()) {
            case "create":
                var topics = new ArrayList<NewTopic>();
                step.get("topics").forEach(declared -> topics.add(newTopic(declared)));
                var created = admin.createTopics(topics, new CreateTopicsOptions().validateOnly(validateOnly)).values();
                return topics.stream().map(declared -> created.get(declared.name())).toList();
            case "grow":
                var growth = Map.of(topic, NewPartitions.increaseTo(step.get("partitions").asInt()));
                return List.of(admin.createPartitions(growth, new CreatePartitionsOptions().validateOnly(validateOnly)).all());
            case "alter":
                return List.of(admin.incrementalAlterConfigs(changes(step), new AlterConfigsOptions().validateOnly(validateOnly)).all());
            case "reassign":
                var replicas = List.of(JSON.treeToValue(step.get("replicas"), Integer[].class));
                var target = Optional.of(new NewPartitionReassignment(replicas));
                return List.of(admin.alterPartitionReassignments(Map.of(partition, target)).all());
            case "delete":
                return List.of(admin.deleteTopics(List.of(topic)).all());
            case "delete-by-id":
                var id = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).topicId();
                return List.of(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all());
            case "delete-records":
                return List.of(admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1))).all());
            case "produce":
                try (var producer = new KafkaProducer<>(settings(step), new StringSerializer(), new StringSerializer())) {
                    return List.of(producer.send(new ProducerRecord<>(topic, "record")));
                }
            default:
                throw new IllegalArgumentException("unknown command in " + step);
        }
    }

    private static NewTopic newTopic(JsonNode declared) {
        String name = declared.get("name").asText();
        var configs = new HashMap<String, String>();
        declared.path("config").properties().forEach(config -> configs.put(config.getKey(), config.getValue().asText()));

        if (declared.has("assignment")) {
            var assignment = new HashMap<Integer, List<Integer>>();
            for (JsonNode replicas : declared.get("assignment")) {
                assignment.put(assignment.size(), List.of(JSON.convertValue(replicas, Integer[].class)));
            }
            return new NewTopic(name, assignment).configs(configs);
        }
        return new NewTopic(name, declared.path("partitions").asInt(-1), (short) declared.path("replicas").asInt(-1)).configs(configs);
    }

    private static Map<ConfigResource, Collection<AlterConfigOp>> changes(JsonNode step) {
        var type = step.has("topic") ? ConfigResource.Type.TOPIC : ConfigResource.Type.BROKER;
        var operation = AlterConfigOp.OpType.valueOf(step.path("operation").asText("SET"));

        var changes = new ArrayList<AlterConfigOp>();
        for (var config : step.get("config").properties()) {
            changes.add(new AlterConfigOp(new ConfigEntry(config.getKey(), config.getValue().asText(null)), operation));
        }
        return Map.of(new ConfigResource(type, step.path("topic").asText()), changes);
    }

    private static List<Object> result(Future<?> future) throws InterruptedException {
        try {
            future.get();
            return List.of(0, "");
        } catch (ExecutionException failure) {
            return List.of(Errors.forException(failure.getCause()).code(), failure.getCause().toString());
        }
    }
}

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Sends the same requests to two brokers, Apache Kafka's and another, and reports where their responses differ.
 *
 * <p>Arguments: for each broker, its addresses by listener as a JSON object. Every line of standard input is one request
 * as JSON, with the fields that e2e/src/harness/broker/answers.rs describes. In a body "{id:topic}" stands for a topic's id,
 * "{dir}" for the log directory, "{member}" for the member id that a broker last returned, "{epoch}" and "{quorumEpoch}" for
 * the epochs of a broker and of the quorum that its controller last returned, "{producerId}" for the producer id that a
 * broker last returned. Records are written as a batch's values
 * and its options; see {@link Messages#batch}.
 * For every line it prints "same NAME" or "differs NAME: what".
 *
 * <p>Broker-specific values (topic ids, the log directory, ports) are replaced before the comparison, lists of objects
 * are sorted, and error messages are compared only for their presence. A read-only request is retried while the
 * responses differ, because a broker's metadata may lag behind its controller's.
 */
public final class AnswersOracle {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final long SETTLED_MS = 20_000;
    private static final long AWAITED_MS = 60_000;
    private static final Set<String> REPEATABLE = Set.of("AlterReplicaLogDirs", "ApiVersions", "DescribeCluster",
        "DescribeConfigs", "DescribeGroups", "DescribeLogDirs", "DescribeQuorum", "DescribeTopicPartitions",
        "DescribeProducers", "DescribeTransactions", "ListTransactions",
        "FindCoordinator", "ListConfigResources", "ListGroups", "ListOffsets",
        "ListPartitionReassignments", "Metadata", "InitProducerId", "OffsetCommit", "OffsetFetch",
        "DescribeShareGroupOffsets", "ShareGroupDescribe", "StreamsGroupDescribe",
        "OffsetForLeaderEpoch", "DescribeAcls", "DescribeClientQuotas", "DescribeUserScramCredentials");
    /** Not an API but many requests: every key of a resource with every value. */
    private static final String SWEEP = "ConfigValues";
    /** Not an API: the body's text as a SASL token without a Kafka header. */
    private static final String TOKEN = "Token";
    /** Not an API: checks that the ACL matrix has covered every API of a listener. */
    private static final String UNTESTED = "UntestedApis";
    /** The fields with free text, which differs between the brokers. */
    private static final Set<String> SENTENCES = Set.of("errorMessage", "documentation", "batchIndexErrorMessage",
        "acknowledgeErrorMessage", "statusDetail");

    public static void main(String[] arguments) throws Exception {
        Broker kafka = new Broker(addresses(arguments[0]));
        Broker other = new Broker(addresses(arguments[1]));
        AclMatrix matrix = new AclMatrix(kafka, other);
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            JsonNode request = JSON.readTree(line);
            String name = request.get("name").asText();
            String difference;
            try {
                difference = switch (request.get("api").asText()) {
                    case SWEEP -> sweep(kafka, other, request);
                    case TOKEN -> compareTokens(kafka, other, request);
                    case UNTESTED -> matrix.untested(request);
                    default -> request.path("users").isEmpty() ? compare(kafka, other, request) : matrix.compare(request);
                };
            } catch (IOException | ReflectiveOperationException | RuntimeException error) {
                Throwable cause = error.getCause() == null ? error : error.getCause();
                difference = "the request cannot be made: " + cause;
            }
            System.out.println(difference.isEmpty() ? "same " + name : "differs " + name + ": " + difference);
        }
    }

    private static Map<String, String> addresses(String json) throws IOException {
        return JSON.readerForMapOf(String.class).readValue(json);
    }

    static ApiMessageType api(JsonNode request) {
        return ApiMessageType.valueOf(upper(request.get("api").asText()));
    }

    static List<Short> versions(JsonNode request) {
        List<Short> versions = new ArrayList<>();
        request.path("versions").forEach(version -> versions.add(version.shortValue()));
        return versions.isEmpty() ? List.of(ApiKeys.forId(api(request).apiKey()).latestVersion()) : versions;
    }

    static Set<String> ignored(JsonNode request) {
        Set<String> ignored = new TreeSet<>(Set.of("throttleTimeMs"));
        request.path("ignore").forEach(field -> ignored.add(field.asText()));
        return ignored;
    }

    private static String compareTokens(Broker kafka, Broker other, JsonNode request) throws Exception {
        String token = request.at("/body/text").asText();
        List<String> found = new ArrayList<>();
        differ("", kafka.sendToken(Route.of(request), token), other.sendToken(Route.of(request), token), found);
        return String.join("; ", found);
    }

    /** How the responses differ; empty when they do not. */
    private static String compare(Broker kafka, Broker other, JsonNode request) throws Exception {
        ApiMessageType api = api(request);
        Set<String> ignored = ignored(request);
        Route route = Route.of(request);
        StringBuilder differences = new StringBuilder();
        boolean awaited = request.path("awaited").asBoolean();
        boolean repeated = awaited
            || !request.path("differs").isTextual() && route.name().isEmpty() && REPEATABLE.contains(request.get("api").asText());
        for (short version : versions(request)) {
            long deadline = System.currentTimeMillis() + (awaited ? AWAITED_MS : SETTLED_MS);
            List<String> found;
            do {
                JsonNode one = plain(kafka.ask(route, api, version, request.path("body")), kafka, ignored);
                JsonNode two = plain(other.ask(route, api, version, request.path("body")), other, ignored);
                if (request.path("staticInOttla").isTextual()) {
                    expectReadOnly(one, request.get("staticInOttla").asText());
                }
                found = new ArrayList<>();
                differ("", one, two, found);
                if (awaited && (hasError(one) || hasError(two))) {
                    found.add("an error remains: " + one + ", " + two);
                }
                for (JsonNode text : request.path("shows")) {
                    if (!one.toString().contains(text.asText())) {
                        found.add("Apache Kafka's response lacks " + text.asText() + ": " + one);
                    }
                }
            } while (!found.isEmpty() && repeated && System.currentTimeMillis() < deadline);
            if (!found.isEmpty()) {
                differences.append("v").append(version).append(" ").append(String.join("; ", found)).append(" ");
            }
        }
        return differences.toString().trim();
    }

    /**
     * Has both brokers validate each of `values` for each alterable key of a resource that is not ignored, without
     * changing anything. An ignored name such as `ssl.*` matches all keys with that prefix.
     */
    private static String sweep(Broker kafka, Broker other, JsonNode request) throws Exception {
        Set<String> ignored = ignored(request);
        JsonNode body = request.get("body");
        ObjectNode described = NODES.objectNode().put("resourceType", body.get("resourceType").asInt());
        // The cluster-wide default resource lists only the keys that are set, so take the keys of one broker.
        described.put("resourceName", body.get("resourceName").asText().isEmpty() ? "1" : body.get("resourceName").asText());
        JsonNode question = NODES.objectNode().set("resources", NODES.arrayNode().add(described));
        List<String> differences = new ArrayList<>();
        int judged = 0;
        for (JsonNode key : kafka.ask(Route.BROKER, ApiMessageType.DESCRIBE_CONFIGS, (short) 4, question).findValues("configs").get(0)) {
            String name = key.get("name").asText();
            if (key.get("readOnly").asBoolean() || ignored.contains(name) || ignored.contains(name.split("\\.")[0] + ".*")) {
                continue;
            }
            for (JsonNode value : body.get("values")) {
                ObjectNode config = NODES.objectNode().put("name", name).put("configOperation", 0);
                config.set("value", value);
                ObjectNode resource = NODES.objectNode();
                resource.set("resourceType", body.get("resourceType"));
                resource.set("resourceName", body.get("resourceName"));
                resource.set("configs", NODES.arrayNode().add(config));
                ObjectNode change = NODES.objectNode().put("validateOnly", true);
                change.set("resources", NODES.arrayNode().add(resource));
                ApiMessageType api = ApiMessageType.INCREMENTAL_ALTER_CONFIGS;
                judged++;
                List<String> found = new ArrayList<>();
                differ("", plain(kafka.ask(Route.BROKER, api, (short) 1, change), kafka, ignored),
                    plain(other.ask(Route.BROKER, api, (short) 1, change), other, ignored), found);
                if (!found.isEmpty()) {
                    differences.add(name + "=" + value.asText() + " " + found);
                }
            }
        }
        return judged == 0 ? "nothing was judged" : String.join("; ", differences);
    }

    private static boolean hasError(JsonNode answer) {
        return answer.isTextual() || answer.findValues("errorCode").stream().anyMatch(code -> code.asInt() != 0);
    }

    static void differ(String path, JsonNode kafka, JsonNode other, List<String> found) {
        if (kafka.equals(other)) {
            return;
        }
        if (kafka.isObject() && other.isObject()) {
            for (Iterator<String> names = kafka.fieldNames(); names.hasNext();) {
                String name = names.next();
                differ(path + "." + name, kafka.get(name), other.path(name), found);
            }
        } else if (kafka.isArray() && other.isArray()) {
            List<JsonNode> one = new ArrayList<>();
            List<JsonNode> two = new ArrayList<>();
            kafka.forEach(one::add);
            other.forEach(element -> {
                if (!one.remove(element)) {
                    two.add(element);
                }
            });
            if (one.size() == two.size() && one.stream().allMatch(JsonNode::isObject)) {
                for (int i = 0; i < one.size(); i++) {
                    differ(path + "[" + label(one.get(i)) + "]", one.get(i), two.get(i), found);
                }
            } else {
                found.add(path + ": only Apache Kafka has " + one + ", only the other has " + two);
            }
        } else {
            found.add(path + ": Apache Kafka has " + kafka + ", the other " + other);
        }
    }

    /** An object's label: its first text or number that is not an error. */
    private static String label(JsonNode object) {
        for (Iterator<Map.Entry<String, JsonNode>> fields = object.fields(); fields.hasNext();) {
            Map.Entry<String, JsonNode> field = fields.next();
            if (field.getValue().isValueNode() && !field.getKey().startsWith("error")) {
                return field.getValue().asText();
            }
        }
        return "";
    }

    /** A response without its broker-specific values. */
    static JsonNode plain(JsonNode node, Broker broker, Set<String> ignored) {
        if (node.isObject()) {
            ObjectNode plain = NODES.objectNode();
            node.fields().forEachRemaining(field -> {
                String name = field.getKey();
                JsonNode value = field.getValue();
                if (ignored.contains(name)) {
                    return;
                }
                if (SENTENCES.contains(name) && value.asText().contains(" ")) {
                    plain.put(name, "(a sentence)");
                } else if (name.equals("port")) {
                    plain.put(name, "(a port)");
                } else {
                    plain.set(name, plain(value, broker, ignored));
                }
            });
            return plain;
        }
        if (node.isArray()) {
            List<JsonNode> elements = new ArrayList<>();
            node.forEach(element -> elements.add(plain(element, broker, ignored)));
            if (elements.stream().allMatch(JsonNode::isObject)) {
                elements.sort(Comparator.comparing(AnswersOracle::label).thenComparing(JsonNode::toString));
            }
            return NODES.arrayNode().addAll(elements);
        }
        return node.isTextual() ? new TextNode(broker.withoutOwn(node.asText())) : node;
    }

    /** Marks the configs of a DescribeConfigs response whose names match a pattern as read-only. */
    private static void expectReadOnly(JsonNode response, String pattern) {
        for (JsonNode config : response.findParents("readOnly")) {
            if (config.get("name").asText().matches(pattern)) {
                ((ObjectNode) config).put("readOnly", true);
            }
        }
    }

    private static String upper(String name) {
        return name.replaceAll("([a-z])([A-Z])", "$1_$2").toUpperCase(java.util.Locale.ROOT);
    }

    private AnswersOracle() {}
}

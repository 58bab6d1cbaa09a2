import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;

/** Sends one request as each of many users, who differ in their ACLs, and compares the two brokers' responses. */
final class AclMatrix {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    /** The errors of authorization: topic, group, cluster and transactional ID. */
    private static final Set<Integer> DENIALS = Set.of(29, 30, 31, 53);
    /** APIs that come before authorization. */
    private static final Set<ApiKeys> LOGIN = Set.of(ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);
    /** Begins the name of a user who has its permissions through groups on the other broker. */
    private static final String MEMBER_PREFIX = "member-";
    private static final int DIFFERENCES_SHOWN = 4;
    private static final int USERS_SHOWN = 3;

    private final Broker kafka;
    private final Broker other;
    /** The APIs that were sent, by listener. */
    private final Map<String, Set<ApiKeys>> sent = new HashMap<>();

    AclMatrix(Broker kafka, Broker other) {
        this.kafka = kafka;
        this.other = other;
    }

    /** How the responses differ, with the users for whom they do; empty if they do not. */
    String compare(JsonNode request) throws Exception {
        ApiMessageType api = AnswersOracle.api(request);
        Route route = Route.of(request);
        Route kafkaRoute = route.withListener(request.path("kafkaListener").asText(route.listener()));
        sent.computeIfAbsent(route.listener(), listener -> new HashSet<>()).add(ApiKeys.forId(api.apiKey()));
        Set<String> ignored = AnswersOracle.ignored(request);
        ignored.add("errorMessage");
        Map<String, List<String>> usersByDifference = new LinkedHashMap<>();
        for (short version : AnswersOracle.versions(request)) {
            Set<JsonNode> outcomes = new HashSet<>();
            for (JsonNode user : request.get("users")) {
                JsonNode body = JSON.readTree(request.get("body").toString().replace("{user}", user.asText()));
                List<JsonNode> responses = new ArrayList<>();
                for (Broker broker : List.of(kafka, other)) {
                    JsonNode before = request.path("before");
                    if (before.isObject()) {
                        broker.ask(Route.BROKER, AnswersOracle.api(before), AnswersOracle.versions(before).get(0), before.get("body"));
                    }
                    Route login = (broker == kafka ? kafkaRoute : route).withUser(user.asText());
                    if (broker == other && user.asText().startsWith(MEMBER_PREFIX)) {
                        login = login.withMechanism("OAUTHBEARER");
                    }
                    JsonNode response = broker.ask(login, api, version, body);
                    responses.add(request.path("onlyDenials").asBoolean() ? denials(response) : AnswersOracle.plain(response, broker, ignored));
                }
                outcomes.add(JSON.readTree(responses.get(0).toString().replace(user.asText(), "{user}")));
                List<String> found = new ArrayList<>();
                AnswersOracle.differ("", responses.get(0), responses.get(1), found);
                if (!found.isEmpty()) {
                    String difference = "v" + version + " " + String.join("; ", found).replace(user.asText(), "{user}");
                    usersByDifference.computeIfAbsent(difference, key -> new ArrayList<>()).add(user.asText());
                }
            }
            // A request that fails before it is authorized would prove nothing.
            if ((outcomes.size() == 1) != request.path("open").asBoolean()) {
                return "v" + version + " has " + outcomes.size() + " outcomes on Apache Kafka; exactly the requests marked as open have one: " + outcomes;
            }
        }
        return usersByDifference.entrySet().stream().limit(DIFFERENCES_SHOWN).map(entry -> {
            List<String> users = entry.getValue();
            return "for " + users.size() + " users, such as " + users.subList(0, Math.min(USERS_SHOWN, users.size())) + ": " + entry.getKey();
        }).collect(Collectors.joining(" | "));
    }

    /** Names the APIs that the other broker serves on the request's listener and that the matrix has not sent. */
    String untested(JsonNode request) throws Exception {
        Route route = Route.of(request);
        Set<ApiKeys> served = new TreeSet<>();
        for (JsonNode key : other.ask(route, ApiMessageType.API_VERSIONS, (short) 0, NODES.objectNode()).get("apiKeys")) {
            // Apache Kafka has neither classes nor responses for Ottla's own APIs.
            if (ApiKeys.hasId(key.get("apiKey").asInt())) {
                served.add(ApiKeys.forId(key.get("apiKey").asInt()));
            }
        }
        served.removeAll(LOGIN);
        served.removeAll(sent.getOrDefault(route.listener(), Set.of()));
        return served.isEmpty() ? "" : "matrix.yaml has no request for " + served;
    }

    private static JsonNode denials(JsonNode response) {
        if (!response.isObject()) {
            return response;
        }
        ArrayNode codes = NODES.arrayNode();
        response.findValues("errorCode").stream().filter(code -> DENIALS.contains(code.asInt())).forEach(codes::add);
        return codes;
    }
}

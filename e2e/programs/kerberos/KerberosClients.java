import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;

/**
 * Kafka's Java clients and single GSSAPI logins, for the stage `kerberos`. Reads one JSON object a line, with `command`,
 * `bootstrap` and the command's arguments, and prints `{"ok": result}` or `{"error": text}` for each.
 */
public class KerberosClients {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<GssLogin> logins = new ArrayList<>();

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            Map<String, Object> response;
            try {
                response = Map.of("ok", run(JSON.readTree(line)));
            } catch (Exception error) {
                response = Map.of("error", error + ", caused by " + error.getCause());
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    private static Object run(JsonNode request) throws Exception {
        switch (request.path("command").asText()) {
            case "round-trip":
                return roundTrip(settings(request), request.path("topic").asText(), request.path("value").asText());
            case "create-token":
                try (Admin admin = Admin.create(settings(request))) {
                    var token = admin.createDelegationToken().delegationToken().get();
                    return Map.of("id", token.tokenInfo().tokenId(), "hmac", token.hmacAsBase64String());
                }
            case "prepare":
                logins.add(new GssLogin(request.path("keytab").asText(), request.path("principal").asText(),
                        request.path("service").asText(), request.path("mutual").asBoolean()));
                return logins.size() - 1;
            case "present":
                return logins.get(request.path("login").asInt()).present(request.path("bootstrap").asText());
            default:
                throw new IllegalArgumentException("unknown command in " + request);
        }
    }

    private static Properties settings(JsonNode request) throws Exception {
        return Utils.loadProps(request.path("file").asText());
    }

    /** Writes a record, and returns the value that a consumer reads at its offset. */
    private static String roundTrip(Properties settings, String topic, String value) throws Exception {
        long offset;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            offset = producer.send(new ProducerRecord<>(topic, value)).get().offset();
        }
        settings.put("fetch.max.wait.ms", "20");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            return consumer.poll(Duration.ofSeconds(60)).iterator().next().value();
        }
    }
}

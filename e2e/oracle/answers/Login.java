import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** A SASL login with PLAIN, SCRAM or an unsigned token. */
final class Login {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** Sends a request in version 1 and returns its response. */
    interface Exchange {
        JsonNode send(ApiMessageType api, JsonNode body) throws Exception;
    }

    /** Returns the error code that ended the login, or 0. */
    static int run(Route route, Exchange exchange) throws Exception {
        JsonNode response = exchange.send(ApiMessageType.SASL_HANDSHAKE, NODES.objectNode().put("mechanism", route.mechanism()));
        if (errorOf(response) != 0) {
            return errorOf(response);
        }
        if (route.mechanism().equals("PLAIN")) {
            String token = "\0" + route.user() + "\0" + route.password();
            return errorOf(authenticate(exchange, token.getBytes(StandardCharsets.UTF_8)));
        }
        if (route.mechanism().equals("OAUTHBEARER")) {
            String message = "n,,\1auth=Bearer " + tokenWithGroups(route.user()) + "\1\1";
            return errorOf(authenticate(exchange, message.getBytes(StandardCharsets.UTF_8)));
        }
        SaslClient scram = new ScramSaslClient(ScramMechanism.forMechanismName(route.mechanism()), callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName(route.user());
                } else if (callback instanceof PasswordCallback password) {
                    password.setPassword(route.password().toCharArray());
                }
            }
        });
        byte[] token = scram.evaluateChallenge(new byte[0]);
        while (!scram.isComplete()) {
            response = authenticate(exchange, token);
            if (errorOf(response) != 0) {
                return errorOf(response);
            }
            token = scram.evaluateChallenge(response.get("authBytes").binaryValue());
        }
        return 0;
    }

    /** The token of a user without ACLs, who is in the two groups that have those of {@code user}. */
    private static String tokenWithGroups(String user) {
        long expiry = System.currentTimeMillis() / 1000 + 86_400;
        JsonNode claims = NODES.objectNode().put("sub", "member").put("exp", expiry)
            .set("groups", NODES.arrayNode().add(user + ".0").add(user + ".1"));
        return encode(NODES.objectNode().put("alg", "none")) + "." + encode(claims) + ".";
    }

    private static String encode(JsonNode part) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(part.toString().getBytes(StandardCharsets.UTF_8));
    }

    private static JsonNode authenticate(Exchange exchange, byte[] token) throws Exception {
        return exchange.send(ApiMessageType.SASL_AUTHENTICATE, NODES.objectNode().put("authBytes", token));
    }

    private static int errorOf(JsonNode response) {
        return response.get("errorCode").asInt();
    }

    private Login() {}
}

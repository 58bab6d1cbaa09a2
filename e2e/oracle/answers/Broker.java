import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** Connections to one broker and its controller, and the values that are specific to that broker. */
final class Broker {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    /** Responses with a list whose entries are identified by their position alone. */
    private static final Map<ApiMessageType, String> POSITIONAL =
        Map.of(ApiMessageType.CREATE_ACLS, "results", ApiMessageType.DELETE_ACLS, "filterResults");
    private static final JsonNode CLOSED = new TextNode("(closed)");

    /** The addresses by listener. */
    private final Map<String, String> addresses;
    private final Map<Route, Socket> sockets = new HashMap<>();
    private final Map<String, String> idsByTopic = new HashMap<>();
    private String dir;
    private final Map<String, JsonNode> epochs = new HashMap<>();
    private String member = "";
    private int correlationId;

    Broker(Map<String, String> addresses) throws Exception {
        this.addresses = addresses;
        JsonNode dirs = ask(Route.BROKER, ApiMessageType.DESCRIBE_LOG_DIRS, (short) 4, NODES.objectNode().set("topics", NODES.arrayNode()));
        dir = dirs.get("results").get(0).get("logDir").asText();
    }

    String withoutOwn(String text) {
        for (Map.Entry<String, String> topic : idsByTopic.entrySet()) {
            text = text.replace(topic.getValue(), "{id:" + topic.getKey() + "}");
        }
        text = text.replaceAll("127\\.0\\.0\\.1:[0-9]+", "(an address)");
        if (!member.isEmpty()) {
            text = text.replace(member, "{member}");
        }
        return dir == null ? text : text.replace(dir, "{dir}");
    }

    private String withOwn(String text) throws Exception {
        text = text.replace("{dir}", String.valueOf(dir)).replace("{member}", member);
        int start = text.indexOf("{id:");
        if (start < 0) {
            return text;
        }
        int end = text.indexOf('}', start);
        String topic = text.substring(start + 4, end);
        if (!idsByTopic.containsKey(topic)) {
            remember(ask(Route.BROKER, ApiMessageType.METADATA, (short) 12, NODES.objectNode().putNull("topics")));
        }
        return text.substring(0, start) + idsByTopic.get(topic) + text.substring(end + 1);
    }

    /** Remembers the topic ids, the member id, the producer id and the epochs in a response. */
    private void remember(JsonNode answer) {
        Map.of("{epoch}", "/brokerEpoch", "{quorumEpoch}", "/currentLeader/leaderEpoch").forEach((name, at) -> {
            if (answer.at(at).asLong() > 0) {
                epochs.put(name, answer.at(at));
            }
        });
        if (answer.path("producerId").asLong(-1) >= 0) {
            epochs.put("{producerId}", answer.get("producerId"));
        }
        if (answer.path("memberId").asText().matches(".+-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")) {
            member = answer.get("memberId").asText();
        }
        for (JsonNode topic : answer.path("topics")) {
            if (topic.path("errorCode").asInt() == 0 && topic.path("topicId").isTextual() && topic.path("name").isTextual()
                && !topic.get("topicId").asText().startsWith("AAAAAAAAAAAAAAAAAAAAA")) {
                idsByTopic.put(topic.get("name").asText(), topic.get("topicId").asText());
            }
        }
    }

    private JsonNode own(JsonNode node) throws Exception {
        if (epochs.containsKey(node.asText())) {
            return epochs.get(node.asText());
        }
        if (node.isTextual()) {
            return new TextNode(withOwn(node.asText()));
        }
        if (node.isArray()) {
            ArrayNode array = NODES.arrayNode();
            for (JsonNode element : node) {
                array.add(own(element));
            }
            return array;
        }
        if (node.isObject()) {
            ObjectNode object = NODES.objectNode();
            for (Iterator<Map.Entry<String, JsonNode>> fields = node.fields(); fields.hasNext();) {
                Map.Entry<String, JsonNode> field = fields.next();
                object.set(field.getKey(), own(field.getValue()));
            }
            return object;
        }
        return node;
    }

    /** The response as JSON, or a text that says that the connection was closed or the login failed. */
    JsonNode ask(Route route, ApiMessageType api, short version, JsonNode body) throws Exception {
        JsonNode request = own(body);
        return onConnection(route, socket -> {
            JsonNode response = exchange(socket, api, version, request);
            remember(response);
            return response;
        });
    }

    /** Sends a SASL token without a Kafka header, as after SaslHandshake v0. Returns the broker's token. */
    JsonNode sendToken(Route route, String token) throws Exception {
        byte[] bytes = token.getBytes(StandardCharsets.ISO_8859_1);
        return onConnection(route, socket -> new TextNode(new String(roundTrip(socket, bytes), StandardCharsets.ISO_8859_1)));
    }

    private interface Call {
        JsonNode on(Socket socket) throws Exception;
    }

    private JsonNode onConnection(Route route, Call call) throws Exception {
        try {
            if (!sockets.containsKey(route)) {
                Socket socket = connect(route);
                int error = route.user().isEmpty() ? 0 : Login.run(route, (api, body) -> exchange(socket, api, (short) 1, body));
                if (error != 0) {
                    sockets.remove(route).close();
                    return new TextNode("(login failed: " + Errors.forCode((short) error) + ")");
                }
            }
            return call.on(sockets.get(route));
        } catch (EOFException | SocketException closed) {
            Socket socket = sockets.remove(route);
            if (socket == null) {
                throw closed;
            }
            socket.close();
            return CLOSED;
        } catch (SocketTimeoutException timeout) {
            // A late response must not be taken for the next request's.
            sockets.remove(route).close();
            throw timeout;
        }
    }

    private Socket connect(Route route) throws IOException {
        String address = addresses.get(route.needsSasl() ? "sasl-" + route.listener() : route.listener());
        int colon = address.lastIndexOf(':');
        Socket socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        sockets.put(route, socket);
        return socket;
    }

    private JsonNode exchange(Socket socket, ApiMessageType api, short version, JsonNode body) throws Exception {
        Class<?> type = api.newRequest().getClass();
        Message message = Messages.read(type, version, Messages.filled(type, version, body));
        RequestHeaderData header = new RequestHeaderData()
            .setRequestApiKey(api.apiKey()).setRequestApiVersion(version)
            .setCorrelationId(++correlationId).setClientId("answers");
        byte[] head = Messages.bytes(header, api.requestHeaderVersion(version));
        byte[] data = Messages.bytes(message, version);
        byte[] frame = ByteBuffer.allocate(head.length + data.length).put(head).put(data).array();
        ByteBufferAccessor reader = new ByteBufferAccessor(ByteBuffer.wrap(roundTrip(socket, frame)));
        new ResponseHeaderData(reader, api.responseHeaderVersion(version));
        ApiMessage response = api.newResponse();
        response.read(reader, version);
        JsonNode json = Messages.write(response.getClass(), response, version);
        if (response instanceof FetchResponseData fetched) {
            Messages.showRecords(fetched, json);
        }
        JsonNode entries = json.path(POSITIONAL.getOrDefault(api, ""));
        for (int position = 0; position < entries.size(); position++) {
            ((ObjectNode) entries.get(position)).put("position", position);
        }
        return json;
    }

    private static byte[] roundTrip(Socket socket, byte[] frame) throws IOException {
        socket.getOutputStream().write(ByteBuffer.allocate(4 + frame.length).putInt(frame.length).put(frame).array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] response = new byte[in.readInt()];
        in.readFully(response);
        return response;
    }
}

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Converts between JSON and Apache Kafka's messages. Bytes are written in Base64, or as {text: Latin-1}. */
final class Messages {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    static byte[] bytes(Message message, short version) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer buffer = ByteBuffer.allocate(message.size(cache, version));
        message.write(new ByteBufferAccessor(buffer), cache, version);
        return buffer.array();
    }

    /** The converter shows records as empty: puts their bytes there. */
    static void showRecords(FetchResponseData fetched, JsonNode json) {
        for (int topic = 0; topic < fetched.responses().size(); topic++) {
            List<FetchResponseData.PartitionData> partitions = fetched.responses().get(topic).partitions();
            for (int partition = 0; partition < partitions.size(); partition++) {
                if (partitions.get(partition).records() instanceof MemoryRecords records) {
                    byte[] bytes = new byte[records.buffer().remaining()];
                    records.buffer().duplicate().get(bytes);
                    JsonNode node = json.get("responses").get(topic).get("partitions").get(partition);
                    ((ObjectNode) node).put("records", java.util.HexFormat.of().formatHex(bytes));
                }
            }
        }
    }

    static JsonNode write(Class<?> type, Object message, short version) throws ReflectiveOperationException {
        Class<?> converter = converter(type);
        try {
            return (JsonNode) converter.getMethod("write", type, short.class, boolean.class).invoke(null, message, version, true);
        } catch (NoSuchMethodException error) {
            return (JsonNode) converter.getMethod("write", type, short.class).invoke(null, message, version);
        }
    }

    static Message read(Class<?> type, short version, JsonNode json) throws ReflectiveOperationException {
        return (Message) converter(type).getMethod("read", JsonNode.class, short.class).invoke(null, json, version);
    }

    /** The converter of a message, or of a struct inside one. */
    private static Class<?> converter(Class<?> type) throws ClassNotFoundException {
        String name = type.getName();
        int dollar = name.indexOf('$');
        return Class.forName(dollar < 0 ? name + "JsonConverter"
            : name.substring(0, dollar) + "JsonConverter$" + name.substring(dollar + 1) + "JsonConverter");
    }

    /** The JSON of a message with defaults for the missing fields. */
    static JsonNode filled(Class<?> type, short version, JsonNode given) throws ReflectiveOperationException {
        ObjectNode full = (ObjectNode) write(type, type.getConstructor().newInstance(), version);
        // Converters omit some fields that have their defaults, so set every given field even if it is absent.
        for (Iterator<String> names = given.fieldNames(); names.hasNext();) {
            String name = names.next();
            Field field = type.getDeclaredField(name);
            JsonNode value = given.get(name);
            Class<?> element = element(field);
            if (!isIn(type, version, name)) {
                continue;
            }
            if (value.isArray() && element != null && Message.class.isAssignableFrom(element)) {
                ArrayNode elements = NODES.arrayNode();
                for (JsonNode one : value) {
                    elements.add(filled(element, version, one));
                }
                full.set(name, elements);
            } else if (value.isObject() && BaseRecords.class.isAssignableFrom(field.getType())) {
                full.put(name, batch(value));
            } else if (field.getType() == double.class) {
                full.put(name, value.asDouble());
            } else if (value.has("text")) {
                full.put(name, value.get("text").asText().getBytes(StandardCharsets.ISO_8859_1));
            } else if (value.isObject() && Message.class.isAssignableFrom(field.getType())) {
                full.set(name, filled(field.getType(), version, value));
            } else {
                full.set(name, value);
            }
        }
        return full;
    }

    /**
     * The bytes of a batch: `values`, and if given `key`, `codec`, `timestamp`, `producerId` with `epoch` and `sequence`,
     * `transactional`, `magic`, `flip` (the position of a byte to be changed), `cut` (bytes to be left out at the end),
     * `offset` (of the first record), `copies`, and `patch` (hex bytes by position, with the CRC made valid again).
     */
    private static byte[] batch(JsonNode spec) {
        List<SimpleRecord> records = new ArrayList<>();
        byte[] key = spec.has("key") ? spec.get("key").asText().getBytes(StandardCharsets.UTF_8) : null;
        for (JsonNode value : spec.path("values")) {
            long timestamp = spec.has("timestamp") ? spec.get("timestamp").asLong() + records.size() : 1_700_000_000_000L;
            records.add(new SimpleRecord(timestamp, key, value.asText().getBytes(StandardCharsets.UTF_8)));
        }
        MemoryRecords batch = MemoryRecords.withRecords((byte) spec.path("magic").asInt(2), spec.path("offset").asLong(0),
            Compression.of(CompressionType.forName(spec.path("codec").asText("none"))).build(), TimestampType.CREATE_TIME,
            spec.path("producerId").asLong(-1), (short) spec.path("epoch").asInt(-1), spec.path("sequence").asInt(-1), 0,
            spec.path("transactional").asBoolean(), records.toArray(new SimpleRecord[0]));
        byte[] one = new byte[batch.buffer().remaining() - spec.path("cut").asInt()];
        batch.buffer().duplicate().get(one);
        if (spec.has("patch")) {
            spec.get("patch").fields().forEachRemaining(patch -> {
                byte[] bytes = java.util.HexFormat.of().parseHex(patch.getValue().asText());
                System.arraycopy(bytes, 0, one, Integer.parseInt(patch.getKey()), bytes.length);
            });
            java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
            crc.update(one, 21, one.length - 21);
            java.nio.ByteBuffer.wrap(one).putInt(17, (int) crc.getValue());
        }
        if (spec.has("flip")) {
            one[spec.get("flip").asInt()] ^= 1;
        }
        byte[] bytes = new byte[one.length * spec.path("copies").asInt(1)];
        for (int start = 0; start < bytes.length; start += one.length) {
            System.arraycopy(one, 0, bytes, start, one.length);
        }
        return bytes;
    }

    /** Whether a version has a field: requests in older versions omit it. */
    private static boolean isIn(Class<?> type, short version, String name) throws ReflectiveOperationException {
        Schema schema = ((Schema[]) type.getField("SCHEMAS").get(null))[version];
        for (BoundField field : schema.fields()) {
            String plain = field.def.name.replace("_", "");
            if (plain.equalsIgnoreCase(name)) {
                return true;
            }
            if (field.def.type instanceof TaggedFields tagged
                && tagged.fields().values().stream().anyMatch(f -> f.name.replace("_", "").equalsIgnoreCase(name))) {
                return true;
            }
        }
        return false;
    }

    private static Class<?> element(Field field) throws ClassNotFoundException {
        if (field.getGenericType() instanceof ParameterizedType list) {
            return list.getActualTypeArguments()[0] instanceof Class<?> type ? type : null;
        }
        String name = field.getType().getName();
        return name.endsWith("Collection") ? Class.forName(name.substring(0, name.length() - "Collection".length())) : null;
    }

    private Messages() {}
}

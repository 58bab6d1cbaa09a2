import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/**
 * Counts the words of the topic `lines` into the topic `counts` with Kafka Streams, and exits if Streams fails.
 * Arguments: the bootstrap servers, the application id, the state directory, and optionally the group protocol.
 */
public final class WordCount {
    public static void main(String[] arguments) {
        Properties config = new Properties();
        config.put("bootstrap.servers", arguments[0]);
        config.put("application.id", arguments[1]);
        config.put("state.dir", arguments[2]);
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        // Without a cache every increment is a record, so a lost or repeated one shows.
        config.put("statestore.cache.max.bytes", 0);
        config.put("commit.interval.ms", 500);
        config.put("repartition.purge.interval.ms", 5000);
        config.put("producer.transaction.timeout.ms", 20_000);
        String protocol = arguments.length > 3 ? arguments[3] : "classic";
        config.put("group.protocol", protocol);
        if (protocol.equals("classic")) {
            config.put("consumer.session.timeout.ms", 10_000);
            config.put("consumer.heartbeat.interval.ms", 1000);
        }

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("lines")
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word, Grouped.as("words"))
                .count()
                .toStream()
                .mapValues(count -> Long.toString(count))
                .to("counts", Produced.with(Serdes.String(), Serdes.String()));
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        streams.setUncaughtExceptionHandler(error -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
            return null;
        });
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}

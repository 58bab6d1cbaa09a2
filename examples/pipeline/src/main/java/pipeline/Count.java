package pipeline;

import static java.lang.System.currentTimeMillis;
import static org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse.REPLACE_THREAD;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Counts edits by bots and by people, by site, and by minute. Each counts exactly once. */
final class Count {
  private Count() {}

  public static void main(String[] arguments) throws IOException {
    Properties config = Settings.kafka();
    config.put("application.id", "wiki-count");
    // Offsets, counts and results are committed in one transaction.
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("commit.interval.ms", 1000);
    config.put("session.timeout.ms", 10_000);
    config.put("state.dir", Settings.get("STATE_DIR", "data/streams"));
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    var streams = new KafkaStreams(topology(), config);
    streams.setUncaughtExceptionHandler(error -> REPLACE_THREAD);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(Duration.ofSeconds(10))));
    streams.start();
  }

  private static Topology topology() {
    var builder = new StreamsBuilder();
    Consumed<byte[], byte[]> byEventTime =
        Consumed.with(Serdes.ByteArray(), Serdes.ByteArray())
            .withTimestampExtractor((record, ignored) -> time(record.value(), record.timestamp()));
    var edits = builder.stream(Settings.CHANGES, byEventTime).flatMapValues(Count::asEdit);

    group(edits, "by-bot", edit -> edit.isBot() ? "bot" : "human")
        .count(Materialized.as("by-bot"))
        .toStream()
        .mapValues(count -> count.toString())
        .to("wiki.edits-by-bot");
    group(edits, "by-site", Change::site)
        .count(Materialized.as("by-site"))
        .toStream()
        .mapValues(count -> count.toString())
        .to("wiki.edits-by-site");
    // The grace lets one partition fall behind the others without its edits being dropped.
    // An edit from the future would close the windows of all others.
    var plausible = edits.filter((key, edit) -> edit.timeMs() < currentTimeMillis() + 60_000);
    group(plausible, "by-minute", edit -> "all")
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofDays(1)))
        .count(Materialized.as("by-minute"))
        .toStream((key, count) -> key.window().startTime().toString())
        .mapValues(count -> count.toString())
        .to("wiki.edits-by-minute");
    return builder.build();
  }

  /** Only the key passes through the repartition topic. */
  private static KGroupedStream<String, String> group(
      KStream<byte[], Change> edits, String name, Function<Change, String> key) {
    return edits
        .selectKey((ignored, edit) -> key.apply(edit))
        .mapValues(edit -> "")
        .groupByKey(Grouped.as(name));
  }

  /** An edit's own time, unless that is in the future, which brokers may refuse. */
  private static long time(Object value, long writtenMs) {
    return asEdit((byte[]) value).stream().map(Change::timeMs).reduce(writtenMs, Math::min);
  }

  /** The event, if it is an edit. Index reports those that cannot be parsed. */
  private static List<Change> asEdit(byte[] value) {
    try {
      Change change = Change.parse(value);
      return change.isEdit() ? List.of(change) : List.of();
    } catch (IOException error) {
      return List.of();
    }
  }
}

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Migrates a running group to the consumer protocol and back. After each step it produces one record to each of the
 * topic's six partitions, and prints the group's type, each consumer's partition count and the records received so far.
 * Arguments: the bootstrap servers and the topic, which is also the group.
 */
public final class ConsumerGroups {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int PARTITIONS = 6;

    private final Map<String, Object> connection;
    private final String name;
    private final Admin admin;
    private final KafkaProducer<String, String> producer;
    private final List<KafkaConsumer<String, String>> consumers = new ArrayList<>();
    private int sent;
    private int received;

    private ConsumerGroups(String servers, String name) {
        this.connection = Map.of("bootstrap.servers", servers);
        this.name = name;
        this.admin = Admin.create(connection);
        this.producer = new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer());
    }

    public static void main(String[] arguments) {
        try {
            new ConsumerGroups(arguments[0], arguments[1]).run();
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private void run() throws Exception {
        String cooperative = CooperativeStickyAssignor.class.getName();
        start(Map.of("partition.assignment.strategy", cooperative, "heartbeat.interval.ms", 200)).subscribe(List.of(name));
        step("classic");
        start(Map.of("group.protocol", "consumer")).subscribe(List.of(name));
        step("upgraded");
        Map<String, Object> instance = Map.of("group.protocol", "consumer", "group.instance.id", "instance");
        var pattern = new SubscriptionPattern(name + "-?.*");
        start(instance).subscribe(pattern);
        step("static member with a regex");

        var epoch = describe().groupEpoch();
        consumers.remove(2).close();
        start(instance).subscribe(pattern);
        step("restarted");
        System.out.println("same epoch: " + epoch.equals(describe().groupEpoch()));

        consumers.remove(2).close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
        consumers.remove(1).close();
        step("downgraded");
        consumers.remove(0).close();
        producer.close();
        admin.close();
    }

    private KafkaConsumer<String, String> start(Map<String, Object> settings) {
        var config = new HashMap<>(connection);
        config.putAll(settings);
        config.putAll(Map.of("group.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", false));
        config.put("fetch.max.wait.ms", 50);
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumers.add(consumer);
        return consumer;
    }

    private void step(String step) throws Exception {
        int share = PARTITIONS / consumers.size();
        pollUntil(step, () -> consumers.stream().allMatch(consumer -> consumer.assignment().size() == share)
                && describe().groupState() == GroupState.STABLE);
        for (int partition = 0; partition < PARTITIONS; partition++, sent++) {
            producer.send(new ProducerRecord<>(name, partition, null, step));
        }
        pollUntil(step, () -> received >= sent);
        consumers.forEach(KafkaConsumer::commitSync);
        var shares = describe().members().stream().map(member -> member.assignment().topicPartitions().size()).toList();
        System.out.println(step + ": " + describe().type() + " " + shares + ", " + received + " records");
    }

    private void pollUntil(String step, Callable<Boolean> condition) throws Exception {
        Instant deadline = Instant.now().plus(TIMEOUT);
        while (!condition.call()) {
            if (Instant.now().isAfter(deadline)) {
                throw new TimeoutException(step + ": received " + received + " records in " + describe());
            }
            for (var consumer : consumers) {
                received += consumer.poll(Duration.ofMillis(20)).count();
                var owned = new HashSet<TopicPartition>();
                if (!consumers.stream().flatMap(each -> each.assignment().stream()).allMatch(owned::add)) {
                    throw new IllegalStateException(step + ": a partition has two owners in " + describe());
                }
            }
        }
    }

    private ConsumerGroupDescription describe() throws Exception {
        return admin.describeConsumerGroups(List.of(name)).all().get().get(name);
    }
}

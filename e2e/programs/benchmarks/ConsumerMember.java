import java.io.IOException;
import java.util.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;

/** A member in the consumer protocol (KIP-848). Like the Java consumer, it acknowledges a new assignment at once. */
final class ConsumerMember extends Member {
    private static final int JOIN_EPOCH = 0;
    private static final int LEAVE_EPOCH = -1;

    private final String memberId = Uuid.randomUuid().toString();
    private int epoch = JOIN_EPOCH;
    private Set<TopicPartition> owned = Set.of();
    /** The owned partitions if the next heartbeat must report them, or else null. */
    private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> unreported = List.of();

    ConsumerMember(Group group, Connection connection) {
        super(group, connection);
    }

    @Override
    protected int step() throws IOException {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData().setMemberEpoch(epoch).setTopicPartitions(unreported);
        if (epoch == JOIN_EPOCH) {
            request.setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS).setSubscribedTopicNames(List.copyOf(group.partitionCounts.keySet()));
        }
        ConsumerGroupHeartbeatResponseData response = heartbeat(request);
        unreported = null;
        if (response.assignment() != null) {
            accept(response.assignment());
        }
        if (unreported != null || response.memberEpoch() != epoch) {
            epoch = response.memberEpoch();
            group.update(this, epoch, owned);
        }
        return unreported != null ? 0 : Math.min(group.heartbeatMs, response.heartbeatIntervalMs());
    }

    @Override
    protected void leave() throws IOException {
        heartbeat(new ConsumerGroupHeartbeatRequestData().setMemberEpoch(LEAVE_EPOCH));
    }

    private void accept(ConsumerGroupHeartbeatResponseData.Assignment assignment) {
        Set<TopicPartition> assigned = new HashSet<>();
        List<ConsumerGroupHeartbeatRequestData.TopicPartitions> report = new ArrayList<>();
        for (ConsumerGroupHeartbeatResponseData.TopicPartitions topic : assignment.topicPartitions()) {
            String name = group.topicNames.get(topic.topicId());
            topic.partitions().forEach(index -> assigned.add(new TopicPartition(name, index)));
            report.add(new ConsumerGroupHeartbeatRequestData.TopicPartitions().setTopicId(topic.topicId()).setPartitions(topic.partitions()));
        }
        if (!assigned.equals(owned)) {
            owned = assigned;
            unreported = report;
        }
    }

    private ConsumerGroupHeartbeatResponseData heartbeat(ConsumerGroupHeartbeatRequestData request) throws IOException {
        ConsumerGroupHeartbeatResponseData response =
            connection.call(request.setGroupId(group.id).setMemberId(memberId), 1, new ConsumerGroupHeartbeatResponseData());
        check("ConsumerGroupHeartbeat", response.errorCode());
        return response;
    }
}

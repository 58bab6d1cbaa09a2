import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** A member in the classic protocol. It rebalances eagerly: it revokes all its partitions before it rejoins. */
final class ClassicMember extends Member {
    private static final int SESSION_TIMEOUT_MS = 45_000;
    private static final RoundRobinAssignor ASSIGNOR = new RoundRobinAssignor();

    private String memberId = "";
    private int generation = Group.NO_EPOCH;

    ClassicMember(Group group, Connection connection) {
        super(group, connection);
    }

    @Override
    protected int step() throws IOException {
        boolean isAssigned = generation == Group.NO_EPOCH ? rejoin() : heartbeat();
        return isAssigned ? group.heartbeatMs : 0;
    }

    @Override
    protected void leave() throws IOException {
        LeaveGroupRequestData request = new LeaveGroupRequestData().setGroupId(group.id)
            .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId(memberId)));
        LeaveGroupResponseData response = connection.call(request, 5, new LeaveGroupResponseData());
        check("LeaveGroup", response.errorCode());
        response.members().forEach(member -> check("LeaveGroup", member.errorCode()));
    }

    /** Returns whether the assignment is still valid. */
    private boolean heartbeat() throws IOException {
        HeartbeatRequestData request = new HeartbeatRequestData().setGroupId(group.id).setMemberId(memberId).setGenerationId(generation);
        short errorCode = connection.call(request, 4, new HeartbeatResponseData()).errorCode();
        if (errorCode == Errors.REBALANCE_IN_PROGRESS.code()) {
            generation = Group.NO_EPOCH;
            group.update(this, generation, Set.of());
            return false;
        }
        check("Heartbeat", errorCode);
        return true;
    }

    /** Returns whether the member got an assignment. */
    private boolean rejoin() throws IOException {
        JoinGroupRequestData join = new JoinGroupRequestData().setGroupId(group.id).setMemberId(memberId)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE).setSessionTimeoutMs(SESSION_TIMEOUT_MS).setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS);
        ByteBuffer subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.copyOf(group.partitionCounts.keySet())));
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName(ASSIGNOR.name()).setMetadata(Utils.toArray(subscription)));
        JoinGroupResponseData joined = connection.call(join, 9, new JoinGroupResponseData());
        memberId = joined.memberId();
        if (joined.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
            return false;
        }
        check("JoinGroup", joined.errorCode());

        SyncGroupRequestData sync = new SyncGroupRequestData().setGroupId(group.id).setMemberId(memberId).setGenerationId(joined.generationId())
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE).setProtocolName(ASSIGNOR.name());
        if (memberId.equals(joined.leader())) {
            sync.setAssignments(assign(joined));
        }
        SyncGroupResponseData synced = connection.call(sync, 5, new SyncGroupResponseData());
        if (synced.errorCode() == Errors.REBALANCE_IN_PROGRESS.code()) {
            return false;
        }
        check("SyncGroup", synced.errorCode());
        generation = joined.generationId();
        group.update(this, generation, new HashSet<>(ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(synced.assignment())).partitions()));
        return true;
    }

    private List<SyncGroupRequestData.SyncGroupRequestAssignment> assign(JoinGroupResponseData joined) {
        Map<String, Subscription> subscriptions = new HashMap<>();
        joined.members().forEach(member -> subscriptions.put(member.memberId(), ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(member.metadata()))));
        List<SyncGroupRequestData.SyncGroupRequestAssignment> assignments = new ArrayList<>();
        ASSIGNOR.assign(group.partitionCounts, subscriptions).forEach((member, partitions) -> {
            byte[] assignment = Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(partitions)));
            assignments.add(new SyncGroupRequestData.SyncGroupRequestAssignment().setMemberId(member).setAssignment(assignment));
        });
        return assignments;
    }
}

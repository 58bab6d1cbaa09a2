import java.io.IOException;
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/** The members of one group, and which of them owns each partition. Two owners of one partition are an error. */
final class Group {
    /** The gap is the longest time for which a partition had no owner after it was revoked. */
    record Rebalance(double stableMs, double gapMs) {}

    /** The epoch of a member that has no assignment. */
    static final int NO_EPOCH = -1;

    private static final class Partition {
        Member owner;
        Long revokedAt;
    }

    private record Share(int epoch, Set<TopicPartition> partitions) {}

    private static final Share NOTHING = new Share(NO_EPOCH, Set.of());

    final String id;
    final int heartbeatMs;
    final Map<String, Integer> partitionCounts = new TreeMap<>();
    final Map<Uuid, String> topicNames = new HashMap<>();

    private final List<Member> members = new ArrayList<>();
    private final Map<TopicPartition, Partition> partitions = new HashMap<>();
    private final Map<Member, Share> shares = new HashMap<>();
    /** The first `size` members are in the group. */
    private int size;
    private int ownedCount;
    private long longestGap;
    private Long stableAt;
    private Exception failure;

    Group(String id, List<TopicPartition> subscribed, int heartbeatMs) {
        this.id = id;
        this.heartbeatMs = heartbeatMs;
        for (TopicPartition partition : subscribed) {
            partitions.put(partition, new Partition());
            partitionCounts.merge(partition.topic(), 1, Integer::sum);
        }
    }

    /** Connects `count` members to the only broker. They do not join yet. */
    void connect(String bootstrap, String protocol, int count) throws IOException {
        try (Connection connection = new Connection(bootstrap)) {
            MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
            partitionCounts.keySet().forEach(name -> request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name)));
            connection.call(request, 12, new MetadataResponseData()).topics().forEach(topic -> topicNames.put(topic.topicId(), topic.name()));
        }
        while (members.size() < count) {
            Member member = switch (protocol) {
                case "classic" -> new ClassicMember(this, new Connection(bootstrap));
                case "consumer" -> new ConsumerMember(this, new Connection(bootstrap));
                default -> throw new IllegalArgumentException("unknown group protocol " + protocol);
            };
            members.add(member);
            member.start();
        }
    }

    /** Lets members join or leave, all at once, and waits until the group is stable. A member that left cannot return. */
    Rebalance resize(int newSize) throws Exception {
        int oldSize;
        synchronized (this) {
            oldSize = size;
            size = newSize;
            stableAt = null;
            longestGap = 0;
        }
        long start = System.nanoTime();
        members.subList(Math.min(oldSize, newSize), Math.max(oldSize, newSize))
            .forEach(member -> (newSize > oldSize ? member.mayJoin : member.mustLeave).countDown());
        synchronized (this) {
            while (failure == null && stableAt == null) {
                long left = start + BenchmarkClients.LIMIT.toNanos() - System.nanoTime();
                if (left <= 0) {
                    Map<String, Integer> counts = new TreeMap<>();
                    shares.values().forEach(share -> counts.merge("epoch " + share.epoch + " with " + share.partitions.size() + " partitions", 1, Integer::sum));
                    throw new TimeoutException("group " + id + " did not become stable; members by state: " + counts);
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            checkMembers();
            return new Rebalance((stableAt - start) / 1e6, longestGap / 1e6);
        }
    }

    /** Lets all members leave, so that no session expires during a later measurement. */
    void close() throws Exception {
        members.forEach(member -> member.mustLeave.countDown());
        for (Member member : members) {
            member.mayJoin.countDown();
            member.join();
        }
        checkMembers();
    }

    /** Records that `member` now owns exactly `owned`. */
    synchronized void update(Member member, int epoch, Set<TopicPartition> owned) {
        long now = System.nanoTime();
        Set<TopicPartition> before = shares.getOrDefault(member, NOTHING).partitions;
        for (TopicPartition name : before) {
            if (!owned.contains(name)) {
                partitions.get(name).owner = null;
                partitions.get(name).revokedAt = now;
            }
        }
        for (TopicPartition name : owned) {
            Partition partition = partitions.get(name);
            if (partition.owner != null && partition.owner != member) {
                throw new IllegalStateException(name + " was assigned to a member of group " + id + " while another one owned it");
            }
            if (partition.owner == null && partition.revokedAt != null) {
                longestGap = Math.max(longestGap, now - partition.revokedAt);
            }
            partition.owner = member;
        }
        ownedCount += owned.size() - before.size();
        shares.put(member, new Share(epoch, owned));
        if (stableAt == null && isStable()) {
            stableAt = now;
            notifyAll();
        }
    }

    synchronized void fail(Exception error) {
        if (failure == null) {
            failure = error;
        }
        notifyAll();
    }

    private synchronized void checkMembers() throws Exception {
        if (failure != null) {
            throw failure;
        }
    }

    /** Whether the members have the same epoch, and own all partitions in shares that differ by at most one. */
    private boolean isStable() {
        if (ownedCount < partitions.size()) {
            return false;
        }
        int epoch = shares.getOrDefault(members.get(0), NOTHING).epoch;
        int least = partitions.size() / size;
        int total = 0;
        for (Member member : members.subList(0, size)) {
            Share share = shares.getOrDefault(member, NOTHING);
            int count = share.partitions.size();
            if (share.epoch != epoch || count < least || count > least + 1) {
                return false;
            }
            total += count;
        }
        return total == partitions.size();
    }
}

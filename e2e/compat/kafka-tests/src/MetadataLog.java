package kafkatests;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.apache.kafka.common.metadata.NoOpRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.KRaftVersion;

/** A node's metadata, read with Kafka's own classes from the first segment of its metadata log. */
final class MetadataLog {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A node writes a record before it applies it, so a reader waits this long after a change. */
  private static final int SETTLE_MS = 200;

  private final Node node;
  private MetadataImage image = MetadataImage.EMPTY;
  private long lastOffset = -1;
  private int position;

  MetadataLog(Node node) {
    this.node = node;
  }

  synchronized MetadataImage image() throws Exception {
    catchUp();
    return image;
  }

  synchronized long lastOffset() throws Exception {
    catchUp();
    return lastOffset;
  }

  KRaftMetadataCache cache() throws Exception {
    var cache = new KRaftMetadataCache(node.id(), () -> KRaftVersion.KRAFT_VERSION_0);
    cache.setImage(image());
    return cache;
  }

  /** The quorum's leader. A stopped node knows none. */
  LeaderAndEpoch leader() throws IOException {
    JsonNode state = JSON.readTree(file("quorum-state").toFile());
    int id = state.get("leaderId").asInt();
    OptionalInt leader = node.isRunning() && id >= 0 ? OptionalInt.of(id) : OptionalInt.empty();
    return new LeaderAndEpoch(leader, state.get("leaderEpoch").asInt());
  }

  private void catchUp() throws IOException, InterruptedException {
    Path segment = file("00000000000000000000.log");
    if (!Files.exists(segment) || Files.size(segment) <= position) {
      return;
    }
    ByteBuffer unread = ByteBuffer.wrap(Files.readAllBytes(segment)).position(position).slice();
    List<ApiMessage> changes = new ArrayList<>();
    for (RecordBatch batch : MemoryRecords.readableRecords(unread).batches()) {
      position += batch.sizeInBytes();
      lastOffset = batch.lastOffset();
      changes.addAll(changesIn(batch));
    }

    long writtenMs = Files.getLastModifiedTime(segment).toMillis();
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    changes.forEach(delta::replay);
    image = delta.apply(new MetadataProvenance(lastOffset, 0, writtenMs, true));
    if (!changes.isEmpty()) {
      Thread.sleep(Math.max(0, writtenMs + SETTLE_MS - System.currentTimeMillis()));
    }
  }

  private static List<ApiMessage> changesIn(RecordBatch batch) {
    if (batch.isControlBatch()) {
      return List.of();
    }
    List<ApiMessage> changes = new ArrayList<>();
    for (var entry : batch) {
      var value = new ByteBufferAccessor(entry.value());
      ApiMessage message = MetadataRecordSerde.INSTANCE.read(value, entry.valueSize()).message();
      boolean isMarker = message.getClass().getName().endsWith("TransactionRecord");
      if (!isMarker && !(message instanceof NoOpRecord)) {
        changes.add(message);
      }
    }
    return changes;
  }

  private Path file(String name) {
    return Path.of(node.setup.metadataDirectory(), "__cluster_metadata-0", name);
  }
}

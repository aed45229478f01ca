// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.LogSlice;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// The state of one partition in a fetch session: the client's fetch offset and limits, the offsets
/// last reported to it, and the data for the response being built.
///
/// Not thread-safe: confined to the serial executor of its [FetchSession].
final class CachedPartition {

    /// Identifies a partition. Clients give either the topic name or the topic id, never both. It
    /// is ordered, so that hash maps stay fast if clients choose keys with equal hash codes.
    record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
        private static final Comparator<Key> ORDER =
                Comparator.comparingInt(Key::partition)
                        .thenComparing(Key::topicId)
                        .thenComparing(Key::topic);

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    /// The placeholder used between responses.
    private static final PartitionData NO_DATA = new PartitionData();

    private final Key key;
    private long offset;
    private int maxBytes = 1;
    private int leaderEpoch;
    private IsolationLevel isolation = IsolationLevel.READ_UNCOMMITTED;

    /// The offsets last sent to the client, or -1 if it must be sent them again.
    private long lastSentHighWatermark = -1;

    private long lastSentLastStableOffset = -1;
    private long lastSentLogStartOffset = -1;

    /// The records for the response. This object owns the slice.
    private @Nullable LogSlice slice;

    /// The size of the records that arrived while the fetch was still below `min_bytes`. They were
    /// released, and are read again together with later records.
    private long observedBytes;

    private long observedEndOffset;
    private @Nullable Partition replica;
    private boolean allowsFollower;
    private ResourceOwner owner = ResourceOwner.UNKNOWN;

    /// Whether the replica has been resolved for the current response.
    private boolean isResolved;

    private @Nullable PendingFetch pending;
    private int fetchId;
    private PartitionData responseData = NO_DATA;

    CachedPartition(Key key) {
        this.key = key;
    }

    Key key() {
        return key;
    }

    /// Applies the client's new offset, size limit and leader epoch, and cancels any read pending
    /// at the old offset.
    void update(FetchPartition requested) {
        cancel();
        offset = requested.fetchOffset();
        maxBytes = Math.max(1, requested.partitionMaxBytes());
        leaderEpoch = Math.max(-1, requested.currentLeaderEpoch());
    }

    /// Returns the offset that the client fetches from.
    long offset() {
        return offset;
    }

    /// Returns the leader epoch that the client sent, or -1 if it sent none.
    int leaderEpoch() {
        return leaderEpoch;
    }

    int maxBytes() {
        return maxBytes;
    }

    /// Resets the per-response state and returns this partition's entry for a new response.
    PartitionData startResponse(IsolationLevel requested) {
        isolation = requested;
        observedBytes = 0;
        observedEndOffset = offset;
        isResolved = false;
        responseData =
                new PartitionData()
                        .setPartitionIndex(key.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY)
                        // read_committed clients expect an empty list; read_uncommitted clients
                        // expect null.
                        .setAbortedTransactions(
                                isolation == IsolationLevel.READ_UNCOMMITTED ? null : List.of());
        return responseData;
    }

    /// Drops the reference to the entry that was sent, so that the session does not retain its
    /// records.
    void finishResponse() {
        responseData = NO_DATA;
    }

    /// Returns this partition's entry in the current response.
    PartitionData responseData() {
        return responseData;
    }

    /// Sets the replica to read from.
    ///
    /// @param allowsFollower whether a follower may serve the fetch
    /// @param owner is charged for downloads from the remote tier
    void setReplica(Partition found, boolean allowsFollower, ResourceOwner owner) {
        this.owner = owner;
        replica = found;
        this.allowsFollower = allowsFollower;
        isResolved = true;
    }

    boolean isResolved() {
        return isResolved;
    }

    /// Returns whether a read may find something, and copies the replica's current offsets into the
    /// response if its log is open.
    boolean refreshAndCheckForData() {
        var found = replica();
        var status = found.status();
        if (found.isUnopened()) {
            return true;
        }
        setBounds(status);
        return offset != isolation.endOffset(status.highWatermark(), status.lastStableOffset());
    }

    Partition replica() {
        if (replica == null) {
            throw new IllegalStateException(key + " has no replica");
        }
        return replica;
    }

    void setBounds(PartitionStatus status) {
        setBounds(status.highWatermark(), status.lastStableOffset(), status.logStartOffset());
    }

    void setBounds(FetchOutcome.Data data) {
        setBounds(data.highWatermark(), data.lastStableOffset(), data.logStartOffset());
    }

    void clearBounds() {
        setBounds(-1, -1, -1);
    }

    private void setBounds(long highWatermark, long lastStableOffset, long logStartOffset) {
        responseData
                .setHighWatermark(highWatermark)
                .setLastStableOffset(lastStableOffset)
                .setLogStartOffset(logStartOffset);
    }

    /// Reads the available records at the fetch offset without waiting.
    ///
    /// @param receivedNs see [FetchParams#receivedNs]
    void read(int limitBytes, OptionalLong receivedNs, FetchListener listener) {
        var _ = fetch(offset, Math.min(maxBytes, limitBytes), false, receivedNs, listener);
    }

    /// Starts a read that waits for records beyond those already observed.
    void await(FetchListener listener) {
        pending = fetch(observedEndOffset, maxBytes, true, OptionalLong.empty(), listener);
    }

    private PendingFetch fetch(
            long fromOffset,
            int limitBytes,
            boolean waits,
            OptionalLong receivedNs,
            FetchListener listener) {
        fetchId++;
        return replica()
                .fetch(
                        new FetchParams(
                                fromOffset,
                                Math.max(1, limitBytes),
                                OptionalInt.empty(),
                                waits,
                                allowsFollower,
                                isolation,
                                true,
                                receivedNs,
                                owner,
                                true),
                        listener);
    }

    /// Returns the id that the next read will have, for [#isCurrent].
    int nextFetchId() {
        return fetchId + 1;
    }

    /// Returns whether `id` belongs to the latest read and that read was not cancelled.
    boolean isCurrent(int id) {
        return id == fetchId;
    }

    boolean isWaiting() {
        return pending != null;
    }

    void clearPending() {
        pending = null;
    }

    /// Cancels any pending read, so that its outcome is ignored.
    void cancel() {
        fetchId++;
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
    }

    /// Takes ownership of a read's slice for the response, and lists its aborted transactions.
    void hold(FetchOutcome.Data read) {
        slice = read.slice();
        if (isolation == IsolationLevel.READ_COMMITTED) {
            responseData.setAbortedTransactions(
                    read.aborted().isEmpty()
                            ? List.of()
                            : read.aborted().stream().map(CachedPartition::toKafka).toList());
        }
    }

    private static FetchResponseData.AbortedTransaction toKafka(AbortedTransaction aborted) {
        return new FetchResponseData.AbortedTransaction()
                .setProducerId(aborted.producerId())
                .setFirstOffset(aborted.firstOffset());
    }

    /// Records a slice's size and end offset, and releases it.
    void observe(LogSlice read) {
        observedBytes += read.sizeBytes();
        observedEndOffset = read.nextOffset();
        read.release();
    }

    /// Returns whether no records have been observed beyond the fetch offset.
    boolean isFresh() {
        return observedBytes == 0;
    }

    /// Returns whether records were observed but not kept, and so must be read again.
    boolean isStale() {
        return slice == null && observedBytes > 0;
    }

    /// Returns whether the available records reach the partition's size limit.
    boolean isFull() {
        return bytes() >= maxBytes;
    }

    long bytes() {
        return slice == null ? observedBytes : slice.sizeBytes();
    }

    /// Returns whether the last fetch found neither records nor an error, so that the partition can
    /// wait for a change instead of being read again.
    boolean isAtEnd() {
        return isResolved
                && isFresh()
                && responseData.errorCode() == Errors.NONE.code()
                && responseData.records().sizeInBytes() == 0;
    }

    /// Transfers ownership of the held slice to the caller. Returns `null` if there is none.
    @Nullable LogSlice release() {
        var taken = slice;
        slice = null;
        return taken;
    }

    /// Records the offsets as sent, and returns whether the entry has anything new for the client:
    /// records, an error, a preferred read replica or changed offsets.
    boolean recordSentState() {
        boolean hasChanged =
                responseData.errorCode() != Errors.NONE.code()
                        || responseData.preferredReadReplica() >= 0
                        || responseData.records().sizeInBytes() > 0
                        || responseData.highWatermark() != lastSentHighWatermark
                        || responseData.lastStableOffset() != lastSentLastStableOffset
                        || responseData.logStartOffset() != lastSentLogStartOffset;
        // After an error, the offsets must be sent again.
        boolean isOk = responseData.errorCode() == Errors.NONE.code();
        lastSentHighWatermark = isOk ? responseData.highWatermark() : -1;
        lastSentLastStableOffset = isOk ? responseData.lastStableOffset() : -1;
        lastSentLogStartOffset = isOk ? responseData.logStartOffset() : -1;
        return hasChanged;
    }
}

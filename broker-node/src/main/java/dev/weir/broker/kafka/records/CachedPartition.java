// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.log.LogSlice;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalInt;

/// One partition that a client reads, and how far.
///
/// **Threading:** the turns of its [FetchSession].
final class CachedPartition {

    /// Which partition it is. Clients name topics by name or by id, never by both.
    record Key(String topic, Uuid topicId, int partition) {}

    /// Between answers.
    private static final PartitionData NO_DATA = new PartitionData();

    private final Key key;
    private long offset;
    private int maxBytes = 1;
    private int leaderEpoch;

    /// What the client knows of the partition's bounds.
    private long lastSentHighWatermark = -1;

    private long lastSentLogStartOffset = -1;

    /// What is to be sent; owned.
    private @Nullable LogSlice slice;

    /// What came while too little was there to answer: looked at, and to be read again with what
    /// comes behind it.
    private long observedBytes;

    private long observedEndOffset;
    private @Nullable Partition replica;
    private boolean allowsFollower;

    /// Whether the replica was found for the answer that is made.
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

    /// Takes what the client says. What waits for the old position is withdrawn.
    void update(FetchPartition requested) {
        cancel();
        offset = requested.fetchOffset();
        maxBytes = Math.max(1, requested.partitionMaxBytes());
        leaderEpoch = Math.max(-1, requested.currentLeaderEpoch());
    }

    /// The offset that the client fetches from.
    long offset() {
        return offset;
    }

    /// The leader epoch that the client knows, or -1 if it sent none.
    int leaderEpoch() {
        return leaderEpoch;
    }

    int maxBytes() {
        return maxBytes;
    }

    /// A new answer begins.
    PartitionData startResponse(byte isolationLevel) {
        observedBytes = 0;
        observedEndOffset = offset;
        isResolved = false;
        responseData =
                new PartitionData()
                        .setPartitionIndex(key.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY)
                        // Clients that read committed records only want a list, the others none.
                        .setAbortedTransactions(isolationLevel == 0 ? null : List.of());
        return responseData;
    }

    /// The answer is given: it has the records, which are not to be held here as well.
    void finishResponse() {
        responseData = NO_DATA;
    }

    /// What the answer says of it.
    PartitionData responseData() {
        return responseData;
    }

    /// @param allowsFollower whether a replica that follows may answer
    void setReplica(Partition found, boolean allowsFollower) {
        replica = found;
        this.allowsFollower = allowsFollower;
        isResolved = true;
    }

    /// Whether there may be something to read now; where it stands is noted.
    boolean refreshAndCheckForData() {
        var found = replica();
        var status = found.status();
        if (found.isUnopened()) {
            return true;
        }
        setBounds(status.highWatermark(), status.logStartOffset());
        return offset != status.highWatermark();
    }

    private Partition replica() {
        if (replica == null) {
            throw new IllegalStateException(key + " has no replica");
        }
        return replica;
    }

    void setBounds(long highWatermark, long logStartOffset) {
        responseData
                .setHighWatermark(highWatermark)
                .setLastStableOffset(highWatermark)
                .setLogStartOffset(logStartOffset);
    }

    /// Reads what there is.
    void read(int limitBytes, FetchListener listener) {
        var _ = fetch(offset, Math.min(maxBytes, limitBytes), false, listener);
    }

    /// Waits for more than was seen.
    void await(FetchListener listener) {
        pending = fetch(observedEndOffset, maxBytes, true, listener);
    }

    private PendingFetch fetch(
            long fromOffset, int limitBytes, boolean waits, FetchListener listener) {
        fetchId++;
        return replica()
                .fetch(
                        new FetchParams(
                                fromOffset,
                                Math.max(1, limitBytes),
                                OptionalInt.empty(),
                                waits,
                                allowsFollower),
                        listener);
    }

    /// The number of the next fetch, for [#isCurrent].
    int nextFetchId() {
        return fetchId + 1;
    }

    /// Whether an outcome is that of the last fetch, which nobody withdrew.
    boolean isCurrent(int id) {
        return id == fetchId;
    }

    boolean isWaiting() {
        return pending != null;
    }

    void clearPending() {
        pending = null;
    }

    /// Wants no outcome any more.
    void cancel() {
        fetchId++;
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
    }

    /// Takes what was read.
    void hold(LogSlice read) {
        slice = read;
    }

    /// Notes what came, without keeping it.
    void observe(LogSlice read) {
        observedBytes += read.sizeBytes();
        observedEndOffset = read.nextOffset();
        read.release();
    }

    /// Whether nothing has come since the client's position.
    boolean isFresh() {
        return observedBytes == 0;
    }

    /// Whether something came that is to be read again.
    boolean isStale() {
        return slice == null && observedBytes > 0;
    }

    /// Whether the partition gives no more at a time than it has.
    boolean isFull() {
        return bytes() >= maxBytes;
    }

    long bytes() {
        return slice == null ? observedBytes : slice.sizeBytes();
    }

    /// Whether the last look found nothing at all, so that only news can change that.
    boolean isAtEnd() {
        return isResolved
                && isFresh()
                && responseData.errorCode() == Errors.NONE.code()
                && responseData.records().sizeInBytes() == 0;
    }

    /// Gives away what was read.
    @Nullable LogSlice release() {
        var taken = slice;
        slice = null;
        return taken;
    }

    /// Whether the answer says something that the client does not know. After it, it does.
    boolean recordSentState() {
        boolean hasChanged =
                responseData.errorCode() != Errors.NONE.code()
                        || responseData.preferredReadReplica() >= 0
                        || responseData.records().sizeInBytes() > 0
                        || responseData.highWatermark() != lastSentHighWatermark
                        || responseData.logStartOffset() != lastSentLogStartOffset;
        // After an error the client is told of everything again.
        boolean isOk = responseData.errorCode() == Errors.NONE.code();
        lastSentHighWatermark = isOk ? responseData.highWatermark() : -1;
        lastSentLogStartOffset = isOk ? responseData.logStartOffset() : -1;
        return hasChanged;
    }
}

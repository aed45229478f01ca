// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.log.LogSlice;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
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
final class Reading {

    /// Which partition it is. Clients name topics by name or by id, never by both.
    record Name(String topic, Uuid topicId, int partition) {}

    /// Between answers.
    private static final PartitionData NOTHING = new PartitionData();

    private final Name name;
    private long offset;
    private int bytesMax = 1;
    private int leaderEpoch;

    /// What the client knows of the partition's bounds.
    private long toldHighWatermark = -1;

    private long toldLogStartOffset = -1;

    /// What is to be sent; owned.
    private @Nullable LogSlice slice;

    /// What came while too little was there to answer: looked at, and to be read again with what
    /// comes behind it.
    private long seenBytes;

    private long seenEnd;
    private @Nullable Partition replica;
    private boolean isFollowerWanted;

    /// Whether the replica was found for the answer that is made.
    private boolean isFound;

    private @Nullable PendingFetch pending;
    private int fetches;
    private PartitionData place = NOTHING;

    Reading(Name name) {
        this.name = name;
    }

    Name name() {
        return name;
    }

    /// Takes what the client says. What waits for the old position is withdrawn.
    void move(FetchPartition asked) {
        cancel();
        offset = asked.fetchOffset();
        bytesMax = Math.max(1, asked.partitionMaxBytes());
        leaderEpoch = Math.max(-1, asked.currentLeaderEpoch());
    }

    /// The offset that the client fetches from.
    long offset() {
        return offset;
    }

    /// The leader epoch that the client knows, or -1 if it sent none.
    int leaderEpoch() {
        return leaderEpoch;
    }

    int bytesMax() {
        return bytesMax;
    }

    /// A new answer begins.
    PartitionData begin(byte isolationLevel) {
        seenBytes = 0;
        seenEnd = offset;
        isFound = false;
        place =
                new PartitionData()
                        .setPartitionIndex(name.partition())
                        .setHighWatermark(-1)
                        .setRecords(MemoryRecords.EMPTY)
                        // Clients that read committed records only want a list, the others none.
                        .setAbortedTransactions(isolationLevel == 0 ? null : List.of());
        return place;
    }

    /// The answer is given: it has the records, which are not to be held here as well.
    void end() {
        place = NOTHING;
    }

    /// What the answer says of it.
    PartitionData place() {
        return place;
    }

    /// @param isFollowerWanted whether a replica that follows may answer
    void from(Partition found, boolean isFollowerWanted) {
        replica = found;
        this.isFollowerWanted = isFollowerWanted;
        isFound = true;
    }

    /// Whether there may be something to read now; where it stands is noted.
    boolean isWorthReading() {
        var found = replica();
        var status = found.status();
        if (found.isResting()) {
            return true;
        }
        bounds(status.highWatermark(), status.logStartOffset());
        return offset != status.highWatermark();
    }

    private Partition replica() {
        if (replica == null) {
            throw new IllegalStateException(name + " has no replica");
        }
        return replica;
    }

    void bounds(long highWatermark, long logStartOffset) {
        place.setHighWatermark(highWatermark)
                .setLastStableOffset(highWatermark)
                .setLogStartOffset(logStartOffset);
    }

    /// Reads what there is.
    void read(int limitBytes, FetchListener listener) {
        var _ = fetch(offset, Math.min(bytesMax, limitBytes), false, listener);
    }

    /// Waits for more than was seen.
    void await(FetchListener listener) {
        pending = fetch(seenEnd, bytesMax, true, listener);
    }

    private PendingFetch fetch(long from, int limitBytes, boolean waits, FetchListener listener) {
        fetches++;
        return replica()
                .fetch(
                        new FetchCommand(
                                from,
                                Math.max(1, limitBytes),
                                OptionalInt.empty(),
                                waits,
                                isFollowerWanted),
                        listener);
    }

    /// The number of the next fetch, for [#isCurrent].
    int nextFetch() {
        return fetches + 1;
    }

    /// Whether an outcome is that of the last fetch, which nobody withdrew.
    boolean isCurrent(int fetch) {
        return fetch == fetches;
    }

    boolean isWaiting() {
        return pending != null;
    }

    void woken() {
        pending = null;
    }

    /// Wants no outcome any more.
    void cancel() {
        fetches++;
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
    }

    /// Takes what was read.
    void take(LogSlice read) {
        slice = read;
    }

    /// Notes what came, without keeping it.
    void see(LogSlice read) {
        seenBytes += read.sizeBytes();
        seenEnd = read.nextOffset();
        read.release();
    }

    /// Whether nothing has come since the client's position.
    boolean isFresh() {
        return seenBytes == 0;
    }

    /// Whether something came that is to be read again.
    boolean isStale() {
        return slice == null && seenBytes > 0;
    }

    /// Whether the partition gives no more at a time than it has.
    boolean isFull() {
        return bytes() >= bytesMax;
    }

    long bytes() {
        return slice == null ? seenBytes : slice.sizeBytes();
    }

    /// Whether the last look found nothing at all, so that only news can change that.
    boolean isAtEnd() {
        return isFound
                && isFresh()
                && place.errorCode() == Errors.NONE.code()
                && place.records().sizeInBytes() == 0;
    }

    /// Gives away what was read.
    @Nullable LogSlice release() {
        var taken = slice;
        slice = null;
        return taken;
    }

    /// Whether the answer says something that the client does not know. After it, it does.
    boolean tells() {
        boolean isNews =
                place.errorCode() != Errors.NONE.code()
                        || place.preferredReadReplica() >= 0
                        || place.records().sizeInBytes() > 0
                        || place.highWatermark() != toldHighWatermark
                        || place.logStartOffset() != toldLogStartOffset;
        // After an error the client is told of everything again.
        boolean isSound = place.errorCode() == Errors.NONE.code();
        toldHighWatermark = isSound ? place.highWatermark() : -1;
        toldLogStartOffset = isSound ? place.logStartOffset() : -1;
        return isNews;
    }
}

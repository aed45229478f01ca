// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.TopicPartition;
import dev.weir.it.ClientHistory.Assignment;
import dev.weir.it.ClientHistory.Commit;
import dev.weir.it.ClientHistory.Outcome;
import dev.weir.it.ClientHistory.ReadRecord;
import dev.weir.it.ClientHistory.RecordId;
import dev.weir.it.ClientHistory.SentRecord;
import dev.weir.it.ClientHistory.StoredRecord;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Records what the clients of a [VerifiableWorkload] do with one topic: the [ClientHistory],
/// errors, outages and the gaps between acknowledgements. Thread-safe.
final class WorkloadRecorder {

    private static final AtomicInteger LAST_ID = new AtomicInteger();
    private static final int VALUE_BYTES = 200;

    /// A record that was passed to a producer. Its outcome is unknown until one is reported.
    final class PendingRecord {

        private final TopicPartition partition;
        private final RecordId id;
        private final long sentNs = System.nanoTime();
        private volatile Outcome outcome = new Outcome.Unknown();

        private PendingRecord(TopicPartition partition, RecordId id) {
            this.partition = partition;
            this.id = id;
        }

        TopicPartition partition() {
            return partition;
        }

        byte[] value() {
            return RecordPayload.of(id, VALUE_BYTES);
        }

        void acknowledge(long offset) {
            var nowNs = System.nanoTime();
            outcome = new Outcome.Acknowledged(offset, nowNs);
            outages.acknowledged(partition.partition(), offset, nowNs);
            acknowledged.incrementAndGet();
            longestLatencyNs.accumulateAndGet(nowNs - sentNs, Math::max);
            measureGap(longestGapNs, lastAckNs, nowNs);
            var last =
                    lastAckNsByPartition.computeIfAbsent(
                            partition.partition(), _ -> new AtomicLong());
            measureGap(longestPartitionGapNs, last, nowNs);
        }

        void fail(Outcome failureOutcome, Exception cause) {
            outcome = failureOutcome;
            error("record " + id + " failed: " + cause);
        }

        private SentRecord toSent() {
            return new SentRecord(partition, id, RecordPayload.crcOf(value()), sentNs, outcome);
        }
    }

    private final String topic;
    private final OutageTracker outages = new OutageTracker();
    private final Queue<PendingRecord> sent = new ConcurrentLinkedQueue<>();
    private final Queue<ReadRecord> read = new ConcurrentLinkedQueue<>();
    private final Queue<Assignment> assignments = new ConcurrentLinkedQueue<>();
    private final Queue<Commit> commits = new ConcurrentLinkedQueue<>();
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong lastAckNs = new AtomicLong();
    private final AtomicLong longestGapNs = new AtomicLong();
    private final Map<Integer, AtomicLong> lastAckNsByPartition = new ConcurrentHashMap<>();
    private final AtomicLong longestPartitionGapNs = new AtomicLong();
    private final AtomicLong longestLatencyNs = new AtomicLong();

    WorkloadRecorder(String topic) {
        this.topic = topic;
    }

    String topic() {
        return topic;
    }

    OutageTracker outages() {
        return outages;
    }

    /// Returns an id for a producer or reader that is unique in this process.
    int newClientId() {
        return LAST_ID.incrementAndGet();
    }

    /// Registers a new record. Must be called before the record is passed to a producer.
    PendingRecord send(int partition, RecordId id) {
        var pending = new PendingRecord(partition(partition), id);
        sent.add(pending);
        outages.sent(partition, pending.sentNs);
        return pending;
    }

    void read(int reader, int partition, long offset, @Nullable ByteBuffer value) {
        var id = RecordPayload.idOf(value);
        read.add(
                new ReadRecord(
                        reader, partition(partition), offset, id, RecordPayload.crcOf(value)));
        outages.read(partition, offset, System.nanoTime());
    }

    /// Records that a group member was assigned a partition.
    ///
    /// @return the reader id for the member's reads until the partition is revoked or lost
    int assigned(String group, int partition) {
        var reader = newClientId();
        assignments.add(new Assignment(group, reader, partition(partition), System.nanoTime()));
        return reader;
    }

    /// Records a commit. Must be called after the commit has returned.
    void committed(String group, int partition, long offset, boolean isAcknowledged) {
        commits.add(
                new Commit(group, partition(partition), offset, isAcknowledged, System.nanoTime()));
    }

    void error(String text) {
        errors.add(text);
    }

    List<String> errors() {
        return List.copyOf(errors);
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /// Returns whether the partition has acknowledged a record after `timeNs`, a value of
    /// [System#nanoTime].
    boolean hasAcknowledgedSince(int partition, long timeNs) {
        var last = lastAckNsByPartition.get(partition);
        return last != null && last.get() != 0 && last.get() - timeNs > 0;
    }

    /// Returns whether all records that were sent before `timeNs` are acknowledged.
    boolean hasAcknowledgedAllSentBefore(long timeNs) {
        return sent.stream()
                .filter(each -> each.sentNs - timeNs < 0)
                .allMatch(each -> each.outcome instanceof Outcome.Acknowledged);
    }

    long takeLongestGapMs() {
        return TimeUnit.NANOSECONDS.toMillis(longestGapNs.getAndSet(0));
    }

    long takeLongestPartitionGapMs() {
        return TimeUnit.NANOSECONDS.toMillis(longestPartitionGapNs.getAndSet(0));
    }

    long takeLongestLatencyMs() {
        return TimeUnit.NANOSECONDS.toMillis(longestLatencyNs.getAndSet(0));
    }

    ClientHistory history(Map<TopicPartition, List<StoredRecord>> stored) {
        return new ClientHistory(
                sent.stream().map(PendingRecord::toSent).toList(),
                List.copyOf(read),
                stored,
                List.copyOf(assignments),
                List.copyOf(commits));
    }

    private TopicPartition partition(int partition) {
        return new TopicPartition(topic, partition);
    }

    private static void measureGap(AtomicLong longestNs, AtomicLong lastNs, long nowNs) {
        var beforeNs = lastNs.getAndSet(nowNs);
        if (beforeNs != 0) {
            longestNs.accumulateAndGet(nowNs - beforeNs, Math::max);
        }
    }
}

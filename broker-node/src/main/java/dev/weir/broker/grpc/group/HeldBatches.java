// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.net.RecordMessages;
import dev.weir.client.ClientException;
import dev.weir.client.FetchedBatch;
import dev.weir.client.TopicPartition;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// What a `Consume` stream has read and not handed out yet, in the order it came.
///
/// Batches wait as they are stored, so they take no more than the stream's credit and one batch.
/// Only the first is open. One thread at a time.
final class HeldBatches implements AutoCloseable {

    /// Most bytes of records handed out at once; a larger record goes alone. gRPC's libraries
    /// refuse messages above 4 MiB unless they are told otherwise.
    static final int BYTES_MAX = 1024 * 1024;

    /// Records of one partition for one delivery.
    ///
    /// @param records none if there is nothing in these batches for the caller
    /// @param nextOffset what to commit when they are processed
    record Handout(TopicPartition partition, List<StoredRecord> records, long nextOffset) {}

    private final boolean skipCorrupt;
    private final ArrayDeque<FetchedBatch> waiting = new ArrayDeque<>();

    /// The first of them, opened; `null`: it is not.
    private @Nullable UnfoldedBatch open;

    private long skippedBatches;

    /// @param skipCorrupt whether the caller does without batches that cannot be decoded
    HeldBatches(boolean skipCorrupt) {
        this.skipCorrupt = skipCorrupt;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    void add(FetchedBatch batch) {
        waiting.add(batch);
    }

    /// Whether what is here would leave room in a delivery.
    boolean hasRoomBeside(int recordsMax) {
        long records = 0;
        long bytes = 0;
        var partition = waiting.isEmpty() ? null : waiting.getFirst().partition();
        for (var each : waiting) {
            if (!each.partition().equals(partition)) {
                return false;
            }
            records += each.batch().recordCount();
            bytes += each.batch().sizeBytes();
        }
        return records < recordsMax && bytes < ConsumeWishes.CREDIT_BYTES;
    }

    /// Takes out what goes into the next delivery. Something must be here.
    ///
    /// @throws ClientException.CorruptBatch if the next record cannot be decoded: it stays the next
    Handout next(int recordsMax) {
        var partition = waiting.getFirst().partition();
        var records = new ArrayList<StoredRecord>();
        long bytes = 0;
        long nextOffset = waiting.getFirst().fromOffset();
        while (!waiting.isEmpty() && waiting.getFirst().partition().equals(partition)) {
            var fetched = waiting.getFirst();
            try {
                var batch = open(fetched);
                for (var record = batch.peek(); record != null; record = batch.peek()) {
                    long size = RecordMessages.sizeOf(record);
                    boolean isFull = records.size() >= recordsMax || bytes + size > BYTES_MAX;
                    if (isFull && !records.isEmpty()) {
                        stopAt(nextOffset);
                        return new Handout(partition, records, nextOffset);
                    }
                    records.add(RecordMessages.of(record));
                    bytes += size;
                    nextOffset = record.offset() + 1;
                    batch.take();
                }
            } catch (RecordFormatException e) {
                if (!skipCorrupt) {
                    stopAt(nextOffset);
                    close();
                    if (records.isEmpty()) {
                        throw damage(fetched, e);
                    }
                    return new Handout(partition, records, nextOffset);
                }
                skippedBatches++;
            }
            close();
            waiting.remove();
            nextOffset = fetched.batch().nextOffset();
        }
        return new Handout(partition, records, nextOffset);
    }

    private static ClientException.CorruptBatch damage(
            FetchedBatch fetched, RecordFormatException cause) {
        return new ClientException.CorruptBatch(
                fetched.partition(),
                fetched.batch().baseOffset(),
                OptionalLong.of(fetched.batch().nextOffset()),
                String.valueOf(cause.getMessage()),
                cause);
    }

    private UnfoldedBatch open(FetchedBatch fetched) {
        var batch = open;
        if (batch == null) {
            batch = new UnfoldedBatch(fetched);
            open = batch;
        }
        return batch;
    }

    /// The rest of the first batch is for later.
    private void stopAt(long offset) {
        var first = waiting.removeFirst();
        waiting.addFirst(
                new FetchedBatch(
                        first.partition(), Math.max(offset, first.fromOffset()), first.batch()));
    }

    /// Drops all batches.
    ///
    /// @return for each partition, the first offset that has not been handed out
    Map<TopicPartition, Long> clear() {
        var offsets = new HashMap<TopicPartition, Long>();
        waiting.forEach(batch -> offsets.putIfAbsent(batch.partition(), batch.fromOffset()));
        close();
        waiting.clear();
        return offsets;
    }

    /// Others read these now.
    void drop(Set<TopicPartition> partitions) {
        if (!waiting.isEmpty() && partitions.contains(waiting.getFirst().partition())) {
            close();
        }
        waiting.removeIf(each -> partitions.contains(each.partition()));
    }

    /// Batches that could not be decoded and were left out.
    long skippedBatches() {
        return skippedBatches;
    }

    @Override
    public void close() {
        if (open != null) {
            open.close();
            open = null;
        }
    }
}

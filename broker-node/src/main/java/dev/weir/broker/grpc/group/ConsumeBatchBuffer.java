// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.net.RecordProtos;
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
final class ConsumeBatchBuffer implements AutoCloseable {

    /// Most bytes of records handed out at once; a larger record goes alone. gRPC's libraries
    /// refuse messages above 4 MiB unless they are told otherwise.
    static final int MAX_BYTES = 1024 * 1024;

    /// Records of one partition for one delivery.
    ///
    /// @param records none if there is nothing in these batches for the caller
    /// @param nextOffset what to commit when they are processed
    record DeliveryChunk(TopicPartition partition, List<StoredRecord> records, long nextOffset) {}

    private final boolean skipCorrupt;
    private final ArrayDeque<FetchedBatch> batches = new ArrayDeque<>();

    /// The first of them, opened; `null`: it is not.
    private @Nullable PeekingRecordReader reader;

    private long skippedBatches;

    /// @param skipCorrupt whether the caller does without batches that cannot be decoded
    ConsumeBatchBuffer(boolean skipCorrupt) {
        this.skipCorrupt = skipCorrupt;
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    void add(FetchedBatch batch) {
        batches.add(batch);
    }

    /// Whether what is here would leave room in a delivery.
    boolean hasCapacity(int maxRecords) {
        long records = 0;
        long bytes = 0;
        var partition = batches.isEmpty() ? null : batches.getFirst().partition();
        for (var each : batches) {
            if (!each.partition().equals(partition)) {
                return false;
            }
            records += each.batch().recordCount();
            bytes += each.batch().sizeBytes();
        }
        return records < maxRecords && bytes < ConsumeOptions.CREDIT_BYTES;
    }

    /// Takes out what goes into the next delivery. Something must be here.
    ///
    /// @throws ClientException.CorruptBatch if the next record cannot be decoded: it stays the next
    DeliveryChunk next(int maxRecords) {
        var partition = batches.getFirst().partition();
        var records = new ArrayList<StoredRecord>();
        long bytes = 0;
        long nextOffset = batches.getFirst().fromOffset();
        while (!batches.isEmpty() && batches.getFirst().partition().equals(partition)) {
            var fetched = batches.getFirst();
            try {
                var batch = open(fetched);
                for (var record = batch.peek(); record != null; record = batch.peek()) {
                    long size = RecordProtos.sizeOf(record);
                    boolean isFull = records.size() >= maxRecords || bytes + size > MAX_BYTES;
                    if (isFull && !records.isEmpty()) {
                        stopAt(nextOffset);
                        return new DeliveryChunk(partition, records, nextOffset);
                    }
                    records.add(RecordProtos.of(record));
                    bytes += size;
                    nextOffset = record.offset() + 1;
                    batch.advance();
                }
            } catch (RecordFormatException e) {
                if (!skipCorrupt) {
                    stopAt(nextOffset);
                    close();
                    if (records.isEmpty()) {
                        throw corruptBatch(fetched, e);
                    }
                    return new DeliveryChunk(partition, records, nextOffset);
                }
                skippedBatches++;
            }
            close();
            batches.remove();
            nextOffset = fetched.batch().nextOffset();
        }
        return new DeliveryChunk(partition, records, nextOffset);
    }

    private static ClientException.CorruptBatch corruptBatch(
            FetchedBatch fetched, RecordFormatException cause) {
        return new ClientException.CorruptBatch(
                fetched.partition(),
                fetched.batch().baseOffset(),
                OptionalLong.of(fetched.batch().nextOffset()),
                String.valueOf(cause.getMessage()),
                cause);
    }

    private PeekingRecordReader open(FetchedBatch fetched) {
        var batch = reader;
        if (batch == null) {
            batch = new PeekingRecordReader(fetched);
            reader = batch;
        }
        return batch;
    }

    /// The rest of the first batch is for later.
    private void stopAt(long offset) {
        var first = batches.removeFirst();
        batches.addFirst(
                new FetchedBatch(
                        first.partition(), Math.max(offset, first.fromOffset()), first.batch()));
    }

    /// Drops all batches.
    ///
    /// @return for each partition, the first offset that has not been handed out
    Map<TopicPartition, Long> clear() {
        var offsets = new HashMap<TopicPartition, Long>();
        batches.forEach(batch -> offsets.putIfAbsent(batch.partition(), batch.fromOffset()));
        close();
        batches.clear();
        return offsets;
    }

    /// Others read these now.
    void drop(Set<TopicPartition> partitions) {
        if (!batches.isEmpty() && partitions.contains(batches.getFirst().partition())) {
            close();
        }
        batches.removeIf(each -> partitions.contains(each.partition()));
    }

    /// Batches that could not be decoded and were left out.
    long skippedBatches() {
        return skippedBatches;
    }

    @Override
    public void close() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }
}

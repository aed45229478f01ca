// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordLimits;

import java.util.Collections;
import java.util.Iterator;
import java.util.OptionalLong;

/// Reads and validates the record batches of one partition for a backup. If batches are corrupt, it
/// reports their offsets and continues after them. If the leader changes, it reports the change and
/// stops, because the new leader's log may differ. Not thread-safe.
final class PartitionBatchCursor {
    private static final int NONE = -1;

    private final StoredBatchReader reader;
    private final TopicPartition partition;
    private Iterator<RecordBatch> batches = Collections.emptyIterator();
    private boolean isSubscribed;
    private long position = NONE;
    private int leaderEpoch = NONE;
    private long lastStableOffset;

    /// The result of one read.
    sealed interface Item {
        /// An intact batch.
        record Batch(RecordBatch batch) implements Item {}

        /// Offsets that cannot be read, from `fromOffset` (inclusive) to `toOffset` (exclusive).
        record Corrupt(long fromOffset, long toOffset) implements Item {}

        /// Another leader has responded, whose log may differ. The cursor cannot be used again.
        record LeaderChanged() implements Item {}
    }

    /// @param reader closed by the caller
    PartitionBatchCursor(StoredBatchReader reader, TopicPartition partition) {
        this.reader = reader;
        this.partition = partition;
    }

    void seek(long offset) {
        if (offset != position) {
            position = offset;
            isSubscribed = false;
            batches = Collections.emptyIterator();
        }
    }

    /// Returns the offset after the last item.
    long position() {
        return position;
    }

    /// Returns the epoch of the leader that served the batches.
    int leaderEpoch() {
        return leaderEpoch;
    }

    /// Returns the last stable offset at the time when the last batch was read.
    long lastStableOffset() {
        return lastStableOffset;
    }

    /// Reads the next item. The position must be below the last stable offset.
    ///
    /// @throws ClientException if the fetch fails, or the end of corrupt batches is unknown
    Item next() {
        try {
            while (!batches.hasNext()) {
                if (!fetch()) {
                    return new Item.LeaderChanged();
                }
            }
            var batch = batches.next();
            var result =
                    BatchValidator.checkStored(
                            batch.buffer(), batch.position(), RecordLimits.MAX_BATCH_BYTES);
            if (!(result instanceof BatchValidationResult.Valid)) {
                return skipTo(Math.max(batch.nextOffset(), position + 1));
            }
            position = batch.nextOffset();
            return new Item.Batch(batch);
        } catch (ClientException.Rejected e) {
            var nextOffset = e.metadata().get("next_offset");
            if (!e.reason().equals(ErrorReasons.STORED_BATCH_CORRUPT) || nextOffset == null) {
                throw e;
            }
            return skipTo(Math.max(Long.parseLong(nextOffset), position + 1));
        } catch (RecordFormatException e) {
            throw new ClientException.CorruptBatch(
                    partition, position, OptionalLong.empty(), String.valueOf(e.getMessage()), e);
        }
    }

    private boolean fetch() {
        if (!isSubscribed) {
            reader.seek(position);
            isSubscribed = true;
        }
        var chunk = reader.next();
        if (leaderEpoch != NONE && chunk.leaderEpoch() != leaderEpoch) {
            return false;
        }
        leaderEpoch = chunk.leaderEpoch();
        lastStableOffset = chunk.lastStableOffset();
        batches = RecordBatches.in(chunk.batches()).iterator();
        return true;
    }

    private Item skipTo(long offset) {
        var corrupt = new Item.Corrupt(position, offset);
        seek(offset);
        return corrupt;
    }
}

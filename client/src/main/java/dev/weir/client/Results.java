// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Record;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/// The implementations of the client's result types.
///
/// They are not public, because a public record cannot gain a component without breaking the
/// applications that call its constructor or match it with a record pattern.
final class Results {

    private Results() {}

    record ConsumerRecordImpl(TopicPartition partition, int leaderEpoch, Record record)
            implements ConsumerRecord {

        @Override
        public String toString() {
            return "ConsumerRecord[partition=%s, leaderEpoch=%s, record=%s]"
                    .formatted(partition, leaderEpoch, record);
        }
    }

    record FetchedBatchImpl(TopicPartition partition, long fromOffset, RecordBatch batch)
            implements FetchedBatch {

        @Override
        public String toString() {
            return "FetchedBatch[partition=%s, fromOffset=%s, batch=%s]"
                    .formatted(partition, fromOffset, batch);
        }
    }

    record OffsetResetImpl(
            TopicPartition partition, OptionalLong oldOffset, long newOffset, String owner)
            implements OffsetReset {

        @Override
        public String toString() {
            return "OffsetReset[partition=%s, oldOffset=%s, newOffset=%s, owner=%s]"
                    .formatted(
                            partition,
                            oldOffset.isPresent() ? oldOffset.getAsLong() : "none",
                            newOffset,
                            owner);
        }
    }

    record ReceiptImpl(
            String topic,
            int partition,
            long offset,
            int leaderEpoch,
            Durability durability,
            List<Integer> replicas,
            List<Integer> durableReplicas,
            long logAppendTimeMs)
            implements Receipt {

        @Override
        public String toString() {
            return ("Receipt[partition=%s-%s, offset=%s, leaderEpoch=%s, durability=%s,"
                            + " replicas=%s, durableReplicas=%s, logAppendTimeMs=%s]")
                    .formatted(
                            topic,
                            partition,
                            offset,
                            leaderEpoch,
                            durability,
                            replicas,
                            durableReplicas,
                            logAppendTimeMs);
        }
    }

    record BoundsImpl(long logStartOffset, long highWatermark, long lastStableOffset)
            implements StoredBatchReader.Bounds {

        @Override
        public String toString() {
            return "Bounds[logStartOffset=%s, highWatermark=%s, lastStableOffset=%s]"
                    .formatted(logStartOffset, highWatermark, lastStableOffset);
        }
    }

    record ChunkImpl(ByteBuffer batches, long lastStableOffset, int leaderEpoch)
            implements StoredBatchReader.Chunk {

        @Override
        public String toString() {
            return "Chunk[batches=%s bytes, lastStableOffset=%s, leaderEpoch=%s]"
                    .formatted(batches.remaining(), lastStableOffset, leaderEpoch);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Durability;
import dev.weir.api.v1.Receipt;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.UUID;

/// Converts a produce receipt (the acknowledgement of a stored batch, with its offsets and
/// durability) to its protobuf message.
final class ReceiptMessages {

    private ReceiptMessages() {}

    /// Returns whether the batch has a producer id, in which case retries are deduplicated.
    static boolean isSequenced(ByteBuffer batch) {
        return batch.limit() >= RecordBatchFormat.HEADER_BYTES
                && RecordBatch.peek(batch, 0).hasProducerId();
    }

    /// Converts a receipt.
    ///
    /// @param atLeastOnce true if the request had no sequence number, so that a retry may be stored
    ///   twice
    static Receipt of(
            UUID topicId,
            int partition,
            dev.weir.replica.core.produce.ProduceReceipt receipt,
            boolean atLeastOnce) {
        var builder = Receipt.newBuilder();
        if (receipt.logAppendTimeMs()
                != dev.weir.replica.core.produce.ProduceReceipt.NO_TIMESTAMP) {
            builder.setLogAppendTimeMs(receipt.logAppendTimeMs());
        }
        return builder.setTopicId(TopicRefs.bytes(topicId))
                .setPartition(partition)
                .setBaseOffset(receipt.baseOffset())
                .setRecordCount(receipt.recordCount())
                .setLeaderEpoch(receipt.leaderEpoch())
                .setDurability(level(receipt.durability()))
                .addAllReplicas(receipt.replicas())
                .addAllDurableReplicas(receipt.durableReplicas())
                .setDuplicate(receipt.duplicate())
                .setAtLeastOnce(atLeastOnce)
                .build();
    }

    private static Durability level(dev.weir.replica.core.partition.Durability durability) {
        return switch (durability) {
            case LEADER -> Durability.DURABILITY_LEADER;
            case REPLICATED -> Durability.DURABILITY_REPLICATED;
            case FSYNC -> Durability.DURABILITY_FSYNC;
        };
    }
}

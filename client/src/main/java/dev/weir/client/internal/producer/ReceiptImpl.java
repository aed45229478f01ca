// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.client.Durability;
import dev.weir.client.Receipt;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.ProduceAck;

import java.util.List;

/// The record class that implements [Receipt], the result of a successful send.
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

    /// Returns the receipt of the record at `index` of an acknowledged batch.
    static Receipt of(TopicPartition partition, ProduceAck ack, int index) {
        var durability =
                switch (ack.durability()) {
                    case 3 -> Durability.FSYNC;
                    case 2 -> Durability.REPLICATED;
                    default -> Durability.LEADER;
                };
        return new ReceiptImpl(
                partition.topic(),
                partition.partition(),
                ack.baseOffset() < 0 ? NO_OFFSET : ack.baseOffset() + index,
                ack.leaderEpoch(),
                durability,
                ack.replicas(),
                ack.durableReplicas(),
                ack.logAppendTimeMs());
    }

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

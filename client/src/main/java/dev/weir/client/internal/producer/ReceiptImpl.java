// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.client.Durability;
import dev.weir.client.Receipt;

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

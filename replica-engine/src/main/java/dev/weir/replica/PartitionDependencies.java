// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.replica.throttle.CatchUpThrottles;

import java.util.Optional;
import java.util.function.LongConsumer;

/// The outbound dependencies of a replica: its connections to other replicas and to the controller,
/// the limits of its catch-up traffic, and a callback for memory accounting.
///
/// @param links sends messages to the other replicas
/// @param controller sends requests to the controller
/// @param transactions sends messages to transaction coordinators
/// @param throttles shared by all replicas of the node
/// @param onBytesHeld called with the size of produced data that is retained to be sent to
///   followers, and with the negated size when it is released. May be called on any thread; must
///   not block or run unrelated work
/// @param producerBudget the node's limit for producer state, if it has one
/// @param keyHashMemory the node's limit for the key hashes of conditional appends
/// @param remoteReader reads the records that are only in the remote tier
public record PartitionDependencies(
        ReplicaLinks links,
        ReplicaControllerChannel controller,
        TransactionChannel transactions,
        CatchUpThrottles throttles,
        LongConsumer onBytesHeld,
        Optional<ProducerStateBudget> producerBudget,
        KeyHashMemory keyHashMemory,
        RemoteReader remoteReader) {

    /// Ports that discard all messages and are never writable.
    public static final PartitionDependencies NONE =
            new PartitionDependencies(ReplicaLinks.NONE, ReplicaControllerChannel.NONE);

    /// Creates ports without limits for the node's producer state and key hashes.
    public PartitionDependencies(
            ReplicaLinks links,
            ReplicaControllerChannel controller,
            TransactionChannel transactions,
            CatchUpThrottles throttles,
            LongConsumer onBytesHeld) {
        this(
                links,
                controller,
                transactions,
                throttles,
                onBytesHeld,
                Optional.empty(),
                new KeyHashMemory(Long.MAX_VALUE),
                RemoteReader.NONE);
    }

    /// Creates ports without transactions, a throttle or memory accounting.
    public PartitionDependencies(ReplicaLinks links, ReplicaControllerChannel controller) {
        this(links, controller, TransactionChannel.NONE, CatchUpThrottles.unlimited(), _ -> {});
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

/// An action that [ProducerCore] asks its caller to perform, such as sending a batch or completing
/// its callbacks. Effects must be performed in order.
///
/// @param <C> the type of a record's completion callback
public sealed interface ProducerEffect<C> {

    /// Sends a batch on a stream. The caller then reports the request's size to
    /// [ProducerCore#onSent].
    record Send<C>(long streamId, long requestId, TopicPartition partition, ProducerBatch<C> batch)
            implements ProducerEffect<C> {}

    /// Opens a produce stream to a node. The result is reported to [ProducerCore#onStreamOpened] or
    /// [ProducerCore#onStreamEnded].
    record OpenStream<C>(String node, long streamId) implements ProducerEffect<C> {}

    /// Cancels a stream. The caller need not report any further events of that stream.
    record CloseStream<C>(long streamId) implements ProducerEffect<C> {}

    /// Checks whether a node with an overdue response is reachable. If it is not, its stream ends
    /// ([ProducerCore#onStreamEnded]) and its batches are routed through another node.
    record ProbeNode<C>(String node) implements ProducerEffect<C> {}

    /// Requests a new producer ID or an epoch bump. The result is reported to
    /// [ProducerCore#onIdentity] or [ProducerCore#onIdentityFailed].
    ///
    /// @param last the ID and epoch to bump, or `null` for a new ID
    record InitProducerId<C>(@Nullable ProducerIdAndEpoch last) implements ProducerEffect<C> {}

    /// Looks up the leaders of a topic's partitions. The result is reported to
    /// [ProducerCore#onLeaders] or [ProducerCore#onLeadersUnknown].
    record FindLeaders<C>(String topic) implements ProducerEffect<C> {}

    /// Completes the callbacks of a delivered batch and releases its buffer.
    record Delivered<C>(
            TopicPartition partition, ProducerBatch<C> batch, ProduceAck acknowledgement)
            implements ProducerEffect<C> {}

    /// Returns a batch whose partition no longer exists because the topic was re-created with fewer
    /// partitions. The batch was not stored, so its records may be resent to the existing
    /// partitions.
    ///
    /// @param cause the error for records that cannot be resent
    record Displaced<C>(TopicPartition partition, ProducerBatch<C> batch, RuntimeException cause)
            implements ProducerEffect<C> {}

    /// Fails the callbacks of a batch. Its buffer must not be reused, because a request that
    /// references it may still be queued on a connection.
    record Failed<C>(TopicPartition partition, ProducerBatch<C> batch, BatchFailure failure)
            implements ProducerEffect<C> {}
}

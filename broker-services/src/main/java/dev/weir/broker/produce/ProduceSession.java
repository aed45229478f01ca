// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.broker.security.ResolvedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// Handles the record batches of one producer connection or call. Each batch is appended to the
/// local leader or forwarded to a leader on another node, and batches for the same partition are
/// stored in arrival order.
///
/// Thread-safe, but batches whose order matters must not be submitted concurrently.
public final class ProduceSession implements AutoCloseable {

    private final RequestPartitionResolver router;
    private final RequestMeters meters;
    private final RequestContext caller;
    private final @Nullable ProduceForwarder forwarder;

    /// @param forwarder null to reject batches for partitions that this node does not lead
    ProduceSession(
            RequestPartitionResolver router,
            RequestMeters meters,
            RequestContext caller,
            @Nullable ProduceForwarder forwarder) {
        this.router = router;
        this.meters = meters;
        this.caller = caller;
        this.forwarder = forwarder;
    }

    /// The options for appending one batch.
    ///
    /// @param leaderEpoch if present, only the leader of this epoch accepts the batch and it is
    ///   never forwarded, so the producer gets that leader's response or learns that the epoch is
    ///   stale
    /// @param deadlineMs the monotonic deadline; without an acknowledgement by then, the outcome is
    ///   unknown
    /// @param keepsOffsets whether the batch already has its offsets; it is then rejected unless it
    ///   fits at the end of the log
    public record Options(
            Acks acks, OptionalInt leaderEpoch, long deadlineMs, boolean keepsOffsets) {

        public Options(Acks acks, OptionalInt leaderEpoch, long deadlineMs) {
            this(acks, leaderEpoch, deadlineMs, false);
        }
    }

    /// Returns the meters that count this session's requests.
    public RequestMeters meters() {
        return meters;
    }

    /// Resolves a topic and checks that the caller may write to it.
    ///
    /// @throws ApiException see [dev.weir.broker.security.AccessControl#resolveTopic]
    public ResolvedTopic topic(RequestedTopic key) {
        return router.topic(key, caller, Operation.WRITE);
    }

    /// Checks that this node has a replica of the partition if the batch cannot be forwarded. A
    /// follower passes this check, and rejects the batch when it is appended.
    ///
    /// @throws ApiException `NOT_LEADER`, `FENCED_LEADER_EPOCH` or `NO_LEADER` if it has none
    public void requireLeader(ResolvedTopic topic, int partition, Options options) {
        if (forwarder(options) == null) {
            var _ = router.replica(topic.partition(partition), options.leaderEpoch);
        }
    }

    /// Appends a batch asynchronously.
    ///
    /// @param batch a writable buffer, from index 0 to its limit; the base offset and leader epoch
    ///   are written in place
    /// @param listener receives the outcome, including every failure
    public void append(
            ResolvedTopic topic,
            int partition,
            ByteBuffer batch,
            Options options,
            ProduceBatchListener listener) {
        try {
            var id = topic.partition(partition);
            var forward = forwarder(options);
            var local = new LocalBatch(forward, topic.name(), id, options, batch, listener);
            if (forward == null) {
                var replica = router.replica(id, options.leaderEpoch);
                local.produce(replica, options.leaderEpoch);
                return;
            }
            int epoch = router.localLeaderEpoch(id);
            var replica = epoch < 0 ? null : router.partitions().find(id).orElse(null);
            // A replica that has not applied its leadership yet could reject this batch and accept
            // the next, which would reorder them.
            if (replica != null && replica.isLeaderInEpoch(epoch) && forward.tryLocal(id, epoch)) {
                local.produce(replica, OptionalInt.of(epoch));
            } else {
                forward.forward(id, local.toForwardedRequest(batch), false);
            }
        } catch (ApiException e) {
            listener.onRejected(e.error());
        } catch (RuntimeException | Error e) {
            listener.onRejected(InternalErrors.logAndConvert("the produce request", e));
        }
    }

    /// Returns the forwarder, or null if a batch with these options must not be forwarded.
    private @Nullable ProduceForwarder forwarder(Options options) {
        return options.leaderEpoch.isEmpty() ? forwarder : null;
    }

    /// Rejects the batches that are waiting for a leader, because the node is shutting down.
    public void stop() {
        if (forwarder != null) {
            forwarder.stop();
        }
    }

    /// Ends the session once the producer has disconnected or received all responses.
    @Override
    public void close() {
        if (forwarder != null) {
            forwarder.close();
        }
    }

    /// Counts forwarded records once they are stored.
    private final class MeteringListener implements ProduceBatchListener {

        private final ProduceBatchListener listener;

        MeteringListener(ProduceBatchListener listener) {
            this.listener = listener;
        }

        @Override
        public void onBytesReleased() {
            listener.onBytesReleased();
        }

        @Override
        public void onStored(ProduceReceipt receipt) {
            meters.produceForwarded(receipt.recordCount());
            listener.onStored(receipt);
        }

        @Override
        public void onRejected(ApiError error) {
            listener.onRejected(error);
        }
    }

    /// A batch submitted to the local replica. It is forwarded if that replica turns out not to be
    /// the leader.
    private final class LocalBatch implements ProduceListener {

        private final @Nullable ProduceForwarder forward;
        private final String topic;
        private final TopicIdPartition id;
        private final Options options;
        private final ProduceBatchListener listener;
        // Cleared after the append, because its bytes are no longer charged to the memory budget.
        private @Nullable ByteBuffer batch;

        LocalBatch(
                @Nullable ProduceForwarder forward,
                String topic,
                TopicIdPartition id,
                Options options,
                ByteBuffer batch,
                ProduceBatchListener listener) {
            this.forward = forward;
            this.topic = topic;
            this.id = id;
            this.options = options;
            this.batch = batch;
            this.listener = listener;
        }

        void produce(Partition replica, OptionalInt epoch) {
            var bytes = batch;
            if (bytes == null) {
                throw new IllegalStateException("the batch has already been submitted");
            }
            try {
                replica.produce(
                        new ProduceParams(
                                bytes,
                                options.acks,
                                epoch,
                                options.deadlineMs,
                                options.keepsOffsets),
                        this);
            } catch (RuntimeException | Error e) {
                onBatchReleased();
                throw e;
            }
        }

        ForwardedRequest toForwardedRequest(ByteBuffer bytes) {
            return new ForwardedRequest(
                    topic, id.partition(), bytes, options, new MeteringListener(listener));
        }

        @Override
        public void onBatchReleased() {
            if (batch != null) {
                batch = null;
                listener.onBytesReleased();
                if (forward != null) {
                    forward.onLocalEnded(id);
                }
            }
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            var unappended = batch;
            switch (outcome) {
                case ProduceOutcome.Accepted(var receipt) -> {
                    meters.produced(receipt.recordCount());
                    listener.onStored(receipt);
                }
                case ProduceOutcome.Rejected(_, boolean isUnknown)
                        when !isUnknown && unappended != null && forward != null -> {
                    batch = null;
                    forward.forward(id, toForwardedRequest(unappended), true);
                    forward.onLocalEnded(id);
                }
                case ProduceOutcome.MissingKeys(_, var indexes) -> {
                    listener.onRecordsRejected(
                            indexes, "Compacted topic cannot accept message without key");
                    listener.onRejected(errors().of(outcome));
                }
                case ProduceOutcome.InvalidTimestamp(_, _, var indexes) -> {
                    listener.onRecordsRejected(indexes, "Timestamp of message is out of range");
                    listener.onRejected(errors().of(outcome));
                }
                default -> listener.onRejected(errors().of(outcome));
            }
        }

        private PartitionErrors errors() {
            return new PartitionErrors(topic, id.partition(), options.leaderEpoch);
        }
    }
}

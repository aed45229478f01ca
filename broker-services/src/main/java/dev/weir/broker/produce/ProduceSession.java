// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// One producer's connection, or one call: takes batches for any partition, led here or on another
/// node. Those for one partition are stored in the order in which they came.
///
/// **Threading:** any thread. Batches whose order matters come one after the other.
public final class ProduceSession implements AutoCloseable {

    private final PartitionRouter router;
    private final RequestMeters meters;
    private final RequestContext caller;
    private final @Nullable ProduceForwarder forwarder;

    /// @param forwarder `null`: what is not led here is refused
    ProduceSession(
            PartitionRouter router,
            RequestMeters meters,
            RequestContext caller,
            @Nullable ProduceForwarder forwarder) {
        this.router = router;
        this.meters = meters;
        this.caller = caller;
        this.forwarder = forwarder;
    }

    /// What is asked for a batch.
    ///
    /// @param leaderEpoch when present, only a leader of this epoch takes it, and it is not
    ///   forwarded: its sender wants that leader's answer, or to hear that its time is over
    /// @param deadlineMs monotonic; an acknowledgement that comes later is an unknown outcome
    /// @param keepsOffsets the batch has its offsets already, and fits the end of the log or is
    ///   refused
    public record Options(
            Acks acks, OptionalInt leaderEpoch, long deadlineMs, boolean keepsOffsets) {

        public Options(Acks acks, OptionalInt leaderEpoch, long deadlineMs) {
            this(acks, leaderEpoch, deadlineMs, false);
        }
    }

    /// The topic, if the caller may write to it.
    ///
    /// @throws ApiException as [dev.weir.broker.security.AccessControl#resolveTopic]
    public TopicImage topic(TopicKey key) {
        return router.topic(key, caller, Operation.WRITE);
    }

    /// Checks that a batch for this partition would be taken, as far as this node can know.
    ///
    /// @throws ApiException `NOT_LEADER`, `NO_LEADER` for what may not be forwarded
    public void requireLeader(TopicImage topic, int partition, Options options) {
        if (forwarder(options) == null) {
            var _ = router.replica(topic, partition, options.leaderEpoch);
        }
    }

    /// Stores a batch.
    ///
    /// @param batch writable, from index 0 to the limit; offset and epoch are stamped in place
    /// @param listener told all, whatever goes wrong
    public void append(
            TopicImage topic,
            int partition,
            ByteBuffer batch,
            Options options,
            BatchListener listener) {
        try {
            var id =
                    new TopicIdPartition(
                            topic.topicId(), PartitionRouter.partition(topic, partition));
            var forward = forwarder(options);
            var local = new LocalBatch(forward, topic.name(), id, options, batch, listener);
            if (forward == null) {
                var replica = router.replica(topic, partition, options.leaderEpoch);
                local.produce(replica, options.leaderEpoch);
                return;
            }
            var replica = router.leadingReplica(topic, id).orElse(null);
            int epoch = topic.partitions().get(partition).leaderEpoch();
            // A replica that has not heard yet that it leads would refuse this batch and take the
            // next.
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

    /// `null` for what may not be forwarded.
    private @Nullable ProduceForwarder forwarder(Options options) {
        return options.leaderEpoch.isEmpty() ? forwarder : null;
    }

    /// The node stops: what waits for a leader is refused.
    public void stop() {
        if (forwarder != null) {
            forwarder.stop();
        }
    }

    /// The producer is gone, or has all its answers.
    @Override
    public void close() {
        if (forwarder != null) {
            forwarder.close();
        }
    }

    /// Counts what another node stored.
    private final class MeteringListener implements BatchListener {

        private final BatchListener listener;

        MeteringListener(BatchListener listener) {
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

    /// A batch at this node's replica. Should that not lead after all, the batch is forwarded.
    private final class LocalBatch implements ProduceListener {

        private final @Nullable ProduceForwarder forward;
        private final String topic;
        private final TopicIdPartition id;
        private final Options options;
        private final BatchListener listener;
        // Left once it is appended: its bytes are no longer counted then.
        private @Nullable ByteBuffer batch;

        LocalBatch(
                @Nullable ProduceForwarder forward,
                String topic,
                TopicIdPartition id,
                Options options,
                ByteBuffer batch,
                BatchListener listener) {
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
                throw new IllegalStateException("the batch was produced before");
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

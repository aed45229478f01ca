// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Defects;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.Receipt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// One producer's connection, or one call: takes batches for any partition, led here or on another
/// node. Those for one partition are stored in the order in which they came.
///
/// **Threading:** any thread. Batches whose order matters come one after the other.
public final class Sender implements AutoCloseable {

    private final PartitionRouter router;
    private final RequestMeters meters;
    private final Caller caller;
    private final @Nullable Forwarder forwarder;

    /// @param forwarder `null`: what is not led here is refused
    Sender(
            PartitionRouter router,
            RequestMeters meters,
            Caller caller,
            @Nullable Forwarder forwarder) {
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
    public record Terms(Acks acks, OptionalInt leaderEpoch, long deadlineMs, boolean keepsOffsets) {

        public Terms(Acks acks, OptionalInt leaderEpoch, long deadlineMs) {
            this(acks, leaderEpoch, deadlineMs, false);
        }
    }

    /// The topic, if the caller may write to it.
    ///
    /// @throws ApiException as [dev.weir.broker.security.Access#topic]
    public TopicImage topic(TopicKey key) {
        return router.topic(key, caller, Operation.WRITE);
    }

    /// Checks that a batch for this partition would be taken, as far as this node can know.
    ///
    /// @throws ApiException `NOT_LEADER`, `NO_LEADER` for what may not be forwarded
    public void requireLeader(TopicImage topic, int partition, Terms terms) {
        if (forwarder(terms) == null) {
            var _ = router.replica(topic, partition, terms.leaderEpoch);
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
            Terms terms,
            BatchListener listener) {
        try {
            var id =
                    new TopicIdPartition(
                            topic.topicId(), PartitionRouter.partition(topic, partition));
            var forward = forwarder(terms);
            var local = new LocalBatch(forward, topic.name(), id, terms, batch, listener);
            if (forward == null) {
                var replica = router.replica(topic, partition, terms.leaderEpoch);
                local.produce(replica, terms.leaderEpoch);
                return;
            }
            var replica = router.leadingReplica(topic, id).orElse(null);
            int epoch = topic.partitions().get(partition).leaderEpoch();
            // A replica that has not heard yet that it leads would refuse this batch and take the
            // next.
            if (replica != null && replica.leadsIn(epoch) && forward.tryLocal(id, epoch)) {
                local.produce(replica, OptionalInt.of(epoch));
            } else {
                forward.forward(id, local.forwarded(batch), false);
            }
        } catch (ApiException e) {
            listener.refused(e.error());
        } catch (RuntimeException | Error e) {
            listener.refused(Defects.answer("the produce request", e));
        }
    }

    /// `null` for what may not be forwarded.
    private @Nullable Forwarder forwarder(Terms terms) {
        return terms.leaderEpoch.isEmpty() ? forwarder : null;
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
    private final class Forwarded implements BatchListener {

        private final BatchListener listener;

        Forwarded(BatchListener listener) {
            this.listener = listener;
        }

        @Override
        public void bytesReleased() {
            listener.bytesReleased();
        }

        @Override
        public void stored(Receipt receipt) {
            meters.produceForwarded(receipt.recordCount());
            listener.stored(receipt);
        }

        @Override
        public void refused(ApiError error) {
            listener.refused(error);
        }
    }

    /// A batch at this node's replica. Should that not lead after all, the batch is forwarded.
    private final class LocalBatch implements ProduceListener {

        private final @Nullable Forwarder forward;
        private final String topic;
        private final TopicIdPartition id;
        private final Terms terms;
        private final BatchListener listener;
        // Left once it is appended: its bytes are no longer counted then.
        private @Nullable ByteBuffer batch;

        LocalBatch(
                @Nullable Forwarder forward,
                String topic,
                TopicIdPartition id,
                Terms terms,
                ByteBuffer batch,
                BatchListener listener) {
            this.forward = forward;
            this.topic = topic;
            this.id = id;
            this.terms = terms;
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
                        new ProduceCommand(
                                bytes, terms.acks, epoch, terms.deadlineMs, terms.keepsOffsets),
                        this);
            } catch (RuntimeException | Error e) {
                onBatchReleased();
                throw e;
            }
        }

        ForwardedRequest forwarded(ByteBuffer bytes) {
            return new ForwardedRequest(
                    topic, id.partition(), bytes, terms, new Forwarded(listener));
        }

        @Override
        public void onBatchReleased() {
            if (batch != null) {
                batch = null;
                listener.bytesReleased();
                if (forward != null) {
                    forward.localEnded(id);
                }
            }
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            var unread = batch;
            switch (outcome) {
                case ProduceOutcome.Accepted(var receipt) -> {
                    meters.produced(receipt.recordCount());
                    listener.stored(receipt);
                }
                case ProduceOutcome.Refused(_, boolean isUnknown)
                        when !isUnknown && unread != null && forward != null -> {
                    batch = null;
                    forward.forward(id, forwarded(unread), true);
                    forward.localEnded(id);
                }
                case ProduceOutcome.MissingKeys(_, var indexes) -> {
                    listener.recordsRejected(
                            indexes, "Compacted topic cannot accept message without key");
                    listener.refused(errors().of(outcome));
                }
                case ProduceOutcome.InvalidTimestamp(_, _, var indexes) -> {
                    listener.recordsRejected(indexes, "Timestamp of message is out of range");
                    listener.refused(errors().of(outcome));
                }
                default -> listener.refused(errors().of(outcome));
            }
        }

        private PartitionErrors errors() {
            return new PartitionErrors(topic, id.partition(), terms.leaderEpoch);
        }
    }
}

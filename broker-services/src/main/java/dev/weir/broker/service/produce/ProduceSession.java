// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.InternalErrors;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.validation.SchemaValidator;
import dev.weir.broker.service.produce.validation.TopicCompression;
import dev.weir.broker.service.produce.validation.ValidationQueue;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// Handles the record batches of one producer connection or call. Each batch is appended to the
/// local leader or forwarded to a leader on another node, and batches for the same partition are
/// stored in arrival order. If the topic has schema validation or a `compression.type`, the batch
/// is validated and converted first.
///
/// Thread-safe, but batches whose order matters must not be submitted concurrently.
public final class ProduceSession implements AutoCloseable {

    private final RequestPartitionResolver resolver;
    private final RequestResources resources;
    private final RequestMeters meters;
    private final RequestContext caller;
    private final ProducerOwner writer;
    private final @Nullable ProduceForwarder forwarder;
    private final @Nullable SchemaValidator validator;
    private final ValidationQueue queue;

    /// @param forwarder null to reject batches for partitions that this node does not lead
    /// @param validator null if another node has validated and converted the batches
    ProduceSession(
            RequestPartitionResolver resolver,
            RequestResources resources,
            RequestContext caller,
            @Nullable ProduceForwarder forwarder,
            @Nullable SchemaValidator validator,
            ValidationQueue queue) {
        this.resolver = resolver;
        this.resources = resources;
        this.meters = resources.meters(caller);
        this.caller = caller;
        this.writer = new ProducerOwner(caller.owner());
        this.forwarder = forwarder;
        this.validator = validator;
        this.queue = queue;
    }

    /// The options for appending one batch.
    ///
    /// @param leaderEpoch if present, only the leader of this epoch accepts the batch and it is
    ///   never forwarded, so the producer gets that leader's response or learns that the epoch is
    ///   stale
    /// @param deadlineMs the monotonic deadline; without an acknowledgement by then, the outcome is
    ///   unknown
    /// @param keepsOffsets whether the batch already has its offsets; it is then rejected unless it
    ///   fits at the end of the log and the caller has `ALTER_CONFIGS` on the topic
    /// @param transactionalId the id that owns the producer id of a transactional batch, which the
    ///   caller must be allowed to write with; empty for other batches
    /// @param allowsAnyFirstSequence whether the batch need not start at sequence 0 if the
    ///   partition does not know its producer; is not sent to another node
    /// @param condition what must hold for the batch to be appended, or null; for a condition on
    ///   keys, the caller needs `READ` on the topic
    public record Options(
            Acks acks,
            OptionalInt leaderEpoch,
            long deadlineMs,
            boolean keepsOffsets,
            String transactionalId,
            boolean allowsAnyFirstSequence,
            @Nullable ProduceCondition condition) {

        public Options(
                Acks acks,
                OptionalInt leaderEpoch,
                long deadlineMs,
                boolean keepsOffsets,
                String transactionalId,
                boolean allowsAnyFirstSequence) {
            this(
                    acks,
                    leaderEpoch,
                    deadlineMs,
                    keepsOffsets,
                    transactionalId,
                    allowsAnyFirstSequence,
                    null);
        }

        public Options(
                Acks acks,
                OptionalInt leaderEpoch,
                long deadlineMs,
                boolean keepsOffsets,
                String transactionalId) {
            this(acks, leaderEpoch, deadlineMs, keepsOffsets, transactionalId, false);
        }

        public Options(Acks acks, OptionalInt leaderEpoch, long deadlineMs) {
            this(acks, leaderEpoch, deadlineMs, false, "");
        }
    }

    /// Notes the start of a request, whose batches share a limit on inline validation work.
    public void onRequest() {
        queue.onRequest();
    }

    /// Resolves a topic and checks that the caller may write to it.
    ///
    /// @throws ApiException see [dev.weir.broker.foundation.security.AccessControl#resolveTopic]
    public ResolvedTopic topic(RequestedTopic key) {
        return resolver.topic(key, caller, Operation.WRITE);
    }

    /// Checks that this node has a replica of the partition if the batch cannot be forwarded. A
    /// follower passes this check, and rejects the batch when it is appended.
    ///
    /// @throws ApiException `NOT_LEADER`, `FENCED_LEADER_EPOCH` or `NO_LEADER` if it has none
    public void requireLeader(ResolvedTopic topic, int partition, Options options) {
        if (forwarder(options) == null) {
            var _ = resolver.replica(topic.partition(partition), options.leaderEpoch);
        }
    }

    /// Appends a batch asynchronously.
    ///
    /// @param batch a writable buffer, from index 0 to its limit; the base offset, the leader epoch
    ///   and the owner tag of the producer id are written in place
    /// @param listener receives the outcome, including every failure
    public void append(
            ResolvedTopic topic,
            int partition,
            ByteBuffer batch,
            Options options,
            ProduceBatchListener listener) {
        TopicIdPartition id;
        try {
            if (options.keepsOffsets) {
                // Such a batch is exempt from the rules for timestamps, keys, schemas and codecs.
                var key = new RequestedTopic.ById(topic.topicId());
                var _ = resolver.topic(key, caller, Operation.ALTER_CONFIGS);
            }
            if (ProduceCondition.isOnKeys(options.condition)) {
                // A conflict reveals that a key was written, and at which offset.
                var key = new RequestedTopic.ById(topic.topicId());
                var _ = resolver.topic(key, caller, Operation.READ);
            }
            if (!options.transactionalId.isEmpty()) {
                resolver.requireTransactionalId(options.transactionalId, caller);
            }
            id = topic.partition(partition);
            useOwnProducerId(batch);
        } catch (ApiException e) {
            listener.onBytesReleased();
            listener.onRejected(e.error());
            return;
        }
        var submitted =
                new SubmittedBatch(
                        topic.name(), id, options, writer, listener, meters, forwarder(options));
        if (validator == null || validate(validator, topic, submitted, batch)) {
            route(submitted, batch);
        }
    }

    /// Returns true if the batch may be routed now. Otherwise, it has been queued or rejected.
    private boolean validate(
            SchemaValidator schemas,
            ResolvedTopic topic,
            SubmittedBatch submitted,
            ByteBuffer batch) {
        var id = submitted.partition;
        try {
            boolean isCopy = submitted.options.keepsOffsets;
            var check = isCopy ? null : schemas.newCheck(caller, topic, id.partition(), batch);
            var compression = isCopy ? null : schemas.compressionFor(topic, batch);
            if (compression == null && queue.tryBypass(id, check)) {
                return true;
            }
            queue.add(
                    new ValidationQueue.Entry(
                            id,
                            check,
                            schemas.executor(caller),
                            submitted.options.deadlineMs,
                            () -> route(submitted, convert(submitted, batch, compression)),
                            submitted::onValidationFailed));
        } catch (RuntimeException | Error e) {
            submitted.reject(Failures.toError("validating the batch", e));
        }
        return false;
    }

    /// Returns the bytes to store. Throws as [TopicCompression#convert] does.
    private ByteBuffer convert(
            SubmittedBatch submitted, ByteBuffer batch, @Nullable TopicCompression compression) {
        if (compression == null) {
            return batch;
        }
        var memory = resources.memory(caller).produce().forOwner(caller.owner());
        var converted = compression.convert(batch, memory, submitted.options.deadlineMs);
        if (converted == null) {
            return batch;
        }
        submitted.holdCopy(memory, converted.limit());
        return converted;
    }

    /// Appends a batch to the local replica, or forwards it.
    private void route(SubmittedBatch submitted, ByteBuffer batch) {
        var id = submitted.partition;
        var options = submitted.options;
        var forward = forwarder(options);
        try {
            if (forward == null) {
                var replica = resolver.replica(id, options.leaderEpoch);
                submitted.append(replica, batch, options.leaderEpoch);
                return;
            }
            int epoch = resolver.localLeaderEpoch(id);
            var replica = epoch < 0 ? null : resolver.partitions().find(id).orElse(null);
            // A replica that has not applied its leadership yet could reject this batch and accept
            // the next, which would reorder them.
            if (replica != null && replica.isLeaderInEpoch(epoch) && forward.tryLocal(id, epoch)) {
                submitted.append(replica, batch, OptionalInt.of(epoch));
            } else {
                forward.forward(submitted, batch, false);
            }
        } catch (ApiException e) {
            submitted.reject(e.error());
        } catch (RuntimeException | Error e) {
            submitted.reject(InternalErrors.logAndConvert("the produce request", e));
        }
    }

    /// Replaces another owner's tag in the batch's producer id with the caller's. A producer keeps
    /// its id when its user changes, and followers charge a producer to the tag that is stored.
    ///
    /// The coordinator decides who may write a transactional batch.
    private void useOwnProducerId(ByteBuffer batch) {
        if (batch.limit() < RecordBatchFormat.HEADER_BYTES) {
            return;
        }
        var header = RecordBatch.peek(batch, 0);
        long producerId = header.producerId();
        if (header.isTransactional() || writer.mayWriteWith(producerId)) {
            return;
        }
        long ownId = writer.retag(producerId);
        if (ownId < 0) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.ACL_DENIED,
                            "cannot write with producer id "
                                    + producerId
                                    + ", which was assigned to another user; create a new"
                                    + " producer"));
        }
        // A corrupt batch stays as it is, so that the leader rejects it.
        if (header.sizeBytes() == batch.limit() && header.crc() == header.computeCrc()) {
            RecordBatch.stampProducer(
                    batch, 0, ownId, header.producerEpoch(), header.baseSequence());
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
}

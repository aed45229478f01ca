// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// The parameters of a request to append one record batch to a partition.
///
/// @param batch exactly one record batch in format v2, between position and limit, not yet
///   validated. Must be big-endian and writable, because the base offset and leader epoch are
///   written into it. The caller must not modify it until [ProduceListener#onBatchReleased]
/// @param leaderEpoch if present, the request is rejected unless the leader has exactly this epoch
/// @param deadlineMs the monotonic time in milliseconds after which a batch that is appended but
///   not committed completes with `TimedOut`
/// @param keepsOffsets whether the batch keeps its own offsets, which may have gaps; it is then
///   accepted only if its base offset equals the log end offset
/// @param transactionalId the transactional id that the sender is authorized to use, or empty. It
///   is required for a transactional batch, and ignored otherwise
/// @param writer the client to which the batch's producer state is charged
/// @param allowsAnyFirstSequence whether the batch need not start at sequence 0 if the partition
///   does not know its producer
/// @param condition what must hold for the batch to be appended, or null
public record ProduceParams(
        ByteBuffer batch,
        Acks acks,
        OptionalInt leaderEpoch,
        long deadlineMs,
        boolean keepsOffsets,
        String transactionalId,
        ProducerOwner writer,
        boolean allowsAnyFirstSequence,
        @Nullable ProduceCondition condition) {

    /// Creates the parameters for a batch whose client is not known.
    public ProduceParams(
            ByteBuffer batch,
            Acks acks,
            OptionalInt leaderEpoch,
            long deadlineMs,
            boolean keepsOffsets,
            String transactionalId) {
        this(
                batch,
                acks,
                leaderEpoch,
                deadlineMs,
                keepsOffsets,
                transactionalId,
                ProducerOwner.UNKNOWN,
                false,
                null);
    }

    /// Creates the parameters for a batch that is not transactional.
    public ProduceParams(
            ByteBuffer batch,
            Acks acks,
            OptionalInt leaderEpoch,
            long deadlineMs,
            boolean keepsOffsets) {
        this(batch, acks, leaderEpoch, deadlineMs, keepsOffsets, "");
    }

    /// Creates the parameters for a batch whose offsets the leader assigns.
    public ProduceParams(ByteBuffer batch, Acks acks, OptionalInt leaderEpoch, long deadlineMs) {
        this(batch, acks, leaderEpoch, deadlineMs, false);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tracks the metadata batches that the active controller has proposed but not yet seen applied,
/// the responses that wait for them, and the metadata image that they will produce.
///
/// **Invariant:** [#image] is the image at activation plus all batches proposed since, in order.
/// Batches are applied in that order, or the activation is abandoned. Owned by [ActiveController].
final class PendingProposals {

    /// A response that is withheld until a batch has been applied.
    sealed interface DeferredReply {

        /// Returns the id of the command to respond to.
        long commandId();

        /// Returns the outcome to send.
        ///
        /// @param metadataOffset the offset of an image that reflects the outcome
        CommandOutcome outcome(long metadataOffset);

        /// The response to an accepted command.
        record Commit(long commandId, CommandResult result) implements DeferredReply {
            @Override
            public CommandOutcome outcome(long metadataOffset) {
                return new CommandOutcome.Committed(result, metadataOffset);
            }
        }

        /// The response to a rejected command.
        record Reject(long commandId, CommandRejection rejection) implements DeferredReply {
            @Override
            public CommandOutcome outcome(long metadataOffset) {
                return new CommandOutcome.Rejected(rejection, metadataOffset);
            }
        }
    }

    /// A batch that is proposed but not yet applied.
    ///
    /// @param proposers the responses to the commands that produced the batch, if any
    /// @param attached the responses to commands that wrote nothing, but were decided on an image
    ///   that includes the batch
    private record InFlight(
            long seq,
            int encodedBytes,
            List<DeferredReply> proposers,
            List<DeferredReply> attached) {}

    private final ControllerSettings settings;
    private final long activationId;
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private ClusterImage image;
    private long lastSeq;
    private long inFlightBytes;

    /// Starts from `image`, the image immediately after the activation.
    PendingProposals(ClusterImage image, ControllerSettings settings) {
        this.image = image;
        this.settings = settings;
        activationId = image.activation().activationId();
    }

    ClusterImage image() {
        return image;
    }

    long activationId() {
        return activationId;
    }

    /// Returns the sequence number of the latest proposal.
    long lastSeq() {
        return lastSeq;
    }

    int inFlightCount() {
        return inFlight.size();
    }

    /// Returns whether another batch of the maximum size may be proposed now.
    boolean hasCapacity() {
        return inFlight.size() < settings.maxInFlightBatches()
                && inFlightBytes + MetadataBatch.MAX_BYTES <= settings.maxInFlightBytes();
    }

    /// Builds the batch with the next sequence number, without proposing it.
    ///
    /// @param author the author of the change, if any
    MetadataBatch nextBatch(List<MetadataRecord> records, Optional<MetadataChangeAuthor> author) {
        return new MetadataBatch(activationId, lastSeq + 1, records, author);
    }

    /// Marks `batch` as in flight and applies it to the pending image.
    void propose(MetadataBatch batch, int encodedBytes, List<DeferredReply> proposers) {
        image = image.with(batch.records());
        lastSeq = batch.seq();
        inFlightBytes += encodedBytes;
        inFlight.add(
                new InFlight(batch.seq(), encodedBytes, List.copyOf(proposers), new ArrayList<>()));
    }

    /// Defers `reply` until the latest proposal has been applied.
    ///
    /// @return false if no proposal is in flight, in which case the reply can be sent at once
    boolean attach(DeferredReply reply) {
        if (inFlight.isEmpty()) {
            return false;
        }
        inFlight.getLast().attached().add(reply);
        return true;
    }

    boolean isInFlight(long seq) {
        return !inFlight.isEmpty()
                && inFlight.getFirst().seq() <= seq
                && seq <= inFlight.getLast().seq();
    }

    /// Removes the oldest proposal, which has been applied, and returns the responses that can now
    /// be sent.
    ///
    /// @param applied the image that results from it
    /// @throws IllegalStateException if `seq` is not the oldest proposal
    List<DeferredReply> onApplied(long seq, ClusterImage applied) {
        var first = inFlight.poll();
        if (first == null || first.seq() != seq) {
            throw new IllegalStateException(
                    "batch "
                            + seq
                            + " was applied out of order; the oldest batch in flight is "
                            + first);
        }
        inFlightBytes -= first.encodedBytes();
        if (inFlight.isEmpty()) {
            // The topics are equal. Without this, the node would keep each partition twice.
            image = image.withTopics(applied.topics());
        }
        var replies = new ArrayList<>(first.proposers());
        replies.addAll(first.attached());
        return replies;
    }

    /// Returns the ids of the commands whose batches are in flight and may or may not be committed.
    List<Long> proposerIds() {
        return inFlight.stream()
                .flatMap(b -> b.proposers().stream())
                .map(DeferredReply::commandId)
                .toList();
    }

    /// Returns the ids of the waiting commands that proposed nothing.
    List<Long> attachedIds() {
        return inFlight.stream()
                .flatMap(b -> b.attached().stream())
                .map(DeferredReply::commandId)
                .toList();
    }
}

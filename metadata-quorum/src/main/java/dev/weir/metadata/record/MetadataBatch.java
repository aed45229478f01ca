// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// One entry of the metadata log: a list of records that are applied atomically.
///
/// Each batch carries the id of the controller activation that created it and a sequence number. A
/// node uses them to check that it applies the batch to the same image on which the controller
/// decided (ADR 0005).
///
/// @param activationId the activation that created the batch; at least 1
/// @param seq the sequence number within the activation: 0 for [ControllerActivated], then 1, 2,
///   ...
/// @param records the records, in the order in which they are applied
/// @param author the requester of the change, or empty if the cluster made it on its own
public record MetadataBatch(
        long activationId,
        long seq,
        List<MetadataRecord> records,
        Optional<MetadataChangeAuthor> author) {

    /// The maximum size of an encoded batch, inclusive. It is well below the Ratis limit for one
    /// entry.
    public static final int MAX_BYTES = 512 * 1024;

    /// Records of this total size fit a batch together with its header and author.
    public static final int MAX_RECORDS_BYTES = MAX_BYTES - 32 * 1024;

    /// The maximum size of the records of a compressed batch after decompression, inclusive.
    public static final int MAX_UNCOMPRESSED_BYTES = 16 << 20;

    /// Rejects an empty batch, and a [ControllerActivated] that is not the only record at sequence
    /// number 0.
    public MetadataBatch {
        ArgumentChecks.atLeast(1, activationId, "activationId");
        ArgumentChecks.atLeast(0, seq, "seq");
        records = List.copyOf(records);
        if (records.isEmpty()) {
            throw new IllegalArgumentException("a metadata batch must have at least one record");
        }
        if (seq == 0) {
            var activates =
                    records.size() == 1
                            && records.getFirst() instanceof ControllerActivated activated
                            && activated.activationId() == activationId;
            if (!activates) {
                throw new IllegalArgumentException(
                        "the batch with seq 0 must contain only the matching ControllerActivated"
                                + " record");
            }
        } else if (records.stream().anyMatch(ControllerActivated.class::isInstance)) {
            throw new IllegalArgumentException(
                    "ControllerActivated must have seq 0, but has seq " + seq);
        }
    }

    /// Creates a batch without an author.
    public MetadataBatch(long activationId, long seq, List<MetadataRecord> records) {
        this(activationId, seq, records, Optional.empty());
    }

    /// Returns the batch that activates a controller.
    ///
    /// @param term the controller's Raft term
    /// @param activationId one more than the last applied activation id
    /// @param timelineId see [ControllerActivated]
    public static MetadataBatch activation(
            long term, long activationId, Optional<UUID> timelineId) {
        return new MetadataBatch(
                activationId, 0, List.of(new ControllerActivated(term, activationId, timelineId)));
    }

    /// Returns a batch that activates a controller without starting a timeline.
    public static MetadataBatch activation(long term, long activationId) {
        return activation(term, activationId, Optional.empty());
    }

    /// Returns whether this is a [ControllerActivated] batch.
    public boolean isActivation() {
        return seq == 0;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// A metadata record that sets a partition's leader, ISR and ELR. The replica assignment does not
/// change.
///
/// It holds the complete new values rather than a difference, so applying it needs no logic. Its
/// partition epoch must be exactly one more than the current one; anything else is a broken
/// invariant.
///
/// @param leader the leader's node id, or empty if the partition is offline
/// @param leaderEpoch the leader epoch, which also covers periods without a leader; never decreases
/// @param partitionEpoch the previous partition epoch plus 1
/// @param isr the in-sync replicas, in replica order
/// @param elr the eligible leader replicas, which are not in the ISR but have all committed records
///   (KIP-966)
/// @param recovering the replicas that were removed from the ISR or ELR after an unclean restart,
///   and remain election candidates if both become empty
/// @param fsyncUnproven true from a change to `durability=fsync` until a leader has reported that
///   all members are durable up to its log end. Until then, they are treated as `replicated`.
/// @param uncleanEpoch the last leader epoch that began without a replica known to have all
///   committed records, so that records of earlier epochs may be lost; 0 if there was none
/// @param tornTails the members of `elr` whose log ended in invalid bytes after a crash. These were
///   either an interrupted write or a corrupt committed record, so such a member leads only after
///   its log has been compared with another (ADR 0046).
/// @param reopenedEpoch the last leader epoch whose leader may have read its log from disk since it
///   was last in sync; 0 if there was none. Such a log is complete unless the disk has lost its end
///   unnoticed (ADR 0046).
public record PartitionChanged(
        UUID topicId,
        int partition,
        OptionalInt leader,
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> isr,
        List<Integer> elr,
        List<Integer> recovering,
        boolean fsyncUnproven,
        int uncleanEpoch,
        List<Integer> tornTails,
        int reopenedEpoch)
        implements MetadataRecord {

    /// Copies the lists, and rejects negative numbers and duplicate members.
    public PartitionChanged {
        ArgumentChecks.atLeast(0, partition, "partition");
        ArgumentChecks.atLeast(0, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, partitionEpoch, "partitionEpoch");
        ArgumentChecks.atLeast(0, uncleanEpoch, "uncleanEpoch");
        ArgumentChecks.atLeast(0, reopenedEpoch, "reopenedEpoch");
        isr = ArgumentChecks.distinct(isr, "isr");
        elr = ArgumentChecks.distinct(elr, "elr");
        recovering = ArgumentChecks.distinct(recovering, "recovering");
        tornTails = ArgumentChecks.distinct(tornTails, "tornTails");
    }

    /// Returns the record that changes a partition to `state`.
    public static PartitionChanged to(UUID topicId, int partition, PartitionState state) {
        return new PartitionChanged(
                topicId,
                partition,
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.isr(),
                state.elr(),
                state.recovering(),
                state.fsyncUnproven(),
                state.uncleanEpoch(),
                state.tornTails(),
                state.reopenedEpoch());
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.quarantine;

import dev.weir.log.error.LogException;
import dev.weir.replica.core.partition.PartitionAssignment;

import java.util.HashSet;
import java.util.Set;

/// Decides whether a replica's log that cannot be opened may be quarantined (moved aside) and
/// replicated again from the leader.
public final class QuarantinePolicy {

    private QuarantinePolicy() {}

    /// Returns whether a log failed to open because its files are corrupt or missing.
    public static boolean isCorruption(Throwable failure) {
        return failure instanceof LogException.CorruptLogException
                || failure instanceof LogException.MissingFileException;
    }

    /// Returns whether no other replica can replace this one's log: there is none, or only this one
    /// is in the ISR or ELR.
    public static boolean isIrreplaceable(PartitionAssignment assignment, int nodeId) {
        var electable = new HashSet<>(assignment.isr());
        electable.addAll(assignment.elr());
        return assignment.replicas().size() == 1 || electable.equals(Set.of(nodeId));
    }

    /// Returns whether this replica's data may be given up. That requires the partition to have a
    /// leader and this replica to be in neither the ISR nor the ELR, so that the controller will
    /// not elect it for the records it had.
    public static boolean mayQuarantine(PartitionAssignment assignment, int nodeId) {
        return assignment.leaderId() != PartitionAssignment.NO_LEADER
                && !assignment.isr().contains(nodeId)
                && !assignment.elr().contains(nodeId);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.recovery;

import dev.weir.log.LogException;
import dev.weir.replica.core.PartitionAssignment;

/// Whether a replica whose log cannot be opened is set aside, and filled anew from the others.
public final class QuarantinePolicy {

    private QuarantinePolicy() {}

    /// Whether a log was not opened for what its files are.
    public static boolean isCorruption(Throwable failure) {
        return failure instanceof LogException.CorruptLogException
                || failure instanceof LogException.MissingFileException;
    }

    /// Whether this copy may be given up: another node leads, and this one is in neither ISR nor
    /// ELR, so that the controller will not make it the leader for the records that it has.
    public static boolean mayQuarantine(PartitionAssignment assignment, int nodeId) {
        return assignment.leaderId() != PartitionAssignment.NO_LEADER
                && !assignment.isr().contains(nodeId)
                && !assignment.elr().contains(nodeId);
    }
}

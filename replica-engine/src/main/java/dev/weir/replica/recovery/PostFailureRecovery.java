// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.recovery;

import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.core.PartitionAssignment;

import java.util.HashSet;

/// Selects the recovery mode for logs in a data directory that failed with an I/O error and that an
/// operator has brought back online.
public final class PostFailureRecovery {

    private PostFailureRecovery() {}

    /// Returns the recovery mode for the replica on `nodeId`. A member of the ISR or ELR keeps all
    /// its valid data, as does every replica if both are empty: the controller left it there
    /// because no other replica is known to have the committed records. Other replicas drop
    /// unverified data.
    public static RecoveryMode mode(PartitionAssignment assignment, int nodeId) {
        var holders = new HashSet<>(assignment.isr());
        holders.addAll(assignment.elr());
        return holders.contains(nodeId) || holders.isEmpty()
                ? RecoveryMode.KEEP_VALID_PREFIX
                : RecoveryMode.DROP_UNVERIFIED;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.recovery;

import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.core.PartitionAssignment;

import java.util.HashSet;

/// How logs are opened in a directory that an I/O error had stopped and an operator gave back.
public final class PostFailureRecovery {

    private PostFailureRecovery() {}

    /// Who is counted for what is committed gives nothing up: the controller left it in ISR or ELR
    /// because there is nobody else.
    public static RecoveryMode mode(PartitionAssignment assignment, int nodeId) {
        var holders = new HashSet<>(assignment.isr());
        holders.addAll(assignment.elr());
        return holders.contains(nodeId) || holders.isEmpty()
                ? RecoveryMode.KEEP_VALID_PREFIX
                : RecoveryMode.DROP_UNVERIFIED;
    }
}

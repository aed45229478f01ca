// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.util.List;

/// A fault that a [ChaosHarness] injects and later repairs.
///
/// @param nodes ids of the affected nodes; see [Kind] for their meaning
record ChaosFault(Kind kind, List<Integer> nodes) {

    enum Kind {
        /// The nodes receive SIGKILL.
        KILL,
        /// The nodes receive SIGTERM.
        TERMINATE,
        /// The nodes receive SIGSTOP.
        PAUSE,
        /// The nodes are killed, and their disks lose everything that was not flushed.
        POWER_LOSS,
        /// The nodes exchange no packets with any other node. Clients still reach them.
        ISOLATE,
        /// Two nodes exchange no packets with each other.
        PARTITION_LINK,
        /// The packets of each node to the next one in the list are dropped, in one direction only.
        PARTITION_ONE_WAY,
        /// The clients exchange no packets with the nodes.
        PARTITION_CLIENTS;

        boolean affectsProcesses() {
            return this == KILL || this == TERMINATE || this == PAUSE || this == POWER_LOSS;
        }
    }

    static ChaosFault of(Kind kind, Integer... nodes) {
        return new ChaosFault(kind, List.of(nodes));
    }

    @Override
    public String toString() {
        return kind + " " + nodes;
    }
}

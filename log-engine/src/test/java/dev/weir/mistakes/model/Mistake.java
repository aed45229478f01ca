// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.List;

/// One fault or operator action in a [MistakePlan], such as wiping a disk.
///
/// @param nodes the ids of the affected nodes, unless the step affects the whole cluster
/// @param startsNodes whether all stopped nodes are started after the step
public record Mistake(Kind kind, List<Integer> nodes, boolean startsNodes) {

    /// The kinds of mistakes. A new kind changes the plans of all seeds.
    public enum Kind {
        /// Copies the data directory between two disk operations, and puts it back after the node
        /// has closed.
        CRASH,
        /// Like a crash, but each segment loses its unflushed bytes, and the boot id changes.
        CUT_POWER,
        /// The nodes miss some records, and then catch up at 1,000 bytes per second.
        LAG,
        /// Deletes the data directory, including the metadata.
        WIPE,
        /// Replaces the directory with a snapshot from before an earlier step.
        RESTORE_OLDER_COPY,
        /// Runs a second node from a copy of the directory for two seconds, at other addresses.
        CLONE,
        /// Deletes any file of a stopped node, or any file outside the metadata of a running one.
        DELETE_FILE,
        /// Changes one bit of a stopped node's file, usually near its end.
        CORRUPT_FILE,
        /// Deletes keys, and writes records until the leader has removed the tombstones.
        EXPIRE_TOMBSTONES,
        /// Runs `weir recover-quorum` on one voter. The others are wiped, or keep their records or
        /// all files.
        RECOVER_QUORUM,
        /// Wipes all nodes.
        FORM_AGAIN,
        /// Runs `weir backup create --prune` up to three times.
        RUN_BACKUP,
        /// Follows the remedy for a rollback, and runs each election or salvage that `explain
        /// partition` mentions.
        FOLLOW_ADVICE
    }

    @Override
    public String toString() {
        return kind + " " + nodes + (startsNodes ? "" : " (no start)");
    }
}

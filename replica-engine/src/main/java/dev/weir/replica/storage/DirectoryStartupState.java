// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.List;
import java.util.UUID;

/// The state in which a data directory was found at startup, which the node reports to the
/// controller when it registers.
///
/// @param incarnation the random id of this process, new at every start
/// @param directoryId the id assigned when the directory was formatted
/// @param lastShutdown how the previous process ended
/// @param unverified whether the directory failed with an I/O error and an operator has since
///   brought it back online
/// @param hasTornJournal whether the journal ended in an invalid frame
/// @param recentIncarnations the incarnations that may have been the last to register with this
///   directory, including this one; empty if unknown
public record DirectoryStartupState(
        UUID incarnation,
        UUID directoryId,
        LastShutdown lastShutdown,
        boolean unverified,
        boolean hasTornJournal,
        List<UUID> recentIncarnations) {

    public DirectoryStartupState {
        recentIncarnations = List.copyOf(recentIncarnations);
    }

    /// How the last process that used the directory ended.
    public enum LastShutdown {
        /// No process has used the directory yet.
        NEW,
        /// The process shut down cleanly.
        CLEAN,
        /// The process crashed, but the operating system stayed up, so the page cache is intact.
        PROCESS_CRASH,
        /// The operating system went down too, so unflushed data may be lost (KIP-966).
        SYSTEM_CRASH
    }
}

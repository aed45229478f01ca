// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.List;
import java.util.UUID;

/// How a data directory was found at this start: what the registration reports.
///
/// @param incarnation random 128 bit, new at every start
/// @param directoryId given by `format`
/// @param lastShutdown how the process before this one ended
/// @param unverified an I/O error had stopped it, and an operator gave it back since
/// @param recentIncarnations incarnations of which one registered last with it, this one included;
///   empty if that is not known
public record DirectoryStartupState(
        UUID incarnation,
        UUID directoryId,
        LastShutdown lastShutdown,
        boolean unverified,
        List<UUID> recentIncarnations) {

    /// Copies the list.
    public DirectoryStartupState {
        recentIncarnations = List.copyOf(recentIncarnations);
    }

    /// How the last process that had the directory ended.
    public enum LastShutdown {
        /// There was none.
        NEW,
        /// It closed everything.
        CLEAN,
        /// It died, but the system stayed up: the page cache is intact.
        PROCESS_CRASH,
        /// The system went down with it: unflushed bytes are gone (KIP-966).
        SYSTEM_CRASH
    }
}

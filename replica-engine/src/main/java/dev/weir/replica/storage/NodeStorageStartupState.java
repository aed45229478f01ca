// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/// How all data directories of a node were found at this start: what the registration reports.
///
/// @param incarnation random 128 bit, new at every start
/// @param directories ids of all, the main one first
/// @param isSameBoot whether the page cache of the last process is intact
/// @param unverified those that an I/O error had stopped, and that an operator gave back since
/// @param recentIncarnations incarnations of which one registered last; empty if that is not known
/// @param stale further ones that an earlier process had to do without, or copies from before it
/// @param offline further ones that this process has to do without
public record NodeStorageStartupState(
        UUID incarnation,
        List<UUID> directories,
        boolean isSameBoot,
        List<UUID> unverified,
        List<UUID> recentIncarnations,
        List<UUID> stale,
        List<UUID> offline) {

    /// Copies the lists.
    public NodeStorageStartupState {
        directories = List.copyOf(directories);
        unverified = List.copyOf(unverified);
        recentIncarnations = List.copyOf(recentIncarnations);
        stale = List.copyOf(stale);
        offline = List.copyOf(offline);
    }

    /// Of directories that were opened by one process.
    ///
    /// A further one that was there each time knows every process that the main one knows: each
    /// writes itself down in all of them before it registers.
    static NodeStorageStartupState of(
            DirectoryStartupState main,
            List<DirectoryStartupState> extra,
            Collection<UUID> offline) {
        var directories = new ArrayList<>(List.of(main.directoryId()));
        var unverified = new ArrayList<UUID>();
        var stale = new ArrayList<UUID>();
        var isSameBoot = main.lastShutdown() != LastShutdown.SYSTEM_CRASH;
        if (main.unverified()) {
            unverified.add(main.directoryId());
        }
        for (var directory : extra) {
            directories.add(directory.directoryId());
            if (directory.unverified()) {
                unverified.add(directory.directoryId());
            }
            if (!directory.recentIncarnations().isEmpty()
                    && !directory.recentIncarnations().containsAll(main.recentIncarnations())) {
                stale.add(directory.directoryId());
            } else {
                isSameBoot &= directory.lastShutdown() != LastShutdown.SYSTEM_CRASH;
            }
        }
        directories.addAll(offline);
        return new NodeStorageStartupState(
                main.incarnation(),
                directories,
                isSameBoot,
                unverified,
                main.recentIncarnations(),
                stale,
                List.copyOf(offline));
    }
}

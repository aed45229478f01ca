// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/// The combined startup state of all data directories of a node, which the node reports to the
/// controller when it registers.
///
/// @param incarnation the random id of this process, new at every start
/// @param directories the ids of all directories, the main one first
/// @param isSameBoot whether the previous process's page cache is intact
/// @param unverified the directories that failed with an I/O error and that an operator has since
///   brought back online
/// @param recentIncarnations the incarnations that may have been the last to register; empty if
///   unknown
/// @param stale the extra directories that were unavailable to an earlier process, or were restored
///   from a copy that predates it
/// @param offline the extra directories that are unavailable to this process
/// @param tornJournals the directories whose journal ended in an invalid frame
public record NodeStorageStartupState(
        UUID incarnation,
        List<UUID> directories,
        boolean isSameBoot,
        List<UUID> unverified,
        List<UUID> recentIncarnations,
        List<UUID> stale,
        List<UUID> offline,
        List<UUID> tornJournals) {

    public NodeStorageStartupState {
        directories = List.copyOf(directories);
        unverified = List.copyOf(unverified);
        recentIncarnations = List.copyOf(recentIncarnations);
        stale = List.copyOf(stale);
        offline = List.copyOf(offline);
        tornJournals = List.copyOf(tornJournals);
    }

    /// Combines the states of the directories that this process opened.
    ///
    /// Every process records its incarnation in all its directories before it registers. An extra
    /// directory is therefore stale if it lacks an incarnation that the main directory has.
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
                List.copyOf(offline),
                Stream.concat(Stream.of(main), extra.stream())
                        .filter(DirectoryStartupState::hasTornJournal)
                        .map(DirectoryStartupState::directoryId)
                        .toList());
    }
}

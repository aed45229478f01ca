// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;

/// Tracks what a leader knows about the missing objects of its remote log, and whether that
/// knowledge is current. Not thread-safe.
///
/// A *search* compares the manifest with a listing of the store. If a reader misses an object,
/// others may have been deleted with it. Its report therefore invalidates the last search, and also
/// a running one, whose listing may be older than the deletion.
///
/// Readers retry, and local retention waits for a current search. A failed read of *known* damage
/// therefore invalidates only a search that ended at least ten minutes ago. Otherwise one reader
/// could fill the disks. Damage is known if a reader has reported it before, or if the last search
/// [spans][LostOffsets#spans] it.
///
/// A store may list any number of objects that it cannot serve, and no search finds those. All
/// damage therefore counts as known once a search has left eight reports unconfirmed.
final class MissingObjects {

    private static final long KNOWN_DAMAGE_INTERVAL_MS = 10 * 60_000;
    private static final int MAX_UNCONFIRMED_REPORTS = 8;

    /// The offsets of the latest reports that no search has confirmed.
    private final SequencedSet<Long> reportedOffsets = new LinkedHashSet<>();

    /// The reports that the running search must confirm, because they precede it.
    private List<Long> searchedOffsets = List.of();

    private boolean isListingUnreliable;

    /// The end of the last search; empty if it was invalidated.
    private OptionalLong searchedMs;

    private boolean isRunningSearchValid;
    private boolean hasOnlyCopy;
    private Optional<LostOffsets> lost = Optional.empty();

    /// @param facts the first facts of the leader epoch. An empty remote log needs no search.
    MissingObjects(RemoteLogFacts facts) {
        searchedMs =
                facts.remote().isEmpty() ? OptionalLong.of(facts.nowMs()) : OptionalLong.empty();
    }

    /// Returns whether a search has ended, and nothing has invalidated it.
    boolean isCurrent() {
        return searchedMs.isPresent();
    }

    /// Returns whether the local log has records of a missing object.
    boolean hasOnlyCopy() {
        return hasOnlyCopy;
    }

    /// Returns the result of the last search, even if it is no longer current.
    Optional<LostOffsets> lost() {
        return lost;
    }

    /// Returns whether the last search has missed an object that could be put back.
    boolean areRecoverable() {
        return lost.filter(LostOffsets::isRecoverable).isPresent();
    }

    boolean isSearchDue(long nowMs) {
        return hasOnlyCopy || !isCurrent() || isOlderThan(CleanupSchedule.MAX_INTERVAL_MS, nowMs);
    }

    private boolean isOlderThan(long ageMs, long nowMs) {
        return searchedMs.isPresent() && nowMs - searchedMs.getAsLong() >= ageMs;
    }

    /// Invalidates the last search and the running one.
    void invalidate() {
        searchedMs = OptionalLong.empty();
        isRunningSearchValid = false;
    }

    void onFailedRead(long offset, long nowMs) {
        if (isOlderThan(KNOWN_DAMAGE_INTERVAL_MS, nowMs)) {
            // The store may have recovered since.
            reportedOffsets.clear();
            searchedOffsets = List.of();
            isListingUnreliable = false;
        } else if (isKnownDamage(offset)) {
            return;
        }
        reportedOffsets.addLast(offset);
        if (reportedOffsets.size() > MAX_UNCONFIRMED_REPORTS) {
            reportedOffsets.removeFirst();
        }
        invalidate();
    }

    private boolean isKnownDamage(long offset) {
        return isListingUnreliable || reportedOffsets.contains(offset) || isConfirmed(offset);
    }

    private boolean isConfirmed(long offset) {
        return lost.filter(each -> each.spans(offset)).isPresent();
    }

    void onSearchStarted() {
        isRunningSearchValid = true;
        searchedOffsets = List.copyOf(reportedOffsets);
    }

    void onOnlyCopyFound() {
        hasOnlyCopy = true;
    }

    void onSearched(Optional<LostOffsets> unreadable, boolean foundOnlyCopy, long nowMs) {
        searchedMs = isRunningSearchValid ? OptionalLong.of(nowMs) : OptionalLong.empty();
        lost = unreadable;
        hasOnlyCopy = foundOnlyCopy;
        // If these objects are put back and deleted again, that is new damage.
        reportedOffsets.removeIf(this::isConfirmed);
        isListingUnreliable =
                searchedOffsets.size() == MAX_UNCONFIRMED_REPORTS
                        && searchedOffsets.stream().noneMatch(this::isConfirmed);
    }
}

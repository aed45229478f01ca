// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;

/// Tracks what a leader knows about the missing objects of its remote log, and whether that
/// knowledge is current. Not thread-safe.
///
/// A *search* compares the manifest with a listing of the store. If a reader misses an object,
/// others may have been deleted with it. The last search is then outdated, and so is a running one,
/// whose listing may be older than the deletion.
///
/// Readers retry, and local retention waits for a current search. A failed read of *known* damage
/// therefore outdates only a search that ended at least ten minutes ago. Otherwise one reader could
/// fill the disks. Damage is known if a reader has reported it before, or if the last search
/// [spans][LostOffsets#spans] it.
final class MissingObjects {

    private static final long KNOWN_DAMAGE_INTERVAL_MS = 10 * 60_000;
    private static final int MAX_REPORTED_OFFSETS = 64;

    /// A search does not confirm a report if the store lists an object that it cannot serve.
    private final SequencedSet<Long> reportedOffsets = new LinkedHashSet<>();

    /// The end of the last search; empty if that is outdated.
    private OptionalLong searchedMs;

    private boolean isRunningSearchOutdated;
    private boolean hasOnlyCopy;
    private Optional<LostOffsets> lost = Optional.empty();

    /// @param facts the first facts of the leader epoch. An empty remote log needs no search.
    MissingObjects(RemoteLogFacts facts) {
        searchedMs =
                facts.remote().isEmpty() ? OptionalLong.of(facts.nowMs()) : OptionalLong.empty();
    }

    /// Returns whether a search has ended, and nothing has outdated it.
    boolean isCurrent() {
        return searchedMs.isPresent();
    }

    /// Returns whether the local log has records of a missing object.
    boolean hasOnlyCopy() {
        return hasOnlyCopy;
    }

    /// Returns the result of the last search, even if it is outdated.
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

    /// Outdates the last search and the running one.
    void invalidate() {
        searchedMs = OptionalLong.empty();
        isRunningSearchOutdated = true;
    }

    void onFailedRead(long offset, long nowMs) {
        boolean isKnown =
                reportedOffsets.contains(offset)
                        || lost.filter(each -> each.spans(offset)).isPresent();
        if (isKnown && !isOlderThan(KNOWN_DAMAGE_INTERVAL_MS, nowMs)) {
            return;
        }
        reportedOffsets.addLast(offset);
        if (reportedOffsets.size() > MAX_REPORTED_OFFSETS) {
            reportedOffsets.removeFirst();
        }
        invalidate();
    }

    void onSearchStarted() {
        isRunningSearchOutdated = false;
    }

    void onOnlyCopyFound() {
        hasOnlyCopy = true;
    }

    void onSearched(Optional<LostOffsets> unreadable, boolean foundOnlyCopy, long nowMs) {
        searchedMs = isRunningSearchOutdated ? OptionalLong.empty() : OptionalLong.of(nowMs);
        lost = unreadable;
        hasOnlyCopy = foundOnlyCopy;
        // If these objects are put back and deleted again, that is new damage.
        unreadable.ifPresent(found -> reportedOffsets.removeIf(found::spans));
    }
}

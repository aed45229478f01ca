// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;

/// Tracks which objects of a remote log are missing from the store, so that local retention does
/// not delete the only copy of their records. Not thread-safe.
///
/// A *search* compares the manifest with a listing of the store, and local retention waits for a
/// current search. If a reader misses an object, others may have been deleted with it. Its report
/// therefore invalidates the last search, and also a running one, whose listing may be older than
/// the deletion.
///
/// Readers retry, so one reader could suspend local retention until the disks are full. A report of
/// *known* damage is therefore deferred until ten minutes after the search that local retention
/// waited for has ended. Damage is known if a reader has reported it before, or if the last search
/// [spans][LostOffsets#spans] it.
///
/// A store may list any number of objects that it cannot serve, and no search finds those. All
/// damage therefore counts as known once a search has left eight reports unconfirmed.
///
/// A new leader needs its own search, because restored metadata can point to an old manifest (ADR
/// 0066). That manifest may list objects that have since been deleted, so the local log may hold
/// the only copy of their records.
final class MissingObjects {

    private static final long DEFERRAL_MS = 10 * 60_000;
    private static final int MAX_UNCONFIRMED_REPORTS = 8;

    /// The offsets of the latest reports that no search has confirmed.
    private final SequencedSet<Long> unconfirmedReports = new LinkedHashSet<>();

    /// The unconfirmed reports when the latest search started. It can confirm only these.
    private List<Long> reportsBeforeSearch = List.of();

    private boolean isAllDamageKnown;

    /// The offset of the latest report that was deferred since the last invalidation.
    private OptionalLong deferredReport = OptionalLong.empty();

    /// Ten minutes after the end of the search that followed the last invalidation. Routine
    /// searches do not extend it.
    private OptionalLong deferralEndMs = OptionalLong.empty();

    /// The start of the job that completed the last search; empty if that search was invalidated.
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
        return hasOnlyCopy
                || searchedMs.isEmpty()
                || nowMs - searchedMs.getAsLong() >= CleanupSchedule.MAX_INTERVAL_MS;
    }

    /// Returns when [#onTime] applies a deferred report, or [Long#MAX_VALUE].
    long nextCheckMs() {
        return deferredReport.isPresent() ? deferralEndMs.orElse(Long.MAX_VALUE) : Long.MAX_VALUE;
    }

    /// Must be called after each job. The deferral begins here, because a job only knows the time
    /// of its start, and a search can take longer than the deferral.
    void onTime(long nowMs) {
        if (isCurrent() && deferralEndMs.isEmpty()) {
            deferralEndMs = OptionalLong.of(nowMs + DEFERRAL_MS);
        }
        if (hasDeferralEnded(nowMs)) {
            // The store may have recovered since these reports.
            unconfirmedReports.clear();
            reportsBeforeSearch = List.of();
            isAllDamageKnown = false;
            deferredReport.ifPresent(this::accept);
        }
    }

    private boolean hasDeferralEnded(long nowMs) {
        return nowMs >= deferralEndMs.orElse(Long.MAX_VALUE);
    }

    /// Invalidates the last search and the running one.
    void invalidate() {
        searchedMs = OptionalLong.empty();
        deferralEndMs = OptionalLong.empty();
        deferredReport = OptionalLong.empty();
        isRunningSearchValid = false;
    }

    void onFailedRead(long offset, long nowMs) {
        onTime(nowMs);
        boolean isKnown =
                isAllDamageKnown || unconfirmedReports.contains(offset) || isConfirmed(offset);
        if (isKnown && !hasDeferralEnded(nowMs)) {
            deferredReport = OptionalLong.of(offset);
        } else {
            accept(offset);
        }
    }

    private void accept(long offset) {
        unconfirmedReports.addLast(offset);
        if (unconfirmedReports.size() > MAX_UNCONFIRMED_REPORTS) {
            unconfirmedReports.removeFirst();
        }
        invalidate();
    }

    private boolean isConfirmed(long offset) {
        return lost.filter(each -> each.spans(offset)).isPresent();
    }

    void onSearchStarted() {
        isRunningSearchValid = true;
        reportsBeforeSearch = List.copyOf(unconfirmedReports);
    }

    void onOnlyCopyFound() {
        hasOnlyCopy = true;
    }

    void onSearched(Optional<LostOffsets> unreadable, boolean foundOnlyCopy, long nowMs) {
        searchedMs = isRunningSearchValid ? OptionalLong.of(nowMs) : OptionalLong.empty();
        lost = unreadable;
        hasOnlyCopy = foundOnlyCopy;
        // If these objects are put back and deleted again, that is new damage.
        unconfirmedReports.removeIf(this::isConfirmed);
        isAllDamageKnown =
                reportsBeforeSearch.size() == MAX_UNCONFIRMED_REPORTS
                        && reportsBeforeSearch.stream().noneMatch(this::isConfirmed);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.remote.format.CommitCheckpoint;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Delays the deletion of a remote log's garbage, which are the objects that its manifest no longer
/// needs. A cluster that runs from copied disks then cannot destroy the original's records at once.
/// An object may be deleted after it has been garbage for `remote.log.delete.delay.ms` (ADR 0066).
/// Immutable.
///
/// To measure that time, a collection that finds garbage writes a [CommitCheckpoint]. Once that is
/// older than the delay, it is *due*, and the objects that were garbage in its version may be
/// deleted. Losing a checkpoint only postpones deletions.
///
/// If a second cluster runs on copied disks while the original is stopped, it cannot know that it
/// is a copy. Every cluster therefore applies the delay, which gives operators time to restart the
/// original.
///
/// The time of a manifest could not replace the checkpoints, because an empty remote log has no
/// manifest, and a listing does not show which manifests were committed.
public final class GracePeriod {

    /// Garbage outlasts the delay by at most the time between two checkpoints.
    private static final int CHECKPOINTS_PER_DELAY = 4;

    private final RemoteLogFacts facts;
    private final long delayMs;
    private final List<CommitCheckpoint> stored;

    /// @param stored the partition's checkpoints in the store
    public GracePeriod(RemoteLogFacts facts, List<CommitCheckpoint> stored) {
        this.facts = facts;
        this.stored = List.copyOf(stored);
        delayMs = facts.settings().deleteDelayMs();
    }

    private static boolean usesCheckpoints(RemoteLogFacts facts) {
        return facts.settings().deleteDelayMs() > 0 && facts.mayExpire();
    }

    /// Returns how soon a collection must follow a commit, so that the delay of its garbage begins.
    static long intervalMs(RemoteLogFacts facts) {
        long delayMs = facts.settings().deleteDelayMs();
        return delayMs < 0
                ? CleanupSchedule.MAX_INTERVAL_MS
                : Math.min(delayMs / CHECKPOINTS_PER_DELAY, CleanupSchedule.MAX_INTERVAL_MS);
    }

    /// Returns the newest version whose garbage may be deleted, or empty if there is none.
    public Optional<CommitCheckpoint> due() {
        if (delayMs == 0) {
            return Optional.of(CommitCheckpoint.of(facts.remote(), facts.wallMs()));
        }
        return stored.stream()
                .filter(each -> usesCheckpoints(facts) && isValid(each) && ageMs(each) >= delayMs)
                .max(Comparator.comparingLong(CommitCheckpoint::version));
    }

    /// Returns the checkpoints that can be deleted after a complete collection.
    public List<CommitCheckpoint> obsolete(boolean hasWaitingGarbage) {
        var due = due();
        return stored.stream()
                .filter(
                        each ->
                                !hasWaitingGarbage
                                        || !isValid(each)
                                        || (ageMs(each) >= delayMs
                                                && !due.equals(Optional.of(each))))
                .filter(_ -> delayMs == 0 || usesCheckpoints(facts))
                .toList();
    }

    /// Returns the checkpoint that a collection must write if it has left garbage, or empty if a
    /// recent one exists.
    public Optional<CommitCheckpoint> next() {
        return usesCheckpoints(facts) && untilNextCheckpointMs() <= 0
                ? Optional.of(CommitCheckpoint.of(facts.remote(), facts.wallMs()))
                : Optional.empty();
    }

    /// Returns the time until a collection that has left garbage must be repeated, at most a day.
    public long waitMs() {
        if (!usesCheckpoints(facts)) {
            return intervalMs(facts);
        }
        long untilNextMs = untilNextCheckpointMs();
        return pending().stream()
                .mapToLong(each -> delayMs - ageMs(each))
                .reduce(
                        Math.min(
                                untilNextMs > 0 ? untilNextMs : delayMs,
                                CleanupSchedule.MAX_INTERVAL_MS),
                        Math::min);
    }

    /// A version needs only one checkpoint.
    private long untilNextCheckpointMs() {
        return pending().stream()
                .mapToLong(
                        each ->
                                each.version() == facts.remote().version()
                                        ? Long.MAX_VALUE
                                        : intervalMs(facts) - ageMs(each))
                .reduce(0, Math::max);
    }

    private List<CommitCheckpoint> pending() {
        return stored.stream().filter(each -> isValid(each) && ageMs(each) < delayMs).toList();
    }

    /// A checkpoint above the committed version is from another history. One from far in the future
    /// is from a wrong clock, and would hold up its successors.
    private boolean isValid(CommitCheckpoint checkpoint) {
        return (checkpoint.version() < facts.remote().version()
                        || checkpoint.manifestId().equals(facts.manifestId()))
                && checkpoint.wallMs() - facts.wallMs() <= intervalMs(facts);
    }

    private long ageMs(CommitCheckpoint checkpoint) {
        return Math.max(0, facts.wallMs() - checkpoint.wallMs());
    }
}

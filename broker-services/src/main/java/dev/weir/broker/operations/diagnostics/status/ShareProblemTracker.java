// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Decides from periodic samples which share groups need an operator. Not thread-safe.
///
/// A busy group often reaches a limit, and a read fails at every change of leader. Either is a
/// problem only if the partition also finishes no record for a minute. Other records can pass an
/// unreadable one, so while reads fail, only finishing the oldest record counts as progress. A
/// discarded record never does.
final class ShareProblemTracker {

    private static final long STALLED_MS = 60_000;
    static final long REMOVAL_REPORTED_MS = 3_600_000;

    private record Key(String group, TopicIdPartition partition) {}

    private record Stall(long finished, long startOffset, long sinceMs) {}

    private Map<Key, Stall> stalls = Map.of();
    private final Map<String, ShareBacklogHistory> backlogs = new HashMap<>();

    /// Takes a measurement of one group's backlog for the next [#update], which describes the
    /// times.
    void onBacklog(ShareGroupDetails details, long nowMs, long wallMs) {
        backlogs.computeIfAbsent(details.group().name(), _ -> new ShareBacklogHistory(nowMs))
                .update(details, nowMs, wallMs);
    }

    /// Takes a sample of all groups, and returns the ids of the groups with each current problem.
    ///
    /// @param nowMs the monotonic time
    /// @param wallMs the time in milliseconds since the Unix epoch
    Map<ShareProblem, SortedSet<String>> update(
            List<ShareGroupSnapshot> groups, long nowMs, long wallMs) {
        var found = new EnumMap<ShareProblem, SortedSet<String>>(ShareProblem.class);
        var current = new HashMap<Key, Stall>();
        for (var group : groups) {
            var problems = EnumSet.noneOf(ShareProblem.class);
            var backlog = backlogs.get(group.name());
            if (backlog != null) {
                problems.addAll(backlog.problems());
            }
            for (var partition : group.partitions()) {
                if (partition.counts().archiving() > 0
                        && !partition.deadLetterFailure().isEmpty()) {
                    problems.add(ShareProblem.DEAD_LETTERS);
                }
                if (partition.failing().count() > 0) {
                    problems.add(ShareProblem.FAILING);
                }
                if (isRecent(partition.lastDiscardMs(), wallMs)) {
                    problems.add(ShareProblem.DISCARDED);
                }
                if (isRecent(partition.lastRemovalMs(), wallMs)) {
                    problems.add(ShareProblem.REMOVED);
                }
                // Without members, nothing retries a failed read or works off a limit.
                if (!group.members().isEmpty() && isPaused(partition)) {
                    var key = new Key(group.name(), partition.id());
                    var stall = stall(key, partition, nowMs);
                    current.put(key, stall);
                    if (nowMs - stall.sinceMs() >= STALLED_MS) {
                        problems.add(ShareProblem.STALLED);
                    }
                }
            }
            problems.forEach(
                    problem ->
                            found.computeIfAbsent(problem, _ -> new TreeSet<>()).add(group.name()));
        }
        stalls = current;
        backlogs.keySet()
                .retainAll(
                        groups.stream().map(ShareGroupSnapshot::name).collect(Collectors.toSet()));
        return found;
    }

    /// Returns the groups whose backlog is known.
    Set<String> measuredGroups(long nowMs) {
        return backlogs.entrySet().stream()
                .filter(each -> each.getValue().isMeasured(nowMs))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private static boolean isRecent(long lossMs, long wallMs) {
        return lossMs > 0 && wallMs - lossMs < REMOVAL_REPORTED_MS;
    }

    private static boolean isPaused(ShareGroupSnapshot.PartitionState partition) {
        return partition.limit() != ShareGroupSnapshot.Limit.NONE
                || !partition.scanFailure().isEmpty();
    }

    private Stall stall(Key key, ShareGroupSnapshot.PartitionState partition, long nowMs) {
        var totals = partition.totals();
        long finished = totals.accepted() + totals.deadLettered();
        var before = stalls.get(key);
        long start = partition.startOffset();
        boolean isUnreadable = !partition.scanFailure().isEmpty();
        if (before != null
                && (before.finished() == finished
                        || (isUnreadable && before.startOffset() == start))) {
            return new Stall(finished, start, before.sinceMs());
        }
        return new Stall(finished, start, nowMs);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.SkipTracker;
import dev.weir.broker.service.group.core.SkipTracker.Advance;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.LogBounds;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Finds the commits of this node's consumer groups that passed over records which retention had
/// removed, and stores the ranges with the groups' offsets; see [SkipTracker].
///
/// A few seconds after groups have committed, it asks the leaders of those partitions for their log
/// start offsets. It does nothing while no offset moves. A group that read its records only seconds
/// before they expired cannot be told from one that skipped them, and is also reported.
///
/// Thread-safe; never blocks. At most one check runs at a time.
public final class RetentionSkipMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionSkipMonitor.class);

    private static final long MIN_PAUSE_MS = 3_000;

    /// Limits a node to 200 lookups per second.
    private static final long PAUSE_PER_LOOKUP_MS = 5;

    private static final Comparator<Advance> BY_GROUP_AND_PARTITION =
            Comparator.comparing(Advance::group).thenComparing(Advance::partition);

    private final GroupRouter router;
    private final OffsetLookupService offsets;
    private final GroupFilters.ReadBarrier barrier;
    private final RequestContext self;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /// Whether a group may have committed since the latest check began.
    private volatile boolean hasActivity;

    private RetentionSkipMonitor(
            GroupRouter router, OffsetLookupService offsets, GroupFilters.ReadBarrier barrier) {
        this.router = router;
        this.offsets = offsets;
        this.barrier = barrier;
        this.self = RequestContext.ofNode(router.nodeId());
    }

    /// Monitors the groups of the router's coordinator until that is closed.
    public static void start(
            GroupRouter router, OffsetLookupService offsets, GroupFilters.ReadBarrier barrier) {
        var monitor = new RetentionSkipMonitor(router, offsets, barrier);
        router.coordinator().setActivityListener(monitor::onActivity);
    }

    private void onActivity() {
        hasActivity = true;
        if (isRunning.compareAndSet(false, true)) {
            check(List.of());
        }
    }

    /// @param unchecked the advances whose check has failed before
    private void check(List<Advance> unchecked) {
        hasActivity = false;
        var _ =
                router.coordinator()
                        .takeAdvances()
                        .exceptionally(_ -> List.of())
                        .thenApply(taken -> merge(unchecked, taken))
                        .thenAccept(this::lookUp);
    }

    private List<Advance> merge(List<Advance> earlier, List<Advance> later) {
        var merged = new TreeMap<Advance, Advance>(BY_GROUP_AND_PARTITION);
        earlier.forEach(each -> merged.put(each, each));
        later.forEach(each -> merged.merge(each, each, Advance::followedBy));
        var topics = router.metadata().image().topics();
        return merged.values().stream()
                .filter(each -> topics.partition(each.partition()).isPresent())
                .toList();
    }

    private void lookUp(List<Advance> advances) {
        var partitions = advances.stream().map(Advance::partition).distinct().toList();
        long pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_PER_LOOKUP_MS * partitions.size());
        var _ =
                offsets.bounds(partitions, self)
                        .thenCompose(bounds -> evaluate(advances, bounds))
                        .exceptionally(_ -> advances)
                        .thenAccept(unchecked -> resumeAfter(pauseMs, unchecked));
    }

    /// Returns the advances that must be checked again.
    private CompletableFuture<List<Advance>> evaluate(
            List<Advance> advances, Map<TopicIdPartition, LogBounds> bounds) {
        var unknown =
                advances.stream().filter(each -> !bounds.containsKey(each.partition())).toList();
        if (gaps(advances, bounds).isEmpty()) {
            return CompletableFuture.completedFuture(unknown);
        }
        // A leader may have applied a DeleteRecords that this node's metadata still lacks.
        return barrier.confirm()
                .thenApply(
                        isCurrent -> {
                            if (!isCurrent) {
                                return advances;
                            }
                            gaps(advances, bounds).forEach(this::store);
                            return unknown;
                        });
    }

    /// Returns the ranges that retention has removed within the advances, by group.
    private Map<String, Map<TopicIdPartition, SkippedRange>> gaps(
            List<Advance> advances, Map<TopicIdPartition, LogBounds> bounds) {
        var image = router.metadata().image();
        var gaps = new TreeMap<String, Map<TopicIdPartition, SkippedRange>>();
        for (var advance : advances) {
            var known = bounds.get(advance.partition());
            long start = known == null ? 0 : known.logStartOffset();
            // An offset that is still below the log start shows the gap by itself.
            if (advance.from() < start
                    && start <= advance.to()
                    && start > SkipTracker.deletedBefore(image, advance.partition())) {
                gaps.computeIfAbsent(advance.group(), _ -> new TreeMap<>())
                        .put(advance.partition(), SkippedRange.NONE.plus(advance.from(), start));
            }
        }
        return gaps;
    }

    private void store(String group, Map<TopicIdPartition, SkippedRange> ranges) {
        var _ =
                router.submit(group, self, callId -> new GroupEvent.RecordsSkipped(callId, ranges))
                        .whenComplete(
                                (_, failure) -> {
                                    if (failure != null) {
                                        LOG.warn(
                                                "Group {} has skipped records that retention"
                                                    + " removed, but health cannot report them"
                                                    + " because the group's coordinator changed:"
                                                    + " {}",
                                                MessageSanitizer.quote(group),
                                                ranges);
                                    }
                                });
    }

    private void resumeAfter(long pauseMs, List<Advance> unchecked) {
        try {
            var _ = offsets.scheduler().schedule(pauseMs, () -> resume(unchecked));
        } catch (RejectedExecutionException _) {
            // The node is shutting down.
        }
    }

    private void resume(List<Advance> unchecked) {
        if (!unchecked.isEmpty()) {
            check(unchecked);
            return;
        }
        isRunning.set(false);
        if (hasActivity) {
            onActivity();
        }
    }
}

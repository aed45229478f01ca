// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Reports the share groups that this node coordinates in its metrics, its log and the cluster's
/// health.
///
/// It samples the groups every five seconds, and stops when there are none. It starts again when a
/// group is active, or when the node becomes the leader of a partition that may store groups. It
/// must be subscribed to metadata changes for that. Thread-safe; never blocks.
public final class ShareGroupMonitor implements ImageListener {

    private static final Logger LOG = LoggerFactory.getLogger(ShareGroupMonitor.class);
    private static final long FIRST_DELAY_MS = 1_000;
    private static final long PERIOD_MS = 5_000;

    private final int nodeId;
    private final GroupCoordinator coordinator;
    private final Scheduler timers;
    private final ShareGroupGauges gauges;
    private final ShareProblemTracker tracker = new ShareProblemTracker();
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /// Whether a group may have appeared since the latest sample began.
    private volatile boolean hasActivity;

    /// Replaced only by the timer thread, which also runs the tracker.
    private volatile Map<ShareProblem, SortedSet<String>> reported = Map.of();

    /// Replaced after `reported`.
    private volatile Set<String> measured = Set.of();

    /// The latest run of [#measure]. Used only by the timer thread.
    private CompletableFuture<Void> measuring = CompletableFuture.completedFuture(null);

    /// Registers the metrics.
    public ShareGroupMonitor(
            int nodeId,
            GroupCoordinator coordinator,
            ShareAdminService admin,
            NodeMetrics metrics,
            Scheduler timers) {
        this.nodeId = nodeId;
        this.coordinator = coordinator;
        this.timers = timers;
        this.gauges = new ShareGroupGauges(nodeId, admin, metrics, this::onBacklog);
    }

    /// Starts sampling, unless it is running. Cheap enough to call for every task of a group.
    public void onActivity() {
        hasActivity = true;
        if (isRunning.compareAndSet(false, true)) {
            gauges.invalidate();
            schedule(FIRST_DELAY_MS, this::sample);
        }
    }

    /// Returns the names of the health codes under which a group is currently reported.
    List<String> problemCodes(String group) {
        return reported.entrySet().stream()
                .filter(each -> each.getValue().contains(group))
                .map(each -> each.getKey().code().name())
                .toList();
    }

    /// Returns whether a later call of [#problemCodes] covers the group. It does not at first for a
    /// group that is new or has moved to this node.
    boolean isMeasured(String group) {
        return measured.contains(group);
    }

    /// Measures groups without waiting for the next sample. While an earlier call is running, only
    /// waits for that one. The result never fails, and may not complete during a shutdown.
    CompletableFuture<Void> measure(List<String> groups) {
        return CompletableFuture.completedFuture(groups)
                .thenComposeAsync(this::startMeasuring, this::runOnTimer);
    }

    private CompletableFuture<Void> startMeasuring(List<String> groups) {
        if (measuring.isDone()) {
            measuring =
                    gauges.measureNow(groups)
                            .thenCompose(_ -> readGroups())
                            .thenAcceptAsync(
                                    all -> all.ifPresent(this::evaluate), this::runOnTimer);
        }
        return measuring;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        if (GroupCoordinator.OFFSETS_TOPIC.partitions(image).stream()
                .anyMatch(partition -> partition.leader().orElse(-1) == nodeId)) {
            onActivity();
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        var topic = GroupCoordinator.OFFSETS_TOPIC.find(image).orElse(null);
        if (topic != null
                && delta.changedPartitions().stream()
                        .anyMatch(id -> id.topicId().equals(topic.topicId()))) {
            onSnapshot(image);
        }
    }

    private void sample() {
        hasActivity = false;
        var _ =
                readGroups()
                        .thenAcceptAsync(
                                groups -> groups.ifPresentOrElse(this::onSample, this::onLoading),
                                this::runOnTimer);
    }

    private CompletableFuture<Optional<List<ShareGroupSnapshot>>> readGroups() {
        return coordinator
                .shareGroups(ResourceOwner.SYSTEM, _ -> true, group -> group)
                .exceptionally(_ -> Optional.empty());
    }

    /// The reported problems stay, because nothing shows that they have ended.
    private void onLoading() {
        gauges.invalidate();
        schedule(PERIOD_MS, this::sample);
    }

    private void onSample(List<ShareGroupSnapshot> groups) {
        gauges.update(groups);
        evaluate(groups);
        if (!groups.isEmpty()) {
            schedule(PERIOD_MS, this::sample);
            return;
        }
        isRunning.set(false);
        if (hasActivity) {
            onActivity();
        }
    }

    private void onBacklog(ShareGroupDetails details) {
        runOnTimer(
                () ->
                        tracker.onBacklog(
                                details, Clock.SYSTEM.monotonicMs(), System.currentTimeMillis()));
    }

    private void evaluate(List<ShareGroupSnapshot> groups) {
        long nowMs = Clock.SYSTEM.monotonicMs();
        report(tracker.update(groups, nowMs, System.currentTimeMillis()));
        measured = tracker.measuredGroups(nowMs);
    }

    private void report(Map<ShareProblem, SortedSet<String>> found) {
        found.forEach(
                (problem, groups) -> {
                    var added = new TreeSet<>(groups);
                    added.removeAll(reported.getOrDefault(problem, Collections.emptySortedSet()));
                    if (!added.isEmpty()) {
                        var names = added.stream().map(MessageSanitizer::quote).toList();
                        LOG.atWarn()
                                .addKeyValue("code", problem.code())
                                .addKeyValue("groups", DisplayText.abbreviatedList(names))
                                .log("A share group {}. {}", problem.condition(), problem.remedy());
                    }
                });
        reported = found;
    }

    private void runOnTimer(Runnable task) {
        schedule(0, task);
    }

    private void schedule(long delayMs, Runnable task) {
        try {
            var _ = timers.schedule(delayMs, task);
        } catch (RejectedExecutionException _) {
            // The node is shutting down.
        }
    }
}

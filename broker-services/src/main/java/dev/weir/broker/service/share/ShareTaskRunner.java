// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Performs the I/O that this node's share groups ask for, and reports each outcome to its group.
/// It makes one attempt, because the group decides when to repeat a task.
///
/// Thread-safe; never blocks.
public final class ShareTaskRunner {

    /// How often an idle partition is scanned if the scan may not wait at the leader.
    private static final long SCAN_INTERVAL_MS = 5_000;

    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(5);

    private record ScanKey(String group, TopicIdPartition partition)
            implements Comparable<ScanKey> {
        @Override
        public int compareTo(ScanKey other) {
            int order = group.compareTo(other.group);
            return order != 0 ? order : partition.compareTo(other.partition);
        }
    }

    private final GroupService groups;
    private final ShareScanService scans;
    private final DeadLetterService deadLetters;
    private final WaitingCallLimiter waits;
    private final RequestContext node;
    private final Map<ScanKey, CompletableFuture<ScanOutcome>> running = new ConcurrentHashMap<>();

    public ShareTaskRunner(
            GroupService groups,
            ShareScanService scans,
            DeadLetterService deadLetters,
            WaitingCallLimiter waits) {
        this.groups = groups;
        this.scans = scans;
        this.deadLetters = deadLetters;
        this.waits = waits;
        this.node = RequestContext.ofNode(groups.router().nodeId());
    }

    /// Starts a task. A scan cancels the group's previous scan of the same partition.
    public void run(ShareTask task) {
        switch (task) {
            case ShareTask.Scan scan -> scan(scan);
            case ShareTask.CopyDeadLetters copy -> {
                var _ =
                        deadLetters
                                .copy(copy)
                                .thenAccept(copied -> report(copy, ResourceOwner.SYSTEM, copied));
            }
            case ShareTask.ReportLoss loss -> reportLoss(loss.partition());
        }
    }

    /// Ignores the outcome, because the group repeats the task until the metadata has the loss.
    private void reportLoss(TopicIdPartition partition) {
        var command = new ElectLeaders(new TreeSet<>(Set.of(partition)), ElectionKind.RECORD_LOSS);
        var _ = groups.router().metadata().gateway().submit(command, REPORT_TIMEOUT);
    }

    private void scan(ShareTask.Scan task) {
        var key = new ScanKey(task.group(), task.query().partition());
        var previous = running.remove(key);
        if (previous != null) {
            previous.cancel(false);
        }
        var scan =
                waits.tryStart(task.owner(), () -> scans.scan(task.query(), task.owner(), node))
                        .orElseGet(() -> scanWithoutWaiting(task));
        running.put(key, scan);
        var _ =
                scan.thenCompose(outcome -> confirmFilter(task, outcome))
                        .whenComplete(
                                (outcome, failure) -> {
                                    if (running.remove(key, scan)) {
                                        var reported =
                                                failure == null
                                                        ? outcome
                                                        : new ScanOutcome.Failed(
                                                                Failures.toError("a scan", failure)
                                                                        .message());
                                        report(
                                                task,
                                                task.owner(),
                                                new ShareEvent.Scanned(task, reported));
                                    }
                                });
    }

    /// Delays an outcome that changes nothing, because the group scans again as soon as it has it.
    private CompletableFuture<ScanOutcome> scanWithoutWaiting(ShareTask.Scan task) {
        var query = task.query();
        var immediate =
                new ScanQuery(
                        query.partition(),
                        query.start(),
                        query.offset(),
                        query.leaderEpoch(),
                        query.log(),
                        query.maxRecords(),
                        0,
                        query.isolation(),
                        query.hashesKeys(),
                        query.filter());
        return scans.scan(immediate, task.owner(), node)
                .thenCompose(
                        outcome -> {
                            boolean isIdle =
                                    query.maxRecords() > 0
                                            && outcome instanceof ScanOutcome.Summary summary
                                            && summary.nextOffset() == query.offset()
                                            && summary.leaderEpoch() == query.leaderEpoch();
                            var delayed = new CompletableFuture<ScanOutcome>();
                            long delayMs =
                                    isIdle ? Math.min(SCAN_INTERVAL_MS, query.maxWaitMs()) : 0;
                            var _ =
                                    groups.router()
                                            .leaders()
                                            .scheduler()
                                            .schedule(delayMs, () -> delayed.complete(outcome));
                            return delayed;
                        });
    }

    /// Keeps the group from skipping records with a filter that has been replaced, which this node
    /// may not know yet (ADR 0060).
    private CompletableFuture<ScanOutcome> confirmFilter(ShareTask.Scan task, ScanOutcome outcome) {
        var query = task.query();
        boolean hasSkipped =
                !query.filter().isEmpty()
                        && query.start().isEmpty()
                        && outcome instanceof ScanOutcome.Summary summary
                        && summary.runs().stream().mapToLong(ScanOutcome.Run::count).sum()
                                < summary.nextOffset() - query.offset();
        if (!hasSkipped) {
            return CompletableFuture.completedFuture(outcome);
        }
        var filters = groups.filters();
        return filters.awaitLatest(task.group())
                .handle(
                        (_, failure) ->
                                failure == null && filters.of(task.group()).equals(query.filter())
                                        ? outcome
                                        : new ScanOutcome.Failed(
                                                "the metadata quorum did not confirm the group's"
                                                        + " filter"));
    }

    private void report(ShareTask task, ResourceOwner owner, ShareEvent outcome) {
        groups.router().coordinator().onShareTaskDone(task.group(), owner, outcome);
    }
}

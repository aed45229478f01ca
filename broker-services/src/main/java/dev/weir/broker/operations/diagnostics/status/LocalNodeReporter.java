// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.MemberLabel;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.ProcessInfo;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Builds this node's status report, which covers the process, the partitions that it leads and the
/// groups that it coordinates. Thread-safe; never blocks, and completes even if a disk hangs.
///
/// @param startedMs the process start time, in epoch milliseconds
/// @param clockWarning as in [ProcessInfo]
/// @param isGcOverloaded as in [ProcessInfo]
public record LocalNodeReporter(
        int nodeId,
        UUID incarnation,
        String version,
        long startedMs,
        Supplier<String> clockWarning,
        BooleanSupplier isGcOverloaded,
        DiskSpaceReader disks,
        NodeSymptomSampler monitor,
        PartitionRegistry partitions,
        UnreadRecordFinder unreadRecords,
        GroupCoordinator groups,
        ShareGroupReporter shareGroups,
        TrafficSampler traffic,
        ResourceUsageRegistry resources) {

    /// Parts of a report that take longer are omitted. This is shorter than the requesting node's
    /// deadline.
    private static final long TIMEOUT_MS = 1_500;

    /// Builds the report. Omits logs that have not been used since startup, because inspecting them
    /// would open them all.
    CompletableFuture<NodeReport> report() {
        var ledPartitions =
                partitions.all().stream()
                        .filter(partition -> !partition.isUnopened() && partition.isLeader())
                        .map(LocalNodeReporter::describeLedPartition)
                        .toList();
        var coordinated = groups.groups();
        var shares = shareGroups.reports();
        var pending = new ArrayList<CompletableFuture<?>>(ledPartitions);
        pending.add(coordinated);
        pending.add(shares);
        return allWithinTimeout(pending)
                .thenCombine(
                        disks.read(),
                        (_, directories) ->
                                report(ledPartitions, coordinated, shares, directories));
    }

    private NodeReport report(
            List<CompletableFuture<Optional<LedPartition>>> ledPartitions,
            CompletableFuture<Optional<List<GroupSnapshot>>> coordinated,
            CompletableFuture<Optional<List<ShareGroupReporter.Entry>>> shares,
            List<Directory> directories) {
        var completed = ledPartitions.stream().filter(LocalNodeReporter::hasSucceeded).toList();
        var snapshots = coordinated.getNow(Optional.empty());
        var shareReports = shares.getNow(Optional.empty());
        var reports =
                Stream.concat(
                        snapshots.orElse(List.of()).stream().map(LocalNodeReporter::group),
                        shareReports.orElse(List.of()).stream()
                                .map(ShareGroupReporter.Entry::report));
        return new NodeReport(
                nodeId,
                processInfo(directories),
                monitor.diagnostics(),
                completed.stream().flatMap(future -> future.join().stream()).toList(),
                reports.toList(),
                completed.size() == ledPartitions.size()
                        && snapshots.isPresent()
                        && shareReports.isPresent()
                        && shareReports.get().stream()
                                .allMatch(ShareGroupReporter.Entry::isMeasured));
    }

    private static boolean hasSucceeded(CompletableFuture<?> future) {
        return future.isDone() && !future.isCompletedExceptionally();
    }

    /// Completes normally when all have completed in any way, or after the timeout.
    private static CompletableFuture<Boolean> allWithinTimeout(List<CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .handle((_, _) -> true)
                .completeOnTimeout(false, TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static CompletableFuture<Optional<LedPartition>> describeLedPartition(
            Partition partition) {
        return partition
                .usage()
                .thenApply(
                        usage -> {
                            var status = partition.status();
                            return usage.filter(_ -> status.leading())
                                    .map(
                                            used ->
                                                    new LedPartition(
                                                            partition.id(),
                                                            used.sizeBytes(),
                                                            used.bytesPerSecond(),
                                                            used.lastWriteMs(),
                                                            status.logStartOffset(),
                                                            status.highWatermark(),
                                                            status.lastStableOffset(),
                                                            status.isCorrupt()));
                        });
    }

    private static GroupReport group(GroupSnapshot group) {
        var labels = new HashMap<String, String>();
        for (var member : group.members()) {
            var state = member.state();
            labels.put(
                    state.memberId(),
                    MemberLabel.of(
                            state.memberId(),
                            state.instanceId(),
                            state.client().id(),
                            state.client().host()));
        }
        return new GroupReport(
                GroupSummary.of(group),
                group.offsets(),
                group.owners(),
                group.subscribed(),
                labels,
                group.idleSinceMs());
    }

    private ProcessInfo processInfo(List<Directory> directories) {
        var memory = resources.snapshot();
        return new ProcessInfo(
                version,
                incarnation,
                startedMs,
                clockWarning.get(),
                isGcOverloaded.getAsBoolean(),
                directories,
                traffic.samples(),
                memory,
                new LimitMonitor(resources).limits(memory));
    }

    /// Returns [UnreadRecordFinder#timestampMs] for each position, in the same order.
    CompletableFuture<List<Long>> timestamps(List<RecordPosition> positions) {
        var pending = positions.stream().map(unreadRecords::timestampMs).toList();
        return allWithinTimeout(List.copyOf(pending))
                .thenApply(_ -> pending.stream().map(each -> each.getNow(0L)).toList());
    }
}

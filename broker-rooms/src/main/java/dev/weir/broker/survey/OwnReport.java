// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.survey.core.GroupLag.Place;
import dev.weir.broker.survey.core.MemberLabel;
import dev.weir.broker.survey.core.NodeReport;
import dev.weir.broker.survey.core.NodeReport.Directory;
import dev.weir.broker.survey.core.NodeReport.GroupReport;
import dev.weir.broker.survey.core.NodeReport.LedPartition;
import dev.weir.broker.survey.core.NodeReport.Machine;
import dev.weir.replica.Partition;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Builds this node's report. Thread-safe; never blocks, and completes even if a disk hangs.
///
/// @param startedMs wall time of the process's start
/// @param clockDoubt as in [Machine]
/// @param isGcOverloaded as in [Machine]
public record OwnReport(
        int nodeId,
        String version,
        long startedMs,
        Supplier<String> clockDoubt,
        BooleanSupplier isGcOverloaded,
        DiskSpace disks,
        NodeMonitor monitor,
        PartitionRegistry partitions,
        GroupCoordinators groups,
        Traffic traffic) {

    /// Parts that take longer are omitted. It is below the requesting node's deadline.
    private static final long TIMEOUT_MS = 1_500;

    /// Logs that nobody has used since the start are left alone: to look at all of them would open
    /// them all.
    CompletableFuture<NodeReport> report() {
        var led =
                partitions.all().stream()
                        .filter(partition -> !partition.isResting() && partition.leads())
                        .map(OwnReport::led)
                        .toList();
        var coordinated = groups.groups();
        var pending = new ArrayList<CompletableFuture<?>>(led);
        pending.add(coordinated);
        return allWithinTimeout(pending)
                .thenCombine(
                        disks.read(), (_, directories) -> report(led, coordinated, directories));
    }

    private NodeReport report(
            List<CompletableFuture<Optional<LedPartition>>> led,
            CompletableFuture<Optional<List<GroupSnapshot>>> coordinated,
            List<Directory> directories) {
        var answered = led.stream().filter(OwnReport::hasSucceeded).toList();
        var known = coordinated.getNow(Optional.empty());
        return new NodeReport(
                nodeId,
                machine(directories),
                monitor.diagnostics(),
                answered.stream().flatMap(one -> one.join().stream()).toList(),
                known.orElse(List.of()).stream().map(OwnReport::group).toList(),
                answered.size() == led.size() && known.isPresent());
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

    private static CompletableFuture<Optional<LedPartition>> led(Partition partition) {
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
                                                            status.highWatermark()));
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

    private Machine machine(List<Directory> directories) {
        return new Machine(
                version,
                startedMs,
                clockDoubt.get(),
                isGcOverloaded.getAsBoolean(),
                directories,
                traffic.samples());
    }

    /// Times of records in partitions that this node leads.
    CompletableFuture<Map<Place, Long>> times(Collection<Place> places) {
        var times = new ConcurrentHashMap<Place, Long>();
        var asked = new ArrayList<CompletableFuture<?>>();
        for (var place : places) {
            partitions
                    .find(place.partition())
                    .filter(Partition::leads)
                    .ifPresent(
                            partition ->
                                    asked.add(
                                            partition
                                                    .contentAt(place.offset())
                                                    .handle(
                                                            (content, _) -> {
                                                                time(content)
                                                                        .ifPresent(
                                                                                ms ->
                                                                                        times.put(
                                                                                                place,
                                                                                                ms));
                                                                return content;
                                                            })));
        }
        return allWithinTimeout(asked).thenApply(_ -> new HashMap<>(times));
    }

    private static OptionalLong time(@Nullable OffsetContent content) {
        return switch (content) {
            case OffsetContent.Stored(_, long timestampMs) when timestampMs > 0 ->
                    OptionalLong.of(timestampMs);
            case OffsetContent.NoRecords(var batch) when batch.maxTimestampMs() > 0 ->
                    OptionalLong.of(batch.maxTimestampMs());
            case null, default -> OptionalLong.empty();
        };
    }
}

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
import dev.weir.log.PartitionId;
import dev.weir.metadata.name.TopicPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// What this node tells of itself. Any thread; blocks for no longer than a file system takes to say
/// how much room it has.
///
/// @param startedMs wall time of the process's start
/// @param clockDoubt as in [Machine]
/// @param isGcOverloaded as in [Machine]
/// @param directories with logs, the main one first
public record OwnReport(
        int nodeId,
        String version,
        long startedMs,
        Supplier<String> clockDoubt,
        BooleanSupplier isGcOverloaded,
        List<Path> directories,
        PartitionRegistry partitions,
        GroupCoordinators groups,
        Traffic traffic) {

    /// Logs that nobody has used since the start are left alone: to look at all of them would open
    /// them all.
    CompletableFuture<NodeReport> report() {
        var led =
                partitions.all().stream()
                        .filter(partition -> !partition.isResting() && partition.leads())
                        .map(OwnReport::led)
                        .toList();
        return CompletableFuture.allOf(led.toArray(CompletableFuture<?>[]::new))
                .thenCombine(
                        groups.groups(),
                        (_, known) ->
                                new NodeReport(
                                        nodeId,
                                        machine(),
                                        led.stream().flatMap(one -> one.join().stream()).toList(),
                                        known.orElse(List.of()).stream()
                                                .map(OwnReport::group)
                                                .toList()));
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
                                                            id(partition.id()),
                                                            used.sizeBytes(),
                                                            used.bytesPerSecond(),
                                                            used.lastWriteMs(),
                                                            status.logStartOffset(),
                                                            status.highWatermark()));
                        });
    }

    private static TopicPartition id(PartitionId id) {
        return new TopicPartition(id.topicId(), id.partition());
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
                labels);
    }

    private Machine machine() {
        return new Machine(
                version,
                startedMs,
                clockDoubt.get(),
                isGcOverloaded.getAsBoolean(),
                directories.stream().map(OwnReport::directory).toList(),
                traffic.samples());
    }

    private static Directory directory(Path path) {
        try {
            var store = Files.getFileStore(path);
            return new Directory(path.toString(), store.getTotalSpace(), store.getUsableSpace());
        } catch (IOException e) {
            return new Directory(path.toString(), 0, 0);
        }
    }

    /// Times of records in partitions that this node leads.
    CompletableFuture<Map<Place, Long>> times(Collection<Place> places) {
        var times = new ConcurrentHashMap<Place, Long>();
        var asked = new ArrayList<CompletableFuture<?>>();
        for (var place : places) {
            var id = new PartitionId(place.partition().topicId(), place.partition().partition());
            partitions
                    .find(id)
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
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> new HashMap<>(times));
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

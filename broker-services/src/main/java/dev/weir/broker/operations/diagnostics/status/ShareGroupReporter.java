// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Describes the share groups that this node coordinates for its status report, so that searches
/// list them with the consumer groups. A start offset takes the place of a committed offset.
/// Thread-safe; never blocks.
public record ShareGroupReporter(
        GroupCoordinator coordinator, Supplier<ClusterImage> image, ShareGroupMonitor monitor) {

    /// Shorter than the time for the node's whole report.
    private static final long MEASURE_TIMEOUT_MS = 1_000;

    /// A group's report.
    ///
    /// @param isMeasured false if the group may have problems that the report lacks
    record Entry(GroupReport report, boolean isMeasured) {}

    /// Returns the reports of all groups, or empty while some are still loading. A group that has
    /// just appeared is measured first, or it would pass for one without problems.
    CompletableFuture<Optional<List<Entry>>> reports() {
        return read().thenCompose(this::withMeasurements);
    }

    private CompletableFuture<Optional<List<Entry>>> withMeasurements(Optional<List<Entry>> all) {
        var unmeasured =
                all.orElse(List.of()).stream()
                        .filter(each -> !each.isMeasured())
                        .map(each -> each.report().summary().group())
                        .toList();
        return unmeasured.isEmpty()
                ? CompletableFuture.completedFuture(all)
                : monitor.measure(unmeasured)
                        .completeOnTimeout(null, MEASURE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .thenCompose(_ -> read());
    }

    private CompletableFuture<Optional<List<Entry>>> read() {
        return coordinator.shareGroups(ResourceOwner.SYSTEM, _ -> true, this::entry);
    }

    private Entry entry(ShareGroupSnapshot group) {
        boolean isMeasured = monitor.isMeasured(group.name());
        return new Entry(report(group), isMeasured);
    }

    private GroupReport report(ShareGroupSnapshot group) {
        var offsets = new HashMap<TopicIdPartition, CommittedOffset>();
        for (var each : group.partitions()) {
            if (each.nextOffset() >= 0) {
                offsets.put(each.id(), new CommittedOffset(each.startOffset(), "", 0));
            }
        }
        int members = group.members().size();
        var state = members == 0 ? GroupSummary.State.EMPTY : GroupSummary.State.STABLE;
        return new GroupReport(
                new GroupSummary(group.name(), state, members, false),
                offsets,
                Map.of(),
                firstUnstartedPartitions(group, offsets.keySet()),
                Map.of(),
                0,
                Optional.of(ShareProgress.of(group, monitor.problemCodes(group.name()))));
    }

    /// Returns the first partition of each topic in which the group has not started. One is enough
    /// to mark the lag as incomplete, and no memory budget limits the number of the others.
    private SortedSet<TopicIdPartition> firstUnstartedPartitions(
            ShareGroupSnapshot group, Set<TopicIdPartition> started) {
        var names = new HashSet<String>();
        group.partitions().forEach(each -> names.add(each.topic()));
        group.members().forEach(each -> names.addAll(each.topics()));
        var topics = image.get().topics();
        var found = new TreeSet<TopicIdPartition>();
        for (var name : names) {
            topics.topic(name)
                    .flatMap(topic -> firstUnstarted(topic, started))
                    .ifPresent(found::add);
        }
        return found;
    }

    private static Optional<TopicIdPartition> firstUnstarted(
            TopicImage topic, Set<TopicIdPartition> started) {
        return IntStream.range(0, topic.partitions().size())
                .mapToObj(number -> new TopicIdPartition(topic.topicId(), number))
                .filter(id -> !started.contains(id))
                .findFirst();
    }
}

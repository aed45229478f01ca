// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.group.core.GroupMemory;
import dev.weir.broker.lifecycle.GcMonitor;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.logging.Logging;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metrics.NodeMetric;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.Scrubber;

import java.util.Collection;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// What the parts of a node show in its gauges.
final class NodeGauges {

    private NodeGauges() {}

    /// Where the values are.
    record Sources(
            NodeState state,
            DataDirectories data,
            MetadataSource metadata,
            AssignedOffset followed,
            LongSupplier workAgeMs,
            GcMonitor gc) {}

    static void register(NodeMetrics metrics, Sources from) {
        metrics.gauge(
                NodeMetric.NODE_READY, () -> from.state.stage() == NodeState.Stage.READY ? 1 : 0);
        metrics.gauge(
                NodeMetric.CLOCK_UNRELIABLE, () -> from.data.clock().doubt().isPresent() ? 1 : 0);
        metrics.gauge(NodeMetric.GC_OVERLOADED, () -> from.gc.isOverloaded() ? 1 : 0);
        metrics.count(NodeMetric.LOGGING_DROPPED, Logging::droppedLines);
        metrics.gauge(NodeMetric.FLUSH_OLDEST, () -> from.data.oldestFlushMs() / 1_000.0);
        metrics.gauge(NodeMetric.WORK_OLDEST, () -> from.workAgeMs.getAsLong() / 1_000.0);
        metrics.gauge(NodeMetric.DIRECTORY_FAILED, from.data::failed);
        metrics.gauge(NodeMetric.OPEN_FILES, from.data::openFiles);
        metrics.count(NodeMetric.PARTITION_COMMITTED_CUTS, from.data::committedCuts);
        registerScrubs(metrics, from.data.scrubbers());
        metrics.gauge(NodeMetric.PARTITIONS, () -> from.data.partitions().all().size());
        metrics.gauge(
                NodeMetric.PARTITIONS_LEADING, () -> count(from.data, PartitionStatus::leading));
        metrics.gauge(
                NodeMetric.PARTITIONS_OFFLINE,
                () -> count(from.data, status -> status.offlineReason().isPresent()));
        metrics.gauge(
                NodeMetric.PARTITIONS_AHEAD, () -> count(from.data, PartitionStatus::isAhead));
        metrics.gauge(NodeMetric.METADATA_OFFSET, () -> from.metadata.image().offset());
        metrics.gauge(NodeMetric.METADATA_FOLLOWED, from.followed::offset);
        metrics.gauge(NodeMetric.QUORUM_TERM, () -> from.metadata.status().term());
        metrics.gauge(NodeMetric.QUORUM_COMMITTED, () -> from.metadata.status().commitIndex());
        metrics.gauge(NodeMetric.QUORUM_APPLIED, () -> from.metadata.status().appliedIndex());
        metrics.gauge(
                NodeMetric.CONTROLLER_ACTIVE,
                () -> from.metadata.status().isActiveController() ? 1 : 0);
    }

    private static void registerScrubs(NodeMetrics metrics, List<Scrubber> scrubbers) {
        metrics.count(NodeMetric.SCRUBBED, () -> sum(scrubbers, Scrubber::lookedAtBytes));
        metrics.gauge(
                NodeMetric.SCRUB_OLDEST,
                () ->
                        scrubbers.stream().mapToLong(Scrubber::oldestLookMs).max().orElse(0)
                                / 1_000.0);
        metrics.count(NodeMetric.DAMAGED, () -> sum(scrubbers, Scrubber::damagedParts));
        metrics.count(NodeMetric.MENDED, () -> sum(scrubbers, Scrubber::mendedParts));
        metrics.gauge(
                NodeMetric.DAMAGED_PARTITIONS, () -> sum(scrubbers, Scrubber::damagedPartitions));
    }

    private static long sum(List<Scrubber> scrubbers, ToLongFunction<Scrubber> what) {
        return scrubbers.stream().mapToLong(what).sum();
    }

    static void registerBudgets(NodeMetrics metrics, NodeServices.Budgets budgets) {
        metrics.gauge(NodeMetric.PRODUCE_BUDGET_USED, budgets.clients().produce()::usedBytes);
        metrics.gauge(NodeMetric.FORWARDED_BUDGET_USED, budgets.nodes().produce()::usedBytes);
        metrics.gauge(
                NodeMetric.REQUEST_BUDGET_USED,
                () ->
                        budgets.clients().requests().usedBytes()
                                + budgets.nodes().requests().usedBytes());
        metrics.gauge(
                NodeMetric.FETCH_MEMORY_USED,
                () -> budgets.sumOfFetchMemory(FetchMemory::usedBytes));
        metrics.count(
                NodeMetric.FETCH_MEMORY_WAITS, () -> budgets.sumOfFetchMemory(FetchMemory::waits));
        metrics.count(
                NodeMetric.FETCH_MEMORY_REVOCATIONS,
                () -> budgets.sumOfFetchMemory(FetchMemory::revocations));
        var clients = budgets.clients().responses();
        var nodes = budgets.nodes().responses();
        metrics.gauge(
                NodeMetric.RESPONSE_MEMORY_USED, () -> clients.usedBytes() + nodes.usedBytes());
        metrics.count(
                NodeMetric.RESPONSE_MEMORY_REFUSALS, () -> clients.refusals() + nodes.refusals());
    }

    static void registerGroups(NodeMetrics metrics, GroupMemory memory) {
        metrics.gauge(NodeMetric.GROUP_MEMORY_USED, memory::usedBytes);
        metrics.gauge(NodeMetric.GROUP_MEMORY_LIMIT, memory::limitBytes);
    }

    static void registerLaneBudgets(NodeMetrics metrics, Collection<MemoryBudget> budgets) {
        metrics.gauge(
                NodeMetric.REPLICATION_BUDGET_USED,
                () -> budgets.stream().mapToLong(MemoryBudget::usedBytes).sum());
    }

    private static long count(DataDirectories data, Predicate<PartitionStatus> what) {
        return data.partitions().all().stream()
                .filter(partition -> what.test(partition.status()))
                .count();
    }
}

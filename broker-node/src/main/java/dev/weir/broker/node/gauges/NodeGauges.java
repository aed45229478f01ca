// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.gauges;

import dev.weir.broker.cluster.overload.GcMonitor;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.operations.diagnostics.status.LimitMonitor;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.common.limits.LimitUsage;
import dev.weir.log.journal.Journal;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.storage.CompactionStatus;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DirectoryScrubber;
import dev.weir.replica.throttle.CatchUpThrottles;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Registers the gauges and counters that export the state of a node's storage, metadata and memory
/// budgets.
public final class NodeGauges {

    private NodeGauges() {}

    /// The components from which the gauges read their values.
    public record Sources(
            NodeReadiness state,
            DataDirectories data,
            MetadataSource metadata,
            AppliedOffsetTracker assignedOffset,
            LongSupplier stallMs,
            GcMonitor gc) {}

    public static void register(NodeMetrics metrics, Sources sources) {
        metrics.gauge(
                NodeMetric.NODE_READY,
                () -> sources.state.stage() == NodeReadiness.Stage.READY ? 1 : 0);
        metrics.gauge(
                NodeMetric.CLOCK_UNRELIABLE,
                () -> sources.data.clock().anomaly().isPresent() ? 1 : 0);
        metrics.gauge(NodeMetric.GC_OVERLOADED, () -> sources.gc.isOverloaded() ? 1 : 0);
        metrics.count(NodeMetric.LOGGING_DROPPED, Logging::droppedLines);
        metrics.gauge(NodeMetric.FLUSH_OLDEST, () -> sources.data.oldestFlushMs() / 1_000.0);
        metrics.gauge(NodeMetric.WORK_OLDEST, () -> sources.stallMs.getAsLong() / 1_000.0);
        metrics.gauge(NodeMetric.DIRECTORY_FAILED, sources.data::failedCount);
        metrics.gauge(NodeMetric.OPEN_FILES, sources.data::openFiles);
        metrics.count(
                NodeMetric.PARTITION_COMMITTED_TRUNCATIONS, sources.data::committedTruncations);
        registerScrubs(metrics, sources.data.scrubbers());
        registerJournals(metrics, sources.data);
        metrics.gauge(
                NodeMetric.COMPACTION_BACKLOG,
                () ->
                        sources.data.dueCompactions().stream()
                                .mapToLong(CompactionStatus::backlogBytes)
                                .sum());
        metrics.gauge(NodeMetric.PARTITIONS, () -> sources.data.partitions().all().size());
        metrics.gauge(
                NodeMetric.PARTITIONS_LEADING, () -> count(sources.data, PartitionStatus::leading));
        metrics.gauge(
                NodeMetric.PARTITIONS_OFFLINE,
                () -> count(sources.data, status -> status.offlineReason().isPresent()));
        metrics.gauge(
                NodeMetric.PARTITIONS_AHEAD,
                () -> count(sources.data, PartitionStatus::isAheadOfLeader));
        metrics.gauge(NodeMetric.METADATA_OFFSET, () -> sources.metadata.image().offset());
        metrics.gauge(NodeMetric.FEATURE_LEVEL, () -> sources.metadata.image().featureLevel());
        metrics.gauge(NodeMetric.METADATA_APPLIED, sources.assignedOffset::offset);
        metrics.gauge(NodeMetric.QUORUM_TERM, () -> sources.metadata.status().term());
        metrics.gauge(NodeMetric.QUORUM_COMMITTED, () -> sources.metadata.status().commitIndex());
        metrics.gauge(NodeMetric.QUORUM_APPLIED, () -> sources.metadata.status().appliedIndex());
        metrics.gauge(
                NodeMetric.CONTROLLER_ACTIVE,
                () -> sources.metadata.status().isActiveController() ? 1 : 0);
    }

    private static void registerJournals(NodeMetrics metrics, DataDirectories data) {
        metrics.count(
                NodeMetric.JOURNAL_WRITES, () -> data.journalTotal(Journal.Statistics::writes));
        metrics.count(
                NodeMetric.JOURNAL_ENTRIES, () -> data.journalTotal(Journal.Statistics::entries));
        metrics.count(
                NodeMetric.JOURNAL_REFUSED,
                () -> data.journalTotal(Journal.Statistics::refusedEntries));
        metrics.gauge(
                NodeMetric.JOURNAL_USED, () -> data.journalTotal(Journal.Statistics::usedBytes));
    }

    private static void registerScrubs(NodeMetrics metrics, List<DirectoryScrubber> scrubbers) {
        metrics.count(NodeMetric.SCRUBBED, () -> sum(scrubbers, DirectoryScrubber::scannedBytes));
        metrics.gauge(
                NodeMetric.SCRUB_OLDEST,
                () ->
                        scrubbers.stream()
                                        .mapToLong(DirectoryScrubber::oldestScanAgeMs)
                                        .max()
                                        .orElse(0)
                                / 1_000.0);
        metrics.count(
                NodeMetric.CORRUPT_RANGES, () -> sum(scrubbers, DirectoryScrubber::corruptRanges));
        metrics.count(
                NodeMetric.REPAIRED_RANGES,
                () -> sum(scrubbers, DirectoryScrubber::repairedRanges));
        metrics.gauge(
                NodeMetric.CORRUPT_PARTITIONS,
                () -> sum(scrubbers, DirectoryScrubber::corruptPartitions));
    }

    private static long sum(
            List<DirectoryScrubber> scrubbers, ToLongFunction<DirectoryScrubber> value) {
        return scrubbers.stream().mapToLong(value).sum();
    }

    public static void registerBudgets(NodeMetrics metrics, NodeBudgets budgets) {
        metrics.gauge(NodeMetric.PRODUCE_BUDGET_USED, budgets.clients().produce()::usedBytes);
        metrics.gauge(NodeMetric.FORWARDED_BUDGET_USED, budgets.nodes().produce()::usedBytes);
        metrics.gauge(
                NodeMetric.REQUEST_BUDGET_USED,
                () ->
                        budgets.clients().requests().usedBytes()
                                + budgets.nodes().requests().usedBytes());
        metrics.gauge(
                NodeMetric.FETCH_MEMORY_USED,
                () -> budgets.sumOfFetchMemory(FetchMemoryLimiter::usedBytes));
        metrics.count(
                NodeMetric.FETCH_MEMORY_WAITS,
                () -> budgets.sumOfFetchMemory(FetchMemoryLimiter::waits));
        metrics.count(
                NodeMetric.FETCH_MEMORY_REVOCATIONS,
                () -> budgets.sumOfFetchMemory(FetchMemoryLimiter::revocations));
        // Both listeners have the same one.
        var responses = budgets.clients().responses();
        metrics.gauge(NodeMetric.RESPONSE_MEMORY_USED, responses::usedBytes);
        metrics.count(NodeMetric.RESPONSE_MEMORY_REJECTIONS, responses::rejections);
    }

    public static void registerLimits(NodeMetrics metrics, LimitMonitor monitor) {
        var used = metrics.multiGauge(NodeMetric.LIMIT_USED);
        var capacity = metrics.multiGauge(NodeMetric.LIMIT_CAPACITY);
        metrics.beforeScrape(
                () -> {
                    var limits = monitor.limits();
                    used.register(rows(limits, LimitUsage::used), true);
                    capacity.register(rows(limits, LimitUsage::limit), true);
                });
    }

    private static List<MultiGauge.Row<?>> rows(
            List<LimitUsage> limits, ToLongFunction<LimitUsage> value) {
        var rows = new ArrayList<MultiGauge.Row<?>>();
        for (var limit : limits) {
            var tags =
                    Tags.of(
                            "limit",
                            limit.name(),
                            "unit",
                            limit.unit().name().toLowerCase(Locale.ROOT));
            rows.add(MultiGauge.Row.of(tags, value.applyAsLong(limit)));
        }
        return rows;
    }

    public static void registerGroups(NodeMetrics metrics, NodeGroupMemory memory) {
        metrics.gauge(NodeMetric.GROUP_MEMORY_USED, memory::usedBytes);
        metrics.gauge(NodeMetric.GROUP_MEMORY_LIMIT, () -> memory.usage().limitBytes());
    }

    public static void registerProducerState(NodeMetrics metrics, ProducerStateBudget budget) {
        metrics.gauge(NodeMetric.PRODUCER_STATE_USED, budget::usedBytes);
        metrics.gauge(NodeMetric.PRODUCER_STATE_LIMIT, budget::limitBytes);
    }

    public static void registerThrottles(NodeMetrics metrics, CatchUpThrottles throttles) {
        metrics.count(NodeMetric.CATCHUP_SENT, throttles.outgoing()::transferredBytes);
        metrics.count(NodeMetric.CATCHUP_RECEIVED, throttles.incoming()::transferredBytes);
        metrics.gauge(NodeMetric.CATCHUP_SEND_LIMIT, throttles.outgoing()::bytesPerSecond);
        metrics.gauge(NodeMetric.CATCHUP_RECEIVE_LIMIT, throttles.incoming()::bytesPerSecond);
    }

    public static void registerLaneBudgets(NodeMetrics metrics, Collection<MemoryBudget> budgets) {
        metrics.gauge(
                NodeMetric.REPLICATION_BUDGET_USED,
                () -> budgets.stream().mapToLong(MemoryBudget::usedBytes).sum());
    }

    private static long count(DataDirectories data, Predicate<PartitionStatus> predicate) {
        return data.partitions().all().stream()
                .filter(partition -> predicate.test(partition.status()))
                .count();
    }
}

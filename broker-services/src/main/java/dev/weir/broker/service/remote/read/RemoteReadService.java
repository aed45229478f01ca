// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.remote.RemoteLogLeaders;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.ObjectStore;
import dev.weir.replica.RemoteReader;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Connects a node's replicas to the object store for reads, and reports the downloads that fail.
/// The cache is created by the first read.
///
/// Thread-safe; never blocks.
public final class RemoteReadService implements RemoteReader, AutoCloseable {

    private final RemoteStorage storage;
    private final Supplier<ConfigResolver> configs;
    private final RemoteReadBudgets budgets;
    private final Scheduler timers;
    private final RemoteLogLeaders leaders;
    private volatile @Nullable RemoteLogReader reader;

    /// @param configs returns this node's settings in the newest image
    public RemoteReadService(
            RemoteStorage storage,
            Supplier<ConfigResolver> configs,
            RemoteReadBudgets budgets,
            Scheduler timers,
            RemoteLogLeaders leaders) {
        this.leaders = leaders;
        this.storage = storage;
        this.configs = configs;
        this.budgets = budgets;
        this.timers = timers;
    }

    @Override
    public Result read(Request request) {
        return reader().read(request);
    }

    @Override
    public boolean isHeldByRecovery(TopicIdPartition partition) {
        return leaders.isHeldByRecovery(partition);
    }

    @Override
    public boolean isStartOffsetKnown(TopicIdPartition partition, int leaderEpoch) {
        return leaders.isStartOffsetKnown(partition, leaderEpoch);
    }

    @Override
    public boolean allowsLocalRetention(TopicIdPartition partition, int leaderEpoch) {
        return leaders.allowsLocalRetention(partition, leaderEpoch);
    }

    private synchronized RemoteLogReader reader() {
        var current = reader;
        if (current == null) {
            current = new RemoteLogReader(new Environment(), budgets, Clock.SYSTEM, timers);
            reader = current;
        }
        return current;
    }

    /// Returns the number of downloads that wait for a thread, for memory or for the rate limit.
    public int queuedDownloads() {
        var current = reader;
        return current == null ? 0 : current.queuedDownloads();
    }

    /// Returns the failures that still affect the partitions that this node leads.
    public Optional<NodeProblem> problem() {
        var current = reader;
        if (current == null) {
            return Optional.empty();
        }
        var node = configs.get();
        var failures =
                current.failures().stream().filter(report -> isRelevant(report, node)).toList();
        return failures.stream()
                .findFirst()
                .map(first -> describe(first, failures.size() - 1, node.image()));
    }

    private static boolean isRelevant(DownloadFailures.Report report, ConfigResolver node) {
        var part = report.part();
        boolean dependsOnVersion =
                part.kind() == RemotePart.Kind.MANIFEST && report.failure().isMissingOrCorrupt();
        return node.image()
                .topics()
                .partition(part.partition())
                .filter(state -> state.leader().equals(OptionalInt.of(node.nodeId())))
                .map(PartitionState::remoteLog)
                .filter(log -> !log.isEmpty() && log.startOffset() < part.endOffset())
                .filter(log -> !dependsOnVersion || log.version() == part.id().version())
                .isPresent();
    }

    private static NodeProblem describe(
            DownloadFailures.Report report, int others, ClusterImage image) {
        var partition = report.part().partition();
        var message =
                "cannot read %s of %s-%d%s from tiered storage: %s"
                        .formatted(
                                report.part().describeOffsets(),
                                image.topics().topic(partition.topicId()).orElseThrow().name(),
                                partition.partition(),
                                others == 0 ? "" : " (further ranges: " + others + ")",
                                report.failure().message());
        var remedy =
                report.failure().isMissingOrCorrupt()
                        ? "Restore the object from a version or a copy of the bucket, and read it"
                                + " again. Otherwise, consumers must skip these offsets."
                        : "Check the object store, and this node's connection and credentials."
                                + " Consumers continue by themselves.";
        return new NodeProblem(
                HealthCode.REMOTE_READ_FAILING, MessageSanitizer.message(message), remedy);
    }

    /// Frees the cache.
    @Override
    public void close() {
        var current = reader;
        if (current != null) {
            current.close();
        }
    }

    private final class Environment implements RemoteReadEnvironment {

        @Override
        public ObjectStore store() {
            return storage.store();
        }

        @Override
        public PartitionKeys keys(TopicIdPartition partition) {
            return new PartitionKeys(storage.formationId(), partition);
        }

        /// The [DownloadScheduler] has already divided the threads among the owners.
        @Override
        public void execute(Runnable download) {
            storage.readExecutor(ResourceOwner.SYSTEM).execute(download);
        }

        @Override
        public void onObjectUnreadable(TopicIdPartition partition, long offset) {
            leaders.onObjectUnreadable(partition, offset);
        }

        @Override
        public int maxDownloads() {
            return storage.readThreads();
        }

        @Override
        public long maxBytesPerSecond() {
            return configs.get().forBroker(TieringConfigKeys.FETCH_BYTES_PER_SECOND).number();
        }
    }
}

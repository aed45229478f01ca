// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.broker.config.HostPort;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A copy of topics and groups' offsets from a cluster of Kafka, which goes on until it is ended.
///
/// All that it knows is in the two clusters: it may be killed at any time and begun again. One
/// thread.
public final class KafkaMigration implements AutoCloseable {

    /// Partitions are shared among so many copiers.
    private static final int COPIERS = 6;

    /// Nobody writes to a partition that had nothing new for so long.
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(2);

    private final WeirClient weir;
    private final List<HostPort> sourceBrokers;
    private final SourceSecurityConfig security;
    private final SourceClusterClient source;
    private final TopicMigrationPlanner planner;
    private final List<PartitionCopyProgress> partitions = new ArrayList<>();
    private final List<PartitionCopier> copiers = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    /// How many partitions of each topic are copied.
    private final Map<String, Integer> partitionCounts = new HashMap<>();

    /// @param sourceBrokers addresses of brokers
    /// @param weir closed by the caller
    public KafkaMigration(
            List<HostPort> sourceBrokers, SourceSecurityConfig security, WeirClient weir) {
        this.sourceBrokers = List.copyOf(sourceBrokers);
        this.security = security;
        this.weir = weir;
        this.source =
                new SourceClusterClient(
                        sourceBrokers, security, SourceClusterClient.DEFAULT_RETRY_TIMEOUT);
        this.planner = new TopicMigrationPlanner(weir, source);
    }

    /// What would be done; changes nothing.
    ///
    /// @throws MigrationException a topic here is no copy of the one there
    public List<TopicMigrationPlan> plan(Predicate<String> filter) {
        return planner.plan(filter);
    }

    /// Makes what is not there, and begins to copy.
    ///
    /// @param topics may have more partitions than when they were given before
    public void start(List<TopicMigrationPlan> topics) {
        var added = new ArrayList<PartitionCopyProgress>();
        for (var topic : topics) {
            planner.apply(topic);
            IntStream.range(partitionCounts.getOrDefault(topic.name(), 0), topic.partitions())
                    .mapToObj(each -> new TopicPartition(topic.name(), each))
                    .map(PartitionCopyProgress::new)
                    .forEach(added::add);
            partitionCounts.put(topic.name(), topic.partitions());
        }
        partitions.addAll(added);
        for (int i = 0; i < Math.min(COPIERS, added.size()); i++) {
            int first = i;
            var share =
                    IntStream.range(0, added.size())
                            .filter(index -> index % COPIERS == first)
                            .mapToObj(added::get)
                            .toList();
            var copier =
                    new PartitionCopier(
                            weir,
                            new SourceClusterClient(sourceBrokers, security, Duration.ZERO),
                            share);
            copiers.add(copier);
            threads.add(Thread.ofPlatform().name("copier-" + copiers.size()).start(copier));
        }
    }

    /// Takes up the topics and partitions that were added there since.
    ///
    /// @return those topics; empty if the source does not answer now
    public Optional<List<TopicMigrationPlan>> copyNewTopics(Predicate<String> filter) {
        try {
            var sourceCounts = planner.partitions(filter);
            sourceCounts
                    .entrySet()
                    .removeIf(
                            each ->
                                    each.getValue()
                                            <= partitionCounts.getOrDefault(each.getKey(), 0));
            var grown = Set.copyOf(sourceCounts.keySet());
            var topics = grown.isEmpty() ? List.<TopicMigrationPlan>of() : plan(grown::contains);
            start(topics);
            return Optional.of(topics);
        } catch (MigrationException e) {
            if (e.isRetriable()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /// How many topics are copied.
    public int topics() {
        return partitionCounts.size();
    }

    /// Bytes that were copied by this process.
    public long copiedBytes() {
        return partitions.stream().mapToLong(PartitionCopyProgress::copiedBytes).sum();
    }

    /// Records that are left to copy, as far as that is known.
    public long lag() {
        return partitions.stream().mapToLong(PartitionCopyProgress::lag).sum();
    }

    /// Why a partition does not go on now; empty if all do.
    public Optional<String> blocker() {
        return partitions.stream()
                .filter(each -> !each.isDeleted() && each.blocker() != null)
                .map(each -> each.partition + " waits: " + each.blocker())
                .findFirst();
    }

    /// Topics that were deleted there while they were copied, in order. Their copies stay.
    public List<String> deletedTopics() {
        return partitions.stream()
                .filter(PartitionCopyProgress::isDeleted)
                .map(each -> each.partition.topic())
                .distinct()
                .sorted()
                .toList();
    }

    /// Whether everything is copied, and nobody has written for two seconds.
    ///
    /// @throws MigrationException the copy cannot go on
    public boolean isQuiet() {
        throwIfFailed();
        long nowNs = System.nanoTime();
        return partitions.stream().allMatch(each -> each.isQuiet(nowNs, QUIET_NS));
    }

    /// @throws MigrationException the copy cannot go on
    public void throwIfFailed() {
        for (var copier : copiers) {
            var failure = copier.failure();
            if (failure != null) {
                throw failure;
            }
        }
    }

    /// Has all groups go on here where they are there, unless they have read on here.
    public GroupOffsetCopier.Result copyGroups() {
        var ends =
                partitions.stream()
                        .filter(each -> each.nextOffset != PartitionCopyProgress.UNKNOWN)
                        .collect(Collectors.toMap(each -> each.partition, each -> each.nextOffset));
        return new GroupOffsetCopier(weir, new SourceGroupReader(source)).run(ends);
    }

    /// Reads everything on both sides, and compares it.
    ///
    /// @throws MigrationException at the first difference
    public PartitionVerifier.Result verify() {
        var all = new PartitionVerifier.Result(0, 0, 0);
        var compacted = new HashMap<String, Boolean>();
        for (var each : partitions) {
            if (!each.isDeleted()) {
                boolean isCompacted =
                        compacted.computeIfAbsent(each.partition.topic(), planner::isCompacted);
                var verifier = new PartitionVerifier(weir, source, each.partition);
                all = all.plus(verifier.verify(each.nextOffset, isCompacted));
            }
        }
        return all;
    }

    /// Ends the copying; returns when nobody writes any more.
    public void stop() {
        copiers.forEach(PartitionCopier::stop);
        for (var thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    @Override
    public void close() {
        stop();
        source.close();
    }
}

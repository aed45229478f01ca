// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Continuously copies topics from a Kafka cluster (the source) to Weir (the target) until it is
/// stopped. It can then copy consumer group offsets and verify the records.
///
/// It keeps no state outside the two clusters, so it can be killed at any time and restarted. Not
/// thread-safe.
public final class KafkaMigration implements AutoCloseable {

    /// The maximum number of copier threads that one call of [#start] distributes its partitions
    /// over.
    private static final int COPIERS = 6;

    /// A partition without new records for this long is considered idle.
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(2);

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final TopicMigrationPlanner planner;
    private final List<PartitionCopyProgress> partitions = new ArrayList<>();
    private final List<PartitionCopier> copiers = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    /// The latest plan of each topic that is being copied, by name.
    private final Map<String, TopicMigrationPlan> started = new TreeMap<>();

    /// Creates a migration without starting it.
    ///
    /// @param weir closed by the caller
    /// @throws MigrationException if the keys or credentials of `config` cannot be loaded
    public KafkaMigration(SourceClientConfig config, WeirClient weir) {
        this(config, weir, /* copiesSchemas= */ false);
    }

    /// @param copiesSchemas whether the caller imports the schemas, so that topics can keep
    ///   validating them
    KafkaMigration(SourceClientConfig config, WeirClient weir, boolean copiesSchemas) {
        this.weir = weir;
        this.source = new SourceClusterClient(config, SourceClusterClient.DEFAULT_RETRY_TIMEOUT);
        this.planner = new TopicMigrationPlanner(weir, source, copiesSchemas);
    }

    /// Returns the plan for the source topics that match `filter`, without changing anything.
    ///
    /// @throws MigrationException if an existing target topic is not a copy of the source topic
    public List<TopicMigrationPlan> plan(Predicate<String> filter) {
        return planner.plan(filter);
    }

    /// Creates any missing topics and partitions, and starts copying.
    ///
    /// @param topics may include topics that were started earlier and now have more partitions
    public void start(List<TopicMigrationPlan> topics) {
        var added = new ArrayList<PartitionCopyProgress>();
        for (var topic : topics) {
            planner.apply(topic);
            IntStream.range(startedPartitions(topic.name()), topic.partitions())
                    .mapToObj(each -> new TopicPartition(topic.name(), each))
                    .map(PartitionCopyProgress::new)
                    .forEach(added::add);
            started.put(topic.name(), topic);
        }
        partitions.addAll(added);
        for (int i = 0; i < Math.min(COPIERS, added.size()); i++) {
            int first = i;
            var share =
                    IntStream.range(0, added.size())
                            .filter(index -> index % COPIERS == first)
                            .mapToObj(added::get)
                            .toList();
            var copier = new PartitionCopier(weir, source.newCopierClient(), share);
            copiers.add(copier);
            threads.add(Thread.ofPlatform().name("copier-" + copiers.size()).start(copier));
        }
    }

    /// Starts copying the topics and partitions that have since been added to the source.
    ///
    /// @return the affected topics, or an empty `Optional` if the source is currently unavailable
    public Optional<List<TopicMigrationPlan>> copyNewTopics(Predicate<String> filter) {
        try {
            var sourceCounts = planner.partitions(filter);
            sourceCounts
                    .entrySet()
                    .removeIf(each -> each.getValue() <= startedPartitions(each.getKey()));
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

    private int startedPartitions(String topic) {
        var plan = started.get(topic);
        return plan == null ? 0 : plan.partitions();
    }

    /// Returns the topics being copied, sorted by name.
    List<TopicMigrationPlan> topics() {
        return List.copyOf(started.values());
    }

    /// Describes the first sign that the source uses schemas, or returns empty if there is none.
    Optional<String> findSchemas(List<TopicMigrationPlan> topics) {
        return new SourceSchemaDetector(source).find(topics);
    }

    SourcePermissions sourcePermissions() {
        return new SourcePermissions(source);
    }

    /// Returns the number of bytes that this process has copied.
    public long copiedBytes() {
        return partitions.stream().mapToLong(PartitionCopyProgress::copiedBytes).sum();
    }

    /// Returns the number of records left to copy, in the partitions for which it is known.
    public long lag() {
        return partitions.stream().mapToLong(PartitionCopyProgress::lag).sum();
    }

    /// Describes a partition that is currently blocked, or returns empty if none is.
    public Optional<String> blocker() {
        return partitions.stream()
                .filter(each -> !each.isDeleted() && each.blocker() != null)
                .map(each -> each.partition + " is waiting: " + each.blocker())
                .findFirst();
    }

    /// Returns the sorted names of the topics that were deleted from the source during the
    /// migration. Their copies are kept.
    public List<String> deletedTopics() {
        return partitions.stream()
                .filter(PartitionCopyProgress::isDeleted)
                .map(each -> each.partition.topic())
                .distinct()
                .sorted()
                .toList();
    }

    /// Describes each partition in which the source deleted records before they were copied, so
    /// that the copy does not continue its earlier records.
    List<String> gaps() {
        return partitions.stream()
                .filter(each -> each.missedOffsets() > 0)
                .map(
                        each ->
                                "%s: the source deleted up to %,d record(s) before they were copied"
                                        .formatted(each.partition, each.missedOffsets()))
                .toList();
    }

    /// Returns the sorted names of the source topics that have partitions or committed records that
    /// were not copied. Call it after [#stop].
    ///
    /// @throws MigrationException if a topic was created again in the source
    List<String> outdatedTopics(Predicate<String> filter) {
        var sourceCounts = planner.partitions(filter);
        var outdated = new TreeSet<>(sourceCounts.keySet());
        outdated.removeIf(topic -> sourceCounts.getOrDefault(topic, 0) <= startedPartitions(topic));
        for (var each : partitions) {
            if (sourceCounts.containsKey(each.partition.topic())
                    && source.bounds(each.partition).end() > each.nextOffset) {
                outdated.add(each.partition.topic());
            }
        }
        return List.copyOf(outdated);
    }

    /// Returns whether all records are copied and the source has had no writes for two seconds.
    ///
    /// @throws MigrationException if a copier has failed
    public boolean isQuiet() {
        throwIfFailed();
        long nowNs = System.nanoTime();
        return partitions.stream().allMatch(each -> each.isQuiet(nowNs, QUIET_NS));
    }

    /// Rethrows the error that ended a copier, if there is one.
    ///
    /// @throws MigrationException if the copy cannot continue
    public void throwIfFailed() {
        for (var copier : copiers) {
            var failure = copier.failure();
            if (failure != null) {
                throw failure;
            }
        }
    }

    /// Copies the committed offsets of all groups, except where a group is already ahead in the
    /// target.
    public GroupOffsetCopier.Result copyGroups() {
        return copyGroups(GroupFilter.ALL);
    }

    GroupOffsetCopier.Result copyGroups(GroupFilter filter) {
        var ends =
                partitions.stream()
                        .filter(each -> each.nextOffset != PartitionCopyProgress.UNKNOWN)
                        .collect(Collectors.toMap(each -> each.partition, each -> each.nextOffset));
        return new GroupOffsetCopier(weir, source).run(ends, filter);
    }

    /// Reads all copied partitions from both clusters and compares their records.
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

    /// Stops copying and waits for the copier threads to finish.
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

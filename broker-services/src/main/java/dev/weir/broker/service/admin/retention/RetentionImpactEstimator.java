// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.TopicSettings;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.model.DeletionPlan;
import dev.weir.broker.service.admin.model.RetentionImpactEstimate;
import dev.weir.broker.service.admin.model.RetentionImpactQuery;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.log.LogConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Estimates which records a configuration change would delete (a [DeletionPlan]), by querying the
/// leaders of the partitions whose retention or compaction settings become stricter. Thread-safe;
/// does not block.
record RetentionImpactEstimator(
        MetadataSource metadata, EffectiveConfigs configs, NodeStorageService nodes) {

    private static final long RETRY_MS = 200;

    /// Plans a change against this node's newest image.
    ///
    /// @param changes valid values; an empty one removes the key
    /// @param timeoutMs how long leaders are retried; their partitions have no estimate after that
    CompletableFuture<DeletionPlan> plan(
            ConfigScope scope,
            Map<String, Optional<String>> changes,
            long timeoutMs,
            Visibility visibility) {
        var before = metadata.image();
        var after = withConfigChanges(before, scope, changes);
        var queries = new ArrayList<RetentionImpactQuery>();

        for (var topicId : before.topics().idByName().values()) {
            if (scope instanceof ConfigScope.Topic(var changed) && !changed.equals(topicId)) {
                continue;
            }
            var topic = before.topics().topic(topicId).orElseThrow();
            var oldConfig = logConfig(before, topicId);
            var newConfig = logConfig(after, topicId);
            boolean deletesRemoteLog =
                    TopicTieringConfig.isEnabled(before.configs(), topicId)
                            && !TopicTieringConfig.isEnabled(after.configs(), topicId);

            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                RetentionImpactQuery.of(
                                new TopicIdPartition(topicId, partition),
                                oldConfig,
                                newConfig,
                                deletesRemoteLog)
                        .ifPresent(queries::add);
            }
        }
        return estimate(queries, before, timeoutMs, visibility.topics());
    }

    /// Finds the partitions of a topic that have records, if the topic is compacted after a change.
    ///
    /// @param changes valid values; an empty one removes the key
    /// @param timeoutMs how long leaders are retried; their partitions have no estimate after that
    CompletableFuture<DeletionPlan> compactedRecords(
            UUID topicId, Map<String, Optional<String>> changes, long timeoutMs) {
        var image = withConfigChanges(metadata.image(), new ConfigScope.Topic(topicId), changes);
        var topic = image.topics().topic(topicId);
        if (topic.isEmpty() || !logConfig(image, topicId).compaction().isEnabled()) {
            return CompletableFuture.completedFuture(DeletionPlan.EMPTY);
        }
        var queries =
                IntStream.range(0, topic.get().partitions().size())
                        .mapToObj(
                                partition ->
                                        new RetentionImpactQuery(
                                                new TopicIdPartition(topicId, partition),
                                                RetentionPolicy.FOREVER,
                                                /* compacts= */ true,
                                                /* deletesRemoteLog= */ false))
                        .toList();
        return estimate(queries, image, timeoutMs, _ -> true);
    }

    private CompletableFuture<DeletionPlan> estimate(
            List<RetentionImpactQuery> queries,
            ClusterImage image,
            long timeoutMs,
            Predicate<String> isVisible) {
        var estimates = new ConcurrentHashMap<TopicIdPartition, RetentionImpactEstimate>();
        return collect(queries, estimates, Clock.SYSTEM.monotonicMs() + timeoutMs)
                .completeOnTimeout(true, timeoutMs, TimeUnit.MILLISECONDS)
                .thenApply(_ -> toPlan(queries, estimates, image, isVisible));
    }

    private static DeletionPlan toPlan(
            List<RetentionImpactQuery> queries,
            Map<TopicIdPartition, RetentionImpactEstimate> estimates,
            ClusterImage image,
            Predicate<String> isVisible) {
        var entries = new ArrayList<DeletionPlan.Entry>();
        for (var query : queries) {
            var id = query.partition();
            var estimate = estimates.get(id);
            if (!RetentionImpactEstimate.NONE.equals(estimate)) {
                var name = image.topics().topic(id.topicId()).orElseThrow().name();
                var shown = isVisible.test(name) ? name : "";
                entries.add(
                        new DeletionPlan.Entry(
                                shown, id.partition(), Optional.ofNullable(estimate)));
            }
        }
        return new DeletionPlan(entries);
    }

    /// Queries the current leaders until every partition that has a leader is estimated or the
    /// deadline passes.
    private CompletableFuture<Boolean> collect(
            List<RetentionImpactQuery> queries,
            Map<TopicIdPartition, RetentionImpactEstimate> estimates,
            long deadlineMs) {
        var image = metadata.image();
        var byLeader = new TreeMap<Integer, List<RetentionImpactQuery>>();
        for (var query : queries) {
            if (!estimates.containsKey(query.partition())) {
                leader(image, query.partition())
                        .ifPresent(
                                node ->
                                        byLeader.computeIfAbsent(node, _ -> new ArrayList<>())
                                                .add(query));
            }
        }
        if (byLeader.isEmpty() || Clock.SYSTEM.monotonicMs() >= deadlineMs) {
            return CompletableFuture.completedFuture(true);
        }
        var calls = new ArrayList<CompletableFuture<?>>();
        for (var leader : byLeader.entrySet()) {
            var sent = leader.getValue();
            BiConsumer<Integer, RetentionImpactEstimate> store =
                    (index, estimate) -> estimates.put(sent.get(index).partition(), estimate);
            var call = nodes.estimate(leader.getKey(), sent, deadlineMs);
            calls.add(call.exceptionally(_ -> Map.of()).thenAccept(found -> found.forEach(store)));
        }
        var delayed = CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS);
        Supplier<CompletableFuture<Boolean>> retry =
                () ->
                        CompletableFuture.runAsync(() -> {}, delayed)
                                .thenCompose(_ -> collect(queries, estimates, deadlineMs));
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenCompose(
                        _ ->
                                estimates.size() == queries.size()
                                        ? CompletableFuture.completedFuture(true)
                                        : retry.get());
    }

    private static OptionalInt leader(ClusterImage image, TopicIdPartition id) {
        return image.topics()
                .topic(id.topicId())
                .map(topic -> topic.partitions().get(id.partition()).leader())
                .orElse(OptionalInt.empty());
    }

    private LogConfig logConfig(ClusterImage image, UUID topicId) {
        // The replication factor does not affect the log's settings.
        return TopicSettings.of(
                        image,
                        configs.config().nodeId(),
                        configs.config().dynamicDefaults(),
                        topicId,
                        1)
                .log();
    }

    static ClusterImage withConfigChanges(
            ClusterImage image, ConfigScope scope, Map<String, Optional<String>> changes) {
        return image.withConfigs(image.configs().with(scope, changes));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceOutcome;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Writes records with unique values to a plain and a compacted topic, and remembers those that the
/// cluster must keep.
final class MistakeWorkload {
    static final String COMPACTED = "compacted";

    private static final String PLAIN = "plain";
    private static final String UPDATED_KEY = "updated";
    private static final int TIMEOUT_MS = 100;
    private static final Map<String, String> FAST_COMPACTION =
            Map.of(
                    "cleanup.policy", "compact",
                    "segment.ms", "100",
                    "max.compaction.lag.ms", "100",
                    "delete.retention.ms", "100");

    private final MistakeCluster cluster;
    private final Map<String, String> plainConfigs;
    private final SortedMap<String, TopicIdPartition> expected = new TreeMap<>();

    /// The last value that was sent for each key of the compacted topic.
    private final Map<String, String> latestByKey = new HashMap<>();

    private final List<String> keysToDelete = new ArrayList<>();
    private final List<CompletableFuture<ProduceOutcome>> pendingWrites = new ArrayList<>();
    private int lastNumber;

    MistakeWorkload(MistakeCluster cluster) {
        this.cluster = cluster;
        plainConfigs = cluster.engine().chance(500) ? Map.of("segment.ms", "500") : Map.of();
    }

    /// Returns the partition of each acknowledged record by its value. It omits records that a
    /// later write of their key may have replaced.
    SortedMap<String, TopicIdPartition> expected() {
        return expected;
    }

    /// Creates the topics that do not exist, as an application does when it finds them missing.
    void createMissingTopics() {
        boolean hasCreatedPlain = create(PLAIN, 2, plainConfigs);
        if (create(COMPACTED, 1, FAST_COMPACTION) || hasCreatedPlain) {
            cluster.settle();
        }
    }

    private boolean create(String name, int partitions, Map<String, String> configs) {
        if (cluster.image().topics().topic(name).isPresent()) {
            return false;
        }
        var command =
                new ControllerCommand.CreateTopic(
                        cluster.uuid(),
                        name,
                        OptionalInt.of(partitions),
                        OptionalInt.of(cluster.plan().replicationFactor()),
                        new TreeMap<>(configs),
                        false,
                        false);
        return cluster.run(command) instanceof CommandOutcome.Committed;
    }

    /// Writes to every partition that has a leader, and waits for the responses.
    void writeRound() {
        beginRound();
        awaitWrites();
    }

    /// Writes to every partition that has a leader.
    void beginRound() {
        for (var id : cluster.partitions().keySet()) {
            if (isCompacted(id)) {
                var deleted = "deleted-" + lastNumber;
                keysToDelete.add(deleted);
                put(id, UPDATED_KEY);
                put(id, deleted);
                put(id, "kept-" + lastNumber);
            } else {
                var value = "r" + ++lastNumber;
                append(id, null, value, () -> expected.put(value, id));
            }
        }
    }

    private void awaitWrites() {
        cluster.await(TIMEOUT_MS, () -> pendingWrites.stream().allMatch(CompletableFuture::isDone));
        pendingWrites.clear();
    }

    private boolean isCompacted(TopicIdPartition id) {
        return id.topicId().equals(cluster.image().topics().idByName().get(COMPACTED));
    }

    /// Writes a tombstone for one key of each round so far, and returns these keys.
    List<String> deleteKeys(TopicIdPartition id) {
        var keys = List.copyOf(keysToDelete);
        keysToDelete.clear();
        for (var key : keys) {
            Optional.ofNullable(latestByKey.remove(key)).ifPresent(expected::remove);
            append(id, key, null, () -> {});
        }
        awaitWrites();
        return keys;
    }

    /// Replaces the value of a key, so that the partition starts a new segment.
    void update(TopicIdPartition id) {
        put(id, UPDATED_KEY);
        awaitWrites();
    }

    private void put(TopicIdPartition id, String key) {
        var value = "r" + ++lastNumber;
        Optional.ofNullable(latestByKey.put(key, value)).ifPresent(expected::remove);
        append(
                id,
                key,
                value,
                () -> {
                    if (value.equals(latestByKey.get(key))) {
                        expected.put(value, id);
                    }
                });
    }

    private void append(
            TopicIdPartition id,
            @Nullable String key,
            @Nullable String value,
            Runnable onAcknowledged) {
        var leader = cluster.leaderOf(id).orElse(null);
        var partition = leader == null ? null : leader.local(id).orElse(null);
        if (leader == null || partition == null) {
            return;
        }
        var batch = new RecordBatchBuilder(Compression.NONE, 256);
        var _ = batch.tryAppend(cluster.wallMs(), bytes(key), bytes(value), List.of());
        var params =
                new ProduceParams(
                        batch.build(),
                        Acks.ALL,
                        OptionalInt.empty(),
                        cluster.storageMs() + TIMEOUT_MS);
        var response = new CompletableFuture<ProduceOutcome>();
        ProduceListener listener =
                outcome -> {
                    response.complete(outcome);
                    if (outcome instanceof ProduceOutcome.Accepted && leader.runId() > 0) {
                        cluster.counters().acknowledged++;
                        onAcknowledged.run();
                        if (cluster.engine().isTracing()) {
                            cluster.trace(
                                    leader.machine()
                                            + " acknowledges "
                                            + value
                                            + " in "
                                            + cluster.name(id));
                        }
                    }
                };
        pendingWrites.add(response);
        leader.threads().runNow(() -> partition.produce(params, listener));
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }
}

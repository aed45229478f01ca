// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.mistakes.model.MistakeTopics.COMPACTED;
import static dev.weir.mistakes.model.MistakeTopics.FAST_COMPACTION;
import static dev.weir.mistakes.model.MistakeTopics.PLAIN;
import static dev.weir.mistakes.model.MistakeTopics.TRANSACTIONAL;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.Mistake;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The producer workload of the simulation of operator mistakes. It writes records with unique
/// values, and reports them to [ExpectedRecords] under the names of their partitions' directories.
///
/// It uses an uncompacted and a compacted topic. Depending on the random seed, it also writes
/// transactions to a third topic.
final class MistakeWorkload {
    private static final String UPDATED_KEY = "updated";
    private static final int TIMEOUT_MS = 100;

    private final MistakeCluster cluster;
    private final Map<String, String> plainConfigs;

    /// Empty if the seed has no transactions.
    private final Optional<Map<String, String>> transactionalConfigs;

    private final ExpectedRecords expected;
    private final List<String> keysToDelete = new ArrayList<>();
    private final List<CompletableFuture<Boolean>> pendingWrites = new ArrayList<>();
    private int lastNumber;

    MistakeWorkload(MistakeCluster cluster, ExpectedRecords expected) {
        this.expected = expected;
        this.cluster = cluster;
        plainConfigs = cluster.engine().chance(500) ? Map.of("segment.ms", "500") : Map.of();
        boolean startsWithExpiry =
                cluster.plan().steps().getFirst().kind() == Mistake.Kind.EXPIRE_TOMBSTONES;
        transactionalConfigs =
                switch (startsWithExpiry ? 1 : cluster.engine().nextInt(12)) {
                    case 0 -> Optional.of(plainConfigs);
                    case 1, 2 -> Optional.of(FAST_COMPACTION);
                    default -> Optional.empty();
                };
    }

    /// Returns the partition of a topic that has only one, if the topic exists.
    Optional<TopicIdPartition> partitionOf(String topic) {
        return Optional.ofNullable(cluster.image().topics().idByName().get(topic))
                .map(topicId -> new TopicIdPartition(topicId, 0));
    }

    /// Returns the partition of the transactional topic, if it exists and is compacted.
    Optional<TopicIdPartition> partitionWithExpiringMarkers() {
        return transactionalConfigs
                .filter(FAST_COMPACTION::equals)
                .flatMap(_ -> partitionOf(TRANSACTIONAL));
    }

    /// Creates the topics that do not exist, as an application does when it finds them missing.
    void createMissingTopics() {
        boolean hasCreated = create(PLAIN, 2, plainConfigs);
        hasCreated |= create(COMPACTED, 1, FAST_COMPACTION);
        hasCreated |= transactionalConfigs.map(it -> create(TRANSACTIONAL, 1, it)).orElse(false);
        if (hasCreated) {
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
        abandonWrites();
        for (var id : cluster.partitions().keySet()) {
            if (isOf(TRANSACTIONAL, id)) {
                transact(id, 2 + cluster.engine().nextInt(2));
            } else if (isOf(COMPACTED, id)) {
                var deleted = "deleted-" + lastNumber;
                keysToDelete.add(deleted);
                put(id, UPDATED_KEY);
                put(id, deleted);
                put(id, "kept-" + lastNumber);
            } else {
                var value = "r" + ++lastNumber;
                append(id, null, value, () -> expected.onAcknowledged(value, id.directoryName()));
            }
        }
    }

    private void awaitWrites() {
        cluster.await(TIMEOUT_MS, () -> pendingWrites.stream().allMatch(CompletableFuture::isDone));
        abandonWrites();
    }

    /// Aborts the transaction whose write has no response. Other writes may still be acknowledged.
    private void abandonWrites() {
        var abandoned = List.copyOf(pendingWrites);
        pendingWrites.clear();
        abandoned.forEach(write -> write.complete(false));
    }

    private boolean isOf(String topic, TopicIdPartition id) {
        return partitionOf(topic).equals(Optional.of(id));
    }

    /// Runs `count` transactions of one record each, and stops at the first write that fails. Half
    /// of them write the same key, so that compaction can remove their records and then their
    /// markers.
    private void transact(TopicIdPartition id, int count) {
        var engine = cluster.engine();
        var value = "r" + ++lastNumber;
        var key = engine.chance(500) ? UPDATED_KEY : "kept-" + lastNumber;
        boolean commits = engine.chance(600);
        var _ =
                beginTransaction(id, key, value)
                        .thenAccept(
                                isAcknowledged -> {
                                    endTransaction(id, key, value, isAcknowledged && commits);
                                    if (isAcknowledged && count > 1) {
                                        transact(id, count - 1);
                                    }
                                });
    }

    /// Runs an action while a transaction is open, if the transactional topic takes writes.
    void duringTransaction(Runnable action) {
        var id = partitionOf(TRANSACTIONAL).orElse(null);
        if (id == null) {
            action.run();
            return;
        }
        abandonWrites();
        var value = "r" + ++lastNumber;
        var key = "kept-" + lastNumber;
        var isAcknowledged = beginTransaction(id, key, value);
        awaitWrites();
        action.run();
        endTransaction(id, key, value, isAcknowledged.join() && cluster.engine().chance(400));
    }

    private CompletableFuture<Boolean> beginTransaction(
            TopicIdPartition id, String key, String value) {
        var identity = cluster.coordinator().identity();
        expected.onTransactionalSent(value);
        var batch = batch(key, value).producer(identity.producerId(), identity.epoch(), 0);
        return produce(id, batch.transactional(), value, () -> {});
    }

    private void endTransaction(TopicIdPartition id, String key, String value, boolean commits) {
        cluster.trace(value + (commits ? " is committed" : " is aborted"));
        cluster.coordinator().end(id, commits);
        if (commits) {
            cluster.counters().commits++;
            expected.onCommitted(key, value, id.directoryName());
        } else {
            cluster.counters().aborts++;
            expected.onAborted(value);
        }
    }

    /// Writes a tombstone for one key of each round so far, and returns these keys.
    List<String> deleteKeys(TopicIdPartition id) {
        abandonWrites();
        var keys = List.copyOf(keysToDelete);
        keysToDelete.clear();
        for (var key : keys) {
            expected.onKeySent(key, null);
            append(id, key, null, () -> {});
        }
        awaitWrites();
        return keys;
    }

    /// Writes to the topics with compaction, so that they start new segments.
    void update(TopicIdPartition compacted) {
        put(compacted, UPDATED_KEY);
        partitionWithExpiringMarkers().ifPresent(id -> transact(id, 2));
        awaitWrites();
    }

    private void put(TopicIdPartition id, String key) {
        var value = "r" + ++lastNumber;
        expected.onKeySent(key, value);
        append(id, key, value, () -> expected.onKeyAcknowledged(key, value, id.directoryName()));
    }

    private void append(
            TopicIdPartition id,
            @Nullable String key,
            @Nullable String value,
            Runnable onAcknowledged) {
        var _ = produce(id, batch(key, value), value, onAcknowledged);
    }

    private RecordBatchBuilder batch(@Nullable String key, @Nullable String value) {
        var batch = new RecordBatchBuilder(Compression.NONE, 256);
        var _ = batch.tryAppend(cluster.wallMs(), bytes(key), bytes(value), List.of());
        return batch;
    }

    /// Returns whether the batch is acknowledged before the write is abandoned.
    private CompletableFuture<Boolean> produce(
            TopicIdPartition id,
            RecordBatchBuilder batch,
            @Nullable String value,
            Runnable onAcknowledged) {
        var leader = cluster.leaderOf(id).orElse(null);
        var partition = leader == null ? null : leader.local(id).orElse(null);
        if (leader == null || partition == null) {
            return CompletableFuture.completedFuture(false);
        }
        var params =
                new ProduceParams(
                        batch.build(),
                        Acks.ALL,
                        OptionalInt.empty(),
                        cluster.storageMs() + TIMEOUT_MS,
                        false,
                        MistakeCoordinator.TRANSACTIONAL_ID);
        var response = new CompletableFuture<Boolean>();
        ProduceListener listener =
                outcome -> {
                    boolean isAcknowledged =
                            outcome instanceof ProduceOutcome.Accepted && leader.runId() > 0;
                    if (isAcknowledged) {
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
                    response.complete(isAcknowledged);
                };
        pendingWrites.add(response);
        leader.threads().runNow(() -> partition.produce(params, listener));
        return response;
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }
}

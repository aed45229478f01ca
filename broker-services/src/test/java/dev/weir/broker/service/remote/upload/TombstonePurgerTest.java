// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.StoreOperation;
import dev.weir.remote.store.StoredObject;
import dev.weir.replica.Clocks;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

class TombstonePurgerTest {

    private static final UUID ID = new UUID(1, 1);
    private static final UUID OTHER = new UUID(1, 2);
    private static final long DELAY_MS = Duration.ofDays(1).toMillis();

    private final AtomicLong wallMs = new AtomicLong(System.currentTimeMillis());
    private final CompletableFuture<ControllerCommand> submitted = new CompletableFuture<>();

    @Test
    void tombstoneWithoutADelayOutlastsAnUploadInProgress(@TempDir Path bucket) {
        var tombstone = tombstone(ID, wallMs.get());
        var image = image(bucket, 0, tombstone);
        try (var storage = new RemoteStorage(true)) {
            storage.connect(() -> image);
            var node = node(image, storage);
            var purger = new TombstonePurger(node, new HeartbeatPoller(node));
            var store = storage.store();
            await("the first purge")
                    .during(Duration.ofMillis(200))
                    .until(
                            () ->
                                    purger.check().isEmpty()
                                            && store.requests(StoreOperation.LIST) > 0);
            assertThat(submitted).isNotDone();
            assertThat(store.requests(StoreOperation.LIST)).isOne();

            store.put(key(ID), new byte[1]);
            wallMs.addAndGet(Duration.ofMinutes(10).toMillis());

            await("the tombstone's removal")
                    .until(() -> purger.check().isEmpty() && submitted.isDone());
            assertThat(submitted)
                    .isCompletedWithValue(
                            new ControllerCommand.RemoteLogCommand.RemoveTombstones(
                                    List.of(tombstone)));
            assertThat(store.list("", Optional.empty()).objects()).isEmpty();
        }
    }

    @Test
    void keepsObjectsUntilTheirDelayHasPassed(@TempDir Path bucket) {
        assertOnlyOtherTopicRemains(
                image(
                        bucket,
                        DELAY_MS,
                        tombstone(ID, wallMs.get()),
                        tombstone(OTHER, wallMs.get() + 1)));
    }

    @Test
    void keepsObjectsOfATopicThatTheMetadataLacks(@TempDir Path bucket) {
        assertOnlyOtherTopicRemains(image(bucket, DELAY_MS, tombstone(ID, wallMs.get())));
    }

    /// Stores an object for each of two topics, and purges after [#DELAY_MS].
    private void assertOnlyOtherTopicRemains(ClusterImage image) {
        try (var storage = new RemoteStorage(true)) {
            storage.connect(() -> image);
            var node = node(image, storage);
            var purger = new TombstonePurger(node, new HeartbeatPoller(node));
            var store = storage.store();
            store.put(key(ID), new byte[1]);
            store.put(key(OTHER), new byte[1]);
            wallMs.addAndGet(DELAY_MS);

            await("a tombstone's removal")
                    .until(() -> purger.check().isEmpty() && submitted.isDone());

            assertThat(store.list("", Optional.empty()).objects())
                    .extracting(StoredObject::key)
                    .containsExactly(key(OTHER));
        }
    }

    private static String key(UUID topicId) {
        return new PartitionKeys(ID, new TopicIdPartition(topicId, 0))
                .key(ObjectKind.DATA, new ObjectId(1, 0, 0));
    }

    private static RemoteLogTombstone tombstone(UUID topicId, long delayStartMs) {
        return new RemoteLogTombstone(
                topicId,
                "orders",
                ResourceOwner.SYSTEM,
                RemoteLogTombstone.ALL_VERSIONS,
                delayStartMs);
    }

    private static ClusterImage image(Path bucket, long delayMs, MetadataRecord... tombstones) {
        var empty = ClusterImage.EMPTY;
        var cluster = new ConfigScope.Cluster();
        return new ClusterImage(
                        1,
                        empty.activation().branch(ID, 0),
                        empty.features(),
                        empty.topics(),
                        empty.brokers(),
                        empty.configs(),
                        empty.security(),
                        empty.nextProducerId())
                .with(
                        List.of(
                                new ConfigSet(cluster, "remote.storage.url", "file://" + bucket),
                                new ConfigSet(
                                        cluster,
                                        "remote.log.delete.delay.ms",
                                        Long.toString(delayMs))))
                .with(List.of(tombstones));
    }

    private UploadDependencies node(ClusterImage image, RemoteStorage storage) {
        var metadata =
                new StubMetadataSource(image) {
                    @Override
                    public QuorumStatus status() {
                        return new QuorumStatus(
                                ID,
                                1,
                                ID,
                                QuorumStatus.Role.LEADER,
                                OptionalInt.of(1),
                                1,
                                0,
                                0,
                                0,
                                true,
                                true,
                                List.of());
                    }

                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        submitted.complete(command);
                        return CompletableFuture.completedFuture(null);
                    }
                };
        var clock =
                new Clock() {
                    @Override
                    public long monotonicNs() {
                        return 0;
                    }

                    @Override
                    public long wallMs() {
                        return wallMs.get();
                    }
                };
        var memory = new MemoryBudget(1 << 20);
        return new UploadDependencies(
                1,
                Map.of(),
                metadata,
                new EmptyPartitionRegistry(),
                List.of(),
                storage,
                memory,
                memory,
                new Clocks(clock));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.replica.Clocks;
import dev.weir.time.Clock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

class LostTieringCheckTest {

    private static final UUID ID = new UUID(1, 1);
    private static final UUID OTHER = new UUID(1, 2);

    private final RemoteStorage storage = new RemoteStorage(true);
    private volatile ClusterImage current = ClusterImage.EMPTY;
    @TempDir Path bucket;

    @AfterEach
    void close() {
        storage.close();
    }

    @Test
    void reportsAnUntieredTopicWithManifestsUntilItIsTieredAgain() {
        var check = start(RecoveryEpoch.nextFirstOffset(0));

        var problem =
                await("the finding").until(() -> check.check(0), Optional::isPresent).orElseThrow();
        assertThat(problem.message()).contains("topic orders");
        assertThat(problem.remedy())
                .contains("--config remote.storage.enable=true")
                .doesNotContain("orders");
        assertThat(check.checkAcknowledgement(current).map(ApiError::reason))
                .contains(ErrorReason.INVALID_CONFIG);
        current = current.with(List.of(RecoveryAcknowledgement.toRecord(1)));
        assertThat(check.isRuledOut(current, ID)).isFalse();
        assertThat(check.isRuledOut(current, OTHER)).isTrue();

        current =
                current.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Topic(ID),
                                        "remote.storage.enable",
                                        "true")));
        assertThat(check.check(0)).isEmpty();
        await("the last search").until(() -> check.check(60_000).isEmpty() && !check.isPending());
    }

    @Test
    void ignoresATopicWhoseTieringWasDisabled() {
        var check = start(RecoveryEpoch.nextFirstOffset(0));
        current = current.with(List.of(new RemoteLogChanged(ID, 0, RemoteLogState.empty(3))));

        assertThat(check.isRuledOut(current, ID)).isFalse();
        assertThat(check.checkAcknowledgement(current).map(ApiError::reason))
                .contains(ErrorReason.REMOTE_STORAGE_UNAVAILABLE);
        await("the search").until(() -> check.check(0).isEmpty() && !check.isPending());
        assertThat(check.isRuledOut(current, ID)).isTrue();
        assertThat(check.checkAcknowledgement(current)).isEmpty();
    }

    @Test
    void untieredTopicsDoNotWaitForTheStoreAfterTheAcknowledgement() {
        var check = start(RecoveryEpoch.nextFirstOffset(0));
        current = current.with(List.of(RecoveryAcknowledgement.toRecord(1)));

        assertThat(check.isRuledOut(current, OTHER)).isTrue();
    }

    @Test
    void reportsAStoreThatCannotBeListed() throws IOException {
        var check = start(RecoveryEpoch.nextFirstOffset(0));
        Files.move(bucket.resolve("a"), bucket.resolve("b"));
        var nowMs = new AtomicLong();

        var problem =
                await("the finding")
                        .until(() -> check.check(nowMs.addAndGet(600_000)), Optional::isPresent);
        assertThat(problem.toString()).contains("cannot look for uploads");
        assertThat(check.checkAcknowledgement(current)).isEmpty();
        assertThat(check.isRuledOut(current, ID)).isFalse();

        current = current.with(List.of(RecoveryAcknowledgement.toRecord(1)));
        assertThat(check.isRuledOut(current, ID)).isTrue();
    }

    @Test
    void doesNotApplyToInternalTopics() {
        start(RecoveryEpoch.nextFirstOffset(0));
        var state = PartitionState.builder(List.of(1), List.of(ID)).isr(List.of(1)).build();
        current =
                current.with(
                        List.of(
                                new TopicCreated(OTHER, "__consumer_offsets"),
                                new PartitionCreated(OTHER, 0, state)));

        assertThat(LostTieringCheck.appliesTo(current, ID)).isTrue();
        assertThat(LostTieringCheck.appliesTo(current, OTHER)).isFalse();
    }

    @Test
    void doesNothingWithoutARecovery() {
        var check = start(1);

        assertThat(check.check(0)).isEmpty();
        assertThat(check.isPending()).isFalse();
        assertThat(LostTieringCheck.appliesTo(current, ID)).isFalse();
    }

    private LostTieringCheck start(long offset) {
        var root = bucket.resolve("a");
        assertThat(root.toFile().mkdir()).isTrue();
        var empty = ClusterImage.EMPTY;
        current =
                new ClusterImage(
                                offset,
                                empty.activation().branch(ID, 0),
                                empty.features(),
                                empty.topics(),
                                empty.brokers(),
                                empty.configs(),
                                empty.security(),
                                0)
                        .with(
                                List.of(
                                        new ConfigSet(
                                                new ConfigScope.Cluster(),
                                                "remote.storage.url",
                                                "file://" + root),
                                        new TopicCreated(ID, "orders"),
                                        new PartitionCreated(
                                                ID,
                                                0,
                                                PartitionState.builder(List.of(1), List.of(ID))
                                                        .isr(List.of(1))
                                                        .build())));
        storage.connect(() -> current);
        storage.store()
                .put(
                        new PartitionKeys(ID, new TopicIdPartition(ID, 0))
                                .key(ObjectKind.MANIFEST, new ObjectId(3, 0, 0)),
                        new byte[1]);
        var metadata =
                new StubMetadataSource(current) {
                    @Override
                    public ClusterImage image() {
                        return current;
                    }

                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        throw new UnsupportedOperationException();
                    }
                };
        var memory = new MemoryBudget(1 << 20);
        return new LostTieringCheck(
                new UploadDependencies(
                        1,
                        Map.of(),
                        metadata,
                        new EmptyPartitionRegistry(),
                        List.of(),
                        storage,
                        memory,
                        memory,
                        new Clocks(Clock.SYSTEM)));
    }
}

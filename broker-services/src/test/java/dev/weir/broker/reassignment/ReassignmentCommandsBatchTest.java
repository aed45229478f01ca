// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.admin.StubMetadataSource;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.security.core.Visibility;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/// Tests how a plan that exceeds one controller command is stored.
class ReassignmentCommandsBatchTest {
    private static final int PARTITIONS = 2_500;

    private final List<String> sent = new ArrayList<>();

    /// @param invalid a partition that the controller rejects
    private CompletableFuture<Long> store(int invalid) {
        var controller =
                new StubMetadataSource(ClusterImage.EMPTY) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        var batch = (AlterReassignments) command;
                        sent.add(
                                (batch.validateOnly() ? "validate " : "store ")
                                        + batch.targets().size());
                        return CompletableFuture.completedStage(
                                batch.targets().containsKey(id(invalid))
                                        ? new CommandOutcome.Rejected(
                                                new CommandRejection(
                                                        CommandRejection.Code
                                                                .INVALID_REPLICA_ASSIGNMENT,
                                                        "invalid"),
                                                0)
                                        : new CommandOutcome.Committed(
                                                new CommandResult.Done(), 0));
                    }
                };
        var targets = new TreeMap<TopicIdPartition, List<Integer>>();
        IntStream.range(0, PARTITIONS).forEach(partition -> targets.put(id(partition), List.of(1)));
        return new ReassignmentCommands(
                        new CommandSubmitter(controller, new AppliedOffsetTracker()),
                        Runnable::run,
                        Optional.empty(),
                        Visibility.ALL)
                .store(targets, false)
                .toCompletableFuture();
    }

    private static TopicIdPartition id(int partition) {
        return new TopicIdPartition(new UUID(1, 1), partition);
    }

    @Test
    void validatesAllBatchesBeforeStoringTheFirst() {
        assertThat(store(PARTITIONS)).isCompleted();
        assertThat(sent)
                .containsExactly(
                        "validate 1000",
                        "validate 1000",
                        "validate 500",
                        "store 1000",
                        "store 1000",
                        "store 500");
    }

    @Test
    void invalidLastBatchStoresNothing() {
        assertThat(store(PARTITIONS - 1)).isCompletedExceptionally();
        assertThat(sent).noneMatch(command -> command.startsWith("store"));
    }

    @Test
    void rejectionsDoNotNameHiddenTopics() {
        var visibility = new Visibility("open"::equals, _ -> true);
        var commands = new ReassignmentCommands(null, Runnable::run, Optional.empty(), visibility);
        var records = new ArrayList<MetadataRecord>();
        var state = PartitionState.builder(List.of(1), List.of(new UUID(9, 1))).build();
        var id = new TopicIdPartition(new UUID(4, 4), 0);
        records.add(new TopicCreated(id.topicId(), "secret-1"));
        records.add(new PartitionCreated(id.topicId(), 0, state));
        records.add(
                new FeatureLevelSet(
                        FeatureLevelSet.WEIR_VERSION, FeatureLevelSet.REASSIGNMENT_LEVEL));
        var rejection =
                ReassignmentValidator.validate(ClusterImage.EMPTY.with(records), id, List.of(7))
                        .orElseThrow();

        assertThat(commands.withoutHiddenTopics(rejection.message()))
                .startsWith("cannot reassign a hidden partition: there is no node 7");
        assertThat(commands.withoutHiddenTopics("cannot cancel the reassignment of secret-0: why"))
                .isEqualTo("cannot cancel the reassignment of a hidden partition: why");
        assertThat(commands.withoutHiddenTopics("of topic 'secret' and topic 'open'"))
                .isEqualTo("of a hidden topic and topic 'open'");
    }
}

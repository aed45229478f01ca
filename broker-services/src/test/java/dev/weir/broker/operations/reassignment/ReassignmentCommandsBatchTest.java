// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.image.ClusterImage;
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

/// Tests how a reassignment plan is stored if it is too large for one controller command.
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
                .store(targets, Origin.OTHER, false)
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
        var image = ClusterImage.EMPTY.with(List.of(new TopicCreated(new UUID(4, 4), "secret-1")));
        var hidesOne = new Visibility(name -> !name.equals("secret-1"), _ -> true);

        assertThat(rejection(image, Visibility.ALL)).isEqualTo("any wording about secret-1");
        assertThat(rejection(image, hidesOne)).doesNotContain("secret").contains("all topics");
        // The controller may know a topic that this node does not.
        assertThat(rejection(ClusterImage.EMPTY, new Visibility("open"::equals, _ -> true)))
                .doesNotContain("secret");
    }

    private static String rejection(ClusterImage image, Visibility visibility) {
        var rejection =
                new CommandRejection(
                        CommandRejection.Code.INVALID_REPLICA_ASSIGNMENT,
                        "any wording about secret-1");
        var controller =
                new StubMetadataSource(image) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        return CompletableFuture.completedStage(
                                new CommandOutcome.Rejected(rejection, 0));
                    }
                };
        return new ReassignmentCommands(
                        new CommandSubmitter(controller, new AppliedOffsetTracker()),
                        Runnable::run,
                        Optional.empty(),
                        visibility)
                .changeMembership(1, ControllerCommand.MembershipChange.START_DECOMMISSION, true)
                .handle((_, failure) -> Failures.toError("the test", failure).message())
                .toCompletableFuture()
                .join();
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

class CommitSenderTest {

    private final List<Integer> commandSizes = new ArrayList<>();
    private final CompletableFuture<CommandOutcome> response = new CompletableFuture<>();
    private final CommitSender sender =
            new CommitSender(
                    1,
                    new StubMetadataSource(ClusterImage.EMPTY) {
                        @Override
                        public CompletionStage<CommandOutcome> submit(
                                ControllerCommand command, Duration timeout) {
                            commandSizes.add(
                                    ((RemoteLogCommand.CommitRemoteLog) command).commits().size());
                            return response;
                        }
                    });

    @Test
    void combinesCommitsUpToTheLimitOfACommand() {
        response.complete(null);
        for (int partition = 0; partition < RemoteLogCommand.MAX_ITEMS + 2; partition++) {
            offer(partition);
        }
        sender.send(0);
        sender.send(CommitSender.INTERVAL_MS);
        assertThat(commandSizes).containsExactly(RemoteLogCommand.MAX_ITEMS, 2);
    }

    @Test
    void sendsAtMostFourCommandsASecond() {
        response.complete(null);
        for (long nowMs = 0; nowMs < 1_000; nowMs += 50) {
            offer(0);
            sender.send(nowMs);
        }
        assertThat(commandSizes).hasSize(4);
    }

    @Test
    void waitsForTheCommandInFlight() {
        offer(0);
        sender.send(0);
        offer(1);
        long nextMs = sender.send(1_000);
        assertThat(commandSizes).hasSize(1);

        response.complete(null);
        sender.send(nextMs);
        assertThat(commandSizes).hasSize(2);
    }

    private void offer(int partition) {
        var id = new TopicIdPartition(new UUID(1, 1), partition);
        sender.offer(id, Optional.of(new RemoteLogCommit(id, 0, 0, RemoteLogState.empty(1))));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.broker.NoPartitions;
import dev.weir.broker.TestNode;
import dev.weir.broker.admin.ConfigAdmin.Scope;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.routing.LeaderOffsets;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer;
import dev.weir.broker.security.TestCallers;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.TopicCreated;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// The room as any door calls it.
class AdminRoomTest {

    private static final int PARTITIONS_MAX = 10;
    private static final long COMMITTED_AT = 7;

    @TempDir private Path directory;

    private final List<ControllerCommand> submitted = new ArrayList<>();
    private final AssignedOffset followed = new AssignedOffset();
    private AdminRoom room;

    @BeforeEach
    void opensTheRoom() {
        var image =
                ClusterImage.EMPTY.with(
                        List.of(new TopicCreated(new UUID(1, 1), "__consumer_offsets")));
        room =
                AdminRoom.of(
                        new Controller(image),
                        followed,
                        new Access(Authorizer.ALLOW_ALL),
                        new ApiLimits(1, 1, 1, 1, 1, 1, PARTITIONS_MAX, 1),
                        new EffectiveConfigs(
                                BrokerConfig.of(TestNode.settings(directory, UUID.randomUUID()))),
                        new LeaderOffsets(null, new NoPartitions()));
    }

    @Test
    void aChangeIsAnsweredOnceThisNodeFollowsIt() {
        var made = room.topics().create(topic("t", 3), TestCallers.ANONYMOUS).toCompletableFuture();

        followed.advance(COMMITTED_AT - 1);
        assertThat(made).isNotDone();

        followed.advance(COMMITTED_AT);
        assertThat(made.join().metadataOffset()).isEqualTo(COMMITTED_AT);
        assertThat(made.join().result().name()).isEqualTo("t");
    }

    @Test
    void whatIsWrongWithAWishIsSaidBeforeTheControllerHearsOfIt() {
        var caller = TestCallers.ANONYMOUS;
        var internal = new TopicKey.ByName("__consumer_offsets");
        var grown = new TopicAdmin.Alteration(OptionalInt.of(5), new TreeMap<>(), false);

        assertThat(refusal(() -> room.topics().create(topic("a b", 1), caller)))
                .isEqualTo(ErrorReason.INVALID_TOPIC_NAME);
        assertThat(refusal(() -> room.topics().create(topic("t", PARTITIONS_MAX + 1), caller)))
                .isEqualTo(ErrorReason.PARTITION_LIMIT);
        assertThat(refusal(() -> room.topics().alter(internal, grown, caller)))
                .isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(refusal(() -> room.topics().delete(internal, caller)))
                .isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(refusal(() -> room.configs().describe(new Scope.Broker(9), caller)))
                .isEqualTo(ErrorReason.UNKNOWN_BROKER);
        assertThat(
                        refusal(
                                () ->
                                        room.cluster()
                                                .electLeaders(
                                                        List.of(), ElectionKind.UNCLEAN, caller)))
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(submitted).isEmpty();
    }

    private static TopicAdmin.NewTopic topic(String name, int partitions) {
        return new TopicAdmin.NewTopic(
                name, OptionalInt.of(partitions), OptionalInt.empty(), Map.of(), false);
    }

    private static ErrorReason refusal(ThrowingCallable call) {
        return catchThrowableOfType(ApiException.class, call).error().reason();
    }

    /// Carries out every creation.
    private final class Controller extends StubMetadata {

        Controller(ClusterImage image) {
            super(image);
        }

        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            submitted.add(command);
            var ordered = (ControllerCommand.Ordered) command;
            assertThat(ordered.author().principal()).isEqualTo("anonymous");
            var wanted = (ControllerCommand.CreateTopic) ordered.command();
            return CompletableFuture.completedStage(
                    new CommandOutcome.Committed(
                            new CommandResult.TopicMade(
                                    wanted.topicId(), wanted.name(), 0, List.of()),
                            COMMITTED_AT));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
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
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Tests the admin services directly, without a protocol adapter, against a stub controller.
class AdminServicesTest {

    private static final int MAX_PARTITIONS = 10;
    private static final long COMMITTED_AT = 7;

    @TempDir private Path directory;

    private final List<ControllerCommand> submitted = new ArrayList<>();
    private final AppliedOffsetTracker appliedOffsets = new AppliedOffsetTracker();
    private AdminServices services;

    @BeforeEach
    void createServices() {
        var image =
                ClusterImage.EMPTY.with(
                        List.of(new TopicCreated(new UUID(1, 1), "__consumer_offsets")));
        services =
                AdminServices.of(
                        new StubController(image),
                        appliedOffsets,
                        new AccessControl(Authorizer.ALLOW_ALL),
                        new ApiLimits(1, 1, 1, 1, 1, 1, MAX_PARTITIONS, 1),
                        new EffectiveConfigs(
                                BrokerConfig.of(
                                        TestNodeSettings.ofSingleNode(
                                                directory, UUID.randomUUID()))),
                        new OffsetLookupService(null, null, null),
                        QuotaEnforcer.none());
    }

    @Test
    void changeCompletesOnceAppliedLocally() {
        var created =
                services.topics()
                        .create(topic("t", 3), TestCallers.ANONYMOUS)
                        .toCompletableFuture();

        appliedOffsets.advance(COMMITTED_AT - 1);
        assertThat(created).isNotDone();

        appliedOffsets.advance(COMMITTED_AT);
        assertThat(created.join().metadataOffset()).isEqualTo(COMMITTED_AT);
        assertThat(created.join().topic().name()).isEqualTo("t");
    }

    @Test
    void rejectsInvalidRequestsWithoutCallingController() {
        var caller = TestCallers.ANONYMOUS;
        var internal = new RequestedTopic.ByName("__consumer_offsets");
        var grown =
                new TopicAdminService.AlterRequest(
                        OptionalInt.of(5), new TreeMap<>(), false, List.of());

        assertThat(rejectionReason(() -> services.topics().create(topic("a b", 1), caller)))
                .isEqualTo(ErrorReason.INVALID_TOPIC_NAME);
        assertThat(
                        rejectionReason(
                                () ->
                                        services.topics()
                                                .create(topic("t", MAX_PARTITIONS + 1), caller)))
                .isEqualTo(ErrorReason.PARTITION_LIMIT);
        assertThat(rejectionReason(() -> services.topics().alter(internal, grown, caller)))
                .isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(rejectionReason(() -> services.topics().delete(internal, caller)))
                .isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(
                        rejectionReason(
                                () ->
                                        services.configs()
                                                .alter(
                                                        new Scope.Broker(9),
                                                        new TreeMap<>(),
                                                        false,
                                                        caller)))
                .isEqualTo(ErrorReason.UNKNOWN_BROKER);
        assertThat(
                        rejectionReason(
                                () ->
                                        services.cluster()
                                                .electLeaders(
                                                        Optional.empty(),
                                                        ElectionKind.UNCLEAN,
                                                        true,
                                                        caller)))
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(submitted).isEmpty();
    }

    @Test
    void electionOfAllPartitionsReportsOnlyTopicsThatCallerMayDescribe() {
        var state = PartitionState.builder(List.of(1), List.of(new UUID(2, 1))).build();
        var open = new UUID(1, 1);
        var secret = new UUID(1, 2);
        var image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(open, "open"),
                                new PartitionCreated(open, 0, state),
                                new TopicCreated(secret, "secret"),
                                new PartitionCreated(secret, 0, state)));
        var controller =
                new StubMetadataSource(image) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        var elect =
                                (ControllerCommand.ElectLeaders)
                                        ((ControllerCommand.Attributed) command).command();
                        var changed = new TreeSet<>(elect.partitions());
                        // The second round has nothing left to elect.
                        if (!submitted.isEmpty()) {
                            changed.clear();
                        }
                        submitted.add(elect);
                        return CompletableFuture.completedStage(
                                new CommandOutcome.Committed(
                                        new CommandResult.LeadersElected(changed), COMMITTED_AT));
                    }
                };
        appliedOffsets.advance(COMMITTED_AT);
        var access =
                new AccessControl(
                        (_, action) -> !action.resource().equals(new Resource.Topic("secret")));
        var cluster =
                new ClusterAdminService(
                        controller, access, new CommandSubmitter(controller, appliedOffsets));

        var elected =
                cluster.electLeaders(
                        Optional.empty(), ElectionKind.PREFERRED, false, TestCallers.ANONYMOUS);

        assertThat(elected.toCompletableFuture().join().partitions()).containsOnlyKeys("open");
    }

    private static TopicAdminService.NewTopic topic(String name, int partitions) {
        return new TopicAdminService.NewTopic(
                name, OptionalInt.of(partitions), OptionalInt.empty(), Map.of(), false);
    }

    private static ErrorReason rejectionReason(ThrowingCallable call) {
        return catchThrowableOfType(ApiException.class, call).error().reason();
    }

    /// A controller that commits every topic creation.
    private final class StubController extends StubMetadataSource {

        StubController(ClusterImage image) {
            super(image);
        }

        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            submitted.add(command);
            var attributed = (ControllerCommand.Attributed) command;
            assertThat(attributed.author().principal()).isEqualTo("anonymous");
            var createTopic = (ControllerCommand.CreateTopic) attributed.command();
            return CompletableFuture.completedStage(
                    new CommandOutcome.Committed(
                            new CommandResult.TopicCreatedOrAltered(
                                    createTopic.topicId(), createTopic.name(), 0, List.of()),
                            COMMITTED_AT));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.ExplainServiceGrpc.ExplainServiceBlockingStub;
import dev.weir.api.v1.FindingCode;
import dev.weir.broker.FrozenMetadata;
import dev.weir.broker.NoPartitions;
import dev.weir.broker.TestNode;
import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.group.GroupRoutes;
import dev.weir.broker.group.GroupTopic;
import dev.weir.broker.group.core.GroupMemory;
import dev.weir.broker.group.core.GroupSettings;
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.grpc.admin.ExplainContext;
import dev.weir.broker.grpc.admin.ExplainService;
import dev.weir.broker.grpc.admin.MetadataContext;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer;
import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.turns.StreamTimers;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A node whose metadata name a leader that it does not reach, and no controller.
class UnheardLeaderTest {

    private static final int SELF = 1;
    private static final int LEADER = 2;

    @TempDir private Path directory;

    @Test
    void whoAsksHearsInTimeThatTheLeaderIsSilentAndThatNobodyElects() throws IOException {
        var answer =
                ask(
                        node ->
                                node.explainPartition(
                                        ExplainPartitionRequest.newBuilder()
                                                .setTopic(ApiClient.topic("t"))
                                                .build()));

        assertThat(ExplainTest.codes(answer.getFindingsList()))
                .containsExactly(
                        FindingCode.FINDING_CODE_NO_CONTROLLER,
                        FindingCode.FINDING_CODE_LEADER_UNRESPONSIVE);
        assertThat(answer.getFindings(1).getNodesList()).containsExactly(LEADER);
        assertThat(answer.getNodeId()).isEqualTo(SELF);
        assertThat(answer.getPartition().hasHighWatermark()).isFalse();
    }

    @Test
    void whoAsksForAGroupHearsInTimeThatItsCoordinatorIsSilent() throws IOException {
        var answer =
                ask(
                        node ->
                                node.explainGroup(
                                        ExplainGroupRequest.newBuilder().setGroup("g").build()));

        assertThat(ExplainTest.codes(answer.getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_GROUP_COORDINATOR_UNRESPONSIVE);
        assertThat(answer.getFindings(0).getCommand())
                .isEqualTo("weir explain partition __consumer_offsets 0");
        assertThat(answer.hasGroup()).isFalse();
    }

    private <T> T ask(Function<ExplainServiceBlockingStub, T> question) throws IOException {
        var name = "silent-" + UUID.randomUUID();
        var state = new NodeState();
        state.advance(NodeState.Stage.READY);
        var source = new FrozenMetadata(image());
        try (var timers = new StreamTimers();
                var groups =
                        new GroupCoordinators(
                                SELF,
                                source,
                                new NoPartitions(),
                                new GroupSettings(1, 1, 1, 1),
                                new GroupMemory(1 << 20),
                                () -> true)) {
            var server =
                    InProcessServerBuilder.forName(name)
                            .intercept(new CallGuard(state, false))
                            .addService(
                                    new ExplainService(
                                            context(source, groups, timers),
                                            _ -> new CompletableFuture<>()))
                            .build()
                            .start();
            var channel = InProcessChannelBuilder.forName(name).build();
            try {
                return question.apply(
                        ExplainServiceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(10, TimeUnit.SECONDS));
            } finally {
                channel.shutdownNow();
                server.shutdownNow();
            }
        }
    }

    private ExplainContext context(
            FrozenMetadata source, GroupCoordinators groups, StreamTimers timers) {
        var access = new Access(Authorizer.ALLOW_ALL);
        var router = new PartitionRouter(SELF, source::image, new NoPartitions(), access);
        var metadata =
                new MetadataContext(
                        source,
                        new NoPartitions(),
                        new AssignedOffset(),
                        access,
                        new EffectiveConfigs(
                                BrokerConfig.of(TestNode.settings(directory, UUID.randomUUID()))),
                        new ApiLimits(1, 1, 1, 1, 1, 1, 1, 1),
                        ForkJoinPool.commonPool(),
                        ForkJoinPool.commonPool(),
                        new OpenStreams(),
                        RequestMeters.NONE);
        var forwarding =
                new Forwarding(
                        SELF, router::leader, PeerChannels.NONE, timers, new FetchMemory(1 << 20));
        return new ExplainContext(
                SELF,
                metadata,
                router,
                forwarding,
                new GroupRoutes(groups, source, forwarding, access),
                () -> 0,
                () -> "");
    }

    private static ClusterImage image() {
        var topic = new UUID(1, 1);
        var state =
                new PartitionState(
                        List.of(LEADER),
                        List.of(new UUID(9, LEADER)),
                        List.of(LEADER),
                        List.of(),
                        List.of(),
                        OptionalInt.of(LEADER),
                        0,
                        0,
                        false,
                        DeletionBoundary.NONE);
        var groups = new UUID(1, 2);
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(topic, "t"),
                        new PartitionCreated(topic, 0, state),
                        new TopicCreated(groups, GroupTopic.NAME),
                        new PartitionCreated(groups, 0, state)));
    }
}

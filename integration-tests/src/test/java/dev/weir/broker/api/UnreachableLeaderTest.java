// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.ExplainServiceGrpc.ExplainServiceBlockingStub;
import dev.weir.api.v1.FindingCode;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.FrozenMetadataSource;
import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.admin.ExplainGrpcHandler;
import dev.weir.broker.operations.diagnostics.explain.ExplainService;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.ShardLoadLimiter;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.testkit.Await;
import dev.weir.time.Clock;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Function;

/// Tests the explain service of a node that has no controller and cannot reach the leader named in
/// its metadata.
@Tag("long")
class UnreachableLeaderTest {

    private static final int SELF = 1;
    private static final int LEADER = 2;

    @TempDir private Path directory;

    @Test
    void explainsUnresponsiveLeaderAndMissingController() throws IOException {
        var response =
                call(
                        node ->
                                node.explainPartition(
                                        ExplainPartitionRequest.newBuilder()
                                                .setTopic(TestApiClient.topic("t"))
                                                .build()));

        assertThat(ExplainApiTest.codes(response.getFindingsList()))
                .containsExactly(
                        FindingCode.FINDING_CODE_NO_CONTROLLER,
                        FindingCode.FINDING_CODE_LEADER_UNRESPONSIVE);
        assertThat(response.getFindings(1).getNodesList()).containsExactly(LEADER);
        assertThat(response.getNodeId()).isEqualTo(SELF);
        assertThat(response.getPartition().hasHighWatermark()).isFalse();
    }

    @Test
    void explainsUnresponsiveGroupCoordinator() throws IOException {
        var response =
                call(
                        node ->
                                node.explainGroup(
                                        ExplainGroupRequest.newBuilder().setGroup("g").build()));

        assertThat(ExplainApiTest.codes(response.getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_GROUP_COORDINATOR_UNRESPONSIVE);
        assertThat(response.getFindings(0).getCommand())
                .isEqualTo("weir explain partition __consumer_offsets 0");
        assertThat(response.hasGroup()).isFalse();
    }

    private <T> T call(Function<ExplainServiceBlockingStub, T> request) throws IOException {
        var name = "silent-" + UUID.randomUUID();
        var state = new NodeReadiness();
        state.advance(NodeReadiness.Stage.READY);
        var source = new FrozenMetadataSource(image());
        try (var timers = new StreamTimer();
                var groups =
                        new GroupCoordinator(
                                SELF,
                                source,
                                new CoordinatorThreads(
                                        1,
                                        source,
                                        new EmptyPartitionRegistry(),
                                        () -> true,
                                        ShardLoadLimiter.unlimited()),
                                new GroupCoordinatorSettings(1, 1, 1, 1),
                                new NodeGroupMemory(
                                        GroupCoordinator.OFFSETS_TOPIC.partitionCount(), 1 << 20),
                                TransactionChannel.NONE)) {
            var server =
                    InProcessServerBuilder.forName(name)
                            .intercept(new CallerInterceptor(state, Authenticator.NONE, false))
                            .addService(
                                    new ExplainGrpcHandler(
                                            service(source, groups, timers),
                                            null,
                                            new UnaryCallExecutor(
                                                    "explain",
                                                    ForkJoinPool.commonPool(),
                                                    TestResources.create())))
                            .build()
                            .start();
            var channel = InProcessChannelBuilder.forName(name).build();
            try {
                return request.apply(
                        ExplainServiceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(Await.TIMEOUT));
            } finally {
                channel.shutdownNow();
                server.shutdownNow();
            }
        }
    }

    private ExplainService service(
            FrozenMetadataSource source, GroupCoordinator groups, StreamTimer timers) {
        var access = new AccessControl(Authorizer.ALLOW_ALL);
        var resolver =
                new RequestPartitionResolver(
                        SELF, source::image, new EmptyPartitionRegistry(), access);
        var router = new LeaderRouter(SELF, resolver::leader, Clock.SYSTEM, timers);
        var peers = new PeerClient(PeerChannels.NONE);
        return new ExplainService(
                resolver,
                new GroupRouter(SELF, groups, source, router, access),
                /* shareGroups= */ null,
                new OffsetLookupService(resolver, router, peers),
                _ -> CompletableFuture.completedFuture(Set.of()),
                peers,
                new ElectionPreviewService(SELF, source, access, peers, _ -> Optional.empty()),
                new EffectiveConfigs(
                        BrokerConfig.of(
                                TestNodeSettings.ofSingleNode(directory, UUID.randomUUID()))),
                ForkJoinPool.commonPool(),
                () -> FlushActivity.NONE,
                () -> "");
    }

    private static ClusterImage image() {
        var topic = new UUID(1, 1);
        var state = PartitionState.builder(List.of(LEADER), List.of(new UUID(9, LEADER))).build();
        var groups = new UUID(1, 2);
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(topic, "t"),
                        new PartitionCreated(topic, 0, state),
                        new TopicCreated(groups, OFFSETS_TOPIC.name()),
                        new PartitionCreated(groups, 0, state)));
    }
}

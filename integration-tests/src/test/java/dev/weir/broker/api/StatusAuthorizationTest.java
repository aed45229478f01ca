// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.CancelReassignmentsRequest;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.DecommissionNodeRequest;
import dev.weir.api.v1.DescribeGroupProgressRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.GroupRow;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListReassignmentsRequest;
import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.operations.diagnostics.status.wire.NodeStatusCodec;
import dev.weir.broker.operations.reassignment.wire.NodeUsageCodec;
import dev.weir.broker.service.admin.model.QuarantineListing;
import dev.weir.broker.service.admin.wire.NodeStorageCodec;
import dev.weir.broker.service.admin.wire.QuarantineCodec;
import dev.weir.broker.service.admin.wire.RemoteReplicaSalvage;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Tests that the status, diagnosis (`explain`) and reassignment APIs do not reveal topics and
/// groups that the caller may not describe. In these tests, their names begin with `secret`. The
/// node-to-node RPCs behind the APIs are tested too.
///
/// Node 4 is not a voter of the metadata quorum, so it must ask a voter for the history of metadata
/// changes. Node 5 is down.
@Tag("long")
class StatusAuthorizationTest {
    private static final RequestContext ADMIN =
            TestCallers.client("admin", RequestContext.NO_DEADLINE);
    private static final RequestContext VIEWER =
            TestCallers.client("viewer", RequestContext.NO_DEADLINE);
    private static final RequestContext STRANGER =
            TestCallers.client("stranger", RequestContext.NO_DEADLINE);

    private static volatile boolean hidesSecrets;
    private static TestCluster cluster;
    private static ManagedChannel internal;
    private static PeerClient peers;

    private static boolean allows(RequestContext caller, Authorizer.Action action) {
        boolean isPublic = !action.resource().toString().contains("=secret");
        return switch (caller.principal().name()) {
            case "admin" -> true;
            case "stranger" -> false;
            case "viewer" -> isPublic && action.operation() == Authorizer.Operation.DESCRIBE;
            default -> isPublic || !hidesSecrets;
        };
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
        cluster.useAuthorizer(StatusAuthorizationTest::allows);
        cluster.createTopic("open", 1);
        cluster.createTopic("secret", 1);
        cluster.createTopic("secret-deleted", 1);
        cluster.deleteTopic("secret-deleted");
        cluster.awaitMetadataSync();
        var client = new TestApiClient(cluster.channel(1));
        client.append(topic("open"), TestApiClient.batch("a", "b", "c"));
        client.append(topic("secret"), TestApiClient.batch("a", "b", "c", "d", "e"));
        for (var group : List.of("billing", "secret-group")) {
            var commit = CommitOffsetsRequest.newBuilder().setGroup(group);
            commit.addOffsetsBuilder().setTopic(topic("open")).setOffset(1);
            commit.addOffsetsBuilder().setTopic(topic("secret")).setOffset(1);
            GroupServiceGrpc.newBlockingStub(cluster.channel(1)).commitOffsets(commit.build());
        }
        var noBalance =
                AlterConfigsRequest.newBuilder()
                        .putSet(ConfigKeys.REPLICA_BALANCE_ON_JOIN_ENABLE.name(), "false");
        noBalance.getScopeBuilder().setCluster(true);
        client.admin().alterConfigs(noBalance.build());
        cluster.startObserver(4);
        cluster.startObserver(5);
        cluster.stop(5);
        cluster.awaitMetadataSync();
        internal =
                NettyChannelBuilder.forAddress("127.0.0.1", cluster.internalAddress(1).port())
                        .usePlaintext()
                        .build();
        peers = new PeerClient(_ -> Optional.of(internal));
    }

    @BeforeEach
    void hideSecrets() {
        hidesSecrets = true;
    }

    @AfterAll
    static void stop() {
        internal.shutdownNow();
        cluster.close();
    }

    private static ClusterStatusServiceGrpc.ClusterStatusServiceBlockingStub status(int node) {
        return ClusterStatusServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    private static ExplainServiceGrpc.ExplainServiceBlockingStub explain(int node) {
        return ExplainServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    /// provectus/kafka-ui issue 3872: a page lacked the topics that the user was authorized for.
    @Test
    void historyIsFilteredBeforePagingAndAfterCaching() {
        var newest =
                ListChangesRequest.newBuilder()
                        .setText(" topic ")
                        .setUserInitiatedOnly(true)
                        .setMax(1)
                        .build();
        hidesSecrets = false;
        assertThat(status(4).listChanges(newest).getChanges(0).getText())
                .endsWith("deleted topic secret-deleted");
        hidesSecrets = true;

        for (int node : List.of(1, 4)) {
            var change = status(node).listChanges(newest).getChanges(0);
            assertThat(change.getTopicsList()).containsExactly("open");
            assertThat(change.getAuthor().getHost()).isEqualTo("127.0.0.1");
            assertThat(status(node).listChanges(ListChangesRequest.getDefaultInstance()).toString())
                    .doesNotContain("secret");
        }
    }

    /// provectus/kafka-ui issue 1452: an account with access to only some topics got an error.
    @Test
    void groupsAreReportedWithTheLagOfVisibleTopicsOnly() {
        var progress =
                status(2)
                        .describeGroupProgress(
                                DescribeGroupProgressRequest.newBuilder()
                                        .setGroup("billing")
                                        .build());
        var search = SearchGroupsRequest.newBuilder();

        assertThat(progress.toString()).doesNotContain("secret");
        assertThat(progress.getGroup().getLag()).isEqualTo(2);
        assertThat(progress.getSamplesList()).isEmpty();
        assertThat(status(2).searchGroups(search.build()).getGroupsList())
                .extracting(GroupRow::getGroup)
                .containsExactly("billing");
        assertThat(status(2).searchGroups(search.setNameContains("secret").build()).getMatches())
                .isZero();
        for (int node = 1; node <= 4; node++) {
            var explained =
                    explain(node)
                            .explainGroup(
                                    ExplainGroupRequest.newBuilder().setGroup("billing").build());
            assertThat(explained.toString()).contains("open-0 (2)").doesNotContain("secret");
            assertThat(explained.getGroup().getPartitionsCount()).isOne();
        }
    }

    @Test
    void explanationIsTheSameOnEveryNode() {
        var partition = ExplainPartitionRequest.newBuilder().setTopic(topic("open")).build();
        var record = ExplainRecordRequest.newBuilder().setTopic(topic("open")).setOffset(1).build();
        int leader = explain(4).explainPartition(partition).getPartition().getLeader();

        assertThat(stableText(explain(4).explainPartition(partition)))
                .isEqualTo(stableText(explain(leader).explainPartition(partition)));
        assertThat(stableText(explain(4).explainRecord(record)))
                .contains("record_count: 3")
                .isEqualTo(stableText(explain(leader).explainRecord(record)));
    }

    /// Omits the fields that change with time.
    private static String stableText(Object response) {
        return response.toString()
                .replaceAll(
                        " *(lag_ms|duration_ms|metadata_offset|cause|durable_end_offset): .*\n",
                        "");
    }

    @Test
    void deletionPlanCountsHiddenPartitionsWithoutListingThem() {
        var request =
                AlterConfigsRequest.newBuilder().putSet("retention.ms", "1").setValidateOnly(true);
        request.getScopeBuilder().setCluster(true);

        var plan =
                new TestApiClient(cluster.channel(4))
                        .admin()
                        .alterConfigs(request.build())
                        .getDeletionPlan();

        assertThat(plan.getTotalPartitions()).isEqualTo(plan.getPartitionsCount() + 1);
        assertThat(plan.toString()).contains("open").doesNotContain("secret");
    }

    @Test
    void decommissionPlanCountsHiddenPartitionsWithoutListingThem() {
        var request = DecommissionNodeRequest.newBuilder().setNodeId(1).setValidateOnly(true);

        var response =
                ReassignmentServiceGrpc.newBlockingStub(cluster.channel(2))
                        .decommissionNode(request.build());

        assertThat(response.getPlan().getTotalPartitions())
                .isEqualTo(response.getPlan().getPartitionsCount() + 1);
        assertThat(response.toString()).doesNotContain("secret");
    }

    @Test
    void hiddenReassignmentCountsTowardsTheProgressWithoutBeingListed() {
        var reassignments = ReassignmentServiceGrpc.newBlockingStub(cluster.channel(1));
        var request = ReassignPartitionsRequest.newBuilder();
        request.addPartitionsBuilder()
                .setTopic(topic("secret"))
                .addAllTargetReplicas(List.of(1, 2, 5));
        hidesSecrets = false;
        reassignments.reassignPartitions(request.build());
        hidesSecrets = true;

        var list = reassignments.listReassignments(ListReassignmentsRequest.getDefaultInstance());
        reassignments.cancelReassignments(
                CancelReassignmentsRequest.newBuilder().setAll(true).build());
        cluster.awaitMetadataSync();

        assertThat(list.getProgress().getTotalPartitions()).isOne();
        assertThat(list.getReassignmentsList()).isEmpty();
    }

    @Test
    void unfilteredStateOfANodeRequiresPermissionForAllTopics() {
        List<Function<RequestContext, CompletableFuture<?>>> calls =
                List.of(
                        caller -> NodeStatusCodec.callReport(peers, 1, caller, Long.MAX_VALUE),
                        caller -> NodeStatusCodec.callTimestamps(peers, 1, caller, List.of()),
                        caller -> NodeUsageCodec.call(peers, 1, caller, Set.of()),
                        caller -> NodeStorageCodec.callEstimate(peers, 1, caller, List.of()));

        for (var call : calls) {
            assertDenied(call.apply(VIEWER));
            call.apply(ADMIN).join();
            call.apply(RequestContext.ofNode(2)).join();
        }
        var ping = NodeStatusServiceGrpc.getPingMethod();
        assertDenied(
                peers.call(
                        1, STRANGER, ping, PingRequest.getDefaultInstance(), response -> response));
    }

    @Test
    void quarantineIsListedReadAndDiscardedOnlyForAuthorizedPrincipals() throws IOException {
        hidesSecrets = false;
        var metadata = new TestApiClient(cluster.channel(1)).metadata();
        var topicIds = new ArrayList<>(List.of(UUID.randomUUID()));
        for (var name : List.of("open", "secret")) {
            var describe = DescribeTopicRequest.newBuilder().setTopic(topic(name)).build();
            topicIds.add(TopicRefs.id(metadata.describeTopic(describe).getTopic().getId()));
        }
        hidesSecrets = true;
        for (var id : topicIds) {
            var name = new TopicIdPartition(id, 0).directoryName() + ".1.removed";
            Files.createDirectory(cluster.config(1).dataDir().resolve(name));
        }
        var start = QuarantineCodec.cursor("");

        assertDenied(QuarantineCodec.callList(peers, 1, STRANGER));
        assertThat(QuarantineCodec.callList(peers, 1, VIEWER).join().entries())
                .extracting(QuarantineListing.Entry::topic)
                .containsExactlyInAnyOrder("", "open");
        var entries = QuarantineCodec.callList(peers, 1, ADMIN).join().entries();
        assertThat(entries).hasSize(3);
        for (var entry : entries) {
            var read = QuarantineCodec.callRead(peers, 1, VIEWER, entry.id(), start);
            if (entry.topic().equals("secret")) {
                assertThatThrownBy(read::join).hasMessageContaining("matches no quarantine entry");
            } else {
                assertDenied(read);
            }
            assertDenied(QuarantineCodec.callDiscard(peers, 1, VIEWER, entry.id()));
            QuarantineCodec.callRead(peers, 1, ADMIN, entry.id(), start).join();
            QuarantineCodec.callDiscard(peers, 1, ADMIN, entry.id()).join();
        }
        assertThat(QuarantineCodec.callList(peers, 1, ADMIN).join().entries()).isEmpty();
    }

    @Test
    void replicaOfHiddenTopicCannotBeScanned() {
        hidesSecrets = false;
        var describe = DescribeTopicRequest.newBuilder().setTopic(topic("secret")).build();
        var id =
                TopicRefs.id(
                        new TestApiClient(cluster.channel(1))
                                .metadata()
                                .describeTopic(describe)
                                .getTopic()
                                .getId());
        hidesSecrets = true;

        var replica =
                new RemoteReplicaSalvage(
                        peers, 1, new TopicIdPartition(id, 0), TestCallers.ANONYMOUS);

        assertThatThrownBy(replica.scan()::join)
                .cause()
                .hasMessage(new ApiException(TopicErrors.unknown(id)).getMessage());
    }

    private static void assertDenied(CompletableFuture<?> call) {
        assertThatThrownBy(call::join)
                .cause()
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(e.error().reason()).isEqualTo(ErrorReason.ACL_DENIED));
    }
}

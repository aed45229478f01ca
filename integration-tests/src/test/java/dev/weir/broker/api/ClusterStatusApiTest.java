// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.ProtocolMessageEnum;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.DescribeGroupProgressRequest;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.GroupFilter;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupOrder;
import dev.weir.api.v1.GroupRow;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.api.v1.SearchTopicsRequest;
import dev.weir.api.v1.TopicFilter;
import dev.weir.api.v1.TopicOrder;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.TopicRow;
import dev.weir.broker.TestCluster;
import dev.weir.broker.operations.diagnostics.status.GroupSearch;
import dev.weir.broker.operations.diagnostics.status.TopicSearch;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Tests that each of three nodes reports the status of the whole cluster through the gRPC cluster
/// status service.
class ClusterStatusApiTest {

    private static final int RECORDS = 30;

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
        for (var name : new String[] {"orders", "payments", "gone"}) {
            cluster.createTopic(name, 3);
        }
        cluster.deleteTopic("gone");
        cluster.awaitMetadataSync();
        for (int partition = 0; partition < 3; partition++) {
            var records = RecordSet.newBuilder();
            for (int i = 0; i < RECORDS / 3; i++) {
                records.addRecords(
                        NewRecord.newBuilder().setValue(ByteString.copyFromUtf8("a value")));
            }
            ProduceServiceGrpc.newBlockingStub(cluster.channel(1))
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(topic("orders"))
                                    .setPartition(partition)
                                    .setRecords(records)
                                    .build());
        }
        GroupServiceGrpc.newBlockingStub(cluster.channel(2))
                .commitOffsets(
                        CommitOffsetsRequest.newBuilder()
                                .setGroup("billing")
                                .addOffsets(
                                        GroupOffset.newBuilder()
                                                .setTopic(topic("orders"))
                                                .setPartition(1)
                                                .setOffset(4))
                                .build());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TopicRef topic(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    private static ClusterStatusServiceGrpc.ClusterStatusServiceBlockingStub statusStub(int node) {
        return ClusterStatusServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    /// Repeats a query until its response meets the condition, because the cluster status may be a
    /// few seconds old.
    private static <T> T awaitResponse(Supplier<T> query, Predicate<T> condition) {
        return await("the cluster status").until(query::get, condition);
    }

    @Test
    void everyNodeReportsAllThreeNodes() {
        for (int node = 1; node <= 3; node++) {
            var stub = statusStub(node);
            var response =
                    awaitResponse(
                            () -> stub.describeNodes(DescribeNodesRequest.getDefaultInstance()),
                            each ->
                                    each.getNodesList().stream()
                                                    .filter(
                                                            one ->
                                                                    one.getDirectoriesCount() == 1
                                                                            && one.getDirectories(0)
                                                                                            .getTotalBytes()
                                                                                    > 0
                                                                            && one.getSafeToStop())
                                                    .count()
                                            == 3);

            assertThat(response.getNodesList())
                    .allMatch(each -> each.getServing() && each.getVoter() && each.getSafeToStop())
                    .allMatch(each -> each.getDirectories(0).getTotalBytes() > 0)
                    .filteredOn(each -> each.getController())
                    .hasSize(1);
        }
        var explain = ExplainServiceGrpc.newBlockingStub(cluster.channel(3));
        awaitResponse(
                () -> explain.explainCluster(ExplainClusterRequest.getDefaultInstance()),
                health -> health.getDetail().contains("3 nodes are serving"));
    }

    @Test
    void searchesSortsAndPagesTopics() {
        var all =
                awaitResponse(
                        () -> statusStub(2).searchTopics(SearchTopicsRequest.getDefaultInstance()),
                        each -> each.getTopicsCount() == 2 && each.getTopics(0).getSizeBytes() > 0);

        assertThat(all.getTopicsList())
                .extracting(TopicRow::getName)
                .containsExactly("orders", "payments");
        assertThat(all.getTotalTopics()).isEqualTo(2);
        assertThat(all.getTotalPartitions()).isEqualTo(6);
        var second =
                statusStub(2)
                        .searchTopics(
                                SearchTopicsRequest.newBuilder()
                                        .setOrder(TopicOrder.TOPIC_ORDER_NAME)
                                        .setAscending(true)
                                        .setSkip(1)
                                        .setMax(1)
                                        .build());
        assertThat(second.getTopicsList())
                .extracting(TopicRow::getName)
                .containsExactly("payments");
        assertThat(second.getMatches()).isEqualTo(2);
    }

    @Test
    void groupLagIsUncommittedRecords() {
        var billing =
                awaitResponse(
                                () ->
                                        statusStub(3)
                                                .searchGroups(
                                                        SearchGroupsRequest.newBuilder()
                                                                .setNameContains("ORDERS")
                                                                .build()),
                                each ->
                                        each.getGroupsCount() == 1
                                                && each.getGroups(0).getLag() > 0)
                        .getGroups(0);

        assertThat(billing)
                .returns("billing", GroupRow::getGroup)
                .returns(6L, GroupRow::getLag)
                .returns(0, GroupRow::getMembers);
        assertThat(billing.getLagMs()).isPositive();
        var progress =
                statusStub(1)
                        .describeGroupProgress(
                                DescribeGroupProgressRequest.newBuilder()
                                        .setGroup("billing")
                                        .build());
        assertThat(progress.getPartitionsList())
                .singleElement()
                .satisfies(
                        each -> {
                            assertThat(each.getPartition()).isOne();
                            assertThat(each.getCommittedOffset()).isEqualTo(4);
                        });
    }

    @Test
    void historyRecordsWhoDeletedTopic() {
        var changes =
                statusStub(2)
                        .listChanges(
                                ListChangesRequest.newBuilder()
                                        .setText("deleted")
                                        .setUserInitiatedOnly(true)
                                        .build())
                        .getChangesList();

        assertThat(changes)
                .singleElement()
                .satisfies(
                        change -> {
                            assertThat(change.getText()).endsWith("deleted topic gone");
                            assertThat(change.getAuthor().getHost()).isEqualTo("127.0.0.1");
                            assertThat(change.getAuthor().getProtocol()).isEqualTo("grpc");
                        });
    }

    @Test
    void protoEnumsMatchOrderOfServiceEnums() {
        assertSame(TopicFilter.values(), TopicSearch.Filter.values());
        assertSame(TopicOrder.values(), TopicSearch.Order.values());
        assertSame(GroupFilter.values(), GroupSearch.Filter.values());
        assertSame(GroupOrder.values(), GroupSearch.Order.values());
    }

    private static void assertSame(ProtocolMessageEnum[] protoValues, Enum<?>[] serviceValues) {
        // Protobuf adds UNRECOGNIZED as the last value.
        assertThat(protoValues).hasSize(serviceValues.length + 1);
        IntStream.range(1, serviceValues.length)
                .forEach(
                        i ->
                                assertThat(protoValues[i].toString())
                                        .endsWith("_" + serviceValues[i].name()));
    }
}

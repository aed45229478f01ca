// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Tests request forwarding on three nodes. Each partition has one replica, and requests are sent
/// to a node that does not host it.
class RequestForwardingTest {

    private static final int PARTITIONS = 3;

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static TopicRef topic;

    /// A partition, its leader, and a client of another node.
    private record RemotePartition(int partition, int leader, TestApiClient nonLeader) {}

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        topic = topic("elsewhere");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TopicRef topic(String name) {
        var request =
                CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(PARTITIONS)
                        .setReplicationFactor(1);
        var created = client(1).admin().createTopic(request.build());
        for (int node = 1; node <= 3; node++) {
            describe(node, TestApiClient.topic(name), created.getMetadataOffset());
        }
        return TestApiClient.topic(name);
    }

    private static TopicDescription describe(int node, TopicRef topicRef, long minMetadataOffset) {
        var request =
                DescribeTopicRequest.newBuilder()
                        .setTopic(topicRef)
                        .setMinMetadataOffset(minMetadataOffset);
        return client(node).metadata().describeTopic(request.build()).getTopic();
    }

    private static TestApiClient client(int node) {
        return new TestApiClient(cluster.channel(node));
    }

    private static List<RemotePartition> remotePartitions(TopicRef topicRef) {
        var description = describe(1, topicRef, 0);
        var all = new ArrayList<RemotePartition>();
        for (var partition : description.getPartitionsList()) {
            int leader = partition.getLeader();
            all.add(
                    new RemotePartition(
                            partition.getPartition(), leader, client(leader == 1 ? 2 : 1)));
        }
        return all;
    }

    private static ProduceRequest request(long id, int partition, ByteBuffer batch) {
        return TestApiClient.request(id, topic, batch).toBuilder().setPartition(partition).build();
    }

    @Test
    void producesReadsAndListsOffsetsThroughNonLeader() {
        var ownTopic = topic("round");
        for (var remote : remotePartitions(ownTopic)) {
            var receipt =
                    remote.nonLeader
                            .produce()
                            .append(
                                    AppendRequest.newBuilder()
                                            .setTopic(ownTopic)
                                            .setPartition(remote.partition)
                                            .setRecords(TestApiClient.records("a", "b"))
                                            .build())
                            .getReceipts(0);
            var read =
                    remote.nonLeader
                            .fetch()
                            .read(
                                    ReadRequest.newBuilder()
                                            .setTopic(ownTopic)
                                            .setPartition(remote.partition)
                                            .setLeaderEpoch(receipt.getLeaderEpoch())
                                            .setStart(StartPosition.newBuilder().setEarliest(true))
                                            .build());
            var end =
                    remote.nonLeader
                            .fetch()
                            .listOffsets(
                                    ListOffsetsRequest.newBuilder()
                                            .setTopic(ownTopic)
                                            .setPartition(remote.partition)
                                            .setPosition(StartPosition.newBuilder().setLatest(true))
                                            .build());

            assertThat(receipt.getReplicasList()).containsExactly(remote.leader);
            assertThat(read.getRecordsList())
                    .extracting(record -> record.getValue().toStringUtf8())
                    .containsExactly("a", "b");
            assertThat(end.getOffset()).isEqualTo(2);
        }
    }

    @Test
    void anyNodeReportsSizesOfAllReplicas() {
        var ownTopic = topic("sizes");
        var written = new TreeMap<Integer, Integer>();
        for (var remote : remotePartitions(ownTopic)) {
            var records = TestApiClient.records("a".repeat(1_000 * (remote.partition + 1)));
            remote.nonLeader
                    .produce()
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(ownTopic)
                                    .setPartition(remote.partition)
                                    .setRecords(records)
                                    .build());
            written.put(remote.partition, remote.leader);
        }
        var request = DescribeReplicasRequest.newBuilder().setTopic(ownTopic).build();
        for (int node = 1; node <= 3; node++) {
            var response = client(node).metadata().describeReplicas(request);

            assertThat(response.getUnresponsiveNodesList()).isEmpty();
            assertThat(response.getReplicasList())
                    .hasSize(PARTITIONS)
                    .allSatisfy(
                            replica -> {
                                var bytes = 1_000L * (replica.getPartition() + 1);
                                assertThat(replica.getNodeId())
                                        .isEqualTo(written.get(replica.getPartition()));
                                assertThat(replica.getSizeBytes()).isBetween(bytes, bytes + 200);
                                assertThat(replica.getBytesPerSecond())
                                        .isEqualTo(replica.getSizeBytes() / 60);
                                assertThat(replica.getLastWriteMs())
                                        .isBetween(
                                                System.currentTimeMillis() - 60_000,
                                                System.currentTimeMillis());
                            });
        }
    }

    @Test
    void forwardedReadWaitsForFirstRecord() throws Exception {
        var ownTopic = topic("wait");
        var remote = remotePartitions(ownTopic).getFirst();
        var waiting =
                FetchServiceGrpc.newFutureStub(remote.nonLeader.channel())
                        .read(
                                ReadRequest.newBuilder()
                                        .setTopic(ownTopic)
                                        .setPartition(remote.partition)
                                        .setMaxWaitMs(20_000)
                                        .setStart(StartPosition.newBuilder().setEarliest(true))
                                        .build());

        remote.nonLeader
                .produce()
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(ownTopic)
                                .setPartition(remote.partition)
                                .setRecords(TestApiClient.records("came"))
                                .build());

        assertThat(waiting.get(20, TimeUnit.SECONDS).getRecords(0).getValue().toStringUtf8())
                .isEqualTo("came");
    }

    @Test
    void oneStreamProducesToAllLeadersAndGetsCreditBack() {
        var stream =
                RecordedStream.<ProduceRequest, ProduceResponse>open(
                        ProduceServiceGrpc.newStub(cluster.channel(1))::produce);
        long outstandingCredit = 0;
        for (int i = 0; i < 15; i++) {
            var request =
                    request(
                            i + 1,
                            i % PARTITIONS,
                            TestApiClient.sequenced(77, 0, i / PARTITIONS, "v" + i));
            if (i == 0) {
                request = request.toBuilder().setAcks(Acks.ACKS_LEADER).build();
            }
            outstandingCredit += request.getSerializedSize();
            stream.send(request);
        }

        for (int i = 0; i < 15; i++) {
            var response = stream.next();
            assertThat(response.hasError()).as("%s", response).isFalse();
            outstandingCredit -= response.getCreditBytes();
        }
        stream.complete();
        stream.awaitCompletion();
        assertThat(outstandingCredit).isZero();
    }

    @Test
    void acksNoneReturnsCredit() {
        var remote = remotePartitions(topic).get(2);
        var stream =
                RecordedStream.<ProduceRequest, ProduceResponse>open(
                        ProduceServiceGrpc.newStub(remote.nonLeader.channel())::produce);
        var request =
                request(1, remote.partition, batch("silent")).toBuilder()
                        .setAcks(Acks.ACKS_NONE)
                        .build();

        stream.send(request);

        var response = stream.next();
        assertThat(response.getRequestId()).isZero();
        assertThat(response.getCreditBytes()).isEqualTo(request.getSerializedSize());
    }

    @Test
    void keyedRecordsReachAllPartitionsOnAnyLeader() {
        var ownTopic = topic("keys");
        var records = RecordSet.newBuilder();
        for (int i = 0; i < 30; i++) {
            records.addRecords(
                    NewRecord.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + i))
                            .setValue(ByteString.copyFromUtf8("v" + i)));
        }

        var response =
                client(1)
                        .produce()
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(ownTopic)
                                        .setRecords(records)
                                        .build());

        assertThat(response.getReceiptsCount()).isEqualTo(PARTITIONS);
        assertThat(response.getPositionsCount()).isEqualTo(30);
    }

    @Test
    void requestWithLeaderEpochIsRejectedWithLeaderHint() {
        var remote = remotePartitions(topic).get(1);

        var rejection =
                rejection(
                        () ->
                                remote.nonLeader
                                        .produce()
                                        .append(
                                                AppendRequest.newBuilder()
                                                        .setTopic(topic)
                                                        .setPartition(remote.partition)
                                                        .setLeaderEpoch(0)
                                                        .setRecords(TestApiClient.records("v"))
                                                        .build()));

        assertThat(rejection.reason()).isEqualTo(ErrorReason.NOT_LEADER);
        assertThat(rejection.metadata("leader_hint")).isEqualTo(String.valueOf(remote.leader));
        assertThat(rejection.metadata("epoch")).isEqualTo("0");
    }

    @Test
    void forwardedRequestIsNotForwardedAgain() {
        var remote = remotePartitions(topic).get(1);
        int nonLeader = remote.leader == 1 ? 2 : 1;
        var internal = internal(nonLeader);
        try {
            var append =
                    AppendRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(remote.partition)
                            .setRecords(TestApiClient.records("v"))
                            .build();
            var read =
                    ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(remote.partition)
                            .setStart(StartPosition.newBuilder().setEarliest(true))
                            .build();

            var produced = rejection(() -> new TestApiClient(internal).produce().append(append));
            var fetched = rejection(() -> new TestApiClient(internal).fetch().read(read));

            assertThat(produced.reason()).isEqualTo(ErrorReason.NOT_LEADER);
            assertThat(produced.metadata("leader_hint")).isEqualTo(String.valueOf(remote.leader));
            assertThat(fetched.reason()).isEqualTo(ErrorReason.NOT_LEADER);
        } finally {
            internal.shutdownNow();
        }
    }

    private static ManagedChannel internal(int node) {
        var address = cluster.internalAddress(node);
        return NettyChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .build();
    }

    @Test
    void oneFetchStreamReadsFromAllLeaders() {
        var ownTopic = topic("fetched");
        for (var remote : remotePartitions(ownTopic)) {
            remote.nonLeader
                    .produce()
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(ownTopic)
                                    .setPartition(remote.partition)
                                    .setRecordBatch(
                                            ByteString.copyFrom(batch("p" + remote.partition)))
                                    .build());
        }
        var stream =
                RecordedStream.<FetchRequest, FetchResponse>open(
                        FetchServiceGrpc.newStub(cluster.channel(1))::fetch);

        for (int p = 0; p < PARTITIONS; p++) {
            stream.send(
                    FetchRequest.newBuilder()
                            .setSubscribe(
                                    Subscribe.newBuilder()
                                            .setSubscriptionId(10 + p)
                                            .setTopic(ownTopic)
                                            .setPartition(p)
                                            .setStart(StartPosition.newBuilder().setEarliest(true)))
                            .build());
        }
        stream.send(FetchRequest.newBuilder().setGrantBytes(1_000_000).build());

        var initialResponses = new ArrayList<Integer>();
        var pushes = new ArrayList<Integer>();
        while (pushes.size() < PARTITIONS) {
            var response = stream.next();
            assertThat(response.hasError()).as("%s", response).isFalse();
            if (response.getRecordBatches().isEmpty()) {
                assertThat(response.hasStartOffset()).isTrue();
                assertThat(response.getHighWatermark()).isEqualTo(1);
                initialResponses.add(response.getSubscriptionId());
            } else {
                pushes.add(response.getSubscriptionId());
            }
        }
        assertThat(initialResponses).containsExactlyInAnyOrder(10, 11, 12);
        assertThat(pushes).containsExactlyInAnyOrder(10, 11, 12);
    }

    @Test
    void forwardedFetchPushesNothingWithoutCredit() {
        var remote = remotePartitions(topic).get(1);
        remote.nonLeader
                .produce()
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .setPartition(remote.partition)
                                .setRecordBatch(ByteString.copyFrom(batch("held")))
                                .build());
        var stream =
                RecordedStream.<FetchRequest, FetchResponse>open(
                        FetchServiceGrpc.newStub(remote.nonLeader.channel())::fetch);
        stream.send(
                FetchRequest.newBuilder()
                        .setSubscribe(
                                Subscribe.newBuilder()
                                        .setSubscriptionId(1)
                                        .setTopic(topic)
                                        .setPartition(remote.partition)
                                        .setStart(StartPosition.newBuilder().setEarliest(true)))
                        .build());
        assertThat(stream.next().hasStartOffset()).isTrue();
        // Responses are ordered, so a batch pushed without credit would arrive before the response
        // to this request.
        stream.send(subscribeTo(2, 99));
        assertThat(stream.next().getSubscriptionId()).isEqualTo(2);

        stream.send(FetchRequest.newBuilder().setGrantBytes(1).build());

        assertThat(stream.next().getRecordBatches().isEmpty()).isFalse();
    }

    private static FetchRequest subscribeTo(int id, int partition) {
        return FetchRequest.newBuilder()
                .setSubscribe(
                        Subscribe.newBuilder()
                                .setSubscriptionId(id)
                                .setTopic(topic)
                                .setPartition(partition)
                                .setStart(StartPosition.newBuilder().setEarliest(true)))
                .build();
    }

    @Test
    void leaderErrorIsForwardedWithDetails() {
        var remote = remotePartitions(topic).get(1);

        var rejection =
                rejection(
                        () ->
                                remote.nonLeader
                                        .fetch()
                                        .read(
                                                ReadRequest.newBuilder()
                                                        .setTopic(topic)
                                                        .setPartition(remote.partition)
                                                        .setStart(
                                                                StartPosition.newBuilder()
                                                                        .setOffset(1_000_000))
                                                        .build()));

        assertThat(rejection.reason()).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(rejection.status().getCode()).isEqualTo(Status.Code.OUT_OF_RANGE.value());
        assertThat(rejection.metadata("log_start")).isEqualTo("0");
    }
}

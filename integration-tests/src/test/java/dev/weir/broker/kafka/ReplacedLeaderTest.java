// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.Sequence;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/// Tests that a node reports an offset or a sequence number beyond its log only if it is still the
/// partition leader. If it has been replaced without knowing it, the new leader may have the
/// records.
///
/// Node 1 is the only voter. Node 2 leads the partition at first, and reaches node 1 through a
/// proxy that the test can block.
@Tag("long")
class ReplacedLeaderTest {

    private static final String TOPIC = "replaced";

    private final int voterPort = FreePorts.next();
    private final TcpProxy toVoter = TcpProxy.to(voterPort);
    private TestCluster cluster;
    private WeirClient client;

    @BeforeEach
    void start(@TempDir Path directory) {
        var addresses =
                Map.of(
                        "internal.listen.address",
                        "127.0.0.1:" + voterPort,
                        "internal.advertised.address",
                        toVoter.address());
        cluster = TestCluster.builder(directory).settings(addresses).start();
        cluster.startObserver(2, Map.of("cluster.bootstrap", toVoter.address()));
        client = WeirClient.connect(cluster.member(1).address());
    }

    @AfterEach
    void stop() {
        toVoter.release();
        client.close();
        cluster.close();
        toVoter.close();
    }

    /// Node 2 can send nothing to node 1, which still reaches node 2. As after a pause, no broken
    /// replication session tells node 2 that it has been replaced. Reported in kafkajs #1119,
    /// ruby-kafka #933.
    @Test
    void doesNotReportOffsetOfSuccessorAsOutOfRange() throws Exception {
        createTopic(1, List.of(2, 1));
        awaitOutOfRange(2);

        toVoter.holdAfter(0);
        await("node 1 is elected").until(() -> leader().equals(OptionalInt.of(1)));
        KafkaClientTestUtils.produce(cluster.member(1).address(), TOPIC, 3, Map.of());

        assertThat(fetch(2, 2)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThatThrownBy(() -> read(2, 2))
                .extracting(failure -> Status.fromThrowable(failure).getCode())
                .isNotEqualTo(Status.Code.OUT_OF_RANGE);

        toVoter.release();
        await("node 2 forwards the read")
                .ignoreExceptions()
                .until(() -> read(2, 2).getRecords(0).getOffset() == 2);
    }

    /// Producer 7 wrote to both leaders, and producer 8 only to the new one.
    @Test
    void doesNotReportSequencesOfSuccessorAsMissing() {
        createTopic(1, List.of(2, 1));
        append(2, 7, 0);
        await("a gap is reported").until(() -> rejection(2, 7, 2).equals("OUT_OF_ORDER_SEQUENCE"));
        await("an unknown producer is reported")
                .until(() -> rejection(2, 8, 1).equals("UNKNOWN_PRODUCER_ID"));

        toVoter.holdAfter(0);
        await("node 1 is elected").until(() -> leader().equals(OptionalInt.of(1)));
        append(1, 7, 1);
        append(1, 8, 0);

        assertThat(rejection(2, 7, 2)).isEqualTo("NOT_LEADER");
        assertThat(rejection(2, 8, 1)).isEqualTo("NOT_LEADER");
    }

    @Test
    void followerServesAClientWithoutARackButLeavesUnknownOffsetsToTheLeader() {
        createTopic(2, List.of(2, 1));

        await("the follower serves the fetch").until(() -> fetch(1, 0) == Errors.NONE);

        assertThat(fetch(1, 100)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    /// The stopped replica becomes an eligible leader replica, and could be elected.
    @Test
    void reportsOutOfRangeWhileAReplicaIsDown() {
        cluster.startObserver(3);
        createTopic(2, List.of(2, 3));

        cluster.stop(3);

        awaitOutOfRange(2);
        await("the forwarded read is out of range").untilAsserted(() -> assertReadOutOfRange(1));
    }

    @Test
    void reportsOutOfRangeWithoutAController() {
        cluster.startObserver(3);
        createTopic(2, List.of(2, 3));

        cluster.stop(1);

        awaitOutOfRange(2);
    }

    private void createTopic(int minIsr, List<Integer> replicas) {
        var configs = Map.of("min.insync.replicas", String.valueOf(minIsr));
        client.admin().createTopic(new NewTopic(TOPIC, 0, 0, configs, List.of(replicas)), false);
        cluster.awaitMetadataSync();
    }

    private OptionalInt leader() {
        return AdminResults.leader(client.admin().describeTopic(TOPIC).getTopic().getPartitions(0));
    }

    /// Retries, because a query can time out on a busy machine.
    private void awaitOutOfRange(int node) {
        await("the fetch is out of range")
                .until(() -> fetch(node, 100) == Errors.OFFSET_OUT_OF_RANGE);
        await("the read is out of range").untilAsserted(() -> assertReadOutOfRange(node));
    }

    private void assertReadOutOfRange(int node) {
        assertThatThrownBy(() -> read(node, 100))
                .extracting(failure -> Status.fromThrowable(failure).getCode())
                .isEqualTo(Status.Code.OUT_OF_RANGE);
    }

    private Errors fetch(int node, long offset) {
        try (var raw = new RawKafkaClient(cluster.node(node).port())) {
            var request = RecordRequestFactory.fetch(TOPIC, 0, offset);
            var response = raw.call(KafkaApi.FETCH, 12, request, new FetchResponseData());
            var partition = response.responses().getFirst().partitions().getFirst();
            return Errors.forCode(partition.errorCode());
        }
    }

    private String rejection(int node, long producerId, int sequence) {
        var failure =
                catchThrowableOfType(
                        StatusRuntimeException.class, () -> append(node, producerId, sequence));
        return ClientException.Rejected.of(StatusProto.fromThrowable(failure)).reason();
    }

    private void append(int node, long producerId, int sequence) {
        var records =
                RecordSet.newBuilder()
                        .addRecords(NewRecord.newBuilder().setValue(ByteString.copyFromUtf8("v")))
                        .setSequence(
                                Sequence.newBuilder()
                                        .setProducerId(producerId)
                                        .setBaseSequence(sequence));
        var _ =
                ProduceServiceGrpc.newBlockingStub(cluster.channel(node))
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(TopicRef.newBuilder().setName(TOPIC))
                                        .setPartition(0)
                                        .setRecords(records)
                                        .build());
    }

    private ReadResponse read(int node, long offset) {
        return FetchServiceGrpc.newBlockingStub(cluster.channel(node))
                .withDeadlineAfter(3, TimeUnit.SECONDS)
                .read(
                        ReadRequest.newBuilder()
                                .setTopic(TopicRef.newBuilder().setName(TOPIC))
                                .setStart(StartPosition.newBuilder().setOffset(offset))
                                .build());
    }
}

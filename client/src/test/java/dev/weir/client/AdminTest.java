// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WatchMetadataResponse;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests the responses, errors and retries of [Admin] against fake services on an in-process
/// transport. The first bootstrap address is unreachable.
@Timeout(30)
class AdminTest {

    private final AtomicInteger createCalls = new AtomicInteger();
    private final AtomicInteger quorumCalls = new AtomicInteger();
    private final AtomicInteger watches = new AtomicInteger();
    private Server server;
    private WeirClient client;
    private Admin admin;

    @BeforeEach
    void start() throws Exception {
        server =
                InProcessServerBuilder.forName("node:1")
                        .addService(new FakeAdmin())
                        .addService(new FakeMetadata())
                        .build()
                        .start();
        var config =
                new ConnectionConfig(
                        List.of("nobody:1", "node:1"),
                        Duration.ofSeconds(5),
                        Duration.ofSeconds(20),
                        Duration.ofMillis(500),
                        LeaderRouting.DIRECT);
        client =
                WeirClient.withChannelFactory(
                        config, address -> InProcessChannelBuilder.forName(address).build());
        admin = client.admin();
    }

    @AfterEach
    void stop() {
        client.close();
        server.shutdownNow();
    }

    @Test
    void skipsUnreachableBootstrapAddress() {
        assertThat(admin.serverInfo().getClusterId()).isEqualTo("fake");
    }

    @Test
    void createTopicReturnsTypedDescription() {
        var response =
                admin.createTopic(
                        new NewTopic("t", 1, 0, Map.of("segment.bytes", "1048576")), false);
        var topic = response.getTopic();

        assertThat(AdminResults.hex(topic.getId())).isEqualTo("01020304");
        assertThat(response.getMetadataOffset()).isEqualTo(12);
        var partition = topic.getPartitions(0);
        assertThat(AdminResults.leader(partition)).hasValue(1);
        assertThat(AdminResults.highWatermark(partition)).isEqualTo(OptionalLong.of(10));
        assertThat(AdminResults.logStartOffset(partition)).isEmpty();
        assertThat(topic.getConfigsList())
                .containsExactly(
                        ConfigEntry.newBuilder()
                                .setName("segment.bytes")
                                .setValue("1048576")
                                .setSource(ConfigSource.CONFIG_SOURCE_TOPIC)
                                .setDefaultValue("268435456")
                                .setDynamic(true)
                                .build());
    }

    @Test
    void doesNotRetryMutationWithUnknownOutcome() {
        assertThatThrownBy(() -> admin.createTopic(NewTopic.of("cut", 1), false))
                .isInstanceOf(ClientException.OutcomeUnknown.class);
        assertThat(createCalls).hasValue(1);
    }

    @Test
    void retriesMutationThatWasNotApplied() {
        admin.createTopic(NewTopic.of("no-controller", 1), false);

        assertThat(createCalls).hasValue(3);
    }

    @Test
    void rejectionCarriesCodeReasonAndMetadata() {
        assertThatThrownBy(() -> admin.createTopic(NewTopic.of("exists", 1), false))
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(Status.Code.ALREADY_EXISTS);
                            assertThat(e.reason()).isEqualTo("TOPIC_EXISTS");
                            assertThat(e.metadata()).containsEntry("who", "fake");
                            assertThat(e.retryDelay()).isEmpty();
                        });
    }

    @Test
    void retriesQueryUntilItSucceeds() {
        var quorum = admin.describeQuorum();

        assertThat(quorumCalls).hasValue(3);
        assertThat(quorum.hasLeaderId()).isFalse();
        assertThat(quorum.getVotersList())
                .containsExactly(
                        QuorumVoter.newBuilder()
                                .setNodeId(1)
                                .setPeerId("p1")
                                .setAddress("h:1")
                                .build());
    }

    @Test
    void alterTopicReturnsWarnings() {
        var altered = admin.alterTopic("t", new TopicChange(4, Map.of(), List.of()), false);

        assertThat(altered.getWarningsList()).containsExactly("keys move");
    }

    @Test
    void watchResumesAfterDisconnect() {
        try (var watch = admin.watchMetadata(OptionalLong.empty())) {
            for (int offset = 1; offset <= 6; offset++) {
                assertThat(watch.next(Duration.ofSeconds(10)).orElseThrow().getMetadataOffset())
                        .isEqualTo(offset);
            }
            assertThat(watches).hasValueGreaterThan(1);
            assertThat(watch.next(Duration.ofMillis(1))).isEmpty();
        }
    }

    private static RuntimeException rejection(Status.Code code, String reason, long retryDelayMs) {
        return StatusProto.toStatusRuntimeException(FakeNode.status(code, reason, retryDelayMs));
    }

    private final class FakeAdmin extends AdminServiceGrpc.AdminServiceImplBase {

        @Override
        public void createTopic(
                CreateTopicRequest request, StreamObserver<CreateTopicResponse> observer) {
            int call = createCalls.incrementAndGet();
            if (request.getName().equals("no-controller") && call < 3) {
                observer.onError(rejection(Status.Code.UNAVAILABLE, "NO_CONTROLLER", 5));
                return;
            }
            switch (request.getName()) {
                case "cut" -> observer.onError(Status.UNAVAILABLE.asRuntimeException());
                case "exists" ->
                        observer.onError(rejection(Status.Code.ALREADY_EXISTS, "TOPIC_EXISTS", 0));
                default -> {
                    observer.onNext(
                            CreateTopicResponse.newBuilder()
                                    .setMetadataOffset(12)
                                    .setTopic(
                                            TopicDescription.newBuilder()
                                                    .setName(request.getName())
                                                    .setId(
                                                            com.google.protobuf.ByteString.copyFrom(
                                                                    new byte[] {1, 2, 3, 4}))
                                                    .addPartitions(
                                                            PartitionDescription.newBuilder()
                                                                    .setLeader(1)
                                                                    .setHighWatermark(10))
                                                    .addConfigs(
                                                            ConfigEntry.newBuilder()
                                                                    .setName("segment.bytes")
                                                                    .setValue("1048576")
                                                                    .setDefaultValue("268435456")
                                                                    .setSource(
                                                                            ConfigSource
                                                                                    .CONFIG_SOURCE_TOPIC)
                                                                    .setDynamic(true)))
                                    .build());
                    observer.onCompleted();
                }
            }
        }

        @Override
        public void alterTopic(
                AlterTopicRequest request, StreamObserver<AlterTopicResponse> observer) {
            observer.onNext(AlterTopicResponse.newBuilder().addWarnings("keys move").build());
            observer.onCompleted();
        }
    }

    private final class FakeMetadata extends MetadataServiceGrpc.MetadataServiceImplBase {

        @Override
        public void getServerInfo(
                GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> observer) {
            observer.onNext(GetServerInfoResponse.newBuilder().setClusterId("fake").build());
            observer.onCompleted();
        }

        @Override
        public void describeQuorum(
                DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> observer) {
            if (quorumCalls.incrementAndGet() < 3) {
                observer.onError(rejection(Status.Code.UNAVAILABLE, "NODE_NOT_READY", 1));
                return;
            }
            observer.onNext(
                    DescribeQuorumResponse.newBuilder()
                            .addVoters(
                                    QuorumVoter.newBuilder()
                                            .setNodeId(1)
                                            .setPeerId("p1")
                                            .setAddress("h:1"))
                            .build());
            observer.onCompleted();
        }

        @Override
        public void watchMetadata(
                WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> observer) {
            boolean isFirst = watches.incrementAndGet() == 1;
            for (long offset = request.getAfterOffset() + 1;
                    offset <= (isFirst ? 3 : 6);
                    offset++) {
                observer.onNext(
                        WatchMetadataResponse.newBuilder().setMetadataOffset(offset).build());
            }
            if (isFirst) {
                observer.onError(Status.UNAVAILABLE.asRuntimeException());
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse.EventCase;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.TopicRef;

import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests a broker that is not a voter of the metadata quorum, in a cluster with three voters.
@Tag("long")
class ObserverBrokerTest {

    private static final int OBSERVER = 4;

    @TempDir private Path directory;

    @Test
    void observerServesAndSwitchesVoterWhenOneStops() {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.startObserver(OBSERVER);

            // The observer forwards admin requests to the controller, and hosts replicas.
            var first = create(cluster, "before");
            assertThat(first.getTopic().getPartitions(0).getIsrList())
                    .containsExactlyInAnyOrder(1, 2, 3, OBSERVER);
            append(cluster, "before");

            // The metadata history is read from a voter.
            var metadata = MetadataServiceGrpc.newBlockingStub(cluster.channel(OBSERVER));
            var earlier =
                    metadata.getMetadata(
                            GetMetadataRequest.newBuilder()
                                    .setAtOffset(first.getMetadataOffset() - 1)
                                    .build());
            assertThat(earlier.getImage().getTopicsList()).isEmpty();
            assertThat(
                            metadata.describeQuorum(DescribeQuorumRequest.getDefaultInstance())
                                    .getVotersList())
                    .hasSize(3);

            assertVoterSendsOnlyMissedChanges(cluster);

            // The observer started with the first voter. When that voter stops, it switches to the
            // next.
            cluster.stop(1);
            assertThat(createWhileLeadersChange(cluster, "after"))
                    .isGreaterThan(first.getMetadataOffset());
            append(cluster, "after");
            assertThat(cluster.halts()).isEmpty();
        }
    }

    private static void assertVoterSendsOnlyMissedChanges(TestCluster cluster) {
        var address = cluster.internalAddress(2);
        var channel =
                ManagedChannelBuilder.forAddress(address.host(), address.port())
                        .usePlaintext()
                        .build();
        try {
            var voter =
                    MetadataFeedServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(60, TimeUnit.SECONDS);
            var request = FeedMetadataRequest.newBuilder().setNodeId(OBSERVER);
            request.setPosition(
                    voter.feedMetadata(request.build()).next().getQuorum().getPosition());
            create(cluster, "missed");
            cluster.awaitMetadataSync();

            var feed = voter.feedMetadata(request.setCanResume(true).build());

            assertThat(
                            Stream.generate(() -> feed.next().getEventCase())
                                    .filter(event -> event != EventCase.QUORUM)
                                    .limit(2))
                    .containsExactly(EventCase.RESUMED, EventCase.CHANGE);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Creates a topic during a controller failover. A request with an unknown outcome is retried,
    /// and `ALREADY_EXISTS` then counts as success.
    ///
    /// @return a metadata offset at which the topic exists
    private static long createWhileLeadersChange(TestCluster cluster, String name) {
        return await("topic " + name + " is created")
                .pollInterval(Duration.ofMillis(100))
                .until(() -> tryCreate(cluster, name), OptionalLong::isPresent)
                .getAsLong();
    }

    private static OptionalLong tryCreate(TestCluster cluster, String name) {
        try {
            return OptionalLong.of(create(cluster, name).getMetadataOffset());
        } catch (StatusRuntimeException e) {
            return switch (e.getStatus().getCode()) {
                case ALREADY_EXISTS ->
                        OptionalLong.of(
                                MetadataServiceGrpc.newBlockingStub(cluster.channel(OBSERVER))
                                        .listTopics(ListTopicsRequest.getDefaultInstance())
                                        .getMetadataOffset());
                case ABORTED, UNAVAILABLE -> OptionalLong.empty();
                default -> throw e;
            };
        }
    }

    private static CreateTopicResponse create(TestCluster cluster, String name) {
        int replicas = name.equals("before") ? 4 : 3;
        return AdminServiceGrpc.newBlockingStub(cluster.channel(OBSERVER))
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(1)
                                .setReplicationFactor(replicas)
                                .build());
    }

    private static void append(TestCluster cluster, String topic) {
        var record = NewRecord.newBuilder().setValue(ByteString.copyFromUtf8("v"));
        var appended =
                ProduceServiceGrpc.newBlockingStub(cluster.channel(OBSERVER))
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(TopicRef.newBuilder().setName(topic))
                                        .setPartition(0)
                                        .setRecords(RecordSet.newBuilder().addRecords(record))
                                        .build());
        assertThat(appended.getReceipts(0).getDurableReplicasList()).hasSizeGreaterThan(2);
    }
}

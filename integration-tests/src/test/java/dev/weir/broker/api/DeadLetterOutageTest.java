// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/// Tests a share group on three nodes while the only replica of its dead-letter topic is down.
@Tag("long")
class DeadLetterOutageTest {

    private static final String GROUP = "workers";

    @AutoClose private TestCluster cluster;

    /// The last lock of a record expires while the dead-letter topic is offline:
    /// <https://github.com/apache/kafka/pull/22080>
    @Test
    void expiredRecordIsReportedAndCopiedAfterRestart(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
        int deadLetterNode = createGroup();
        cluster.stop(deadLetterNode);
        receiveWithoutAcknowledging(cluster.runningIds().getFirst());
        awaitOnEveryNode(this::explainRecord, "SHARE_RECORD_ARCHIVING");

        var running = cluster.runningIds().stream().mapToInt(id -> id).toArray();
        cluster.stopWithoutTransfers(running);
        cluster.start(running);

        var group = ExplainGroupRequest.newBuilder().setGroup(GROUP).build();
        awaitOnEveryNode(
                node -> explain(node).explainGroup(group), "has no leader for partition 0");
        await("the health problem").until(this::hasProblem);

        cluster.start(deadLetterNode);

        awaitOnEveryNode(this::explainRecord, "SHARE_RECORD_FINISHED");
        assertThat(
                        new TestApiClient(cluster.channel(1))
                                .readAll(TestApiClient.topic("dead"))
                                .toString())
                .contains("poison", "the delivery limit of 2 was reached");
        await("the end of the health problem").until(() -> !hasProblem());
    }

    /// Returns the node that stores the dead-letter topic.
    private int createGroup() {
        cluster.createTopic("jobs", 1);
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var admin = client.admin();
            admin.createTopic(
                    new NewTopic(
                            "dead", 1, 1, Map.of("errors.deadletterqueue.group.enable", "true")));
            admin.alterConfigs(
                    new ConfigResource.Group(GROUP),
                    Map.of(
                            "errors.deadletterqueue.topic.name",
                            "dead",
                            "share.delivery.count.limit",
                            "2",
                            "share.record.lock.duration.ms",
                            "1000",
                            "share.retry.backoff.ms",
                            "0"),
                    List.of());
            cluster.awaitMetadataSync();
            admin.shareGroups().resetShareOffsets(GROUP, Map.of(new TopicPartition("jobs", 0), 0L));
            new TestApiClient(cluster.channel(1))
                    .append(TestApiClient.topic("jobs"), TestApiClient.batch("poison"));
            return admin.explainPartition(new TopicPartition("dead", 0))
                    .getPartition()
                    .getReplicas(0);
        }
    }

    private void receiveWithoutAcknowledging(int node) {
        var request = ReceiveRequest.newBuilder();
        request.getStartBuilder().setGroup(GROUP).addTopics("jobs").setMaxUnacknowledged(10);
        var call =
                cluster.channel(node)
                        .newCall(ShareGroupServiceGrpc.getReceiveMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(request.build());
    }

    private void awaitOnEveryNode(IntFunction<Object> call, String expected) {
        for (int node : cluster.runningIds()) {
            await(expected + " on node " + node)
                    .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                    .until(() -> call.apply(node).toString(), text -> text.contains(expected));
        }
    }

    private ExplainRecordResponse explainRecord(int node) {
        return explain(node)
                .explainRecord(
                        ExplainRecordRequest.newBuilder()
                                .setTopic(TestApiClient.topic("jobs"))
                                .setGroup(GROUP)
                                .build());
    }

    private ExplainServiceGrpc.ExplainServiceBlockingStub explain(int node) {
        return ExplainServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    private boolean hasProblem() {
        return explain(cluster.runningIds().getFirst())
                .explainCluster(ExplainClusterRequest.getDefaultInstance())
                .getFindingsList()
                .stream()
                .filter(finding -> finding.getGroup().equals(GROUP))
                .anyMatch(finding -> finding.getCode().equals("DEAD_LETTERS_FAILING"));
    }
}

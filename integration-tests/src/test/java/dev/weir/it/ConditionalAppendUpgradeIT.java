// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AppendRequest;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import io.grpc.ManagedChannelBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

/// Tests that no node stores a conditional batch without checking its condition while a cluster
/// runs two versions. With `-Dupgrade.from=FILE`, two of the three nodes run that earlier binary.
@Tag("upgrade")
class ConditionalAppendUpgradeIT {
    private static final String TOPIC = "events";
    private static final int NODES = 3;

    @Test
    @Timeout(300)
    void falseConditionIsRejectedThroughEveryNodeAtEveryLeader(@TempDir Path directory)
            throws Exception {
        try (var cluster = ProcessCluster.start(directory, NODES, ProcessCluster.BEFORE_UPGRADE)) {
            var upgraded = cluster.nodes().iterator().next();
            try (var client = WeirClient.connect(upgraded.address())) {
                var created =
                        client.admin().createTopic(new NewTopic(TOPIC, NODES, 1, Map.of()), false);
                assertThat(created.getTopic().getPartitionsList())
                        .extracting(AdminResults::leader)
                        .doesNotHaveDuplicates();
            }
            assertThat(upgraded.terminate()).isZero();
            upgraded.upgradeBinary();
            cluster.restart(upgraded.id());

            for (var node : cluster.nodes()) {
                var channel =
                        ManagedChannelBuilder.forTarget(node.address()).usePlaintext().build();
                try {
                    for (int partition = 0; partition < NODES; partition++) {
                        var reason = awaitRejection(new TestApiClient(channel), partition);
                        System.out.printf(
                                "node %d, partition %d: %s%n", node.id(), partition, reason);
                    }
                } finally {
                    channel.shutdownNow();
                }
            }

            var read = cluster.run("consume", TOPIC, "--from-beginning", "--until-end");
            assertThat(read.assertSucceeded().outText()).isEmpty();
        }
    }

    /// An older node finds no records in the request. A current leader checks the offset.
    private static ErrorReason awaitRejection(TestApiClient api, int partition) {
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TestApiClient.topic(TOPIC))
                        .setPartition(partition);
        request.getConditionalBuilder()
                .setExpectedEndOffset(5)
                .setRecords(TestApiClient.records("unchecked"));
        return await("the rejection for partition " + partition)
                .until(
                        () ->
                                TestApiClient.rejection(() -> api.produce().append(request.build()))
                                        .reason(),
                        reason ->
                                reason == ErrorReason.INVALID_REQUEST
                                        || reason == ErrorReason.OFFSET_OUT_OF_RANGE);
    }
}

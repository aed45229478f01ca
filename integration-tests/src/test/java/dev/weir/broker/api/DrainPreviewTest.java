// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.NodeDescription;
import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.function.Predicate;

/// Tests that the description of a node predicts what draining it does.
@Tag("long")
class DrainPreviewTest {

    @AutoClose private TestCluster cluster;

    @Test
    void lastUndrainedNodeHasNoLeadershipThatCanMove(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
        cluster.createTopic("orders", 3);
        awaitNode3(
                node ->
                        node.getLeaderships() > 0
                                && node.getMovableLeaderships() == node.getLeaderships());

        drain(1);
        drain(2);

        var last = awaitNode3(node -> node.getLeaderships() >= 3);
        assertThat(last.hasMovableLeaderships()).isTrue();
        assertThat(last.getMovableLeaderships()).isZero();
    }

    private NodeDescription awaitNode3(Predicate<NodeDescription> condition) {
        var status = ClusterStatusServiceGrpc.newBlockingStub(cluster.channel(1));
        return await("the description of node 3")
                .until(
                        () ->
                                status.describeNodes(DescribeNodesRequest.getDefaultInstance())
                                        .getNodes(2),
                        condition);
    }

    private void drain(int node) {
        var request = AlterConfigsRequest.newBuilder().putSet("leader.drain", "true");
        request.getScopeBuilder().setBroker(node);
        new TestApiClient(cluster.channel(1)).admin().alterConfigs(request.build());
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.Finding;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReplicaProgress;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.Weir;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests the output of `weir explain`, against a node in this process and with a prepared response.
class ExplainCommandTest {

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(TestNode node, String... arguments) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", "127.0.0.1:" + node.node().port()));
        return Weir.run(
                new PrintWriter(out, true), new PrintWriter(err, true), all.toArray(String[]::new));
    }

    @Test
    void explainsPartitionsRecordsAndGroupsAsTextAndJson(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory)) {
            assertThat(run(node, "topic", "create", "t", "--partitions", "1")).isZero();

            assertThat(run(node, "explain", "partition", "t", "0")).isZero();
            assertThat(out.toString())
                    .startsWith("t-0: node 1 leads in epoch 0, in sync 1 of 1")
                    .contains("HEALTHY: node 1 is the leader and the only replica");

            assertThat(run(node, "explain", "partition", "t", "0", "--output", "json")).isZero();
            assertThat(out.toString().lines()).hasSize(1);
            assertThat(out.toString()).contains("\"code\":\"FINDING_CODE_HEALTHY\"");

            assertThat(run(node, "explain", "record", "t", "0", "7")).isZero();
            assertThat(out.toString())
                    .contains("RECORD_NOT_WRITTEN: nothing has been written at offset 7 yet");

            assertThat(run(node, "explain", "record", "t", "0", "-7")).isEqualTo(1);
            assertThat(err.toString().strip()).isEqualTo("error: offset -7: use 0 or more");
            assertThat(run(node, "explain", "partition", "none", "0")).isEqualTo(1);
            assertThat(err.toString()).contains("there is no topic \"none\"");
            assertThat(run(node, "explain", "partition", "t", "5")).isEqualTo(1);
            assertThat(err.toString()).contains("has no partition 5");

            assertThat(run(node, "explain", "group", "g")).isZero();
            assertThat(out.toString())
                    .startsWith("group g" + System.lineSeparator())
                    .contains("GROUP_UNKNOWN: there is no group \"g\"", "$ weir group list");
            assertThat(run(node, "explain", "partition", "__consumer_offsets", "0"))
                    .as("explain does not create the offsets topic")
                    .isEqualTo(1);
        }
    }

    @Test
    void printsAdviceAfterEachFindingAndReplicaTable() {
        var lines =
                ExplainFormatter.partition(
                        new TopicPartition("t", 0),
                        ExplainPartitionResponse.newBuilder()
                                .setPartition(
                                        PartitionDescription.newBuilder()
                                                .setLeader(1)
                                                .setLeaderEpoch(4)
                                                .addAllReplicas(List.of(1, 2))
                                                .addIsr(1)
                                                .setLogStartOffset(0)
                                                .setHighWatermark(90))
                                .addFindings(
                                        Finding.newBuilder()
                                                .setCode(
                                                        FindingCode
                                                                .FINDING_CODE_NOT_ENOUGH_REPLICAS)
                                                .setCause("acks=all is rejected")
                                                .setAdvice("bring node 2 back")
                                                .setCommand("weir topic alter t"))
                                .addReplicas(
                                        ReplicaProgress.newBuilder()
                                                .setNodeId(1)
                                                .setLogEndOffset(100)
                                                .setDurableEndOffset(100))
                                .addReplicas(
                                        ReplicaProgress.newBuilder().setNodeId(2).setLagMs(12_300))
                                .build());

        assertThat(lines)
                .containsExactly(
                        "t-0: node 1 leads in epoch 4, in sync 1 of 1,2, log start offset 0, high"
                                + " watermark 90",
                        "",
                        "NOT_ENOUGH_REPLICAS: acks=all is rejected",
                        "  remedy: bring node 2 back",
                        "  $ weir topic alter t",
                        "",
                        "NODE  IN SYNC     LOG END     ON DISK  TIME LAG",
                        "   1  yes             100         100  -",
                        "   2  no                -           -  12.3 s");
    }
}

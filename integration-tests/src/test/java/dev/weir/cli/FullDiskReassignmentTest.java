// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;
import static dev.weir.testkit.Await.repeatUntil;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.client.WeirClient;
import dev.weir.log.sim.SimulatedDisk;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests a reassignment to a new node after the disks of all original replicas have filled up.
@Tag("long")
class FullDiskReassignmentTest {
    private final List<SimulatedDisk> disks =
            List.of(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
    private TestCluster cluster;

    @AfterEach
    void stop() {
        disks.forEach(disk -> disk.limitTo(Long.MAX_VALUE));
        cluster.close();
    }

    @Test
    void reportNamesTheReplicaToKeepAndThatTargetCompletes(@TempDir Path directory) {
        var newDisk = new SimulatedDisk();
        cluster =
                TestCluster.builder(directory)
                        .disks(id -> id == 4 ? newDisk : disks.get(id - 1))
                        .start();
        cluster.startObserver(2);
        cluster.startObserver(3);
        run("topic create orders --partitions 1 --replication-factor 3").succeeded();
        run("cluster reassign orders --partition 0 --to 1,2,3 --wait").succeeded();
        try (var client = WeirClient.connect(bootstrap())) {
            fillOneAfterAnother(client);
            cluster.startObserver(4);

            run("cluster reassign orders --partition 0 --to 1,2,4").succeeded();
            CliRunResult.await(
                    () -> run("cluster reassignments"),
                    out ->
                            out.contains(
                                    "free disk space on nodes 1 and 2, or a target that keeps the"
                                            + " complete copy on node 3"));
            run("cluster reassign orders --partition 0 --to 4,3,2 --wait").succeeded();

            assertThat(partition(client).getReplicasList()).containsExactly(4, 3, 2);
            assertThat(partition(client).getIsrList()).containsExactly(4);
        }
    }

    /// Fills the disks in the order of their nodes, which leaves node 3 alone in the ISR.
    private void fillOneAfterAnother(WeirClient client) {
        for (int i = 0; i < disks.size(); i++) {
            int id = i + 1;
            // A leader that starts alone rejects writes at first.
            await("the leader has a record that the full replicas lack")
                    .until(() -> append(partition(client).getIsr(0)) == Status.Code.OK);
            disks.get(i).limitTo(0);
            repeatUntil(
                    "the disk of node " + id + " counts as full",
                    Duration.ofSeconds(30),
                    () ->
                            id < disks.size()
                                    ? !partition(client).getIsrList().contains(id)
                                    : isRejectedAsFull(id),
                    () -> isRejectedAsFull(partition(client).getIsr(0)));
        }
    }

    private boolean isRejectedAsFull(int nodeId) {
        return append(nodeId) == Status.Code.RESOURCE_EXHAUSTED;
    }

    /// Appends a record on a node, with `acks=1` so that the size of the ISR does not matter.
    private Status.Code append(int nodeId) {
        var record = NewRecord.newBuilder().setValue(ByteString.copyFrom(new byte[50_000]));
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName("orders"))
                        .setAcks(Acks.ACKS_LEADER)
                        .setRecords(RecordSet.newBuilder().addRecords(record));
        try {
            ProduceServiceGrpc.newBlockingStub(cluster.channel(nodeId)).append(request.build());
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    private static PartitionDescription partition(WeirClient client) {
        return client.admin().describeTopic("orders").getTopic().getPartitions(0);
    }

    private String bootstrap() {
        return cluster.member(1).address();
    }

    private CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + bootstrap());
    }
}

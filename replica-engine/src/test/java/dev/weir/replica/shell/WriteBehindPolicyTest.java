// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.journal.JournalConfig;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.ReplicaMessage;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;

/// Tests that a crash of the process loses no record that a client or the leader was told of.
class WriteBehindPolicyTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(0);

    /// Fills the segments up to the size from which appends are buffered.
    @BeforeEach
    void startCluster() {
        cluster.journal = new JournalConfig(512, 4 << 10, 8);
        List.of(1, 2, 3).forEach(id -> cluster.start(id, new SimulatedDisk()));
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        produce("x".repeat(cluster.journal.writeBehindBytes()), Acks.ALL);
    }

    private void produce(String value, Acks acks) {
        cluster.leader().produce(value, TestBatches.of(value), acks);
        cluster.settle();
    }

    private void holdFlushes() {
        cluster.nodes.values().forEach(node -> node.flushesHeld = true);
    }

    private void assertAcceptedAndSurvivesCrashOf(String value, int... nodeIds) {
        assertThat(cluster.leader().outcomes.get(value))
                .isInstanceOf(ProduceOutcome.Accepted.class);
        for (int id : nodeIds) {
            assertThat(cluster.start(id, cluster.node(id).disk.restarted()).records())
                    .as("the records of node %d", id)
                    .contains(value);
        }
    }

    /// A kill leaves a log without the end that was still in a write buffer (AntelopeIO/leap 928).
    @Test
    void recordThatIsOnlyInTheJournalsSurvives() {
        produce("one", Acks.ALL);

        assertThat(cluster.nodes.values()).allMatch(node -> node.log.mayHaveBufferedAppends());
        assertAcceptedAndSurvivesCrashOf("one", 1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "LEADER"})
    void recordThatIsAcknowledgedBeforeItsFlushSurvives(Acks acks) {
        holdFlushes();

        produce("one", acks);

        assertAcceptedAndSurvivesCrashOf("one", 1);
    }

    @Test
    void recordOfReplicatedTopicSurvives() {
        cluster.durability = Durability.REPLICATED;
        cluster.publish();
        holdFlushes();

        produce("one", Acks.ALL);

        assertAcceptedAndSurvivesCrashOf("one", 1, 2, 3);
    }

    @Test
    void recordThatASwitchToReplicatedCommitsSurvives() {
        holdFlushes();
        produce("one", Acks.ALL);

        cluster.durability = Durability.REPLICATED;
        cluster.publish();
        cluster.advanceTime(1_000);

        assertAcceptedAndSurvivesCrashOf("one", 1, 2, 3);
    }

    @Test
    void followerThatStillUsesFsyncDoesNotAcknowledgeBufferedRecord() {
        var follower = cluster.node(3);
        cluster.durability = Durability.REPLICATED;
        cluster.publishTo(1);
        cluster.publishTo(2);
        follower.flushesHeld = true;
        produce("one", Acks.ALL);
        produce("two", Acks.ALL);

        follower.flushes.remove().run();
        cluster.settle();

        assertThat(cluster.leader().outcomes).containsKey("one").doesNotContainKey("two");
        follower.flushesHeld = false;
        cluster.settle();
        assertAcceptedAndSurvivesCrashOf("two", 3);
    }

    @Test
    void followerWithSlowFlushReportsItsLogEndAndKeepsTheRecord() {
        var follower = cluster.node(3);
        follower.flushesHeld = true;
        produce("one", Acks.ALL);

        cluster.advanceTime(1_000);

        assertThat(cluster.delivered)
                .anyMatch(
                        message ->
                                message instanceof ReplicaMessage.Ack ack
                                        && ack.appendedEnd() == 2
                                        && ack.durableEnd() == 1);
        assertThat(cluster.start(3, follower.disk.restarted()).records()).contains("one");
    }
}

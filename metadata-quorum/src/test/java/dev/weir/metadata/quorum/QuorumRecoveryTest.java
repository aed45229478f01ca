// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.AddVoter;
import dev.weir.metadata.controller.core.ControllerCommand.RemoveVoter;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.quorum.QuorumRecovery.Plan;
import dev.weir.metadata.quorum.peer.VoterConnections;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests rebuilding the metadata quorum from one surviving voter after a majority of the voters is
/// lost. The tests run only the quorum component of each node, without the broker.
@Tag("long")
class QuorumRecoveryTest {
    @TempDir private Path directory;
    private VoterCluster cluster;

    @BeforeEach
    void createCluster() {
        cluster =
                new VoterCluster(
                        directory,
                        QuorumConfigFixtures.tuning(QuorumConfig.SnapshotConfig.DEFAULT));
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @Test
    void refusesWhileNodeOrMajorityRuns() {
        startAndCommit(3, "1");
        assertThatThrownBy(() -> recover(1)).isInstanceOf(QuorumException.DirectoryLocked.class);

        cluster.stop(1);
        cluster.stop(2);

        assertThatThrownBy(() -> recover(1))
                .hasMessageContaining("the majority is not lost, because voter(s) [3] are running");
        assertThat(cluster.directory(1)).isDirectoryNotContaining("glob:**/*recovery*");
    }

    /// Node 1 and the leader are not a majority of the four voters that node 1 knows.
    @Test
    void refusesWhileQuorumThatHasShrunkHasALeader() {
        startAndCommit(4, "1");
        cluster.stop(1);
        for (int nodeId : List.of(1, 3, 4)) {
            var removal = new RemoveVoter(nodeId, cluster.voter(nodeId).directoryId());
            await("node " + nodeId + " is removed")
                    .until(
                            () -> {
                                cluster.leader().submit(removal);
                                return cluster.leader().quorum().status().voters().stream()
                                        .noneMatch(voter -> voter.nodeId() == nodeId);
                            });
        }
        cluster.alter("2");
        List.of(3, 4).forEach(cluster::stop);

        assertThatThrownBy(() -> recover(1)).hasMessageContaining("node 2 is still the leader");
    }

    @Test
    void refusesOnNodeWithoutLog() {
        cluster.format(1);

        assertThatThrownBy(() -> recover(1)).hasMessageContaining("node 1 has no metadata log");
    }

    @Test
    void refusesOnVoterThatWasRemoved() {
        startAndCommit(1, "1");
        cluster.stop(1);
        new VoterDirectory(cluster.directory(1)).markRemoved();

        assertThatThrownBy(() -> recover(1))
                .hasMessageContaining("node 1 was removed from the quorum");
    }

    @Test
    void refusesOnOlderOfTwoSurvivorsAndOnSecondSurvivorAfterRecovery() {
        startAndCommit(5, "1");
        cluster.stop(1);
        commitOnAll("2");
        List.of(5, 4, 3).forEach(cluster::stop);
        var survivor = cluster.running().get(2).quorum();
        await("node 2 is not the leader")
                .until(() -> survivor.status().role() != QuorumStatus.Role.LEADER);

        assertThatThrownBy(() -> recover(1)).hasMessageContaining("node 2 has newer metadata");

        cluster.stop(2);
        recover(2);
        cluster.start(2);
        assertThat(VoterCluster.hasApplied(cluster.leader(), "2")).isTrue();
        assertThatThrownBy(() -> recover(1)).hasMessageContaining("it has already been recovered");
    }

    /// The copy of the running voter stands for a process that was killed before its snapshot.
    @Test
    void recoveryThatIsInterruptedAtAnyStepCanBeRepeated() throws IOException {
        startAndCommit(3, "1");
        var killed = directory.resolve("killed");
        LiveDirectoryCopier.copy(cluster.directory(1), killed);
        var identity = cluster.running().get(1).quorum().identity();
        List.of(1, 2, 3).forEach(cluster::stop);

        int steps = 0;
        for (boolean isInterrupted = true; isInterrupted; steps++) {
            cluster.wipe(1);
            LiveDirectoryCopier.copy(killed, cluster.directory(1));
            isInterrupted = recoverUntilStep(steps);
            if (RecoveryStaging.isPending(cluster.directory(1))) {
                assertThatThrownBy(() -> cluster.start(1))
                        .isInstanceOf(QuorumException.RecoveryInterrupted.class);
            }
            recover(1);

            assertThat(recover(1)).isInstanceOf(Plan.AlreadySoleVoter.class);
            assertThat(MetadataQuorum.identityOf(backup(1))).contains(identity);
            assertThat(backup(1).resolve("raft")).isNotEmptyDirectory();
            try (var recovered = MetadataDirectory.open(cluster.directory(1), 1, null)) {
                var image = StoppedVoterLog.read(recovered).image();
                assertThat(RecoveryEpoch.of(image.offset())).isEqualTo(1);
                assertThat(image.configs().toString()).contains("10001");
            }
        }
        assertThat(steps).isGreaterThan(9);
        cluster.start(1);
        commitOnAll("2");
    }

    /// Covers https://github.com/etcd-io/etcd/issues/14009.
    @Test
    void formerVotersThatReturnHaltAndStayOutWhileNewVotersJoin() throws IOException {
        startAndCommit(3, "1");
        cluster.stop(1);
        commitOnAll("2");
        cluster.stop(2);
        cluster.stop(3);
        recover(1);
        cluster.start(1);
        assertThat(VoterCluster.hasApplied(cluster.leader(), "1")).isTrue();
        long term = cluster.leader().quorum().status().term();

        var returned = List.of(cluster.start(2), cluster.start(3));

        awaitSuperseded(2, 3);
        assertThat(returned).allSatisfy(node -> assertThat(node.quorum().leaderHint()).isEmpty());
        assertThat(cluster.leader().quorum().status().term()).isEqualTo(term);
        cluster.stop(1);
        assertThatThrownBy(() -> cluster.start(2)).isInstanceOf(QuorumException.Superseded.class);
        assertThatThrownBy(() -> recover(2)).isInstanceOf(QuorumException.Superseded.class);

        cluster.start(1);
        for (int nodeId : List.of(2, 3)) {
            cluster.wipe(nodeId);
            var voter = cluster.format(nodeId);
            cluster.start(nodeId);
            assertThat(cluster.decide(new AddVoter(voter)))
                    .isInstanceOf(CommandOutcome.Committed.class);
        }
        commitOnAll("3");
        cluster.stop(1);
        commitOnAll("4");
    }

    /// A network partition hid the majority from the recovery, and has healed.
    /// <https://github.com/etcd-io/etcd/pull/9177>
    @Test
    void formerMajorityThatKeptRunningHaltsWhenItReachesRecoveredVoter() {
        startAndCommit(3, "1");
        List.of(1, 2, 3).forEach(cluster::stop);
        try (var recovery = QuorumRecovery.open(cluster.directory(1), 1)) {
            var plan = recovery.plan(Map.of(), VoterConnections.PLAINTEXT, false);
            cluster.start(2);
            cluster.start(3);
            commitOnAll("2");
            recovery.execute(plan, cluster.voter(1).endpoint(), backup(1));
        }

        cluster.start(1);

        awaitSuperseded(2, 3);
        assertThat(VoterCluster.hasApplied(cluster.leader(), "1")).isTrue();
    }

    private void awaitSuperseded(int... nodeIds) {
        for (int nodeId : nodeIds) {
            var node = cluster.running().get(nodeId);
            await("node " + nodeId + " halts").until(() -> !node.halts().isEmpty());
            assertThat(node.halts())
                    .singleElement()
                    .asString()
                    .contains("recovered without this voter");
            cluster.stop(nodeId);
        }
    }

    private void startAndCommit(int voters, String value) {
        cluster.startAll(voters);
        commitOnAll(value);
    }

    private void commitOnAll(String value) {
        cluster.alter(value);
        await("all voters have applied the change")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(node -> VoterCluster.hasApplied(node, value)));
    }

    private Plan recover(int nodeId) {
        return recover(nodeId, () -> {});
    }

    private Plan recover(int nodeId, Runnable afterStep) {
        try (var recovery = new QuorumRecovery(cluster.directory(nodeId), nodeId, afterStep)) {
            var plan = recovery.plan(Map.of(), VoterConnections.PLAINTEXT, false);
            recovery.execute(plan, cluster.voter(nodeId).endpoint(), backup(nodeId));
            return plan;
        }
    }

    /// Returns whether the recovery of node 1 had more than `steps` steps, and was interrupted.
    private boolean recoverUntilStep(int steps) {
        var done = new AtomicInteger();
        try {
            recover(
                    1,
                    () -> {
                        if (done.getAndIncrement() == steps) {
                            throw new UnsupportedOperationException("killed");
                        }
                    });
            return false;
        } catch (UnsupportedOperationException _) {
            return true;
        }
    }

    private Path backup(int nodeId) {
        return cluster.directory(nodeId).resolve("before-recovery");
    }
}

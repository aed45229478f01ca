// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.quorum.peer.VoterIntegrityFile;
import dev.weir.testkit.FreePorts;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Tests a quorum of three real voters, one of which runs on a restored or cloned disk (ADR 0024).
class StaleVoterTest {

    private static final QuorumConfig.Tuning TUNING =
            QuorumConfigFixtures.tuning(
                    400, new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 4 << 10));

    @TempDir private Path temporary;
    private VoterCluster cluster;

    @BeforeEach
    void startThreeVoters() {
        cluster = new VoterCluster(temporary, TUNING).startAll(3);
        cluster.alter("1");
        awaitEverywhere("1");
    }

    @AfterEach
    void stopVoters() {
        cluster.close();
    }

    @Test
    @Tag("long")
    void staleVoterWaitsForVoterWithNewerLogAndThenVotesAgain() throws IOException {
        var backup = backUpAndRestart(1);
        cluster.stop(3);
        cluster.alter("2");
        cluster.stop(1);
        cluster.stop(2);
        restore(backup, 1);

        var stale = cluster.start(1).quorum();
        var behind = cluster.start(3).quorum();
        await("the stale disk is detected").until(stale::isStale);
        assertThat(stale.admissionBlocker().orElseThrow()).contains("stale", "node 2");
        await("no leader is elected")
                .during(Duration.ofSeconds(2))
                .until(() -> behind.leaderHint().isEmpty());

        // The voter is still marked stale after a restart.
        var file = new VoterIntegrityFile(cluster.directory(1));
        await("the stale flag is persisted").until(() -> file.read().isStale());
        cluster.stop(1);
        var restarted = cluster.start(1).quorum();
        assertThat(restarted.isStale()).isTrue();

        cluster.start(2);
        awaitEverywhere("2");
        await("the stale voter has recovered").until(() -> !restarted.isStale());
        cluster.stop(2);
        cluster.alter("3");
        awaitEverywhere("3");
    }

    /// The leader remembers a match index beyond the end of the restored log.
    /// <https://github.com/etcd-io/raft/pull/25> <https://github.com/baidu/braft/issues/292>
    @Test
    @Tag("long")
    void restoredFollowerCatchesUpWithIdleLeader() throws IOException {
        int follower = cluster.leader().quorum().identity().nodeId() % 3 + 1;
        cluster.stop(follower);
        var backup = backUp(follower);
        cluster.start(follower);
        cluster.alter("2");
        awaitEverywhere("2");
        cluster.stop(follower);
        restore(backup, follower);
        // A corrupt file must not hide that the disk is stale, or keep the voter from starting.
        Files.writeString(
                cluster.directory(follower).resolve("voter-state"), "not a voter's state");

        var restored = cluster.start(follower).quorum();

        awaitEverywhere("2");
        await("the stale voter has recovered").until(() -> !restored.isStale());
    }

    @Test
    @Tag("long")
    void votersRestoredFromBackupsOfDifferentAgesElectTheNewest() throws IOException {
        var first = backUpAndRestart(1);
        var second = backUpAndRestart(2);
        cluster.alter("2");
        awaitEverywhere("2");
        stopAll();
        restore(first, 1);
        restore(second, 2);

        // Start node 3 first: without it, the two restored voters cannot detect that they are
        // stale.
        cluster.start(3);
        cluster.start(1);
        cluster.start(2);

        awaitEverywhere("2");
        cluster.alter("3");
    }

    /// A clone of a voter contacts the others from another address:
    /// <https://github.com/moby/swarmkit/issues/1148>
    @Test
    @Tag("long")
    void cloneAtAnotherAddressIsNotElected() {
        var leader = cluster.leader().quorum();
        int nodeId = leader.identity().nodeId();
        var original = cluster.config(nodeId);
        var elsewhere =
                QuorumConfigFixtures.singleVoter(
                        backUp(nodeId), nodeId, FreePorts.next(), new SimpleMeterRegistry());

        try (var clone =
                QuorumTestNode.startWithoutController(
                        QuorumConfigFixtures.with(
                                TUNING, QuorumConfigFixtures.with(original.voters(), elsewhere)))) {
            long term = clone.quorum().status().term();
            await("the clone has contacted the other voters")
                    .until(() -> clone.quorum().admissionBlocker().isPresent());
            cluster.stop(nodeId);
            cluster.alter("2");
            cluster.start(nodeId);
            awaitEverywhere("2");

            assertThat(clone.quorum().status().term()).isEqualTo(term);
            assertThat(clone.quorum().leaderHint()).isEmpty();
            assertThat(cluster.running().values()).noneMatch(node -> node.quorum().isStale());
        }
    }

    /// Node 3 never saw the later start of node 1, and the new leader has purged the entries at
    /// which the two histories differ. <https://github.com/CurvineIO/curvine/issues/1718>
    @Test
    @Tag("long")
    void divergenceIsFoundAfterLogIsPurgedAndEndsWhenOneHistoryIsDiscarded() throws IOException {
        cluster.stop(3);
        cluster.stop(1);
        var backup = backUp(1);
        cluster.start(1);
        cluster.alter("2");
        awaitEverywhere("2");
        stopAll();
        restore(backup, 1);
        cluster.start(1);
        cluster.start(3);
        for (int i = 300; i <= 400; i++) {
            cluster.alter(Integer.toString(i));
        }

        var diverged = cluster.start(2);
        await("node 2 has diverged from both other voters")
                .until(() -> diverged.quorum().divergences().size() == 2);
        var file = new VoterIntegrityFile(cluster.directory(1));
        await("node 1 has persisted the divergence")
                .until(() -> !file.read().divergences().isEmpty());
        await("node 2 keeps its own history")
                .during(Duration.ofSeconds(2))
                .until(() -> VoterCluster.hasApplied(diverged, "2"));

        cluster.stop(2);
        cluster.stop(1);
        assertThat(cluster.start(1).quorum().divergences()).containsOnlyKeys(2);

        MetadataQuorum.discardLog(cluster.directory(2), 2, "discarded-1", () -> {});
        cluster.start(2);
        awaitEverywhere("400");
        await("no voter reports a divergence")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(node -> node.quorum().divergences().isEmpty()));
    }

    @Test
    @Tag("long")
    void votersThatAllDiscardedTheirLogsWaitUntilOneLogIsRestored() throws IOException {
        stopAll();
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            MetadataQuorum.discardLog(cluster.directory(nodeId), nodeId, "discarded-1", () -> {});
            cluster.start(nodeId);
        }

        for (var node : cluster.running().values()) {
            var quorum = node.quorum();
            await("the voter reports the cause")
                    .until(() -> quorum.admissionBlocker().orElse("").contains("no voter has a"));
            assertThat(quorum.isStale()).isTrue();
            assertThat(quorum.status().term()).isZero();
        }

        cluster.stop(2);
        var directory = cluster.directory(2);
        Files.move(directory.resolve("raft"), temporary.resolve("empty-log"));
        Files.move(directory.resolve("discarded-1/raft"), directory.resolve("raft"));
        cluster.start(2);
        awaitEverywhere("1");
        cluster.alter("2");
    }

    @Test
    void newDirectoryWithNodeIdOfRunningVoterIsReportedOnBothSides() {
        var original = cluster.leader().quorum();
        int nodeId = original.identity().nodeId();
        var directory = temporary.resolve("duplicate");
        MetadataQuorum.format(directory, original.identity().clusterId(), nodeId);
        var alone =
                QuorumConfigFixtures.singleVoter(
                        directory, nodeId, FreePorts.next(), new SimpleMeterRegistry());
        assertThat(original.duplicateHost()).isEmpty();

        try (var duplicate =
                QuorumTestNode.startWithoutController(
                        QuorumConfigFixtures.with(cluster.config(nodeId).voters(), alone))) {
            var quorum = duplicate.quorum();
            await("the duplicate has detected the original")
                    .until(() -> quorum.duplicateBlocker().isPresent());
            assertThat(quorum.admissionBlocker().orElseThrow())
                    .contains(
                            "node.id=" + nodeId + " is in use",
                            cluster.voter(nodeId).endpoint().toString());
            assertThat(original.duplicateHost()).contains("127.0.0.1");
            assertThat(original.isStale()).isFalse();

            cluster.stop(nodeId);
            await("the duplicate counts as a replacement")
                    .until(() -> quorum.duplicateBlocker().isEmpty());
        }
    }

    private Path backUpAndRestart(int nodeId) {
        cluster.stop(nodeId);
        var backup = backUp(nodeId);
        var known = new VoterIntegrityFile(backup).read().starts();
        var name = cluster.start(nodeId).quorum().identity().peerId();
        for (int other : cluster.running().keySet()) {
            var file = new VoterIntegrityFile(cluster.directory(other));
            await("node " + other + " has persisted the new start")
                    .until(
                            () ->
                                    other == nodeId
                                            || Optional.ofNullable(
                                                            file.read().peerStarts().get(name))
                                                    .filter(start -> !known.contains(start))
                                                    .isPresent());
        }
        return backup;
    }

    private Path backUp(int nodeId) {
        var backup = temporary.resolve("backup-" + nodeId);
        LiveDirectoryCopier.copy(cluster.directory(nodeId), backup);
        return backup;
    }

    private void restore(Path backup, int nodeId) throws IOException {
        cluster.wipe(nodeId);
        Files.move(backup, cluster.directory(nodeId));
    }

    private void stopAll() {
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            cluster.stop(nodeId);
        }
    }

    private void awaitEverywhere(String value) {
        await("every running voter has change " + value)
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(node -> VoterCluster.hasApplied(node, value)));
    }
}

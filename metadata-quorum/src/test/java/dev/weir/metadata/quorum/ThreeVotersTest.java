// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.history.ImageLookupResult;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests elections, failover and catching up from a snapshot, with three voters in one process.
class ThreeVotersTest {

    private static final int VOTERS = 3;
    private static final QuorumConfig.Tuning TUNING =
            QuorumConfigFixtures.tuning(
                    400, new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 4 << 10));

    @TempDir private Path temporary;
    private VoterCluster cluster;

    @BeforeEach
    void startThreeVoters() {
        cluster = new VoterCluster(temporary, TUNING).startAll(VOTERS);
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    @Test
    void failsOverAndCatchesUpOldLeaderBySnapshot() {
        var first = cluster.leader();
        cluster.alter("1");
        await("everywhere")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(n -> VoterCluster.hasApplied(n, "1")));
        assertThat(first.quorum().status().voters()).hasSize(VOTERS);

        var firstId = first.quorum().identity().nodeId();
        cluster.stop(firstId);
        var second = cluster.leader();
        for (var i = 2; i <= 150; i++) {
            cluster.alter(Integer.toString(i));
        }
        var behind = cluster.start(firstId);

        await("caught up").until(() -> VoterCluster.hasApplied(behind, "150"));
        assertThat(behind.quorum().image()).isEqualTo(second.quorum().image());
        assertThat(behind.quorum().history().earliestOffset()).isPositive();
        var newest = behind.quorum().image();
        assertThat(behind.quorum().history().imageAt(newest.offset()))
                .isEqualTo(new ImageLookupResult.Found(newest));
    }

    @Test
    @Tag("long")
    void leaderPurgesItsLogWhileAFollowerIsStopped() {
        cluster.alter("1");
        var identity = cluster.leader().quorum().identity();
        cluster.stop(identity.nodeId() % VOTERS + 1);

        for (var i = 2; i <= 150; i++) {
            cluster.alter(Integer.toString(i));
        }

        var log =
                RaftGroupDirectory.groupPath(cluster.directory(identity.nodeId()), identity)
                        .resolve("current");
        await("the first segment is purged")
                .until(
                        () ->
                                StoppedVoterLog.segments(log).stream()
                                        .map(segment -> segment.getPath().getFileName().toString())
                                        .noneMatch(name -> name.startsWith("log_0-")));
    }

    @Test
    @Tag("long")
    void recoversInAnyVoterStartOrder() {
        cluster.alter("1");
        for (var order : new int[][] {{3, 1, 2}, {2, 3, 1}}) {
            for (var nodeId = 1; nodeId <= VOTERS; nodeId++) {
                cluster.stop(nodeId);
            }
            for (var nodeId : order) {
                cluster.start(nodeId);
            }
            cluster.alter(Integer.toString(order[0]));
        }

        await("everywhere")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(n -> VoterCluster.hasApplied(n, "2")));
    }

    @Test
    void transfersLeadershipToAnotherVoter() {
        var first = cluster.leader();

        // The transfer returns false if no other voter took over in time, so retry it.
        await("another voter takes over").until(first.quorum()::transferLeadership);

        assertThat(cluster.leader()).isNotSameAs(first);
        cluster.alter("1");
    }
}

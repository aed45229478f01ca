// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FreePorts;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Tests the procedures of "Change the address of an existing node" in `operations.md`.
///
/// It covers only voters. Changing the address of an observer is not tested on real nodes.
@Tag("long")
class VoterAddressChangeTest {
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

    /// A node cannot rejoin with a new IP address: <https://github.com/rqlite/rqlite/issues/409>
    @Test
    void voterRejoinsAtNewAddressThatOnlyItsOwnConfigurationLists() {
        cluster.startAll(3).alter("1");

        cluster.stop(3);
        cluster.changePort(3);
        cluster.startWithAddressesOf(3, 3);
        awaitRecordedAddresses();

        // Node 1 restarts with the old address in its configuration, and needs the vote of node 3.
        cluster.stop(1);
        cluster.stop(2);
        var restarted = cluster.start(1).quorum();
        commitOnAll("2");
        assertThat(restarted.addressInUse(restarted.status().voters().getLast()))
                .isEqualTo(cluster.voter(3).endpoint().toString());
    }

    /// A majority of the members gets new addresses:
    /// <https://github.com/RedisLabs/redisraft/issues/196>
    @Test
    void quorumResumesAndRecordsTheAddressesAfterAllHaveChanged() {
        cluster.startAll(3).alter("1");
        List.of(1, 2, 3).forEach(cluster::stop);

        List.of(1, 2, 3).forEach(cluster::changePort);
        List.of(1, 2, 3).forEach(nodeId -> cluster.startWithAddressesOf(nodeId, 1, 2, 3));

        awaitRecordedAddresses();
        commitOnAll("2");
    }

    @Test
    void soleVoterRecordsItsNewAddress() {
        cluster.startAll(1).alter("1");
        cluster.stop(1);

        cluster.changePort(1);
        cluster.startWithAddressesOf(1, 1);

        awaitRecordedAddresses();
    }

    @Test
    void copyThatAnnouncesItsOwnAddressDoesNotReplaceRunningVoter() throws IOException {
        cluster.startAll(3).alter("1");
        int nodeId = cluster.leader().quorum().identity().nodeId() % 3 + 1;
        var copy = directory.resolve("copy");
        LiveDirectoryCopier.copy(cluster.directory(nodeId), copy);
        int port = FreePorts.next();
        var listed =
                cluster.config(nodeId).voters().stream()
                        .map(
                                each ->
                                        each.nodeId() == nodeId
                                                ? new QuorumConfig.Voter(
                                                        nodeId,
                                                        each.directoryId(),
                                                        each.host(),
                                                        port)
                                                : each)
                        .toList();
        var config =
                QuorumConfigFixtures.singleVoter(copy, nodeId, port, new SimpleMeterRegistry());

        try (var clone =
                QuorumTestNode.startWithoutController(QuorumConfigFixtures.with(listed, config))) {
            await("the copy has announced itself")
                    .until(() -> clone.quorum().admissionBlocker().isPresent());
            // The leader examines all announcements together, so it has then examined the copy's.
            int other = 6 - nodeId - cluster.leader().quorum().identity().nodeId();
            cluster.stop(other);
            cluster.changePort(other);
            cluster.startWithAddressesOf(other, other);

            awaitRecordedAddresses();
            assertThat(clone.quorum().leaderHint()).isEmpty();
        }
    }

    private void commitOnAll(String value) {
        cluster.alter(value);
        await("all voters have applied the change")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .allMatch(node -> VoterCluster.hasApplied(node, value)));
    }

    private void awaitRecordedAddresses() {
        await("every voter has recorded the current addresses")
                .until(
                        () ->
                                cluster.running().values().stream()
                                        .flatMap(node -> node.quorum().status().voters().stream())
                                        .allMatch(
                                                voter ->
                                                        voter.address()
                                                                .equals(
                                                                        cluster.voter(
                                                                                        voter
                                                                                                .nodeId())
                                                                                .endpoint()
                                                                                .toString())));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.quorum.RatisHooks.Point;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests Raft retries, heartbeats and leader elections in a metadata quorum of three voters, when
/// one voter stops responding to some or all requests.
@Tag("long")
class UnresponsiveVoterTest {
    /// More than the 8 requests that Ratis sends without an acknowledgement.
    private static final int CHANGES = 12;

    @TempDir private Path temporary;
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final RatisHooks hooks = new RatisHooks();
    private VoterCluster cluster;
    private int leader;
    private int faulty;
    private int healthy;

    @BeforeEach
    void startCluster() {
        cluster = new VoterCluster(temporary, tuning(1_000));
        cluster.startAll(3).alter("0");
        leader = cluster.leader().quorum().identity().nodeId();
        faulty = leader % 3 + 1;
        healthy = faulty % 3 + 1;
        awaitApplied(faulty, "0");
        awaitApplied(healthy, "0");
    }

    @AfterEach
    void resumeAndClose() {
        resumed.complete(true);
        hooks.close();
        cluster.close();
    }

    @Test
    void leaderWaitsBetweenAttemptsToReachStoppedFollower() {
        var requests = countRequestsTo(faulty);
        cluster.stop(faulty);
        // The first attempts load classes.
        awaitMore(requests, 1);

        long startNs = System.nanoTime();
        long startCpuNs = appenderCpuNs(faulty);
        awaitMore(requests, 3);

        assertThat(appenderCpuNs(faulty) - startCpuNs)
                .isLessThan((System.nanoTime() - startNs) / 10);
    }

    /// By default, Ratis waits 1 s after the tenth failure, which is two heartbeat intervals here.
    @Test
    void leaderKeepsTryingStoppedFollowerAtLeastAsOftenAsItSendsHeartbeats() {
        var attempts = countRequestsTo(faulty);
        var heartbeats = countRequestsTo(healthy);
        cluster.stop(faulty);
        awaitMore(attempts, 11);

        attempts.set(0);
        awaitMore(heartbeats, 5);

        assertThat(attempts).hasValueGreaterThanOrEqualTo(5);
    }

    /// By default, Ratis waits 10 s. The test is repeated if a busy machine makes it take as long.
    @Test
    void leaderThatLostItsMajorityIsSoonElectedAgain() {
        cluster.stop(faulty);
        var isDisconnected = new AtomicBoolean();
        hooks.on(Point.APPEND_ENTRIES, cluster.peerId(healthy), _ -> failIf(isDisconnected.get()));
        // The follower cannot win an election.
        hooks.on(Point.SEND_REQUEST, cluster.peerId(healthy), _ -> failIf(true));

        await("an election within 8 s")
                .until(
                        () -> {
                            isDisconnected.set(true);
                            await("the leader steps down").until(() -> !isLeader(leader));
                            isDisconnected.set(false);
                            long startNs = System.nanoTime();
                            await("it is elected again").until(() -> isLeader(leader));
                            return Duration.ofNanos(System.nanoTime() - startNs).toSeconds() < 8;
                        });
    }

    private static void failIf(boolean isDisconnected) {
        if (isDisconnected) {
            throw new IllegalStateException("disconnected");
        }
    }

    @Test
    void leaderSendsOnlyRegularHeartbeatsToFollowerThatDoesNotAcknowledgeEntries() {
        blockEntries();
        for (var i = 1; i <= CHANGES; i++) {
            cluster.alter(Integer.toString(i));
        }

        long startNs = System.nanoTime();
        awaitMore(countRequestsTo(faulty), 3);

        // Heartbeats are at least a quarter of the election timeout apart.
        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(250));
        resumed.complete(true);
        awaitApplied(faulty, Integer.toString(CHANGES));
    }

    @Test
    void voterWithLongerLogIsElectedAfterHandoverToOutdatedCandidate() {
        // Its election timer does not expire before the test times out.
        cluster.stop(healthy);
        cluster.start(healthy, tuning(600_000));
        blockEntries();
        cluster.alter("1");
        // The leader neither votes nor wins an election, as if it hung.
        var leaderId = cluster.peerId(leader);
        hooks.on(Point.REQUEST_VOTE, leaderId, _ -> resumed.join());
        for (int voter : List.of(faulty, healthy)) {
            hooks.on(
                    Point.REQUEST_VOTE,
                    cluster.peerId(voter),
                    call -> {
                        if (call.sender().equals(leaderId)) {
                            resumed.join();
                        }
                    });
        }

        handOverTo(faulty);

        await("the voter with the longer log is the leader").until(() -> isLeader(healthy));
    }

    /// Every write to `/dev/full` fails for lack of space.
    @Test
    void voterThatCouldNotWriteItsTermAcceptsNoEntries() throws IOException {
        var directory = cluster.directory(faulty);
        var temporaryVote =
                RaftGroupDirectory.groupPath(directory, node(faulty).quorum().identity())
                        .resolve("current", "raft-meta.tmp");
        Files.createSymbolicLink(temporaryVote, Path.of("/dev/full"));
        try {
            handOverTo(healthy);
            await("the failure is reported").until(() -> !node(faulty).halts().isEmpty());
            Files.delete(temporaryVote);

            cluster.alter("1");
            awaitApplied(healthy, "1");

            await("the voter stays behind")
                    .during(Duration.ofSeconds(2))
                    .until(() -> !VoterCluster.hasApplied(node(faulty), "1"));
        } finally {
            cluster.stop(faulty);
        }
    }

    private static QuorumConfig.Tuning tuning(int electionTimeoutMs) {
        return QuorumConfigFixtures.tuning(electionTimeoutMs, QuorumConfig.SnapshotConfig.DEFAULT);
    }

    private void awaitApplied(int nodeId, String value) {
        await("node " + nodeId + " has applied " + value)
                .until(() -> VoterCluster.hasApplied(node(nodeId), value));
    }

    /// Makes the faulty voter hang on the current leader's entries, but not on its heartbeats.
    private void blockEntries() {
        var from = cluster.peerId(leader);
        hooks.on(
                Point.APPEND_ENTRIES,
                cluster.peerId(faulty),
                call -> {
                    var request = (AppendEntriesRequestProto) call.arguments().get(1);
                    if (call.sender().equals(from) && request.getEntriesCount() > 0) {
                        resumed.join();
                    }
                });
    }

    private AtomicInteger countRequestsTo(int nodeId) {
        var count = new AtomicInteger();
        var to = cluster.peerId(nodeId);
        for (int sender : cluster.running().keySet()) {
            hooks.on(
                    Point.SEND_REQUEST,
                    cluster.peerId(sender),
                    call -> {
                        if (call.arguments().getFirst() instanceof AppendEntriesRequestProto request
                                && request.getServerRequest()
                                        .getReplyId()
                                        .toStringUtf8()
                                        .equals(to)) {
                            count.incrementAndGet();
                        }
                    });
        }
        return count;
    }

    private static void awaitMore(AtomicInteger requests, int count) {
        int target = requests.get() + count;
        await("the leader has sent requests").until(() -> requests.get() >= target);
    }

    /// Returns the CPU time of the leader's thread that replicates to a follower.
    private long appenderCpuNs(int nodeId) {
        return ManagementFactory.getThreadMXBean()
                .getThreadCpuTime(cluster.appenderThread(nodeId).threadId());
    }

    /// Sends the request with which a stalled leader makes a follower start an election without a
    /// pre-vote. The leader itself would choose the follower.
    private void handOverTo(int nodeId) {
        try (var scripted = ScriptedLeader.of(node(leader).quorum(), node(nodeId).quorum())) {
            assertThat(scripted.requestElection()).isTrue();
        }
    }

    private boolean isLeader(int nodeId) {
        return node(nodeId).quorum().status().role() == QuorumStatus.Role.LEADER;
    }

    private QuorumTestNode node(int nodeId) {
        return Objects.requireNonNull(cluster.running().get(nodeId));
    }
}

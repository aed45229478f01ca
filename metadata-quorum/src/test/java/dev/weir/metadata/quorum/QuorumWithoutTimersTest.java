// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.metadata.quorum.QuorumTestNode.get;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.AddVoter;
import dev.weir.metadata.quorum.RatisHooks.Point;
import dev.weir.testkit.Await;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that the voters of the metadata quorum react to failures, such as the exit of the leader,
/// without waiting for a timeout in Ratis, the Raft library. The election timeout is an hour, so no
/// timer starts an election or sends a heartbeat during a test. Node 1 is the first leader.
@Tag("long")
class QuorumWithoutTimersTest {

    private static final QuorumConfig.Tuning TUNING =
            QuorumConfigFixtures.tuning(3_600_000, QuorumConfig.SnapshotConfig.DEFAULT);

    @TempDir private Path temporary;
    private final RatisHooks hooks = new RatisHooks();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private VoterCluster cluster;

    @AfterEach
    void resumeAndClose() {
        resumed.complete(true);
        hooks.close();
        cluster.running().values().forEach(node -> node.quorum().disableLeadershipTransfer());
        cluster.close();
    }

    @Test
    void heartbeatCommitsNothingUntilTheLogsAreCompared() {
        start(2);
        // The follower has the entry that reported the last commit, but not that entry's commit.
        long commitIndex = voter(2).status().commitIndex();

        // A new stream starts a comparison.
        try (var leader = ScriptedLeader.of(voter(1), voter(2))) {
            var reply = get(leader.heartbeat(commitIndex + 1));

            assertThat(reply.getServerReply().getSuccess()).isTrue();
            assertThat(reply.getFollowerCommit()).isEqualTo(commitIndex);
            await("a heartbeat after the comparison commits the entry")
                    .until(
                            () -> get(leader.heartbeat(commitIndex + 1)).getFollowerCommit(),
                            committed -> committed == commitIndex + 1);
        }
    }

    @Test
    void followerIsElectedWhenTheLeaderHasExited() {
        start(3);
        voter(1).disableLeadershipTransfer();

        // Stopping a voter ends its streams in an orderly way, whereas these two break.
        try (var toSecond = ScriptedLeader.of(voter(1), voter(2));
                var toThird = ScriptedLeader.of(voter(1), voter(3))) {
            get(toSecond.heartbeat(0));
            get(toThird.heartbeat(0));
            cluster.stop(1);
        }

        await("a follower is elected").until(() -> isLeader(2) || isLeader(3));
    }

    @Test
    void stalledLeaderHandsOverToAFollower() {
        start(2);
        var leader = voter(1);
        // This blocks the apply thread, as a hung write to the metadata history would.
        var _ = leader.imageAtLeast(leader.image().offset() + 1).thenRun(resumed::join);

        var _ = leader.gateway().submit(VoterCluster.alterCommand("1"), Await.TIMEOUT);

        await("the follower is elected").until(() -> isLeader(2));
    }

    @Test
    void leaderStaysWhileItWaitsForASlowFollower() {
        start(2);
        var leader = voter(1);
        long term = leader.status().term();
        long delayMs = 2 * LeaderStallDetector.MIN_TIMEOUT_MS;
        hooks.on(
                Point.ENTRIES_ACCEPTED,
                cluster.peerId(2),
                _ -> resumed.completeOnTimeout(true, delayMs, TimeUnit.MILLISECONDS).join());

        var outcome = leader.gateway().submit(VoterCluster.alterCommand("1"), Await.TIMEOUT);

        assertThat(outcome.toCompletableFuture().join())
                .isInstanceOf(CommandOutcome.Committed.class);
        assertThat(resumed).isDone();
        assertThat(leader.status().term()).isEqualTo(term);
    }

    /// By default, Ratis abandons a request after 3 s.
    @Test
    void candidateWaitsForSlowVote() {
        start(2);
        hooks.on(
                Point.REQUEST_VOTE,
                cluster.peerId(1),
                _ -> resumed.completeOnTimeout(true, 3_500, TimeUnit.MILLISECONDS).join());

        try (var leader = ScriptedLeader.of(voter(1), voter(2))) {
            assertThat(leader.requestElection()).isTrue();
        }

        await("the candidate is elected").until(() -> isLeader(2));
    }

    @Test
    void leaderWhoseFirstEntryIsNotAcknowledgedHandsOverToTheFollowerThatHasIt() {
        start(2);
        long term = voter(1).status().term();
        hooks.on(Point.ENTRIES_ACCEPTED, cluster.peerId(1), _ -> resumed.join());

        try (var leader = ScriptedLeader.of(voter(1), voter(2))) {
            assertThat(leader.requestElection()).isTrue();
        }

        await("node 1 is elected after node 2")
                .until(() -> voter(1).status().term() >= term + 2 && isLeader(1));
    }

    @Test
    void leaderSendsEntriesAgainAfterTheirStreamHasFailed() {
        start(3);
        var hasFailed = new AtomicBoolean();
        // The last entry of a change is the one that reports its commit.
        hooks.on(
                Point.APPEND_ENTRIES,
                cluster.peerId(3),
                call -> {
                    var request = (AppendEntriesRequestProto) call.arguments().get(1);
                    if (request.getEntriesList().stream().anyMatch(LogEntryProto::hasMetadataEntry)
                            && !hasFailed.getAndSet(true)) {
                        throw new IllegalStateException("the stream fails");
                    }
                });

        cluster.alter("1");

        await("the stream fails").untilTrue(hasFailed);
        await("node 3 applies the change")
                .until(() -> VoterCluster.hasApplied(cluster.running().get(3), "1"));
    }

    @Test
    void leaderKeepsTryingFollowerThatWasUnreachableForItsEntries() {
        start(3);
        cluster.stop(3);
        var heartbeats = new AtomicInteger();
        hooks.on(
                Point.SEND_REQUEST,
                cluster.peerId(1),
                call -> {
                    if (call.arguments().getFirst() instanceof AppendEntriesRequestProto request
                            && request.getEntriesCount() == 0
                            && request.getServerRequest()
                                    .getReplyId()
                                    .toStringUtf8()
                                    .equals(cluster.peerId(3))) {
                        heartbeats.incrementAndGet();
                    }
                });

        cluster.alter("1");

        await("the leader sends early heartbeats").until(() -> heartbeats.get() >= 4);
    }

    @Test
    void startingVoterRepeatsItsFirstPreVote() {
        start(2);
        cluster.running().values().forEach(node -> node.quorum().disableLeadershipTransfer());
        cluster.stop(2);
        cluster.stop(1);
        // Node 2 never becomes a candidate, so that the vote cannot be split.
        loseVoteRequests(1, 2);
        loseVoteRequests(2, Integer.MAX_VALUE);

        cluster.start(1);
        cluster.start(2);

        await("node 1 is elected").until(() -> isLeader(1));
    }

    private void loseVoteRequests(int sender, int count) {
        var remaining = new AtomicInteger(count);
        hooks.on(
                Point.SEND_REQUEST,
                cluster.peerId(sender),
                call -> {
                    if (call.arguments().getFirst() instanceof RequestVoteRequestProto
                            && remaining.getAndDecrement() > 0) {
                        throw new IllegalStateException("the request is lost");
                    }
                });
    }

    /// Adds the voters one by one, because a first election of several voters can be split.
    private void start(int count) {
        cluster = new VoterCluster(temporary, TUNING).startAll(1);
        for (var nodeId = 2; nodeId <= count; nodeId++) {
            var added = cluster.format(nodeId);
            cluster.start(nodeId);
            assertThat(cluster.decide(new AddVoter(added)))
                    .isInstanceOf(CommandOutcome.Committed.class);
        }
        cluster.alter("0");
        for (var node : cluster.running().values()) {
            await("the voter is up to date").until(() -> VoterCluster.hasApplied(node, "0"));
            var quorum = node.quorum();
            for (var other : quorum.status().voters()) {
                if (other.nodeId() != quorum.identity().nodeId()) {
                    await("the voters know each other").until(() -> quorum.isConfirmedBy(other));
                }
            }
        }
    }

    private MetadataQuorum voter(int nodeId) {
        return cluster.running().get(nodeId).quorum();
    }

    private boolean isLeader(int nodeId) {
        return voter(nodeId).status().role() == QuorumStatus.Role.LEADER;
    }
}

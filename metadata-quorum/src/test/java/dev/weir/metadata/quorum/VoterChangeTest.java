// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.AddVoter;
import dev.weir.metadata.controller.core.ControllerCommand.RemoveVoter;
import dev.weir.metadata.controller.core.ControllerCommand.ReplaceVoters;
import dev.weir.metadata.controller.core.ControllerCommand.VoterCommand;
import dev.weir.metadata.quorum.RatisHooks.Point;
import dev.weir.metadata.record.QuorumVoter;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/// Tests adding and removing voters while the quorum is running.
@Tag("long")
class VoterChangeTest {

    private static final QuorumConfig.Tuning TUNING =
            QuorumConfigFixtures.tuning(
                    400, new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 4 << 10));

    @TempDir private Path temporary;
    private final RatisHooks hooks = new RatisHooks();
    private VoterCluster cluster;

    @BeforeEach
    void createCluster() {
        cluster = new VoterCluster(temporary, TUNING);
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        hooks.close();
        cluster.close();
    }

    @Test
    void replacesAVoterWhoseDiskIsLost() throws IOException {
        cluster.startAll(3);
        for (var i = 1; i <= 60; i++) {
            cluster.alter(Integer.toString(i));
        }
        var lost = cluster.voter(3);
        cluster.stop(3);
        cluster.wipe(3);

        assertThat(change(new RemoveVoter(3, lost.directoryId())))
                .extracting("nodeId")
                .contains(1, 2)
                .hasSize(2);
        var replacement = cluster.format(3);
        var waiting = cluster.start(3);
        assertThat(waiting.quorum().isVoter()).isFalse();
        assertThat(change(new AddVoter(replacement))).contains(replacement).hasSize(3);

        await("caught up").until(() -> VoterCluster.hasApplied(waiting, "60"));
        await("the replacement is a voter").until(waiting.quorum()::isVoter);
        cluster.stop(1);
        cluster.alter("61");
        cluster.stop(3);
        cluster.start(3);
        cluster.alter("62");
    }

    @Test
    void addsVoterThatIsSlowToInstallItsSnapshot() {
        cluster.startAll(1);
        for (var i = 1; i <= 30; i++) {
            cluster.alter(Integer.toString(i));
        }
        var voter = cluster.format(2);
        var installed = new CompletableFuture<Boolean>();
        hooks.on(
                Point.INSTALL_SNAPSHOT,
                cluster.peerId(2),
                _ -> installed.completeOnTimeout(true, 4, TimeUnit.SECONDS).join());
        cluster.start(2);

        assertThat(change(new AddVoter(voter))).hasSize(2).contains(voter);
        assertThat(installed).isDone();
    }

    @Test
    void followerInstallsSnapshotWhileItsLogWritesArePending() {
        cluster.startAll(3);
        cluster.alter("0");
        cluster.stop(3);
        var diskResponds = new CompletableFuture<Boolean>();
        hooks.on(Point.START_LOG_WORKER, cluster.peerId(3), _ -> diskResponds.join());
        hooks.on(
                Point.INSTALL_SNAPSHOT,
                cluster.peerId(3),
                _ -> diskResponds.completeOnTimeout(true, 1, TimeUnit.SECONDS));
        try {
            var slow = cluster.start(3);
            await("the follower has a leader").until(() -> slow.quorum().leaderHint().isPresent());
            var changes = new AtomicInteger();
            await("the follower is sent a snapshot")
                    .until(
                            () -> {
                                cluster.alter(Integer.toString(changes.incrementAndGet()));
                                return diskResponds.isDone();
                            });

            cluster.stop(1);
            cluster.alter("999999");

            await("caught up").until(() -> VoterCluster.hasApplied(slow, "999999"));
        } finally {
            diskResponds.complete(true);
        }
    }

    @Test
    void growsFromOneVoterToThree() {
        cluster.startAll(1);
        cluster.alter("1");
        for (var nodeId = 2; nodeId <= 3; nodeId++) {
            var voter = cluster.format(nodeId);
            cluster.start(nodeId);

            assertThat(change(new AddVoter(voter))).hasSize(nodeId).contains(voter);
        }

        cluster.stop(cluster.leader().quorum().identity().nodeId());
        cluster.alter("2");
    }

    @Test
    void handsLeadershipOverBeforeTheLeaderIsRemoved() {
        cluster.startAll(3);
        var leader = cluster.leader();
        var voter = cluster.voter(leader.quorum().identity().nodeId());
        var removal = new RemoveVoter(voter.nodeId(), voter.directoryId());

        // On a busy machine the followers may respond too late for the first attempts.
        var outcome = new AtomicReference<CommandOutcome>();
        await("the followers respond")
                .until(
                        () -> {
                            outcome.set(leader.submit(removal));
                            return !(outcome.get()
                                            instanceof CommandOutcome.Rejected(var rejection, _)
                                    && rejection.code() == Code.QUORUM_AT_RISK);
                        });
        assertThat(outcome.get()).isInstanceOf(CommandOutcome.NotController.class);
        assertThat(change(removal)).hasSize(2).doesNotContain(voter);

        await("halted").until(() -> !leader.halts().isEmpty());
        assertThat(leader.halts().getFirst()).contains("this voter was removed");
        cluster.running().remove(voter.nodeId());
        leader.close();
        cluster.alter("1");
    }

    @Test
    void rejectsRemovalThatLeavesNoLiveMajority() {
        cluster.startAll(3);
        var leaderId = cluster.leader().quorum().identity().nodeId();
        var followers = cluster.running().keySet().stream().filter(id -> id != leaderId).toList();
        cluster.stop(followers.getFirst());
        var live = cluster.voter(followers.getLast());

        await("the leader detects the stopped voter")
                .until(
                        () ->
                                rejectionCode(new RemoveVoter(live.nodeId(), live.directoryId()))
                                        == Code.QUORUM_AT_RISK);
        var stopped = cluster.voter(followers.getFirst());
        assertThat(change(new RemoveVoter(stopped.nodeId(), stopped.directoryId()))).hasSize(2);
    }

    @Test
    void rejectsUnknownDuplicateAndLastVoter() {
        cluster.startAll(1);
        var voter = cluster.voter(1);
        var other = new QuorumVoter(1, UUID.randomUUID(), new Endpoint("127.0.0.1", 9));

        assertThat(rejectionCode(new RemoveVoter(2, voter.directoryId())))
                .isEqualTo(Code.UNKNOWN_VOTER);
        assertThat(rejectionCode(new AddVoter(other))).isEqualTo(Code.VOTER_EXISTS);
        assertThat(rejectionCode(new RemoveVoter(1, voter.directoryId())))
                .isEqualTo(Code.QUORUM_AT_RISK);
        assertThat(change(new AddVoter(voter))).containsExactly(voter);
    }

    @Test
    void namesTheCauseOfRefusedReplacement() {
        cluster.startAll(1);
        var sole = cluster.voter(1);
        var second = cluster.format(2);
        var remote = new QuorumVoter(3, UUID.randomUUID(), new Endpoint("192.0.2.1", 9401));

        assertThat(
                        cluster.decide(
                                        new ReplaceVoters(
                                                List.of(sole), List.of(sole, second, remote)))
                                .toString())
                .contains("QUORUM_AT_RISK", "in several steps");
        assertThat(
                        cluster.decide(
                                        new ReplaceVoters(
                                                List.of(sole, remote), List.of(sole, second)))
                                .toString())
                .contains("VOTER_CHANGE_IN_PROGRESS", "changed concurrently");
        assertThat(cluster.decide(new AddVoter(remote)).toString())
                .contains("VOTER_NOT_READY", "loopback address");
        assertThat(change(new ReplaceVoters(List.of(sole, second), List.of(sole))))
                .containsExactly(sole);
    }

    @Test
    void rejectsUnreachableVoterAndDuplicateAddress() {
        cluster.startAll(3);
        var unreachable =
                new QuorumVoter(4, UUID.randomUUID(), new Endpoint("127.0.0.1", FreePorts.next()));
        var atAnothersAddress = new QuorumVoter(4, UUID.randomUUID(), cluster.voter(2).endpoint());

        assertThat(rejectionCode(new AddVoter(unreachable))).isEqualTo(Code.VOTER_NOT_READY);
        assertThat(rejectionCode(new AddVoter(atAnothersAddress))).isEqualTo(Code.VOTER_NOT_READY);
        cluster.alter("1");
        assertThat(cluster.leader().quorum().status().voters()).hasSize(3);
    }

    /// Applies a voter change, retrying as an operator would when the leader briefly has no contact
    /// with a live voter.
    private List<QuorumVoter> change(VoterCommand command) {
        var changed = new AtomicReference<List<QuorumVoter>>(List.of());
        var wasUnknown = new AtomicBoolean();
        await("the voters change: " + command).until(() -> isChanged(command, changed, wasUnknown));
        return changed.get();
    }

    private boolean isChanged(
            VoterCommand command,
            AtomicReference<List<QuorumVoter>> changed,
            AtomicBoolean wasUnknown) {
        return switch (cluster.leader().submit(command)) {
            case CommandOutcome.NotController _ -> false;
            case CommandOutcome.Unknown _ -> {
                wasUnknown.set(true);
                yield false;
            }
            case CommandOutcome.Committed(CommandResult.VotersUpdated(var voters), _) -> {
                changed.set(voters);
                yield true;
            }
            case CommandOutcome.Rejected(var rejection, _)
                    when rejection.code() == Code.QUORUM_AT_RISK
                            || rejection.code() == Code.VOTER_CHANGE_IN_PROGRESS ->
                    false;
            // An earlier attempt with an unknown outcome may have removed the voter.
            case CommandOutcome.Rejected(var rejection, _)
                    when rejection.code() == Code.UNKNOWN_VOTER && wasUnknown.get() -> {
                changed.set(
                        cluster.leader().quorum().voters().stream().map(cluster::voter).toList());
                yield true;
            }
            case CommandOutcome outcome -> throw new AssertionError(outcome);
        };
    }

    private Code rejectionCode(VoterCommand command) {
        return switch (cluster.decide(command)) {
            case CommandOutcome.Rejected(var rejection, _) -> rejection.code();
            case CommandOutcome outcome -> throw new AssertionError(outcome);
        };
    }
}

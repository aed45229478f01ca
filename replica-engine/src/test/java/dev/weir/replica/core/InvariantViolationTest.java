// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Tests how the replica state machine handles input that indicates a bug, such as the completion
/// of an append that it never requested. It must stop processing that input, and still respond to
/// every request.
class InvariantViolationTest {

    private static final List<Integer> BOTH = List.of(NODE, OTHER);
    private static final ReplicaEvent FAILED = new ReplicaEvent.Failed("bug", false);

    private final ReplicaHarness leader = leading();
    private final ReplicaHarness follower =
            new ReplicaHarness(new RecoveredLogState(0, 9, 9, 1, 2), ReplicaLimits.DEFAULT);
    private final ReplicationSessionId session;

    InvariantViolationTest() {
        follower.image(assignment(OTHER, 1, 1, BOTH, BOTH), PartitionConfig.DEFAULT);
        session = follower.sent(ReplicaMessage.OpenSession.class).getFirst().session();
    }

    private static void assertViolates(ReplicaHarness replica, ReplicaEvent event, String message) {
        assertThatIllegalStateException()
                .isThrownBy(() -> replica.step(event))
                .withMessageContaining(message);
    }

    private ReplicaEvent push(PushedBatches batches, long highWatermark) {
        return new ReplicaEvent.Received(
                OTHER, new ReplicaMessage.Push(session, 1, 9, batches, highWatermark, 0));
    }

    @Test
    void failsTheRequestsThatTheAbortedEventWouldHaveCompleted() {
        leader.produce("committed", plain(2), Acks.ALL);
        leader.produce("pending", plain(1), Acks.ALL);
        leader.park("fetch", 0);
        leader.log.stableOffsetError = 1;

        assertViolates(leader, new ReplicaEvent.FlushDone(2), "the last stable offset exceeds");
        // The violated condition still holds during this event.
        leader.step(FAILED);

        assertThat(leader.outcomes).containsOnlyKeys("committed", "pending");
        assertThat(leader.outcomes.values())
                .containsOnly(new ProduceOutcome.LogDirOffline("bug", true));
        assertThat(leader.completedFetches)
                .containsEntry("fetch", new FetchDecision.Offline("bug"));
    }

    @Test
    void releasesThePushOfTheAbortedEventWithoutAcknowledgingIt() {
        follower.log.stableOffsetError = 1;

        assertViolates(follower, push(PushedBatches.NONE, 5), "the last stable offset exceeds");
        follower.step(FAILED);

        assertThat(follower.otherEffects)
                .containsExactly(new ReplicaEffect.ReleasePushed(PushedBatches.NONE));
    }

    @Test
    void releasesThePushThatTheAbortedEventWouldHaveAppended() {
        var batches = new ReplicaHarness.Pushed(1, 1);
        follower.log.stableOffsetError = 1;
        assertViolates(follower, push(PushedBatches.NONE, 5), "the last stable offset exceeds");

        assertViolates(follower, push(batches, 5), "the last stable offset exceeds");
        follower.step(FAILED);

        assertThat(follower.otherEffects).containsExactly(new ReplicaEffect.ReleasePushed(batches));
    }

    @Test
    void violationEndsTheReadsThatAnIoErrorStillAllowed() {
        leader.step(new ReplicaEvent.Failed("first", true));
        leader.step(new ReplicaEvent.Failed("second", true));
        assertThat(leader.replica.view().role())
                .isEqualTo(new ReplicaRole.Offline(NODE, 1, "first", true, true));

        leader.step(FAILED);
        leader.step(new ReplicaEvent.Failed("later", false));
        leader.step(new ReplicaEvent.Failed("later", true));
        assertThat(leader.replica.view().role())
                .isEqualTo(new ReplicaRole.Offline(NODE, 1, "bug", false, true));
    }

    @Test
    void rejectsTruncationThatWasNotRequested() {
        assertViolates(leader, new ReplicaEvent.Truncated(0), "while this replica was the leader");
        assertViolates(follower, new ReplicaEvent.Truncated(5), "truncated without a request");
    }

    @Test
    void rejectsAppendThatWasNotRequested() {
        assertViolates(leader, new ReplicaEvent.Appended(1), "differs from the assigned offset");
        assertViolates(
                new ReplicaHarness(), new ReplicaEvent.Appended(1), "neither leader nor follower");
    }

    @Test
    void rejectsOtherEventsDuringAnAppendOfTheLeader() {
        leader.holdAppends = true;
        leader.produce("a", plain(1), Acks.ALL);

        assertViolates(leader, new ReplicaEvent.Drain(), "while an append was in progress");
    }

    @Test
    void rejectsPushDuringTheAppendOfAnother() {
        var push = push(new ReplicaHarness.Pushed(1, 1), 2);
        follower.replica.step(push, follower.nowMs);

        assertViolates(follower, push, "a push was delivered during the append");
    }

    @Test
    void rejectsReplicatedAppendThatAddedNothing() {
        follower.replica.step(push(new ReplicaHarness.Pushed(1, 1), 2), follower.nowMs);

        assertViolates(follower, new ReplicaEvent.Appended(9), "did not advance the log end");
    }

    @Test
    void rejectsPendingProduceBeyondTheLimit() {
        var produce =
                new ReplicaEvent.Produce(
                        new ReplicaHarness.Ticket("a"),
                        plain(1),
                        Acks.ALL,
                        OptionalInt.empty(),
                        0,
                        0,
                        OptionalLong.empty());
        var pending = new PendingProduces(1, 1);
        pending.add(produce, 0, false, -1);

        assertThatIllegalStateException().isThrownBy(() -> pending.add(produce, 1, false, -1));
    }
}

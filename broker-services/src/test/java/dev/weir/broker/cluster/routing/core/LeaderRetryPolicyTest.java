// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy.Step;

import org.junit.jupiter.api.Test;

/// Tests when [LeaderRetryPolicy] sends a request to a partition's leader, waits or gives up.
class LeaderRetryPolicyTest {

    private static final Leadership NO_LEADER = new Leadership.NoLeader(3);

    private final LeaderRetryPolicy policy = new LeaderRetryPolicy(0);

    private static Leadership.Leader leader(int nodeId, int epoch) {
        return new Leadership.Leader(nodeId, epoch);
    }

    private static Step send(int nodeId, int epoch) {
        return new Step.Send(leader(nodeId, epoch));
    }

    private static Step pollWait() {
        return new Step.Wait(LeaderRetryPolicy.POLL_INTERVAL_MS);
    }

    private static Step leaderCheckWait() {
        return new Step.Wait(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);
    }

    @Test
    void sendsToLeaderOnce() {
        assertThat(policy.next(leader(1, 4), 0)).isEqualTo(send(1, 4));
        assertThat(policy.next(leader(1, 4), 200)).isEqualTo(leaderCheckWait());
    }

    @Test
    void waitsForImageWithEpochFromRejection() {
        policy.next(leader(1, 4), 0);
        policy.onRejected(6, 1);

        assertThat(policy.next(leader(1, 4), 1_000)).isEqualTo(pollWait());
        assertThat(policy.next(leader(2, 5), 1_001)).isEqualTo(pollWait());
        assertThat(policy.next(leader(3, 6), 1_002)).isEqualTo(send(3, 6));
    }

    @Test
    void ignoresLeaderWithOlderEpoch() {
        policy.next(leader(2, 5), 0);
        policy.onFailed(1);

        assertThat(policy.next(leader(1, 4), 1_000)).isEqualTo(pollWait());
    }

    @Test
    void retriesSameLeaderWithExponentialBackoff() {
        long nowMs = 0;
        policy.next(leader(1, 4), nowMs);
        for (long backoffMs : new long[] {10, 20, 40, 80, 100, 100}) {
            policy.onRejected(-1, nowMs);
            assertThat(policy.next(leader(1, 4), nowMs + backoffMs - 1)).isEqualTo(pollWait());
            nowMs += backoffMs;
            assertThat(policy.next(leader(1, 4), nowMs)).isEqualTo(send(1, 4));
        }
    }

    @Test
    void sendsToNewLeaderImmediately() {
        policy.next(leader(1, 4), 0);
        policy.onFailed(1);

        assertThat(policy.next(leader(2, 5), 1)).isEqualTo(send(2, 5));
    }

    @Test
    void abandonsHungNodeForNewerLeader() {
        policy.next(leader(1, 4), 0);

        assertThat(policy.next(NO_LEADER, 200)).isEqualTo(leaderCheckWait());
        assertThat(policy.next(leader(1, 5), 400))
                .as("the same node in a new epoch keeps the request")
                .isEqualTo(leaderCheckWait());
        assertThat(policy.next(leader(2, 6), 600)).isEqualTo(send(2, 6));
    }

    @Test
    void givesUpWithoutLeaderAfterTimeout() {
        assertThat(policy.next(NO_LEADER, LeaderRetryPolicy.LEADER_WAIT_MS - 1))
                .isEqualTo(pollWait());
        assertThat(policy.next(NO_LEADER, LeaderRetryPolicy.LEADER_WAIT_MS))
                .isEqualTo(new Step.GiveUp(false));
    }

    @Test
    void givesUpOnLeaderThatKeepsRejecting() {
        long nowMs = 0;
        var step = policy.next(leader(1, 4), nowMs);
        while (!(step instanceof Step.GiveUp)) {
            if (step instanceof Step.Send) {
                policy.onRejected(4, nowMs);
            }
            step = policy.next(leader(1, 4), ++nowMs);
        }

        assertThat(nowMs).isEqualTo(LeaderRetryPolicy.LEADER_WAIT_MS);
    }

    @Test
    void triesNewLeaderOnceEvenAfterTimeout() {
        policy.next(leader(1, 4), 0);
        policy.onFailed(1);

        assertThat(policy.next(leader(2, 5), 60_000)).isEqualTo(send(2, 5));
        policy.onFailed(60_001);
        assertThat(policy.next(leader(2, 5), 60_200)).isEqualTo(new Step.GiveUp(false));
    }

    @Test
    void waitRestartsAndIsLongerAfterBeingServed() {
        policy.next(leader(1, 4), 0);
        policy.onServed();
        policy.onFailed(3_600_000);

        long endMs = 3_600_000 + LeaderRetryPolicy.SERVED_WAIT_MS;
        assertThat(policy.next(NO_LEADER, endMs - 1)).isEqualTo(pollWait());
        assertThat(policy.next(NO_LEADER, endMs)).isEqualTo(new Step.GiveUp(false));
    }

    @Test
    void longInFlightTimeDoesNotCountTowardTimeout() {
        policy.next(leader(1, 4), 0);
        policy.onRejected(-1, 20_000);

        assertThat(policy.next(NO_LEADER, 20_000 + LeaderRetryPolicy.LEADER_WAIT_MS - 1))
                .isEqualTo(pollWait());
        assertThat(policy.next(NO_LEADER, 20_000 + LeaderRetryPolicy.LEADER_WAIT_MS))
                .isEqualTo(new Step.GiveUp(false));
    }

    @Test
    void givesUpImmediatelyOnDeletedPartition() {
        policy.next(leader(1, 4), 0);

        assertThat(policy.next(new Leadership.Deleted(), 1)).isEqualTo(new Step.GiveUp(true));
    }

    @Test
    void restartUsesNewEpochAndResetsTimeout() {
        policy.next(leader(1, 4), 0);
        policy.onServed();

        policy.restart(60_000);

        assertThat(policy.next(leader(1, 5), 60_000)).isEqualTo(send(1, 5));
        policy.onRejected(-1, 60_001);
        assertThat(policy.next(NO_LEADER, 60_000 + LeaderRetryPolicy.LEADER_WAIT_MS - 1))
                .isEqualTo(pollWait());
    }
}

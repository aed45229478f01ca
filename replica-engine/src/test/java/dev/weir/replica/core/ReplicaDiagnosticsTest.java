// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaProgress;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalLong;

/// Tests the diagnostic [ReplicaDiagnostics]: each replica's offsets, lag and session, and the
/// disk-full flag.
class ReplicaDiagnosticsTest {

    private final ReplicaHarness leader = new ReplicaHarness();

    private void leadTwoReplicas() {
        leader.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER), List.of(NODE, OTHER)),
                config(Durability.FSYNC, 1));
    }

    private ReplicaDiagnostics report() {
        return leader.replica.report(leader.nowMs);
    }

    @Test
    void leaderReportsOffsetsAndLagOfEachReplica() {
        leadTwoReplicas();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.produce("a", plain(3), Acks.ALL);
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 1);
        leader.nowMs += 900;

        var report = report();

        assertThat(report.highWatermark()).isEqualTo(1);
        assertThat(report.logEndOffset()).isEqualTo(3);
        assertThat(report.replicas())
                .containsExactly(
                        new ReplicaProgress(
                                NODE, true, true, OptionalLong.of(3), OptionalLong.of(3), 0),
                        new ReplicaProgress(
                                OTHER, true, true, OptionalLong.of(2), OptionalLong.of(1), 900));
    }

    @Test
    void followerWithoutSessionHasUnknownOffsets() {
        leadTwoReplicas();

        assertThat(report().replicas().getLast())
                .isEqualTo(
                        new ReplicaProgress(
                                OTHER, true, false, OptionalLong.empty(), OptionalLong.empty(), 0));
    }

    @Test
    void brokenLinkReportsNoSession() {
        leadTwoReplicas();
        leader.open(OTHER, 7, 1, 0, -1);
        assertThat(report().replicas().getLast().hasSession()).isTrue();

        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));

        assertThat(report().replicas().getLast().hasSession()).isFalse();
    }

    @Test
    void followerReportsNoOtherReplicas() {
        leader.image(
                assignment(OTHER, 1, 1, List.of(NODE, OTHER), List.of(NODE, OTHER)),
                config(Durability.FSYNC, 1));

        assertThat(report().role().leaderId()).isEqualTo(OTHER);
        assertThat(report().replicas()).isEmpty();
    }

    @Test
    void reportsDiskFullUntilAppendSucceeds() {
        leadTwoReplicas();
        leader.holdAppends = true;
        leader.produce("a", plain(1), Acks.LEADER);
        leader.step(new ReplicaEvent.AppendRejected("no room"));
        assertThat(report().isDiskFull()).isTrue();

        leader.holdAppends = false;
        leader.produce("b", plain(1), Acks.LEADER);

        assertThat(report().isDiskFull()).isFalse();
    }

    @Test
    void reportsDiskFullUntilFlushSucceeds() {
        leadTwoReplicas();
        leader.step(new ReplicaEvent.FlushRejected("no room"));
        assertThat(report().isDiskFull()).isTrue();

        leader.flush();
        assertThat(report().isDiskFull()).isFalse();
    }

    @Test
    void leaderReportsTheCommittedRecordsThatItLacks() {
        leadTwoReplicas();
        leader.produce("a", plain(3), Acks.ALL);

        leader.receive(
                OTHER,
                new ReplicaMessage.OpenSession(
                        ReplicaHarness.session(OTHER, 7),
                        1,
                        ReplicaHarness.directory(OTHER),
                        ReplicationLane.IN_SYNC,
                        9,
                        1,
                        5,
                        false));

        assertThat(report().replicas().getLast().leaderMissingOffset()).hasValue(3);
        assertThat(report().replicas().getLast().mayTruncateCommitted()).isFalse();
    }

    @Test
    void followerMayTruncateOnlyRecordsFromBeforeTheUncleanElection() {
        var elected = assignment(NODE, 2, 1, List.of(NODE, OTHER), List.of(NODE));
        leader.image(
                AssignmentBuilder.from(elected).uncleanEpoch(2).build(),
                config(Durability.FSYNC, 1));

        for (int lastEpoch : List.of(1, 2)) {
            leader.receive(
                    OTHER,
                    new ReplicaMessage.OpenSession(
                            ReplicaHarness.session(OTHER, 7 + lastEpoch),
                            2,
                            ReplicaHarness.directory(OTHER),
                            ReplicationLane.IN_SYNC,
                            9,
                            lastEpoch,
                            5,
                            false));

            var follower = report().replicas().getLast();
            assertThat(follower.leaderMissingOffset()).hasValue(0);
            assertThat(follower.mayTruncateCommitted()).isEqualTo(lastEpoch == 1);
        }
    }

    @Test
    void idleTimeOfCaughtUpFollowerIsNotLag() {
        leadTwoReplicas();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 0, 0);

        leader.nowMs += 900;

        assertThat(report().replicas().getLast().lagMs()).isZero();
    }
}

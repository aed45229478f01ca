// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.INCARNATION;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.NODE;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.TOPIC;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.call;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.of;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect.CompleteIsrProposal;
import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.partition.AlterIsrOutcome;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;

/// Tests how the broker lifecycle queues ISR proposals and fsync confirmations and sends them to
/// the controller.
class ReplicaControllerRequestQueueTest {

    private static final UUID OTHER = new UUID(5, 5);

    private final LifecycleFixture script = new LifecycleFixture();

    @BeforeEach
    void join() {
        script.join();
    }

    @Test
    void forwardsIsrProposalUnchanged() {
        var call = call(propose(0, 1));

        assertThat(call.command())
                .isEqualTo(
                        new ControllerCommand.AlterPartition(
                                new TopicIdPartition(TOPIC, 0),
                                NODE,
                                INCARNATION,
                                3,
                                4,
                                List.of(
                                        new IsrMember(NODE, INCARNATION),
                                        new IsrMember(1, OTHER))));
        // A retried proposal results in an identical command.
        script.unknown(call.callId());
        assertThat(call(propose(0, 1)).command()).isEqualTo(call.command());
    }

    @Test
    void mapsControllerOutcomeToIsrOutcome() {
        var accepted = call(propose(0, 1));
        var state =
                PartitionState.builder(List.of(NODE, 1), List.of(OTHER, INCARNATION))
                        .leaderEpoch(3)
                        .partitionEpoch(5)
                        .build();
        assertThat(script.committed(accepted.callId(), new CommandResult.PartitionUpdated(state)))
                .contains(
                        proposalResult(
                                0,
                                1,
                                new AlterIsrOutcome.Accepted(3, 5, List.of(NODE, 1), List.of())));

        var ineligible = call(propose(0, 2));
        assertThat(script.rejected(ineligible.callId(), CommandRejection.Code.INELIGIBLE_REPLICA))
                .contains(proposalResult(0, 2, new AlterIsrOutcome.Rejected(true, 4)));

        var stale = call(propose(0, 3));
        assertThat(script.rejected(stale.callId(), CommandRejection.Code.STALE_PARTITION_EPOCH))
                .contains(proposalResult(0, 3, new AlterIsrOutcome.Rejected(false, 4)));

        var busy = call(propose(0, 4));
        assertThat(script.rejected(busy.callId(), CommandRejection.Code.BUSY))
                .contains(proposalResult(0, 4, new AlterIsrOutcome.Unknown()));

        var unknown = call(propose(0, 5));
        assertThat(script.unknown(unknown.callId()))
                .contains(proposalResult(0, 5, new AlterIsrOutcome.Unknown()));
    }

    @Test
    void timedOutProposalCompletesAsUnknown() {
        propose(0, 1);

        assertThat(of(CompleteIsrProposal.class, script.advanceTime(7_000)))
                .containsExactly(proposalResult(0, 1, new AlterIsrOutcome.Unknown()));
    }

    @Test
    void limitsInFlightAndQueuesLatestProposalPerPartition() {
        var calls = new ArrayList<LifecycleEffect.CallController>();
        calls.addAll(of(LifecycleEffect.CallController.class, propose(0, 1)));
        calls.addAll(of(LifecycleEffect.CallController.class, propose(1, 1)));
        assertThat(calls).hasSize(2);

        assertThat(propose(2, 1)).isEmpty();
        assertThat(propose(3, 1)).isEmpty();
        assertThat(propose(2, 2)).isEmpty();

        var next =
                of(LifecycleEffect.CallController.class, script.unknown(calls.getFirst().callId()));
        assertThat(next).hasSize(1);
        assertThat(partition(next.getFirst())).isEqualTo(2);
        assertThat(script.unknown(next.getFirst().callId()))
                .contains(proposalResult(2, 2, new AlterIsrOutcome.Unknown()))
                .anySatisfy(
                        effect ->
                                assertThat(effect)
                                        .isInstanceOfSatisfying(
                                                LifecycleEffect.CallController.class,
                                                call -> assertThat(partition(call)).isEqualTo(3)));
    }

    @Test
    void forwardsFsyncConfirmationWithoutResponse() {
        var covered = new TreeSet<>(List.of(1, NODE));
        var event =
                new LifecycleEvent.FsyncCovered(
                        new TopicIdPartition(TOPIC, 0),
                        new ReplicaEffect.ConfirmFsync(3, 4, covered));

        var call = call(script.handle(event));

        assertThat(call.command())
                .isEqualTo(
                        new ControllerCommand.ConfirmFsync(
                                new TopicIdPartition(TOPIC, 0), NODE, INCARNATION, 3, 4, covered));
        assertThat(script.unknown(call.callId())).isEmpty();
    }

    private List<LifecycleEffect> propose(int partition, long number) {
        var isr = List.of(new IsrMember(NODE, INCARNATION), new IsrMember(1, OTHER));
        return script.handle(
                new LifecycleEvent.IsrProposed(
                        new TopicIdPartition(TOPIC, partition),
                        new ReplicaEffect.ProposeIsr(number, 3, 4, isr)));
    }

    private static int partition(LifecycleEffect.CallController call) {
        return ((ControllerCommand.AlterPartition) call.command()).partition().partition();
    }

    private static CompleteIsrProposal proposalResult(
            int partition, long number, AlterIsrOutcome outcome) {
        return new CompleteIsrProposal(new TopicIdPartition(TOPIC, partition), number, outcome);
    }
}

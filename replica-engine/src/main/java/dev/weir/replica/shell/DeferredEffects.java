// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.OptionalLong;

/// Holds back a partition's outgoing responses, replication messages and controller requests until
/// the partition has made its new offsets and role visible to other threads. A recipient therefore
/// never reads state that is older than the message it received.
///
/// Not thread-safe: confined to the partition's mailbox.
final class DeferredEffects {

    private final TopicIdPartition partition;
    private final PartitionDependencies ports;
    private final ArrayDeque<ReplicaEffect> effects = new ArrayDeque<>(1);
    private @Nullable PartitionReader reader;

    DeferredEffects(TopicIdPartition partition, PartitionDependencies ports) {
        this.partition = partition;
        this.ports = ports;
    }

    void connect(PartitionReader partitionReader) {
        reader = partitionReader;
    }

    /// Adds an effect. An acknowledgement replaces an immediately preceding one of the same
    /// session.
    void add(ReplicaEffect effect) {
        if (effect instanceof ReplicaEffect.Send next
                && effects.peekLast() instanceof ReplicaEffect.Send last
                && isNewerAck(last, next)) {
            effects.removeLast();
        }
        effects.add(effect);
    }

    private static boolean isNewerAck(ReplicaEffect.Send last, ReplicaEffect.Send next) {
        return last.message() instanceof ReplicaMessage.Ack before
                && next.message() instanceof ReplicaMessage.Ack after
                && last.toNode() == next.toNode()
                && last.lane() == next.lane()
                && before.session().equals(after.session());
    }

    /// Delivers all buffered effects in order.
    ///
    /// @param view the published state
    void deliver(ReplicaStateSnapshot view) {
        ReplicaEffect effect;
        while ((effect = effects.poll()) != null) {
            if (effect instanceof ReplicaEffect.CompleteProduce(var ticket, var outcome)) {
                complete((QueuedProduce) ticket, outcome, view);
            } else if (effect instanceof ReplicaEffect.CompleteFetch(var ticket, var decision)) {
                reader().applyDecision((QueuedFetch) ticket, view, decision);
            } else if (effect instanceof ReplicaEffect.Send(int toNode, var lane, var message)) {
                ports.links().send(toNode, lane, partition, message);
            } else if (effect instanceof ReplicaEffect.SendToCoordinator(var message)) {
                ports.transactions().send(message);
            } else if (effect instanceof ReplicaEffect.ProposeIsr proposal) {
                ports.controller().proposeIsr(partition, proposal);
            } else if (effect instanceof ReplicaEffect.ConfirmFsync confirmation) {
                ports.controller().confirmFsync(partition, confirmation);
            } else if (effect instanceof ReplicaEffect.ReportIncompleteLeader report) {
                ports.controller().reportIncompleteLeader(partition, report);
            } else {
                throw new IllegalStateException("effect cannot be deferred: " + effect);
            }
        }
    }

    /// A client that is told of missing records gives up its batches, or sends them again under a
    /// new epoch, which can store them twice. Only a confirmed leader therefore reports them.
    private void complete(
            QueuedProduce produce, ProduceOutcome outcome, ReplicaStateSnapshot view) {
        if (!outcome.reportsMissingRecords()) {
            produce.complete(outcome);
            return;
        }
        var notLeader = new ProduceOutcome.Rejected(view.leaderHint(), false);
        if (view.role() instanceof ReplicaRole.Leader) {
            produce.completeWith(
                    reader().isConfirmedLeader(view, OptionalLong.empty())
                            .thenApply(isConfirmed -> isConfirmed ? outcome : notLeader));
        } else {
            produce.complete(notLeader);
        }
    }

    private PartitionReader reader() {
        if (reader == null) {
            throw new IllegalStateException("the partition reader has not been set");
        }
        return reader;
    }
}

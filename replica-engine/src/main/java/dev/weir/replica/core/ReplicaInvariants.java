// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

/// Checks the invariants of a [ReplicaStateMachine] after each event, before any resulting append,
/// message or response is carried out. A violation stops the replica, so that a bug cannot
/// acknowledge, serve or overwrite records.
///
/// Every check must hold for any input from clients, other replicas and the controller, including
/// after an unclean election or the restore of a disk. For example, the high watermark may exceed
/// the durable end offset or be below the log start offset, so neither case counts as a violation.
///
/// Not thread-safe: owned by the replica's state machine.
final class ReplicaInvariants {

    private final ReplicaContext context;

    // The values after the previous event.
    private long highWatermark;
    private long logEndOffset;
    private long durableEndOffset;
    private int leaderEpoch;
    private int partitionEpoch;

    ReplicaInvariants(ReplicaContext context) {
        this.context = context;
        recordState();
    }

    /// Checks the state after an event, and the effects that the event has emitted.
    ///
    /// @param isLeading whether the replica is the leader, and neither offline nor closed
    /// @param hasPendingProduces whether an accepted produce request has no response yet
    /// @throws IllegalStateException if an invariant is violated
    void checkAfter(
            ReplicaEvent event,
            boolean isLeading,
            boolean hasPendingProduces,
            long lastStableOffset) {
        checkEpochs();
        check(
                lastStableOffset <= context.highWatermark().offset(),
                "the last stable offset exceeds the high watermark",
                lastStableOffset);
        if (!(event instanceof ReplicaEvent.Truncated || event instanceof ReplicaEvent.ResetDone)) {
            checkOffsetsDidNotDecrease();
            // A metadata change can also commit the records below a deletion boundary.
            if (isLeading && !(event instanceof ReplicaEvent.ImageChanged)) {
                checkCommit();
            }
        }
        if (isLeading) {
            check(
                    context.committed().isr().contains(context.nodeId()),
                    "the leader is not in the ISR of the partition epoch",
                    context.committed().partitionEpoch());
        } else {
            check(
                    !hasPendingProduces,
                    "a produce request is pending on a replica that does not lead the epoch",
                    context.committed().leaderEpoch());
        }
        for (var effect : context.effects()) {
            checkEffect(effect, isLeading);
        }
        recordState();
    }

    private void recordState() {
        highWatermark = context.highWatermark().offset();
        logEndOffset = context.ends().appended();
        durableEndOffset = context.ends().durable();
        leaderEpoch = context.committed().leaderEpoch();
        partitionEpoch = context.committed().partitionEpoch();
    }

    private void checkEpochs() {
        var committed = context.committed();
        checkNotBelow(leaderEpoch, committed.leaderEpoch(), "the leader epoch");
        checkNotBelow(partitionEpoch, committed.partitionEpoch(), "the partition epoch");
    }

    private void checkOffsetsDidNotDecrease() {
        checkNotBelow(highWatermark, context.highWatermark().offset(), "the high watermark");
        checkNotBelow(logEndOffset, context.ends().appended(), "the log end offset");
        checkNotBelow(durableEndOffset, context.ends().durable(), "the durable end offset");
    }

    private static void checkNotBelow(long before, long after, String name) {
        if (after < before) {
            fail(name + " decreased from " + before + " to " + after);
        }
    }

    /// Checks the conditions under which a leader may advance the high watermark.
    private void checkCommit() {
        long offset = context.highWatermark().offset();
        if (offset == highWatermark) {
            return;
        }
        var committed = context.committed();
        check(
                offset <= context.countedEnd(),
                "the high watermark advanced beyond the leader's own durable records",
                offset);
        check(
                committed.isr().size() >= committed.minIsr(context.config())
                        && committed.elr().isEmpty(),
                "the high watermark advanced while the ISR was below its minimum size",
                offset);
    }

    private void checkEffect(ReplicaEffect effect, boolean isLeading) {
        long epoch = context.committed().leaderEpoch();
        switch (effect) {
            case ReplicaEffect.CompleteProduce(_, ProduceOutcome.Accepted(var receipt)) ->
                    checkReceipt(receipt);
            case ReplicaEffect.CompleteFetch(_, FetchDecision.Read(long endOffset)) ->
                    check(
                            endOffset <= context.highWatermark().offset(),
                            "a fetch may read beyond the high watermark",
                            endOffset);
            case ReplicaEffect.Append _,
                    ReplicaEffect.AppendMarker _,
                    ReplicaEffect.StartPush _,
                    ReplicaEffect.ProposeIsr _,
                    ReplicaEffect.ConfirmFsync _ ->
                    check(isLeading, "a follower acts as the leader in epoch", epoch);
            case ReplicaEffect.AppendReplicated _,
                    ReplicaEffect.TruncateTo _,
                    ReplicaEffect.ResetTo _,
                    ReplicaEffect.ResetToRemoteEnd _ ->
                    check(!isLeading, "the leader acts as a follower in epoch", epoch);
            default -> {
                // The other effects are valid in any state.
            }
        }
    }

    private void checkReceipt(ProduceReceipt receipt) {
        long endOffset = receipt.baseOffset() + receipt.recordCount();
        long reachedOffset =
                switch (receipt.durability()) {
                    case LEADER -> context.ends().appended();
                    case REPLICATED -> context.highWatermark().offset();
                    case FSYNC ->
                            Math.min(context.highWatermark().offset(), context.ends().durable());
                };
        check(
                endOffset <= reachedOffset,
                "an acknowledged batch lacks the durability in its receipt; its end offset",
                endOffset);
    }

    /// Checks an invariant of one of the state machine's components.
    ///
    /// @throws IllegalStateException if `condition` is false
    static void check(boolean condition, String message, long actual) {
        if (!condition) {
            fail(message + ": " + actual);
        }
    }

    private static void fail(String message) {
        throw new IllegalStateException(message);
    }
}

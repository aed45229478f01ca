// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inForwarding;

import java.util.List;

/// Rules of the order of forwarded batches of which the simulator must see that they are missing.
final class ForwardingMutations {

    /// Seen within a few seeds: part of every build.
    static final List<Mutation> QUICK =
            List.of(
                    inForwarding(
                            "a later batch overtakes one that waits for a new leader",
                            "N U",
                            "ForwardQueue",
                            "for (var batch : batches) {",
                            "for (var batch : batches.reversed()) {"),
                    inForwarding(
                            "a batch overtakes those that are still on their way to an old leader",
                            "N U",
                            "ForwardQueue",
                            "inFlight == 0 ? resolveLeader(leadership, nowMs) :"
                                    + " canPipeline(leadership)",
                            "resolveLeader(leadership, nowMs)"),
                    inForwarding(
                            "the first batch to a leader does not go alone",
                            "N U",
                            "ForwardQueue",
                            "isLeaderConfirmed &= leader.equals(target);",
                            "isLeaderConfirmed = true;"),
                    inForwarding(
                            "a batch that the replica here refused goes behind newer ones",
                            "N U",
                            "ForwardQueue",
                            "while (batch.options.isReturned() && index > 0",
                            "while (batch.options.isReturned() && index > 99_999"),
                    inForwarding(
                            "a batch goes to the replica here while others are forwarded",
                            "N U",
                            "BatchRoute",
                            "forwardedCount > 0 || (localCount",
                            "(localCount"),
                    inForwarding(
                            "a forwarded batch overtakes those at the replica here",
                            "N U",
                            "BatchRoute",
                            "return localCount > 0;",
                            "return localCount > 99_999;"),
                    inForwarding(
                            "a batch is sent again though it may be stored, and has no sequence",
                            "F1 N",
                            "ForwardingStateMachine",
                            "if (batch.isSequenced()) {",
                            "if (epoch < 99_999) {"),
                    inForwarding(
                            "a batch is sent again after its answer",
                            "Z F1",
                            "ForwardQueue",
                            "batches.remove(batch);",
                            "batches.remove(null);"),
                    inForwarding(
                            "a gap that a refused batch left is the sender's own",
                            "U",
                            "ForwardingStateMachine",
                            "rejection == RejectionKind.GAP &&"
                                    + " queue.hasEarlierBatchOfProducer(batch)",
                            "rejection == RejectionKind.GAP && queue.isEmpty()"),
                    inForwarding(
                            "what may be stored is refused",
                            "A3",
                            "ForwardingStateMachine",
                            "isKnown ? failure : Failure.UNKNOWN",
                            "isKnown ? failure : failure"),
                    new Mutation(
                            "a replica that has not heard yet that it leads takes the second batch",
                            "N U",
                            "broker-services/src/main/java/dev/weir/broker/produce/Sender.java",
                            "replica != null && replica.isLeaderInEpoch(epoch)",
                            "replica != null"));

    /// Seen as soon, and left out of the build for its time: `-Dsim.plants=all`.
    static final List<Mutation> RARE =
            List.of(
                    inForwarding(
                            "an answer to an earlier attempt counts",
                            "Z A3 BROKEN",
                            "ForwardingStateMachine",
                            "inFlight.remove(batch.requestId);",
                            ""),
                    inForwarding(
                            "a batch goes to the replica here under another epoch than those there",
                            "N U",
                            "BatchRoute",
                            " || (localCount > 0 && localEpoch != epoch)",
                            ""));

    private ForwardingMutations() {}
}

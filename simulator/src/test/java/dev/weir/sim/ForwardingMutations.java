// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inForwarding;

import java.util.List;

/// Injected bugs in the forwarding of produce requests, which [ForwardingSimulation] must detect.
final class ForwardingMutations {

    /// Mutations that are detected within a few seeds. [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    inForwarding(
                            "a later batch overtakes one that waits for a new leader",
                            "N U",
                            "ForwardQueue",
                            "for (var batch : batches) {",
                            "for (var batch : batches.reversed()) {"),
                    inForwarding(
                            "a batch overtakes batches that are still in flight to an old leader",
                            "N U",
                            "ForwardQueue",
                            "inFlight > 0 && state != State.CONFIRMED",
                            "inFlight > 0 && state == State.UNCONFIRMED"),
                    inForwarding(
                            "batches are pipelined to a leader that is not yet confirmed",
                            "N U",
                            "ForwardQueue",
                            "state = State.UNCONFIRMED;",
                            "state = State.CONFIRMED;"),
                    inForwarding(
                            "a batch that the local replica rejected is queued behind newer ones",
                            "N U",
                            "ForwardQueue",
                            "while (isReturned && index > 0",
                            "while (isReturned && index > 99_999"),
                    inForwarding(
                            "a batch goes to the local replica while others are being forwarded",
                            "N U",
                            "LocalOrForwardRouter",
                            "forwardedCount > 0 || (localCount",
                            "(localCount"),
                    inForwarding(
                            "a forwarded batch overtakes batches at the local replica",
                            "N U",
                            "LocalOrForwardRouter",
                            "return localCount > 0;",
                            "return localCount > 99_999;"),
                    inForwarding(
                            "a batch without a sequence number is retried although it may be"
                                    + " stored",
                            "F1 N",
                            "ForwardQueue",
                            "case UNKNOWN -> batch.producerId >= 0;",
                            "case UNKNOWN -> true;"),
                    inForwarding(
                            "a batch is sent again after its response",
                            "Z F1",
                            "ForwardQueue",
                            "confirmLeader(); batches.remove(batch);",
                            "confirmLeader();"),
                    inForwarding(
                            "a sequence gap caused by a retriable rejection is reported to the"
                                    + " producer",
                            "U",
                            "ForwardQueue",
                            "case GAP -> hasEarlierBatchOfProducer(batch);",
                            "case GAP -> false;"),
                    inForwarding(
                            "a batch that may be stored is reported as rejected",
                            "A3",
                            "ForwardedBatch",
                            "return isMaybeStored && !isRejectedForGap;",
                            "return false;"),
                    new Mutation(
                            "a local replica that has not yet become leader receives the second"
                                    + " batch",
                            "N U",
                            "broker-services/src/main/java/dev/weir/broker/service/produce/ProduceSession.java",
                            "replica != null && replica.isLeaderInEpoch(epoch)",
                            "replica != null"));

    /// Mutations that are detected equally fast, but run only with `-Dsim.mutations=all` to save
    /// build time.
    static final List<Mutation> RARE =
            List.of(
                    new Mutation(
                            "a response to an earlier attempt is accepted",
                            "Z A3 N BROKEN",
                            "broker-services/src/main/java/dev/weir/broker/service/produce/ProduceForwarder.java",
                            "each.remove();",
                            ""),
                    inForwarding(
                            "a batch goes to the local replica while batches of another epoch are"
                                    + " pending there",
                            "N U",
                            "LocalOrForwardRouter",
                            " || (localCount > 0 && localEpoch != epoch)",
                            ""));

    private ForwardingMutations() {}
}

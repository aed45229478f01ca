// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.OutcomeRun;
import dev.weir.replica.core.ProducerIdentity;
import dev.weir.replica.core.TransactionMessage;
import dev.weir.replica.core.TransactionRejection;
import dev.weir.replica.core.TransactionalProducerIds;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Models the coordinator of the only transactional id of a [MistakeSimulation], in which each
/// transaction has its own epoch. The simulated mistakes never damage the coordinator.
///
/// Like the real coordinator, it knows only the last outcome and those that the partition has not
/// acknowledged. A marker that is lost after the partition has acknowledged it therefore cannot be
/// written again.
final class MistakeCoordinator {
    static final String TRANSACTIONAL_ID = "writer";

    private static final long PRODUCER_ID = TransactionalProducerIds.of(0, 0);
    private static final int TRANSACTION_TIMEOUT_MS = 60_000;

    private final MistakeCluster cluster;
    private final Map<TopicIdPartition, List<OutcomeRun>> unacknowledged = new HashMap<>();

    /// The epochs that were committed. Only the last one is used for a verdict.
    private final BitSet committed = new BitSet();

    private short epoch;

    MistakeCoordinator(MistakeCluster cluster) {
        this.cluster = cluster;
    }

    /// Returns the identity with which the current transaction writes.
    ProducerIdentity identity() {
        return new ProducerIdentity(PRODUCER_ID, epoch);
    }

    /// Ends the current transaction, which has written to one partition.
    void end(TopicIdPartition id, boolean isCommitted) {
        var runs = unacknowledged(id);
        runs.add(new OutcomeRun(PRODUCER_ID, epoch, epoch, isCommitted, epoch + 1L, false));
        committed.set(epoch++, isCommitted);
        // If this message is lost, the participant learns the outcome from its query.
        var outcomes = new TransactionMessage.Outcomes(id, PRODUCER_ID, List.copyOf(runs));
        int delayMs = cluster.engine().pick(2, 2, 25);
        cluster.leaderOf(id).ifPresent(leader -> send(leader, outcomes, delayMs));
    }

    void receive(MistakeProcess from, TransactionMessage.ToCoordinator message) {
        if (from.runId() == 0) {
            return;
        }
        switch (message) {
            case TransactionMessage.Query query ->
                    send(from, new TransactionMessage.QueryResponse(query, verdict(query)), 2);
            case TransactionMessage.Acknowledgement acknowledgement ->
                    unacknowledged(message.participant())
                            .removeIf(run -> run.sequence() <= acknowledgement.sequence());
        }
    }

    private TransactionMessage.Verdict verdict(TransactionMessage.Query query) {
        if (query.epoch() == epoch) {
            return new TransactionMessage.Grant(
                    TRANSACTIONAL_ID, TRANSACTION_TIMEOUT_MS, OptionalLong.empty());
        }
        boolean isCommitted =
                unacknowledged(query.participant()).stream()
                        .filter(run -> run.covers(PRODUCER_ID, query.epoch()))
                        .findFirst()
                        .map(OutcomeRun::isCommitted)
                        .orElse(query.epoch() == epoch - 1 && committed.get(query.epoch()));
        return new TransactionMessage.Denial(TransactionRejection.EPOCH_ENDED, isCommitted);
    }

    private List<OutcomeRun> unacknowledged(TopicIdPartition id) {
        return unacknowledged.computeIfAbsent(id, _ -> new ArrayList<>());
    }

    private void send(MistakeProcess to, TransactionMessage.ToParticipant message, int delayMs) {
        Runnable deliver =
                () ->
                        to.local(message.participant())
                                .ifPresent(it -> it.onTransactionMessage(message));
        cluster.engine().scheduleOn(to, delayMs, "transaction", () -> to.threads().runNow(deliver));
    }
}

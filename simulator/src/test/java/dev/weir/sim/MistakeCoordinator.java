// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// A simplified transaction coordinator for [MistakeSimulation], which simulates operator mistakes.
/// It serves one transactional id, and increments the producer epoch after each transaction. The
/// simulated mistakes never damage its state.
///
/// Like the real coordinator, it forgets whether a transaction committed once the partition has
/// acknowledged the commit or abort marker, unless that transaction is the latest one. If the
/// partition later loses the marker of a forgotten transaction, the coordinator cannot restore it.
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
            // A provisional acknowledgement does not mean that the marker is stored.
            case TransactionMessage.Acknowledgement acknowledgement
                    when acknowledgement.isProvisional() -> {}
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

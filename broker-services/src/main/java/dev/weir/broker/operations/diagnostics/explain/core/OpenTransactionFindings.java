// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.text.DisplayText;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.transaction.BlockingTransaction;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.List;
import java.util.Optional;

/// Produces the diagnosis that `weir explain` shows when an open transaction blocks the
/// `READ_COMMITTED` readers of a partition.
final class OpenTransactionFindings {

    /// A coordinator that works confirms a transaction to a new leader, or aborts one that has
    /// timed out, well within this time.
    private static final long COORDINATOR_DELAY_THRESHOLD_MS = 1_000;

    private OpenTransactionFindings() {}

    /// Returns the finding for the transaction, if readers wait for one.
    static Optional<Finding> of(PartitionFacts facts) {
        return facts.leader() instanceof LeaderReport.Available available
                ? available.report().blockingTransaction().map(each -> of(available.report(), each))
                : Optional.empty();
    }

    /// Returns whether readers wait for a transaction that its coordinator should have dealt with.
    static boolean isOverdue(PartitionFacts facts) {
        return facts.leader() instanceof LeaderReport.Available available
                && available
                        .report()
                        .blockingTransaction()
                        .filter(OpenTransactionFindings::isOverdue)
                        .isPresent();
    }

    private static boolean isOverdue(BlockingTransaction transaction) {
        return transaction.openMs() - transaction.timeoutMs().orElse(0)
                >= COORDINATOR_DELAY_THRESHOLD_MS;
    }

    private static Finding of(ReplicaDiagnostics report, BlockingTransaction transaction) {
        var finding =
                Finding.of(
                                HealthCode.TRANSACTION_OPEN,
                                List.of(),
                                "readers of committed records wait at offset %d for the transaction of %s, which has been open for %s"
                                                .formatted(
                                                        report.lastStableOffset(),
                                                        owner(transaction),
                                                        DisplayText.duration(transaction.openMs()))
                                        + outlook(transaction))
                        .withMeasure(Measure.OFFSET, report.lastStableOffset())
                        .withMeasure(
                                Measure.RECORDS, report.highWatermark() - report.lastStableOffset())
                        .withMeasure(Measure.DURATION_MS, transaction.openMs());
        if (isOverdue(transaction)) {
            int shard = TransactionalProducerIds.shardOf(transaction.producer().producerId());
            return finding.withAdvice(
                            "the transaction's coordinator is the leader of __transaction_state-"
                                    + shard
                                    + "; check that partition")
                    .withCommand("weir explain partition __transaction_state " + shard);
        }
        var id = transaction.transactionalId();
        return finding.withAdvice(
                        "wait until it ends; if its application is stuck, end it with 'weir"
                                + " transaction abort'")
                .withCommand(
                        id.isEmpty()
                                ? "weir transaction list"
                                : DisplayText.command("weir transaction describe", id));
    }

    private static String owner(BlockingTransaction transaction) {
        var producer = "producer " + transaction.producer().producerId();
        return transaction.transactionalId().isEmpty()
                ? producer
                : "\"%s\" (%s)".formatted(transaction.transactionalId(), producer);
    }

    private static String outlook(BlockingTransaction transaction) {
        if (transaction.timeoutMs().isEmpty()) {
            return " under this leader; its coordinator has not reported its state yet";
        }
        long remainingMs = transaction.timeoutMs().getAsInt() - transaction.openMs();
        return remainingMs > 0
                ? " and times out in " + DisplayText.duration(remainingMs)
                : " and has timed out; its coordinator has not aborted it yet";
    }
}

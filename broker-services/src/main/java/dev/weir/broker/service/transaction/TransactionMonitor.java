// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.transaction.core.TransactionEffect;
import dev.weir.broker.service.transaction.core.TransactionStatistics;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicLong;

/// Reports the state of this node's transaction coordinators in its metrics, its log and the
/// cluster's health. Thread-safe.
public final class TransactionMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionMonitor.class);

    /// The age at which an open transaction is a health finding. It is the longest timeout that
    /// Kafka allows by default.
    static final long LONG_OPEN_MS = 15 * 60_000;

    private final NodeProblemRegistry problems;
    private final AtomicLong commits = new AtomicLong();
    private final AtomicLong aborts = new AtomicLong();
    private final AtomicLong timeouts = new AtomicLong();
    private volatile TransactionStatistics latest = TransactionStatistics.EMPTY;

    /// Registers the metrics.
    public TransactionMonitor(NodeMetrics metrics, NodeProblemRegistry problems) {
        this.problems = problems;
        metrics.count(NodeMetric.TRANSACTION_COMMITS, commits::get);
        metrics.count(NodeMetric.TRANSACTION_ABORTS, aborts::get);
        metrics.count(NodeMetric.TRANSACTION_TIMEOUTS, timeouts::get);
        metrics.gauge(NodeMetric.TRANSACTIONAL_IDS, () -> latest.idCount());
        metrics.gauge(NodeMetric.TRANSACTIONS_OPEN, () -> latest.openCount());
        metrics.gauge(NodeMetric.TRANSACTIONS_ENDING, () -> latest.endingCount());
        metrics.gauge(
                NodeMetric.TRANSACTION_OLDEST_OPEN,
                () -> latest.oldestOpenMs(System.currentTimeMillis()) / 1_000.0);
        metrics.gauge(NodeMetric.TRANSACTION_MEMORY_USED, () -> (double) latest.usedBytes());
    }

    /// Counts a durable decision, and logs it if its application does not know of it.
    public void onDecided(TransactionEffect.Decided decision) {
        switch (decision.cause()) {
            case REQUESTED -> (decision.isCommitted() ? commits : aborts).incrementAndGet();
            case TIMED_OUT -> {
                timeouts.incrementAndGet();
                log(decision, "Aborted a transaction that timed out or whose group member is gone");
            }
            case OPERATOR -> {
                aborts.incrementAndGet();
                log(decision, "Aborted a transaction at an operator's request");
            }
            // These also end the epoch of an id that has no open transaction.
            case INITIALIZED, DISCONNECTED, EXPIRED -> {}
        }
    }

    private static void log(TransactionEffect.Decided decision, String message) {
        LOG.atInfo()
                .addKeyValue("transactionalId", MessageSanitizer.quote(decision.transactionalId()))
                .addKeyValue("producerId", decision.identity().producerId())
                .addKeyValue("epoch", decision.identity().epoch())
                .log(message);
    }

    /// Updates the gauges and the findings. Findings name no id, because they are not filtered by
    /// ACLs.
    ///
    /// @param wallMs the current time, in milliseconds since the Unix epoch
    public void onStatistics(TransactionStatistics statistics, long wallMs) {
        latest = statistics;
        if (statistics.isFull()) {
            var owner =
                    MessageSanitizer.message(statistics.refusedOwner().orElseThrow().toString());
            problems.raise(
                    new NodeProblem(
                            HealthCode.TRANSACTIONAL_IDS_AT_LIMIT,
                            "the transaction coordinator holds %d transactional ids, and has no memory for new ones of %s"
                                    .formatted(statistics.idCount(), owner),
                            "Find the application that creates them with 'weir transaction list',"
                                    + " and make it reuse its ids. Otherwise lower"
                                    + " transactional.id.expiration.ms, add nodes, or increase"
                                    + " WEIR_HEAP."));
        } else {
            problems.clear(HealthCode.TRANSACTIONAL_IDS_AT_LIMIT);
        }
        if (statistics.oldestOpenMs(wallMs) >= LONG_OPEN_MS) {
            problems.raise(
                    new NodeProblem(
                            HealthCode.TRANSACTION_LONG_OPEN,
                            "a transaction has been open for %d minutes, and readers of committed records wait for it"
                                    .formatted(statistics.oldestOpenMs(wallMs) / 60_000),
                            "Find it with 'weir transaction list --open-for 15m'. If its"
                                    + " application is gone for good, end it with 'weir transaction"
                                    + " abort'."));
        } else {
            problems.clear(HealthCode.TRANSACTION_LONG_OPEN);
        }
    }
}

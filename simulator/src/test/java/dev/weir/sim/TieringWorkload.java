// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Writes batches with unique values to the partition of a [TieringSimulation]. In some seeds,
/// there are transactions, which stay open for a while, and timestamps that are out of order.
final class TieringWorkload {

    private static final int TIMEOUT_MS = 200;

    private final MistakeCluster cluster;
    private final TieringCounters counters;
    private final TieringLedger ledger;
    private final TopicIdPartition id;
    private final boolean hasTransactions;
    private final int maxTimestampSkewMs;
    private List<TieringLedger.Entry> transaction = List.of();

    /// A transactional batch that has no response yet. The leader appends it only after the
    /// coordinator has confirmed the transaction, so later batches can overtake it.
    private record PendingBatch(MistakeProcess leader, int sizeBytes) {}

    private final List<PendingBatch> pending = new ArrayList<>();

    TieringWorkload(
            MistakeCluster cluster,
            TieringCounters counters,
            TieringLedger ledger,
            TopicIdPartition id) {
        this.cluster = cluster;
        this.counters = counters;
        this.ledger = ledger;
        this.id = id;
        hasTransactions = cluster.engine().chance(400);
        maxTimestampSkewMs = cluster.engine().pick(0, 0, 300);
    }

    /// Sends one batch if the partition has a leader.
    void write() {
        var engine = cluster.engine();
        if (engine.chance(300)) {
            endTransaction();
        }
        var leader = cluster.leaderOf(id).orElse(null);
        var partition = leader == null ? null : leader.data().partitions().find(id).orElse(null);
        if (leader == null || partition == null) {
            return;
        }
        var entries = new ArrayList<TieringLedger.Entry>();
        var builder = new RecordBatchBuilder(Compression.NONE, 256);
        for (int i = engine.pick(1, 1, 3); i > 0; i--) {
            var entry =
                    ledger.add(
                            cluster.wallMs()
                                    + engine.nextInt(2 * maxTimestampSkewMs)
                                    - maxTimestampSkewMs);
            var _ =
                    builder.tryAppend(
                            entry.timestampMs,
                            null,
                            entry.value.getBytes(StandardCharsets.UTF_8),
                            List.of());
            entries.add(entry);
        }
        boolean isTransactional = hasTransactions && transaction.isEmpty() && engine.chance(500);
        if (isTransactional) {
            var identity = cluster.coordinator().identity();
            builder.producer(identity.producerId(), identity.epoch(), 0).transactional();
            transaction = entries;
            entries.forEach(entry -> entry.outcome = TieringLedger.Outcome.OPEN);
        }
        var batch = builder.build();
        var sent = new PendingBatch(leader, batch.remaining());
        pending.removeIf(each -> each.leader() != leader);
        ledger.onSent(
                entries,
                sent.sizeBytes(),
                pending.stream().mapToInt(PendingBatch::sizeBytes).sum());
        if (isTransactional) {
            pending.add(sent);
        }
        var params =
                new ProduceParams(
                        batch,
                        Acks.ALL,
                        OptionalInt.empty(),
                        cluster.storageMs() + TIMEOUT_MS,
                        false,
                        MistakeCoordinator.TRANSACTIONAL_ID);
        ProduceListener listener =
                outcome -> {
                    if (isTransactional) {
                        pending.remove(sent);
                    }
                    if (outcome instanceof ProduceOutcome.Accepted(var receipt)
                            && leader.runId() > 0) {
                        onAcknowledged(entries, receipt.baseOffset());
                    }
                };
        leader.threads().runNow(() -> partition.produce(params, listener));
    }

    private void onAcknowledged(List<TieringLedger.Entry> entries, long baseOffset) {
        counters.acknowledged += entries.size();
        for (int i = 0; i < entries.size(); i++) {
            entries.get(i).onStored(baseOffset + i, TieringLedger.Guarantee.REPLICATED);
        }
        if (cluster.engine().isTracing()) {
            cluster.trace("acknowledged " + entries.getLast());
        }
    }

    /// Ends the open transaction, if there is one.
    void endTransaction() {
        if (transaction.isEmpty()) {
            return;
        }
        boolean commits = transaction.getFirst().offset >= 0 && cluster.engine().chance(500);
        transaction.forEach(
                entry ->
                        entry.outcome =
                                commits
                                        ? TieringLedger.Outcome.COMMITTED
                                        : TieringLedger.Outcome.ABORTED);
        transaction = List.of();
        ledger.onSent(List.of(), TieringLedger.MARKER_BYTES, 0);
        cluster.coordinator().end(id, commits);
    }
}

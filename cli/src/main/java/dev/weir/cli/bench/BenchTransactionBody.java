// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.client.ClientException;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;
import dev.weir.client.Transaction;
import dev.weir.client.TransactionBody;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// Sends the records of each transaction in `weir bench produce --transaction-ms`. It sends for a
/// fixed time per transaction and measures the latencies. A transaction that is retried starts
/// again at its first record.
final class BenchTransactionBody implements TransactionBody<RuntimeException> {

    private final ProducerRecord[] records;
    private final long count;
    private final long durationNs;
    private final LatencyHistogram latency = new LatencyHistogram();
    private final LatencyHistogram commitLatency = new LatencyHistogram();
    private long committed;
    private long sent;
    private long filledAtNs;

    /// @param records the records to send in rotation
    /// @param count the number of records in all transactions together
    BenchTransactionBody(ProducerRecord[] records, long count, long durationMs) {
        this.records = records;
        this.count = count;
        this.durationNs = TimeUnit.MILLISECONDS.toNanos(durationMs);
    }

    @Override
    public void run(Transaction transaction) {
        long startNs = System.nanoTime();
        long nowNs = startNs;
        for (sent = committed; sent < count && nowNs - startNs < durationNs; sent++) {
            transaction.send(
                    records[(int) (sent % records.length)], new LatencyCallback(latency, nowNs));
            nowNs = System.nanoTime();
        }
        filledAtNs = nowNs;
    }

    /// Records that the transaction of the last [#run] has just committed.
    void onCommitted() {
        commitLatency.record(System.nanoTime() - filledAtNs);
        committed = sent;
    }

    long count() {
        return count;
    }

    long committed() {
        return committed;
    }

    /// Returns the times from a send to its acknowledgement.
    LatencyHistogram latency() {
        return latency;
    }

    /// Returns the times from a transaction's last send to the response to its commit.
    LatencyHistogram commitLatency() {
        return commitLatency;
    }

    /// Records the latency of one send. An error is left to the transaction, which then aborts.
    private record LatencyCallback(LatencyHistogram latency, long sentNs) implements SendCallback {
        @Override
        public void onCompletion(@Nullable Receipt receipt, @Nullable ClientException error) {
            if (error == null) {
                latency.record(System.nanoTime() - sentNs);
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.ProducerBatch;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicInteger;

/// The records of a batch whose partition is gone with its topic: another one has the name now, and
/// they go to its partitions. None of them was ever stored, so none can be there twice.
///
/// Records of one key stay in their order. Those that were sent after the producer heard of the new
/// topic may come before them.
final class DisplacedBatchResender {

    private static final Logger LOG = LoggerFactory.getLogger(DisplacedBatchResender.class);

    private final ProducerBatch<SendCallback> batch;
    private final AtomicInteger incompleteCount;
    private final Runnable onAllCompleted;

    /// Where they go.
    interface RecordAppender {

        /// @return `false` if the record is not taken
        boolean tryAppend(ProducerRecord record, long timestampMs, SendCallback callback);
    }

    /// @param onAllCompleted run when every record's sender was told: a flush waits for that
    DisplacedBatchResender(ProducerBatch<SendCallback> batch, Runnable onAllCompleted) {
        this.batch = batch;
        this.incompleteCount = new AtomicInteger(batch.recordCount());
        this.onAllCompleted = onAllCompleted;
    }

    /// Sends them again.
    ///
    /// @param canRepartition whether they may go to any partition; else their senders hear the
    ///   cause
    void resend(
            String topic, boolean canRepartition, ClientException cause, RecordAppender appender) {
        int index = 0;
        if (canRepartition) {
            try {
                for (var records = batch.records(); records.hasNext(); index++) {
                    var record = records.next();
                    var resent =
                            new ProducerRecord(
                                    topic,
                                    null,
                                    record.keyBytes(),
                                    record.valueBytes(),
                                    record.headers(),
                                    record.timestampMs());
                    resend(resent, record.timestampMs(), batch.callback(index), cause, appender);
                }
            } catch (RecordFormatException e) {
                throw new IllegalStateException("a batch of this producer cannot be read", e);
            }
        }
        for (; index < batch.recordCount(); index++) {
            complete(batch.callback(index), null, cause);
        }
    }

    private void resend(
            ProducerRecord record,
            long timestampMs,
            SendCallback callback,
            ClientException cause,
            RecordAppender appender) {
        ClientException rejection = cause;
        try {
            if (appender.tryAppend(
                    record,
                    timestampMs,
                    (receipt, failure) -> complete(callback, receipt, failure))) {
                return;
            }
        } catch (ClientException e) {
            rejection = e;
        }
        complete(callback, null, rejection);
    }

    private void complete(
            SendCallback callback, @Nullable Receipt receipt, @Nullable ClientException failure) {
        try {
            callback.onCompletion(receipt, failure);
        } catch (RuntimeException e) {
            LOG.warn("a send callback threw", e);
        }
        if (incompleteCount.decrementAndGet() == 0) {
            onAllCompleted.run();
        }
    }
}

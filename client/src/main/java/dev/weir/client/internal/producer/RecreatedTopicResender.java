// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.client.ClientException;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;
import dev.weir.client.internal.core.ProducerBatch;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicInteger;

/// Resends the records of a producer batch whose partition no longer exists, because the topic was
/// deleted and recreated with fewer partitions. The records are partitioned again for the new
/// topic. None of them was stored, so no duplicates can result.
///
/// Records with the same key keep their order, but records sent after the producer discovered the
/// new topic may precede them.
final class RecreatedTopicResender {

    private final SendResults results;
    private final ProducerBatch<SendCallback> batch;
    private final AtomicInteger incompleteCount;
    private final Runnable onAllCompleted;

    /// Appends a record to the producer's batches for the new topic.
    interface RecordAppender {

        /// Appends the record, or returns `false` if it cannot be accepted.
        boolean tryAppend(ProducerRecord record, long timestampMs, SendCallback callback);
    }

    /// Creates a resender for one batch.
    ///
    /// @param onAllCompleted runs after the callbacks of all records have run; a flush waits for it
    RecreatedTopicResender(
            SendResults results, ProducerBatch<SendCallback> batch, Runnable onAllCompleted) {
        this.results = results;
        this.batch = batch;
        this.incompleteCount = new AtomicInteger(batch.recordCount());
        this.onAllCompleted = onAllCompleted;
    }

    /// Resends the records, or fails them with `cause` if that is not possible.
    ///
    /// @param canRepartition whether the records may be sent to any partition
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
                throw new IllegalStateException(
                        "failed to decode a batch that this producer encoded", e);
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
        SendResults.Forwarder forwarder =
                (receipt, failure) -> complete(callback, receipt, failure);
        try {
            if (appender.tryAppend(record, timestampMs, forwarder)) {
                return;
            }
        } catch (ClientException e) {
            rejection = e;
        }
        complete(callback, null, rejection);
    }

    private void complete(
            SendCallback callback, @Nullable Receipt receipt, @Nullable ClientException failure) {
        results.complete(callback, receipt, failure);
        if (incompleteCount.decrementAndGet() == 0) {
            onAllCompleted.run();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.cli.output.ProgressLine;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The main loop of `weir consume`, which polls a source and writes its records to the output until
/// a limit is reached or it is stopped. Not thread-safe, except for [#stop] and [#waitingFor].
final class RecordPrintLoop {

    private static final Duration IDLE_POLL_TIMEOUT = Duration.ofSeconds(1);

    /// Writes one record to the output.
    interface Formatter {
        void write(OutputStream out, int partition, Record record) throws IOException;
    }

    private final ConsumeRecordSource source;
    private final OutputFilter filter;
    private final OutputDecoder decoder;
    private final OutputStream out;
    private final Formatter formatter;
    private final long maxRecords;
    private final @Nullable Map<TopicPartition, Long> endOffsets;
    private final ProgressLine progress;
    private final OpenTransactionWatcher transactions;
    private volatile boolean isStopped;
    private long written;

    /// Creates the loop.
    ///
    /// @param endOffsets the exclusive end offset of each partition, removed from the map when
    ///   reached; null to consume indefinitely
    RecordPrintLoop(
            ConsumeRecordSource source,
            OutputFilter filter,
            OutputDecoder decoder,
            OutputStream out,
            Formatter formatter,
            long maxRecords,
            @Nullable Map<TopicPartition, Long> endOffsets,
            ProgressLine progress,
            OpenTransactionWatcher transactions) {
        this.source = source;
        this.filter = filter;
        this.decoder = decoder;
        this.out = out;
        this.formatter = formatter;
        this.maxRecords = maxRecords;
        this.endOffsets = endOffsets;
        this.progress = progress;
        this.transactions = transactions;
    }

    /// Returns the reason why no records may arrive for a long time, if there is one. Thread-safe.
    Optional<WaitReasonPrinter.Cause> waitingFor() {
        return source.waitingFor().or(transactions::waitingFor);
    }

    boolean hasWritten() {
        return written > 0;
    }

    /// Asks the loop to stop. Thread-safe.
    void stop() {
        isStopped = true;
        source.wakeup();
    }

    void run() throws IOException {
        try {
            while (!isStopped
                    && written < maxRecords
                    && (endOffsets == null || !endOffsets.isEmpty())) {
                var records = source.poll(Duration.ZERO);
                if (records.isEmpty()) {
                    // No records are buffered, so flush the output before blocking.
                    out.flush();
                    records = source.poll(IDLE_POLL_TIMEOUT);
                }
                if (!records.isEmpty()) {
                    transactions.onRecords();
                    write(records);
                } else if (endOffsets != null) {
                    source.removeCompleted(endOffsets);
                    transactions.onIdle(endOffsets);
                }
                if (endOffsets != null) {
                    progress.update(() -> "consumed %,d records".formatted(written));
                }
            }
            source.finish();
        } finally {
            progress.done();
        }
    }

    private void write(List<ConsumerRecord> records) throws IOException {
        var partition = records.getFirst().partition();
        var end = endOffsets == null ? Long.MAX_VALUE : endOffsets.getOrDefault(partition, 0L);
        // The position is past the transaction markers that follow the records.
        var next = source.position(partition).orElse(records.getLast().offset() + 1);
        var decoded = filter.decode(records);
        var accepted = new ArrayList<Record>();
        for (var record : records) {
            if (written + accepted.size() == maxRecords || record.offset() >= end) {
                next = record.offset();
                break;
            }
            if (filter.accepts(record, decoded.next())) {
                accepted.add(record.record());
            }
        }
        var output = decoder.decode(partition, accepted);
        while (output.hasNext()) {
            formatter.write(out, partition.partition(), output.next());
            written++;
        }
        if (endOffsets != null && next >= end) {
            endOffsets.remove(partition);
        }
        if (next >= end || written == maxRecords) {
            // Leave the rest of the batch unconsumed.
            source.stop(partition, next);
        }
    }
}

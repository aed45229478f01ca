// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// The loop of `weir consume` from a source to the output. One thread, but for [#stop].
final class RecordPrintLoop {

    private static final Duration IDLE_POLL_TIMEOUT = Duration.ofSeconds(1);

    /// How a record is written.
    interface Formatter {
        void write(OutputStream out, int partition, Record record) throws IOException;
    }

    private final ConsumeRecordSource source;
    private final OutputStream out;
    private final Formatter formatter;
    private final long maxRecords;
    private final @Nullable Map<TopicPartition, Long> endOffsets;
    private final ProgressLine progress;
    private volatile boolean isStopped;
    private long written;

    /// @param endOffsets where to stop; shrinks as partitions reach it. null: only when told to
    RecordPrintLoop(
            ConsumeRecordSource source,
            OutputStream out,
            Formatter formatter,
            long maxRecords,
            @Nullable Map<TopicPartition, Long> endOffsets,
            ProgressLine progress) {
        this.source = source;
        this.out = out;
        this.formatter = formatter;
        this.maxRecords = maxRecords;
        this.endOffsets = endOffsets;
        this.progress = progress;
    }

    /// Ends the loop soon. Any thread.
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
                    // Nothing is waiting: show what there is before waiting for more.
                    out.flush();
                    records = source.poll(IDLE_POLL_TIMEOUT);
                }
                if (!records.isEmpty()) {
                    write(records);
                } else if (endOffsets != null) {
                    source.removeCompleted(endOffsets);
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
        var next = 0L;
        for (var record : records) {
            next = record.offset();
            if (written == maxRecords || next >= end) {
                break;
            }
            formatter.write(out, partition.partition(), record.record());
            written++;
            next++;
        }
        if (endOffsets != null && next >= end) {
            endOffsets.remove(partition);
        }
        if (next >= end || written == maxRecords) {
            // The rest of the batch is not wanted.
            source.stop(partition, next);
        }
    }
}

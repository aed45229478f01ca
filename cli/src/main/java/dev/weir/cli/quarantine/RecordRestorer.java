// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.quarantine;

import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/// Writes recovered records to one partition, for commands such as `weir quarantine restore`. It
/// preserves their keys, values, headers, timestamps and compression codec. Not thread-safe.
///
/// It waits for each batch to be acknowledged before it sends the next. With several batches in
/// flight, one could fail while a later one succeeds, which would leave a gap. Because there are no
/// gaps, a failed restore can be resumed after the last record that was written.
public final class RecordRestorer {

    /// The linger time is long so that only a flush sends a batch. The memory holds the largest
    /// record that a topic can allow.
    private static final ProducerConfig CONFIG =
            ProducerConfig.DEFAULT
                    .withLinger(Duration.ofMinutes(1))
                    .withBufferMemoryBytes(64L * 1024 * 1024);

    /// The lower bound of [ProducerConfig#batchBytes].
    private static final int MIN_BATCH_BYTES = 1024;

    private final WeirClient client;
    private final String topic;
    private final int partition;
    private final long fromOffset;
    private final int batchBytes;
    private final Map<Compression, Producer> producers = new EnumMap<>(Compression.class);

    /// The records of the next batch.
    private final List<Pending> pending = new ArrayList<>();

    /// An upper bound of the uncompressed size of that batch.
    private long pendingBytes;

    private Compression pendingCompression = Compression.NONE;

    /// Whether that batch has been passed to a producer and may have been stored.
    private boolean isOutcomeUnknown;

    private long writtenRecords;

    /// The source offset that follows the last written record.
    private long nextOffset;

    private record Pending(long sourceOffset, ProducerRecord record) {}

    /// Fails if the partition does not exist.
    ///
    /// @param fromOffset the lowest source offset to restore
    RecordRestorer(WeirClient client, String topic, int partition, long fromOffset) {
        this.client = client;
        this.topic = topic;
        this.partition =
                PartitionArgumentResolver.partitions(client, topic, partition)
                        .getFirst()
                        .partition();
        this.fromOffset = fromOffset;
        this.nextOffset = fromOffset;
        this.batchBytes =
                client.admin().describeTopic(topic).getTopic().getConfigsList().stream()
                        .filter(config -> config.getName().equals("max.message.bytes"))
                        .map(config -> Long.parseLong(config.getValue()))
                        .map(max -> Math.clamp(max, MIN_BATCH_BYTES, CONFIG.batchBytes()))
                        .findFirst()
                        .orElse(CONFIG.batchBytes());
    }

    /// Runs `source`, which passes its records to [#add] in the order of their offsets, and returns
    /// when all of them are acknowledged.
    ///
    /// @throws CommandFailedException if reading or writing fails, with the number of written
    ///   records and the offset at which to resume. A failure to read the first record is passed on
    ///   unchanged.
    public void restore(Runnable source) {
        try {
            source.run();
            writePending();
        } catch (RuntimeException e) {
            if (writtenRecords == 0 && pending.isEmpty()) {
                throw e;
            }
            throw new CommandFailedException(CliErrorHandler.describe(e) + "; " + progress(), e);
        } finally {
            producers.values().forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    /// Copies a record into the next batch. If it does not fit, writes that batch first.
    ///
    /// @param compression the codec of the batch that stores the record
    public void add(Record record, Compression compression) {
        if (record.offset() < fromOffset) {
            return;
        }
        var copy =
                new ProducerRecord(
                        topic,
                        partition,
                        record.keyBytes(),
                        record.valueBytes(),
                        record.headers().stream().map(RecordRestorer::copy).toList(),
                        record.timestampMs() < 0 ? null : record.timestampMs());
        long bytes =
                RecordBatchBuilder.singleRecordBatchBytes(copy.key(), copy.value(), copy.headers());
        if (compression != pendingCompression || pendingBytes + bytes > batchBytes) {
            writePending();
        }
        pending.add(new Pending(record.offset(), copy));
        pendingBytes += bytes;
        pendingCompression = compression;
    }

    private static RecordHeader copy(RecordHeader header) {
        var value = header.valueBytes();
        return new RecordHeader(header.key(), value == null ? null : ByteBuffer.wrap(value));
    }

    private void writePending() {
        if (pending.isEmpty()) {
            return;
        }
        var producer =
                producers.computeIfAbsent(
                        pendingCompression,
                        codec ->
                                client.producer(
                                        CONFIG.withCompression(codec).withBatchBytes(batchBytes)));
        var receipts = pending.stream().map(each -> producer.send(each.record())).toList();
        isOutcomeUnknown = true;
        producer.flush(CONFIG.deliveryTimeout());
        try {
            receipts.forEach(receipt -> receipt.join());
        } catch (CompletionException e) {
            if (e.getCause() instanceof ClientException cause) {
                isOutcomeUnknown = mayBeStored(cause);
                throw cause;
            }
            throw e;
        }
        isOutcomeUnknown = false;
        writtenRecords += pending.size();
        nextOffset = pending.getLast().sourceOffset() + 1;
        pending.clear();
        pendingBytes = 0;
    }

    private static boolean mayBeStored(ClientException failure) {
        return failure instanceof ClientException.DeliveryTimeout timeout
                ? timeout.isOutcomeUnknown()
                : !(failure instanceof ClientException.Rejected);
    }

    /// Describes what a failed restore has written, and how to resume it.
    private String progress() {
        long first = pending.isEmpty() ? nextOffset : pending.getFirst().sourceOffset();
        if (isOutcomeUnknown) {
            return "%s, and possibly the next %d; read the end of that partition, and run the command again with --from-offset %d if it has them, or with --from-offset %d if not"
                    .formatted(
                            summary(), pending.size(), pending.getLast().sourceOffset() + 1, first);
        }
        return "%s; to continue without duplicates, run the command again with --from-offset %d"
                .formatted(summary(), first);
    }

    /// Returns the number of written records, the topic and the partition, for JSON output.
    public JsonBuilder toJson() {
        return JsonBuilder.object()
                .put("records", writtenRecords)
                .put("topic", topic)
                .put("partition", partition);
    }

    /// Returns the line that reports the written records.
    public String summary() {
        return "restored %d record(s) to partition %d of %s"
                .formatted(writtenRecords, partition, topic);
    }
}

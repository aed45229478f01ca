// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.broker.group.core.GroupStateRecord;
import dev.weir.log.LogSlice;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.core.ProduceOutcome;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The coordinator's access to one `__consumer_offsets` partition during one leader epoch. It first
/// replays the whole log and then appends group records to it.
///
/// Not thread-safe: used on the coordinator thread, where its callbacks also run.
final class OffsetsPartitionLog {

    private static final Logger LOG = LoggerFactory.getLogger(OffsetsPartitionLog.class);

    private static final int READ_BYTES = 1024 * 1024;

    /// The topic's batch size limit, less a margin for the header.
    private static final int MAX_BATCH_BYTES = 1024 * 1024 - 8 * 1024;

    private static final long RETRY_MS = 50;

    private final Partition partition;
    private final int leaderEpoch;
    private final ScheduledExecutorService executor;
    private final Consumer<String> onFailure;
    private boolean isAppending;
    private boolean isClosed;

    /// @param leaderEpoch the epoch in which this node leads; appends in any other epoch are
    ///   rejected
    /// @param onFailure receives the cause when the partition becomes unusable in this epoch; an
    ///   in-flight append may or may not have been written
    OffsetsPartitionLog(
            Partition partition,
            int leaderEpoch,
            ScheduledExecutorService executor,
            Consumer<String> onFailure) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.executor = executor;
        this.onFailure = onFailure;
    }

    /// Returns whether an append is in flight or has ended with an unknown outcome. If so, the log
    /// must not be reloaded in this epoch, because the records could be committed after the point
    /// where the replay ended.
    boolean isAppending() {
        return isAppending;
    }

    /// Stops retrying reads and appends.
    void close() {
        isClosed = true;
    }

    /// Passes every record that earlier leaders wrote and that can ever be committed to `sink`,
    /// then runs `onEnd`.
    void read(Consumer<GroupStateRecordCodec.StoredRecord> sink, Runnable onEnd) {
        // The lookup waits until the high watermark reaches the start of this epoch, so no record
        // of an earlier leader can appear after the returned offset.
        partition.listOffsets(
                new OffsetQuery.Latest(),
                OptionalInt.of(leaderEpoch),
                outcome -> executor.execute(() -> onEndOffset(outcome, sink, onEnd)));
    }

    private void onEndOffset(
            ListOffsetsOutcome outcome,
            Consumer<GroupStateRecordCodec.StoredRecord> sink,
            Runnable onEnd) {
        switch (outcome) {
            case ListOffsetsOutcome.Found found ->
                    readFrom(found.logStartOffset(), found.offset(), sink, onEnd);
            case ListOffsetsOutcome.HighWatermarkNotReady _, ListOffsetsOutcome.Overloaded _ ->
                    retryLater(() -> read(sink, onEnd));
            case ListOffsetsOutcome.Rejected(var hint) when hint.leaderEpoch() < leaderEpoch ->
                    // The replica has not applied its leadership yet.
                    retryLater(() -> read(sink, onEnd));
            case ListOffsetsOutcome.Rejected _,
                    ListOffsetsOutcome.Unknown _,
                    ListOffsetsOutcome.Corrupt _,
                    ListOffsetsOutcome.LogDirOffline _,
                    ListOffsetsOutcome.Failed _,
                    ListOffsetsOutcome.Closed _ ->
                    onFailure.accept(outcome.toString());
        }
    }

    private void readFrom(
            long from,
            long end,
            Consumer<GroupStateRecordCodec.StoredRecord> sink,
            Runnable onEnd) {
        if (from >= end) {
            onEnd.run();
            return;
        }
        partition.fetch(
                new FetchParams(from, READ_BYTES, OptionalInt.of(leaderEpoch), false),
                outcome -> executor.execute(() -> onFetched(outcome, from, end, sink, onEnd)));
    }

    private void onFetched(
            FetchOutcome outcome,
            long from,
            long end,
            Consumer<GroupStateRecordCodec.StoredRecord> sink,
            Runnable onEnd) {
        switch (outcome) {
            case FetchOutcome.Data data -> {
                try {
                    decode(data.slice(), from, sink);
                } catch (RecordFormatException | InvalidProtocolBufferException e) {
                    onFailure.accept("cannot decode the group records: " + e.getMessage());
                    return;
                } finally {
                    data.slice().release();
                }
                readFrom(data.slice().nextOffset(), end, sink, onEnd);
            }
            case FetchOutcome.Overloaded _ -> retryLater(() -> readFrom(from, end, sink, onEnd));
            case FetchOutcome.OffsetOutOfRange _,
                    FetchOutcome.Rejected _,
                    FetchOutcome.Corrupt _,
                    FetchOutcome.LogDirOffline _,
                    FetchOutcome.Failed _,
                    FetchOutcome.Closed _ ->
                    onFailure.accept(outcome.toString());
        }
    }

    private static void decode(
            LogSlice slice, long from, Consumer<GroupStateRecordCodec.StoredRecord> sink)
            throws InvalidProtocolBufferException {
        for (var batch : RecordBatches.in(slice.buffer())) {
            if (batch.isControl()) {
                continue;
            }
            for (var records = RecordReader.open(batch); records.hasNext(); ) {
                var record = records.next();
                var key = record.key();
                if (key != null && record.offset() >= from) {
                    sink.accept(GroupStateRecordCodec.decode(key, record.value()));
                }
            }
        }
    }

    /// Appends `records` in order, in as many batches as needed.
    ///
    /// @param metadataOffset the offset of the metadata image that the records are based on
    /// @param onCommitted runs when all records are committed, with the topic's configured
    ///   durability
    void append(
            List<GroupStateRecord> records,
            long metadataOffset,
            long wallMs,
            Runnable onCommitted) {
        var batches = new ArrayDeque<ByteBuffer>();
        var builder = new RecordBatchBuilder(Compression.NONE, MAX_BATCH_BYTES);
        for (var record : records) {
            var key = GroupStateRecordCodec.key(record);
            var value = GroupStateRecordCodec.value(record, metadataOffset);
            if (!builder.tryAppend(wallMs, key, value, List.of())) {
                batches.add(builder.build());
                builder = new RecordBatchBuilder(Compression.NONE, MAX_BATCH_BYTES);
                if (!builder.tryAppend(wallMs, key, value, List.of())) {
                    throw new IllegalStateException(
                            "the group record for "
                                    + record.key()
                                    + " exceeds the maximum batch size");
                }
            }
        }
        batches.add(builder.build());
        appendNext(batches, onCommitted);
    }

    private void appendNext(Queue<ByteBuffer> batches, Runnable onCommitted) {
        var batch = batches.peek();
        if (batch == null) {
            onCommitted.run();
            return;
        }
        isAppending = true;
        // No timeout: a state change cannot be abandoned while this node is the leader.
        partition.produce(
                new ProduceParams(
                        batch.duplicate(), Acks.ALL, OptionalInt.of(leaderEpoch), Long.MAX_VALUE),
                outcome -> executor.execute(() -> onAppended(outcome, batches, onCommitted)));
    }

    private void onAppended(
            ProduceOutcome outcome, Queue<ByteBuffer> batches, Runnable onCommitted) {
        isAppending = isUnknown(outcome);
        switch (outcome) {
            case ProduceOutcome.Accepted _ -> {
                batches.remove();
                appendNext(batches, onCommitted);
            }
            case ProduceOutcome.NotEnoughReplicas _,
                    ProduceOutcome.Overloaded _,
                    ProduceOutcome.LogDirFull _ -> {
                LOG.atDebug()
                        .addKeyValue("partition", partition.id())
                        .addKeyValue("cause", outcome)
                        .log("Failed to append group records; retrying");
                retryLater(() -> appendNext(batches, onCommitted));
            }
            default -> onFailure.accept(outcome.toString());
        }
    }

    /// Returns whether the batch may be in the log without being committed.
    private static boolean isUnknown(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Rejected rejected -> rejected.outcomeUnknown();
            case ProduceOutcome.LogDirOffline offline -> offline.outcomeUnknown();
            case ProduceOutcome.Closed closed -> closed.outcomeUnknown();
            case ProduceOutcome.TimedOut _ -> true;
            default -> false;
        };
    }

    private void retryLater(Runnable task) {
        var _ =
                executor.schedule(
                        () -> {
                            if (!isClosed) {
                                task.run();
                            }
                        },
                        RETRY_MS,
                        TimeUnit.MILLISECONDS);
    }
}
